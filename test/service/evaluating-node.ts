/**
 * One node's evaluator on virtual time, with a log whose order the test decides. The session layer is the protocol's.
 */
import { expect } from 'vitest';
import { anySender } from '../../src/network/sender-identity.js';
import { bytesOfValue } from '../../src/protocol/values/footprint.js';
import { serviceApplication } from '../../src/replication/effects/application.js';
import { heldBytes } from '../../src/replication/effects/event-log.js';
import { viewOfState } from '../../src/replication/effects/replica-view.js';
import { admit } from '../../src/replication/protocol/admission.js';
import { readAnswer } from '../../src/replication/protocol/answers.js';
import { ran } from '../../src/replication/protocol/machine.js';
import { initService } from '../../src/replication/protocol/state.js';
import { defaultServiceParameters } from '../../src/replication/shared/configuration.js';
import { joined, parted, serviceCodec } from '../../src/replication/shared/messages.js';

export const me = '10.0.0.1:7000';
export const peer = '10.0.0.2:7000';
const client = '10.0.1.1:7000';
const token = 2;

/** Service code throws this where a real node's watchdog would abort it. */
let abort: (() => never) | undefined;
export const loop = (): never => (abort as () => never)();

/** Aborts a call that reaches `loop`, and lets its whole limit of 4 s pass. */
const limiterOn = (node) => {
  let aborted: object | undefined;
  return {
    run: (call, work) => {
      abort = () => {
        aborted = { call, cause: 'time' };
        node.nowMs += 4000 * call.scale;
        throw new Error('aborted');
      };
      return work();
    },
    attempt: (work) => {
      aborted = undefined;
      const right = work();
      return aborted ? { _tag: 'Left', left: aborted } : { _tag: 'Right', right };
    },
    crashOf: () => undefined,
    whileBusy: (work) => work(),
    onBusy: () => () => undefined,
  };
};

let draws = 0;

export class EvaluatingNode {
  nowMs: number;
  leader = me;
  members = [me];
  /** Every entry that has executed. */
  readonly log = [];
  /** Changes the entries of each batch. */
  order = (entries) => entries;
  /** Who sends the next requests. */
  sender = anySender;
  readonly announced = [];
  readonly busyUntilMs = new Map();
  readonly successors = [];
  state;
  readonly service;
  readonly #replies = new Map();
  readonly #listeners = new Map();
  readonly #stepListeners = [];
  readonly #soon = [];
  readonly #timers = new Set();
  #inbox = [];
  #seqno = 0;

