/** An incoming state transfer, and the validation of its pieces (README.md, "The state on the wire"). */
import { equalBytes } from '../../spec/bytes.js';
import type { EndPoint } from '../../spec/endpoint.js';
import type { SessionTables } from '../shared/copy-digest.js';
import { type Cursor, type SessionsRecord, wireMax } from '../shared/messages.js';
import { executeKey } from './keys.js';

/** The cursor of a state's first piece. */
export const firstCursor: Cursor = { tag: 'sessions', offset: 0 };

/** A state that is being received. */
export class InboundState {
  /** The cursor of the next piece. */
  at: Cursor = firstCursor;
  /** The application's state so far. */
  app: unknown;
  /** Whether a piece came since the last progress check. */
  fresh = true;
  /** The number of retries for the next piece. */
  tries = 0;
  /** Only in a streamed transfer: the bytes received so far. */
  offset?: number | undefined;
  /** The replica that sends it. */
  readonly supplier: EndPoint;
  /** The number of operations that the state reflects. */
  readonly opn: number;
  /** The pieces of the sessions bytes so far, by offset and in order. */
  readonly sessions = new Map<number, Uint8Array>();

  constructor(supplier: EndPoint, opn: number, app: unknown) {
    this.supplier = supplier;
    this.opn = opn;
    this.app = app;
  }
}

/** Whether decoded sessions satisfy the invariants that the schema cannot express. */
export const isConsistent = (record: SessionsRecord, window: number): boolean => {
  const { uses, nextSession, sessions, done, first, ended, membership } = record;
  const addresses = new Set(membership.members.map(({ address }) => address));
  // Not simulated: only a faulty peer fails this check.
  if (addresses.size === 0 || addresses.size !== membership.members.length) return false;
  const live = new Map<number, { readonly floor: number; readonly high: number }>();
  const usesSeen = new Set<number>();
  const tokens = new Set<number>();
  let lastId = -1;
  for (const { id, token, floor, high, use } of sessions) {
    if (id <= lastId || id >= nextSession || tokens.has(token)) return false;
    // Not simulated: only a faulty peer fails this check.
    if (use > uses || usesSeen.has(use) || high - floor >= window) return false;
    usesSeen.add(use);
    live.set(id, { floor, high });
    tokens.add(token);
    lastId = id;
  }
  const gone = new Set<number>();
  for (const { session } of ended) {
    // Not simulated: only a faulty peer fails this check.
    if (session >= nextSession || live.has(session) || gone.has(session)) return false;
    gone.add(session);
  }
  let lastKey = -1;
  for (const { session, seqno } of done) {
    const key = executeKey(session, seqno, window);
    const of = live.get(session);
    if (key <= lastKey || of === undefined || seqno < of.floor || seqno > of.high) return false;
    lastKey = key;
  }
  return Number.isSafeInteger(first + ended.length);
};

/** The tables that decoded sessions will fill, for the digest of a copy. */
export const tablesIn = (record: SessionsRecord, window: number): SessionTables => ({
  time: record.time,
  membership: record.membership,
  uses: record.uses,
  nextSession: record.nextSession,
  live: new Map(record.sessions.map(({ id, ...session }) => [id, session])),
  done: new Map(record.done.map((one) => [executeKey(one.session, one.seqno, window), one])),
  ended: new Map(record.ended.map((one, i) => [record.first + i, one])),
  firstEnded: record.first,
});

/** Whether `next` is a valid cursor after a piece of `length` bytes at `at`. This bounds the received sessions. */
export const isFollowedBy = (at: Cursor, length: number, next: Cursor | null): boolean => {
  if (at.tag === 'app') return next === null || (next.tag === 'app' && next.after !== null);
  if (next === null || next.tag === 'app') return next !== null && next.after === null;
  return length > 0 && next.offset === at.offset + length && next.offset <= wireMax.sessionsBytes;
};

export const isSameCursor = (a: Cursor, b: Cursor): boolean => {
  if (a.tag === 'sessions') return b.tag === 'sessions' && a.offset === b.offset;
  if (b.tag === 'sessions') return false;
  return a.after === null || b.after === null ? a.after === b.after : equalBytes(a.after, b.after);
};
