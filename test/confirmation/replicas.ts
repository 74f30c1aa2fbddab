/** The confirmation of several replicas, with a network, disks and a clock that the test drives. */
import { Confirmation } from '../../src/node/confirmation/confirmation.js';
import { resultAccess } from '../../src/replication/refinement/results.js';
import { serviceCodec } from '../../src/replication/shared/messages.js';
import { endPoint } from '../../src/spec/endpoint.js';

export const addressOf = (id: string) => endPoint(`10.0.0.${id.charCodeAt(0)}:7000`);
export const administrator = endPoint('10.0.2.1:7000');
export const client = endPoint('10.0.1.1:7000');

const membersOf = (ids: string) => [...ids].map((id) => ({ address: addressOf(id), life: 0 }));

export class Replicas {
  nowMs = 0;
  /** Every report that was sent. */
  readonly reports: { from: string; to: string; bytes: Uint8Array }[] = [];
  /** The replicas that neither send nor receive. */
  cut = '';
  /** The replicas whose syncs do not complete. */
  stalled = '';
  readonly all: Record<string, ReturnType<Replicas['start']>> = {};
  readonly #ids: string;
  #timers: { atMs: number; callback: () => void }[] = [];
  #delivered = 0;

  constructor(ids: string, start = {}, parts = {}) {
    this.#ids = ids;
    for (const id of ids) this.start(id, start, parts);
  }

  /** Starts a process, which replaces any earlier one. */
  start(id: string, start = {}, parts = {}) {
    this.all[id]?.confirmation.stop();
    const membership = { configuration: 1, members: membersOf(this.#ids), awaited: null, former: [], version: 7 };
    const history = { digest: 1, request: 'the first state' };
    const now = { position: 0, history, life: 0, membership, voters: membership.members, isNew: false, ...start };
    const replica = {
      now,
      replies: [],
      delivered: [],
      offered: [],
      violations: [],
      syncs: [],
      confirmation: undefined,
    };
    const at = (atMs, callback) => {
      const timer = { atMs, callback };
      this.#timers.push(timer);
      return () => (this.#timers = this.#timers.filter((other) => other !== timer));
    };
    replica.confirmation = new Confirmation(
      {
        me: addressOf(id),
        birth: 5,
        contacts: [...'abcde'].map(addressOf),
        access: resultAccess({}),
        isWanted: true,
        isAdministrator: (source) => source === administrator,
        since: 7,
        heldBytesMax: 1 << 20,
        timers: { nowMs: () => this.nowMs, at },
        periodMs: 100,
        draw: () => 1000 * (this.nowMs + 1),
        leads: () => id === 'a',
        afterSync: (callback) => replica.syncs.push(callback),
        transport: {
          pending: 0,
          send: (_, bytes) => replica.replies.push(serviceCodec.decode(bytes).right),
          flush: () => undefined,
        },
        sendAside: (target, bytes) =>
          this.reports.push({ from: id, to: [...'abcde'].find((one) => addressOf(one) === target), bytes }),
        offer: (message) => replica.offered.push(message),
        deliver: ({ message, source }) =>
          replica.confirmation.admits(message, source) && replica.delivered.push(message),
        onOutvoted: (violation) => {
          replica.violations.push(violation);
          replica.confirmation.stop();
        },
        ...parts,
      },
      now,
    );
    this.all[id] = replica;
    return replica;
  }

  /** A step that leads to `changes`, and sends `messages` to the client. Only with `isBatch` it executes a batch. */
  step(id: string, changes = {}, messages = [], isBatch = false): void {
    const replica = this.all[id];
    replica.now = { ...replica.now, ...changes };
    const events = messages.map((m) => ({ tag: 'send', target: client, bytes: serviceCodec.encode(m), settled: true }));
    replica.confirmation.stepped({ events }, replica.now, isBatch ? [replica.now] : []);
    for (const { target, bytes } of events) replica.confirmation.held.send(target, bytes);
  }

  /** Each of `ids` executes a write that leads to `digest`. The replica a replies. */
  write(ids: string, digest: number, value = new Uint8Array()): void {
    for (const id of ids) {
      const position = this.all[id].now.position + 1;
      const reply = { tag: 'reply', session: 1, seqno: position, time: 0, value };
      this.step(id, { position, history: { digest, request: `write${position}` } }, id === 'a' ? [reply] : [], true);
    }
  }

  /** Lets `ms` pass, with a network and disks that take no time. */
  run(ms: number): void {
    for (const endMs = this.nowMs + ms; ; this.nowMs++) {
      const due = this.#timers.filter(({ atMs }) => atMs <= this.nowMs);
      this.#timers = this.#timers.filter((timer) => !due.includes(timer));
      for (const { callback } of due) callback();
      while (this.#deliver() || this.#sync());
      if (this.nowMs >= endMs) return;
    }
  }

  /** The seqnos of the replies that have left a. */
  get acknowledged(): readonly number[] {
    return this.all.a.replies.map(({ seqno }) => seqno);
  }

  get stopped(): string {
    return Object.keys(this.all)
      .filter((id) => this.all[id].violations.length > 0)
      .join('');
  }

  #deliver(): boolean {
    const report = this.reports[this.#delivered];
    if (report === undefined) return false;
    this.#delivered++;
    if (!this.cut.includes(report.from) && !this.cut.includes(report.to))
      this.all[report.to]?.confirmation.receive(addressOf(report.from), report.bytes);
    return true;
  }

  #sync(): boolean {
    const done = Object.entries(this.all).flatMap(([id, { syncs }]) =>
      this.stalled.includes(id) ? [] : syncs.splice(0),
    );
    for (const callback of done) callback();
    return done.length > 0;
  }
}

/** Replicas that have found each other. */
export const running = (ids = 'abc', start = {}, parts = {}): Replicas => {
  const replicas = new Replicas(ids, start, parts);
  replicas.run(300);
  return replicas;
};
