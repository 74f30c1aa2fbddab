/** The session tables of the replicated state, and their eviction (README.md, "Executing a batch"). */

import { TurnoverMap } from '../../host/turnover-map.js';
import { successor } from '../../spec/nat.js';
import type { Limits } from '../shared/configuration.js';
import type { SessionTables } from '../shared/copy-digest.js';
import {
  type DoneRecord,
  type EndedRecord,
  type ExecuteRequest,
  type Membership,
  type OpenRequest,
  type SessionRecord,
  type SessionsRecord,
  sessionIdsMax,
  sessionsCodec,
} from '../shared/messages.js';
import type { UndoneRequest } from '../shared/rollback.js';
import { type ByteParts, hasLongReply, sessionParts } from '../shared/session-parts.js';
import type { Cluster } from './cluster.js';
import { executeKey } from './keys.js';
import { ownBytes } from './own-bytes.js';
import { PositionQueue } from './position-queue.js';
import type { ServiceScope } from './step-scope.js';
import { UseOrder } from './use-order.js';

/** A live session. Changes in place. */
export interface Session {
  /** The secret that authenticates the session's requests. */
  readonly token: number;
  /** The client has the outcome of every seqno below it, or has given up on it. */
  floor: number;
  /** The highest seqno executed, 0 before the first. */
  high: number;
  readonly ordered: boolean;
  /** The public key of the client that opened it, or empty if the cluster has no keys. */
  readonly opener: string;
  /** The value of `Sessions.uses` when the session was opened or last executed a request. It orders evictions. */
  use: number;
  /** The log's time at that use. */
  usedAt: number;
}

/** The session tables. They are equal on all replicas that have executed the same operations. */
export class Sessions {
  /** How many sessions were opened and requests executed. */
  uses = 0;
  /** The id of the next session. */
  nextId = 0;
  /** The total size of the replies in `done`. */
  replyBytes = 0;
  /** The live sessions by id, ascending. */
  readonly live = new Map<number, Session>();
  /** The ids of the live sessions by token. */
  readonly tokens = new Map<number, number>();
  /** The number of live sessions per public key. */
  readonly openers = new Map<string, number>();
  /** The executed requests at or above their session's floor, by key. */
  readonly done = new TurnoverMap<number, DoneRecord>();
  /** The most recently evicted sessions. */
  ended: PositionQueue<EndedRecord>;
  /** An index of `ended`: the highest executed seqno by session. */
  readonly highs = new Map<number, number>();
  // The eviction orders for sessions and for replies. The second skips sessions whose replies were discarded.
  #byUse = new UseOrder(this.live);
  #byUseWithReplies = new UseOrder(this.live);
  /** The session limits. A change takes effect with the next batch. */
  limits: Limits;
  readonly #cluster: Cluster;
  readonly #scope: ServiceScope;

  constructor(cluster: Cluster, scope: ServiceScope, limits: Limits) {
    this.limits = limits;
    this.ended = new PositionQueue(cluster.sizes.queueUnusedMax);
    this.#cluster = cluster;
    this.#scope = scope;
  }

