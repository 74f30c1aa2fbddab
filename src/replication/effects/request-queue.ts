/** Clients' requests that wait for their evaluation, and the session layer's rules for them. */
import type { SenderIdentity } from '../../network/sender-identity.js';
import type { EndPoint } from '../../spec/endpoint.js';
import type { Message } from '../shared/messages.js';
import type { ReplicaView } from './replica-view.js';

export interface QueuedRequest {
  readonly key: string;
  readonly source: EndPoint;
  readonly sender: SenderIdentity;
  readonly message: Message<'request'>;
  readonly arrivedMs: number;
}

/** What to do with a request: run it, let the host answer it from its tables, or leave it to the client's retry. */
export type Admission = 'evaluate' | 'pass' | 'drop';

/** A session as the chain will leave it. */
interface Session {
  floor: number;
  high: number;
  isClosed: boolean;
}

export class RequestQueue {
  /** Oldest first, and one for each session and seqno. */
  #waiting = new Map<string, QueuedRequest>();
  #bytes = 0;
  /** The session of each request whose effect has not executed, by key. */
  readonly #evaluated = new Map<string, number>();
  readonly #sessions = new Map<number, Session>();

  get size(): number {
    return this.#waiting.size;
  }

  /** Ignores a copy of a request that it knows, and anything beyond the bounds of the engine's own tables. */
  add(
    source: EndPoint,
    sender: SenderIdentity,
    message: Message<'request'>,
    nowMs: number,
    { parameters }: ReplicaView,
  ): void {
    const key = `${message.session}.${message.seqno}`;
    if (this.#evaluated.has(key) || this.#waiting.has(key)) return;
    const { requestsHeldMax, heldBytesMax } = parameters;
    const isLong = message.value.length * requestsHeldMax > heldBytesMax;
    if (this.#waiting.size >= requestsHeldMax || (isLong && this.#bytes >= heldBytesMax)) return;
    this.#put({ key, source, sender, message, arrivedMs: nowMs });
  }

  /** Removes the oldest request. */
  shift(): QueuedRequest | undefined {
    const [first] = this.#waiting.values();
    if (first === undefined) return undefined;
    this.#waiting.delete(first.key);
    this.#bytes -= first.message.value.length;
    return first;
  }

  /** Removes the requests that arrived before `timeMs`. */
  expire(timeMs: number): void {
    for (const { arrivedMs } of this.#waiting.values()) {
      if (arrivedMs >= timeMs) return;
      this.shift();
    }
  }

  /** The chain has ended. Its requests go first, because an ordered session cannot continue without them. */
  restart(uncommitted: readonly QueuedRequest[]): void {
    const later = this.#waiting;
    this.#waiting = new Map();
    this.#bytes = 0;
    this.#evaluated.clear();
    this.#sessions.clear();
    for (const request of [...uncommitted, ...later.values()]) this.#put(request);
  }

  /** The host is about to close the session, so any later effect for it would be void. */
  closing({ session: id, token }: Message<'close'>, replica: ReplicaView): void {
    const live = replica.session(id);
    if (live?.token === token) this.#sessionAfter(id, live).isClosed = true;
  }

  /**
   * Applies the rules of the session layer. A wrong guess only breaks the chain. `logMs` is the log's time at which an
   * effect would execute.
   */
  admit({ key, message }: QueuedRequest, replica: ReplicaView, logMs: number): Admission {
    const { session: id, token, seqno, floor, until, value } = message;
    const { requestBytesMax, sessionWindow } = replica.parameters;
    const live = replica.session(id);
    if (live?.token !== token || replica.isDone(id, seqno) || value.length > requestBytesMax) return 'pass';
    const session = this.#sessionAfter(id, live);
    const raised = Math.max(session.floor, live.floor, floor);
    if (session.isClosed || seqno < raised || seqno - raised >= sessionWindow) return 'drop';
    if (until <= logMs) return 'pass';
    if (live.ordered && seqno !== Math.max(session.high + 1, raised)) return 'drop';
    session.floor = raised;
    session.high = Math.max(session.high, seqno);
    this.#evaluated.set(key, id);
    return 'evaluate';
  }

  executed({ key }: QueuedRequest): void {
    this.#evaluated.delete(key);
  }

  /** Forgets the sessions that the replica's own tables describe again. */
  prune(replica: ReplicaView): void {
    const busy = new Set(this.#evaluated.values());
    for (const [id, { isClosed }] of this.#sessions)
      if (!busy.has(id) && !(isClosed && replica.session(id) !== undefined)) this.#sessions.delete(id);
  }

  #put(request: QueuedRequest): void {
    this.#waiting.set(request.key, request);
    this.#bytes += request.message.value.length;
  }

  #sessionAfter(id: number, { floor, high }: Pick<Session, 'floor' | 'high'>): Session {
    return this.#sessions.getOrInsertComputed(id, () => ({ floor, high, isClosed: false }));
  }
}

/** Whether the session layer will never execute this request, whose effect is the next link. */
export const isDoomed = ({ message: { session, seqno, until } }: QueuedRequest, replica: ReplicaView): boolean => {
  const live = replica.session(session);
  return live === undefined || seqno < live.floor || until <= replica.logMs || replica.isDone(session, seqno);
};
