/**
 * A service and a network for tests of the client alone: sessions as README.md says they execute, behind three end
 * points of which one leads.
 */

import { ClientCore, type ClientCoreOptions, type Outcome } from '../../src/replication/client/client.js';
import { type EndPoint, endPoint } from '../../src/spec/endpoint.js';
import { joined, type Message, parted, type RsmMessage } from '../../systems/ironrsm/shared/messages.js';

export const replicas = [1, 2, 3].map((i) => endPoint(`127.0.0.1:700${i}`));

interface ModelSession {
  readonly token: number;
  floor: number;
  high: number;
  readonly ordered: boolean;
  usedAtMs: number;
  /** By seqno, the value of the request in hexadecimal digits, and its reply; null where that is gone. */
  readonly done: Map<number, { readonly value: string; readonly reply: Uint8Array | null }>;
}

/** An operation that the service executed. */
export interface Executed {
  readonly session: number;
  readonly seqno: number;
  readonly value: string;
}

/** The operations of a request, as text. */
export const operationsOf = ({ value }: Message<'request'>): readonly string[] =>
  parted(value).map((operation) => Buffer.from(operation).toString());

/** A deterministic source of numbers from 0 to 1 (mulberry32). */
export const randomOf = (seed: number): (() => number) => {
  let a = seed >>> 0;
  return () => {
    a = (a + 0x6d2b79f5) >>> 0;
    let t = Math.imul(a ^ (a >>> 15), a | 1);
    t ^= t + Math.imul(t ^ (t >>> 7), t | 61);
    return ((t ^ (t >>> 14)) >>> 0) / 2 ** 32;
  };
};

/** The service's: what the value of a request may have. */
export const requestBytesMax = 1000;

/** What the network does to each packet, as shares of one. */
export interface Faults {
  readonly loss: number;
  readonly duplicates: number;
  /** The longest time on the way. */
  readonly delayMsMax: number;
}

/** What the service has room for. */
export interface Room {
  readonly sessionsMax: number;
  /** A session that was not used for longer gives room to another. */
  readonly sessionIdleMs: number;
}

const muchRoom: Room = { sessionsMax: Infinity, sessionIdleMs: Infinity };

/** The service: it executes what its leader gets, at once. */
export class ModelService {
  readonly #window: number;
  readonly #valueBytesMax: number;
  readonly #room: Room;
  /** Live ones, the least recently used first. */
  readonly #sessions = new Map<number, ModelSession>();
  /** Of sessions that ended, the highest seqno executed. */
  readonly #highs = new Map<number, number>();
  #nextSession = 7;
  leader = 0;
  view = 1;
  /** Whether no session is opened, whoever asks. */
  isFull = false;
  readonly executed: Executed[] = [];

  constructor(window: number, valueBytesMax: number, room = muchRoom) {
    this.#window = window;
    this.#valueBytesMax = valueBytesMax;
    this.#room = room;
  }