  /** The record of an executed request; `undefined` if it was not executed or is below the floor. */
  outcomeOf(session: number, seqno: number): DoneRecord | undefined {
    const record = this.done.get(executeKey(session, seqno, this.#cluster.parameters.sessionWindow));
    return record?.seqno === seqno ? record : undefined;
  }

  /**
   * Opens a session at the log's `time`. The token must not be in use. Returns the session's ID, `noRoom` if the table
   * is full and no session is idle, or `undefined` if the IDs are exhausted.
   */
  open({ token, ordered, opener }: OpenRequest, time: number): number | 'noRoom' | undefined {
    const id = this.nextId;
    const { sessionShare, sessionsMax } = this.limits;
    // Not simulated: a run is too small to reach this limit.
    if (id >= sessionIdsMax) return undefined;
    const own = this.openers.get(opener);
    if (own !== undefined && own >= sessionShare) this.#endOwn(opener);
    else if (this.live.size >= sessionsMax && !this.#endIdle(time)) return 'noRoom';
    this.nextId = successor(id);
    this.uses = successor(this.uses);
    this.#add(id, { token, floor: 1, high: 0, ordered, opener, use: this.uses, usedAt: time });
    return id;
  }

  // Not simulated: only IronRSM calls this.
  /** Whether a session could be opened at `time` of the log. */
  hasRoomAt(time: number): boolean {
    return this.live.size < this.limits.sessionsMax || this.#idleAt(time) !== undefined;
  }

  /** Drops a session, if it is live, with all that is known of its requests. */
  drop(id: number): void {
    const session = this.live.get(id);
    // Not simulated: rare; a session must end between the admission of its close and the execution.
    if (session === undefined) return;
    this.live.delete(id);
    this.tokens.delete(session.token);
    this.#count(session.opener, -1);
    this.#scope.touch('executor.sessions', id);
    this.#scope.touch('executor.tokens', session.token);
    this.#dropDone(id, session.floor, session.high);
  }

  /** Raises the session's floor to `floor`, and drops the records below it. */
  raiseFloor(id: number, session: Session, floor: number): void {
    this.#dropDone(id, session.floor, Math.min(floor - 1, session.high));
    session.floor = floor;
    this.#scope.touch('executor.sessions', id);
  }

  /** Replaces the reply to a request that a rollback has failed, or forgets that it was executed. */
  undo({ session: id, seqno, high, failure }: UndoneRequest): void {
    const session = this.live.get(id);
    if (session === undefined) return;
    const record = this.outcomeOf(id, seqno);
    if (record !== undefined) this.#dropDone(id, seqno, seqno);
    if (failure === undefined) {
      session.high = high;
      this.#scope.touch('executor.sessions', id);
    } else if (record !== undefined) {
      this.#setDone({ ...record, reply: failure });
      // The order may have passed this session when it discarded its replies, and would never evict the new one.
      if (record.reply === null) this.#byUseWithReplies = new UseOrder(this.live);
    }
  }

  /** Notes the reply to a request of a live session, which was executed at `time`, and makes room for it. */
  executed(request: ExecuteRequest, session: Session, digest: number, reply: Uint8Array, time: number): void {
    const { session: id, seqno } = request;
    this.#setDone({ session: id, seqno, digest, reply: ownBytes(reply, this.#cluster.sizes) });
    if (seqno > session.high) session.high = seqno;
    this.uses = successor(this.uses);
    session.use = this.uses;
    session.usedAt = time;
    this.#scope.touch('executor.sessions', id);
    this.#makeRoom(id, seqno, reply.length);
  }

  /** Encodes the sessions for a state transfer at the log's `time`. It visits every session and reply. */
  encode(time: number, membership: Membership): Uint8Array {
    return sessionsCodec.encode(this.#record(time, membership));
  }

  /** The bytes of `encode`, without a copy of the long replies. */
  encodeParts(time: number, membership: Membership): ByteParts {
    return sessionParts(this.#record(time, membership));
  }

  /** What `encodeParts` encodes, for the digest of a copy. It is valid until the sessions change. */
  tables(time: number, membership: Membership): SessionTables {
    const { uses, nextId: nextSession, live, done } = this;
    const { first: firstEnded, next } = this.ended;
    const ended = new Map<number, EndedRecord>();
    for (let at = firstEnded; at < next; at++) ended.set(at, this.ended.at(at) as EndedRecord);
    return { time, membership, uses, nextSession, live, done, ended, firstEnded };
  }

  #record(time: number, membership: Membership): SessionsRecord {
    const sessions: SessionRecord[] = [];
    // Insertion order is ID order, both for opened and for transferred sessions.
    for (const [id, { token, floor, high, ordered, opener, use, usedAt }] of this.live) {
      sessions.push({ id, token, floor, high, ordered, opener, use, usedAt });
    }
    const done: DoneRecord[] = [];
    for (const key of Float64Array.from(this.done.keys()).sort()) done.push(this.done.get(key) as DoneRecord);
    const { first, next } = this.ended;
    const ended: EndedRecord[] = [];
    for (let position = first; position < next; position++) ended.push(this.ended.at(position) as EndedRecord);
    const { uses, nextId: nextSession } = this;
    return { time, uses, nextSession, sessions, done, first, ended, membership };
  }

  /** Replaces all sessions with those from a state transfer. */
  replaceBy({ uses, nextSession, sessions, done, first, ended }: SessionsRecord): void {
    this.#clear();
    this.uses = uses;
    this.nextId = nextSession;
    for (const { id, token, floor, high, ordered, opener, use, usedAt } of sessions) {
      this.#add(id, { token, floor, high, ordered, opener, use, usedAt });
    }
    // The replies are views, and each would keep the whole transferred buffer alive. A long one is not copied,
    // because the judge's bytes replace it after this step.
    const { sizes } = this.#cluster;
    for (const record of done)
      this.#setDone({
        ...record,
        reply: hasLongReply(record) ? record.reply : record.reply && ownBytes(record.reply, sizes),
      });
    this.ended = this.ended.emptyAt(first);
    for (const record of ended) this.#pushEnded(record);
    this.#byUse = new UseOrder(this.live);
    this.#byUseWithReplies = new UseOrder(this.live);
  }

  /** Evicts the least recently used session if it has been idle for long enough. Returns whether it did. */
  #endIdle(time: number): boolean {
    const id = this.#idleAt(time);
    if (id === undefined) return false;
    this.#end(id);
    return true;
  }

  /** Evicts the least recently used session of `opener`, which must have one. */
  #endOwn(opener: string): void {
    let oldest = -1;
    let use = Infinity;
    for (const [id, session] of this.live) {
      if (session.opener !== opener || session.use > use) continue;
      oldest = id;
      use = session.use;
    }
    this.#end(oldest);
  }