  /** With `from`, it continues that node's replicated state. A `limiter` replaces the one that aborts at `loop`. */
  constructor(
    api,
    { from = undefined, build = { id: 1, sinceMs: 1 }, parameters = {}, members = [me], limiter = undefined } = {},
  ) {
    const app = serviceApplication(api, undefined);
    app.serviceCode().configured.id = build.id;
    const initial = initService(
      { replicas: [me], app, parameters: { ...defaultServiceParameters, ...parameters } },
      me,
    );
    this.state = from ? { ...initial, executor: from.state.executor } : initial;
    this.nowMs = from?.nowMs ?? 0;
    this.#seqno = from?.#seqno ?? 0;
    this.members = members;
    from?.service.stop();
    if (!from)
      this.execute([
        { tag: 'upgrade', version: 10 },
        { tag: 'open', client, token, ordered: false, opener: '' },
      ]);
    this.service = viewOfState(this.state).start(this.#ports(build, limiter), () => viewOfState(this.state));
  }

  get store() {
    return this.state.executor.machine.app;
  }

  /** Replaces the replicated application's state, as a change of the quota or a restore does. */
  change(change: (store) => unknown): this {
    const { executor } = this.state;
    this.state = {
      ...this.state,
      executor: { ...executor, machine: { ...executor.machine, app: change(this.store) } },
    };
    return this;
  }

  /** Lets time pass. Whatever the evaluator offers executes at once. */
  advance(ms = 0): this {
    const endMs = this.nowMs + ms;
    for (;;) {
      while (this.#soon.length + this.#inbox.length > 0) {
        for (const callback of this.#soon.splice(0)) callback();
        if (this.#inbox.length > 0) this.#step();
      }
      const [next] = [...this.#timers].sort((a, b) => a.atMs - b.atMs);
      if (next.atMs > Math.max(endMs, this.nowMs)) break;
      this.#timers.delete(next);
      this.nowMs = Math.max(this.nowMs, next.atMs);
      next.callback();
    }
    this.nowMs = Math.max(this.nowMs, endMs);
    return this;
  }

  /** Delivers a request, and returns its seqno. */
  submit(line: string | Uint8Array, { seqno = ++this.#seqno, timeoutMs = 600_000 } = {}): number {
    const value = typeof line === 'string' ? joined([Buffer.from(line)]) : line;
    const floor = Math.max(1, seqno - 500);
    this.#arrive({ tag: 'request', session: 0, token, seqno, floor, until: this.nowMs + timeoutMs, value });
    return seqno;
  }

  replyTo(seqno: number) {
    const { value, reason } = this.#replies.get(seqno) ?? {};
    this.#replies.delete(seqno);
    return value ? JSON.parse(Buffer.from(parted(value)[0]).toString()) : reason;
  }

  send(line: string) {
    const seqno = this.submit(line);
    return this.advance().replyTo(seqno);
  }

  /** `undefined` if the read needs the log. */
  read(line: string) {
    const number = ++this.#seqno;
    this.#arrive({ tag: 'read', reader: 1, number, value: joined([Buffer.from(line)]) });
    return this.advance().replyTo(number);
  }

  execute(requests): void {
    const { constants, executor } = this.state;
    const { machine, answers } = ran(constants.configuration, executor.machine, 0, { stamp: this.nowMs, requests });
    this.state = { ...this.state, executor: { ...executor, machine } };
    this.log.push(...requests);
    for (const { client: target, message } of answers) this.#send(target, message);
    const { usedBytes, state, timers, events, keys } = this.store;
    const besides = (events ? heldBytes(events) : 0) + (keys?.bytes ?? 0);
    expect(usedBytes).toBe(bytesOfValue(state) + bytesOfValue(timers) + besides);
  }

  #arrive(message): void {
    if (this.service.arrived(message, client)) this.#inbox.push({ source: client, message });
  }

  #send(target, message): void {
    if (target === client) this.#replies.set(message.seqno ?? message.number, message);
    else this.#listeners.get(target)?.([serviceCodec.encode(message)]);
  }

  #step(): void {
    const entries = this.#inbox.splice(0).flatMap(({ source, message }) => {
      if (this.leader !== me) return [];
      const { answer, request } =
        message.tag === 'read' ? { answer: readAnswer(this.state, message) } : admit(this.state, source, message);
      if (answer) this.#send(source, answer);
      return request ?? [];
    });
    if (entries.length > 0) this.execute(this.order(entries));
    for (const listener of this.#stepListeners) listener();
  }

  #ports(build, limiter = limiterOn(this)) {
    const at = (atMs, callback) => {
      const timer = { atMs, callback };
      this.#timers.add(timer);
      return () => this.#timers.delete(timer);
    };
    const overWire = (message) => serviceCodec.decode(serviceCodec.encode(message)).right;
    return {
      me,
      birth: 1,
      build,
      limiter,
      timers: { nowMs: () => this.nowMs, at },
      periodMs: 100,
      draw: () => ++draws,
      senderOf: () => this.sender,
      health: () => ({ members: this.members, leader: { view: '1', address: this.leader } }),
      isConfirmed: () => true,
      onStep: (listener) => this.#stepListeners.push(listener),
      afterStep: (callback) => this.#soon.push(callback),
      afterCommit: (callback) => this.#soon.push(callback),
      pass: ({ source, message }) => this.#inbox.push({ source, message: overWire(message) }) > 0,
      listen: (address, listener) => this.#listeners.set(address, listener),
      send: (target, bytes) => this.#send(target, serviceCodec.decode(bytes).right),
      sendAside: (_, bytes) => this.announced.push(bytes),
      flush: () => undefined,
      noteBusy: (node, ms) => this.busyUntilMs.set(node, this.nowMs + ms),
      handOver: (successors) => this.successors.push(...successors) > 0,
    };
  }
}