  /** The sessions that are live. */
  get live(): readonly number[] {
    return [...this.#sessions.keys()];
  }

  /** Another replica leads. */
  moveLeader(): void {
    this.leader = (this.leader + 1) % replicas.length;
    if (this.leader === 0) this.view++;
  }

  /** All sessions end; `known`: whether it stays known what each executed. */
  end(known: boolean): void {
    for (const id of this.live) this.#end(id);
    if (!known) this.#highs.clear();
  }

  /** No reply is kept any longer. */
  forgetReplies(): void {
    for (const { done } of this.#sessions.values())
      for (const [seqno, { value }] of done) done.set(seqno, { value, reply: null });
  }

  /** What replica `index` answers. */
  answer(index: number, message: RsmMessage, nowMs: number): readonly RsmMessage[] {
    if (message.tag === 'request' && message.value.length > this.#valueBytesMax) {
      return [{ tag: 'refused', session: message.session, seqno: message.seqno, time: 0, reason: 'REQUEST_TOO_LARGE' }];
    }
    if (index !== this.leader) return [{ tag: 'redirect', view: { seqno: this.view, proposer: this.leader } }];
    if (message.tag === 'open') return [this.#open(message, nowMs)];
    if (message.tag === 'close') this.#close(message);
    return message.tag === 'request' ? this.#execute(message, nowMs) : [];
  }

  #end(id: number): void {
    this.#highs.set(id, (this.#sessions.get(id) as ModelSession).high);
    this.#sessions.delete(id);
  }

  #close({ session, token }: Message<'close'>): void {
    if (this.#sessions.get(session)?.token === token) this.#sessions.delete(session);
  }

  #hasRoom(nowMs: number): boolean {
    if (this.isFull) return false;
    if (this.#sessions.size < this.#room.sessionsMax) return true;
    const [idlest] = this.#sessions;
    if (idlest === undefined || nowMs - idlest[1].usedAtMs <= this.#room.sessionIdleMs) return false;
    this.#end(idlest[0]);
    return true;
  }

  #open({ token, ordered }: Message<'open'>, nowMs: number): RsmMessage {
    for (const [session, live] of this.#sessions)
      if (live.token === token) return { tag: 'opened', token, session, time: 0 };
    if (!this.#hasRoom(nowMs)) return { tag: 'noRoom', token, time: 0 };
    const session = this.#nextSession++;
    this.#sessions.set(session, { token, floor: 1, high: 0, ordered, usedAtMs: nowMs, done: new Map() });
    return { tag: 'opened', token, session, time: 0 };
  }

  #execute(request: Message<'request'>, nowMs: number): readonly RsmMessage[] {
    const { session: id, seqno, floor } = request;
    const session = this.#sessions.get(id);
    if (session === undefined) {
      const high = this.#highs.get(id) ?? null;
      return id < this.#nextSession ? [{ tag: 'ended', session: id, time: 0, high }] : [];
    }
    if (floor > seqno || request.token !== session.token) return [];
    session.floor = Math.max(session.floor, floor);
    for (const key of session.done.keys()) if (key < session.floor) session.done.delete(key);
    if (seqno < session.floor || seqno >= session.floor + this.#window) return [];
    const value = Buffer.from(request.value).toString('hex');
    const refused = (reason: Message<'refused'>['reason']): readonly RsmMessage[] => [
      { tag: 'refused', session: id, seqno, time: 0, reason },
    ];
    const known = session.done.get(seqno);
    if (known !== undefined) {
      if (known.value !== value) return refused('SEQNO_REUSED');
      if (known.reply === null) return refused('REPLY_GONE');
      return [{ tag: 'reply', session: id, seqno, time: 0, value: known.reply }];
    }
    if (session.ordered && seqno !== Math.max(session.high + 1, session.floor)) return [];
    const operations = operationsOf(request);
    const reply = joined(operations.map((operation) => Buffer.from(`reply to ${operation}`)));
    session.done.set(seqno, { value, reply });
    session.high = Math.max(session.high, seqno);
    session.usedAtMs = nowMs;
    this.#sessions.delete(id);
    this.#sessions.set(id, session);
    for (const operation of operations) this.executed.push({ session: id, seqno, value: operation });
    return [{ tag: 'reply', session: id, seqno, time: 0, value: reply }];
  }
}

interface Travelling {
  readonly atMs: number;
  readonly order: number;
  readonly deliver: () => void;
}

/** A client on a lossy network in front of the service, in virtual time. */
export class ModelRun {
  readonly service: ModelService;
  readonly core: ClientCore;
  readonly outcomes = new Map<number, Outcome>();
  /** Ids that settled more than once. */
  readonly settledTwice: number[] = [];
  /** What the client sent. */
  readonly sent: { readonly target: EndPoint; readonly message: RsmMessage }[] = [];
  nowMs = 0;
  onSent: (message: RsmMessage) => void = () => undefined;
  onSettled: (id: number) => void = () => undefined;
  /** Called when the client is done with what it was called for: with a request, a packet, or the time. */
  onTurn: () => void = () => undefined;
  readonly #travelling: Travelling[] = [];
  readonly #random: () => number;
  readonly #faults: Faults;
  #order = 0;

  /** `defers`: whether operations that are asked for in one turn are put together. */
  constructor(seed: number, faults: Faults, options: Partial<ClientCoreOptions> = {}, defers = false) {
    this.#random = randomOf(seed);
    this.#faults = faults;
    const window = options.window ?? 8;
    this.service = new ModelService(window, requestBytesMax);
    this.core = new ClientCore(
      {
        ...{ replicas, ordered: false, window, retryMs: 100, retryMsMax: 400, random: this.#random },
        token: () => Math.floor(this.#random() * 2 ** 40),
        requestBytesMax,
        ...options,
      },
      {
        send: (targets, message) => {
          for (const target of targets) this.#sendOne(target, message);
          return true;
        },
        settled: (id, outcome) => {
          if (this.outcomes.has(id)) this.settledTwice.push(id);
          this.outcomes.set(id, outcome);
          this.onSettled(id);
        },
        ...(defers ? { defer: () => this.#arrive(0, () => this.core.flush(this.nowMs)) } : {}),
      },
    );
  }

  request(text: string, timeoutMs: number): number {
    const id = this.core.request(this.nowMs, Buffer.from(text), timeoutMs);
    this.onTurn();
    return id;
  }

  /**
   * Lets time pass until `untilMs`: packets arrive and the client's wishes to be woken come true, in the order of their
   * times.
   */
  run(untilMs: number): void {
    for (;;) {
      this.#travelling.sort((a, b) => a.atMs - b.atMs || a.order - b.order);
      const packetAtMs = this.#travelling[0]?.atMs ?? Infinity;
      const wakeAtMs = Math.max(this.nowMs, this.core.wakeAtMs);
      const nextMs = Math.min(packetAtMs, wakeAtMs);
      if (nextMs > untilMs) break;
      this.nowMs = Math.max(this.nowMs, nextMs);
      if (packetAtMs <= wakeAtMs) this.#travelling.shift()?.deliver();
      else {
        this.core.onTime(this.nowMs);
        if (this.core.wakeAtMs <= this.nowMs) throw new Error('the client wants to be woken again at once');
      }
      this.onTurn();
    }
    this.nowMs = untilMs;
  }

  #sendOne(target: EndPoint, message: RsmMessage): void {
    this.sent.push({ target, message });
    this.onSent(message);
    const index = replicas.indexOf(target);
    this.#travel(() => {
      for (const answer of this.service.answer(index, message, this.nowMs)) {
        this.#travel(() => this.core.onPacket(target, answer, this.nowMs));
      }
    });
  }

  #travel(deliver: () => void): void {
    const { loss, duplicates, delayMsMax } = this.#faults;
    const copies = this.#random() < loss ? 0 : this.#random() < duplicates ? 2 : 1;
    for (let i = 0; i < copies; i++) {
      this.#arrive(this.#random() * delayMsMax, deliver);
    }
  }

  #arrive(afterMs: number, deliver: () => void): void {
    this.#travelling.push({ atMs: this.nowMs + afterMs, order: this.#order++, deliver });
  }
}