  /** Evicts a session, and records its highest executed seqno. */
  #end(id: number): void {
    const { high } = this.live.get(id) as Session;
    this.drop(id);
    this.#pushEnded({ session: id, high });
    // Drops several entries if the limit was lowered.
    while (this.ended.length > this.limits.sessionsMax) this.#shiftEnded();
  }

  /** The least recently used session, if it was idle for long enough. */
  #idleAt(time: number): number | undefined {
    const id = this.#byUse.first();
    // Not simulated: `id` is never `undefined`, because this is called only while the table of sessions is full.
    const session = id === undefined ? undefined : this.live.get(id);
    const isIdle = session !== undefined && time - session.usedAt > this.limits.sessionIdleMs;
    return isIdle ? id : undefined;
  }

  /** Discards the replies of the least recently used sessions, except the new reply to `seqno` of session `id`. */
  #makeRoom(id: number, seqno: number, replyBytes: number): void {
    const bytesMax = Math.max(this.limits.replyBytesMax, replyBytes);
    while (this.replyBytes > bytesMax) {
      const oldest = this.#byUseWithReplies.first();
      // Not simulated: replies exceed the limit only while some session holds one.
      if (oldest === undefined) return;
      this.#forgetReplies(oldest, oldest === id ? seqno : undefined);
      // No older session has replies left. This one keeps its new reply, so it must stay in the eviction order.
      if (oldest === id) return;
      this.#byUseWithReplies.pass();
    }
  }

  #forgetReplies(id: number, kept: number | undefined): void {
    const { floor, high } = this.live.get(id) as Session;
    const last = this.#lastOfWindow(floor, high);
    for (let seqno = floor; seqno <= last; seqno++) {
      const record = this.outcomeOf(id, seqno);
      if (record === undefined || record.reply === null || seqno === kept) continue;
      this.replyBytes -= record.reply.length;
      this.#setDone({ ...record, reply: null });
    }
  }

  #add(id: number, session: Session): void {
    this.live.set(id, session);
    this.tokens.set(session.token, id);
    this.#count(session.opener, 1);
    this.#scope.touch('executor.sessions', id);
    this.#scope.touch('executor.tokens', session.token);
  }

  #count(opener: string, by: number): void {
    if (opener === '') return;
    const count = (this.openers.get(opener) ?? 0) + by;
    if (count > 0) this.openers.set(opener, count);
    else this.openers.delete(opener);
    this.#scope.touch('executor.openers', opener);
  }

  #pushEnded(record: EndedRecord): void {
    this.highs.set(record.session, record.high);
    this.#scope.touch('executor.highs', record.session);
    this.#scope.touch('executor.ended', this.ended.push(record));
  }

  #shiftEnded(): void {
    this.#scope.touch('executor.ended', this.ended.first);
    const { session } = this.ended.shift() as EndedRecord;
    this.highs.delete(session);
    this.#scope.touch('executor.highs', session);
  }

  #setDone(record: DoneRecord): void {
    const key = executeKey(record.session, record.seqno, this.#cluster.parameters.sessionWindow);
    this.done.set(key, record);
    this.replyBytes += record.reply?.length ?? 0;
    this.#scope.touch('executor.done', key);
  }

  #dropDone(id: number, from: number, to: number): void {
    const last = this.#lastOfWindow(from, to);
    for (let seqno = from; seqno <= last; seqno++) {
      const key = executeKey(id, seqno, this.#cluster.parameters.sessionWindow);
      const record = this.done.get(key);
      if (record === undefined) continue;
      this.done.delete(key);
      this.replyBytes -= record.reply?.length ?? 0;
      this.#scope.touch('executor.done', key);
    }
  }

  // Caps a scan at one window. A corrupt `high` in a transferred state could otherwise make it nearly endless.
  #lastOfWindow(floor: number, high: number): number {
    return Math.min(high, floor + this.#cluster.parameters.sessionWindow - 1);
  }

  #clear(): void {
    for (const id of this.live.keys()) this.#scope.touch('executor.sessions', id);
    for (const token of this.tokens.keys()) this.#scope.touch('executor.tokens', token);
    for (const key of this.done.keys()) this.#scope.touch('executor.done', key);
    for (const opener of this.openers.keys()) this.#scope.touch('executor.openers', opener);
    while (this.ended.length > 0) this.#shiftEnded();
    this.live.clear();
    this.tokens.clear();
    this.openers.clear();
    this.done.clear();
    this.replyBytes = 0;
  }
}
