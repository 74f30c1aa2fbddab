/** The session tables of the replicated state (README.md, "Executing a batch"). */

import { type MapDraft, PersistentMap } from '../../protocol/maps/persistent-map.js';
import { E } from '../../spec/prelude.js';
import type { Configuration, Limits } from '../shared/configuration.js';
import type { SessionTables } from '../shared/copy-digest.js';
import {
  type DoneRecord,
  type EndedRecord,
  type Membership,
  type SessionRecord,
  type SessionsRecord,
  sessionsCodec,
} from '../shared/messages.js';
import { type ByteParts, sessionParts } from '../shared/session-parts.js';

/** A live session. `high`: the highest seqno executed; `use` and `usedAt`: the number and the time of its last use. */
export type Session = Omit<SessionRecord, 'id'>;

/** A snapshot of the live sessions, sorted by last use. The entries before `at` have been visited. */
export interface UseOrder {
  readonly entries: readonly (readonly [id: number, use: number])[];
  readonly at: number;
}

/** The eviction orders for sessions and for their replies. */
export interface UseOrders {
  readonly idlest: UseOrder;
  readonly oldestReplies: UseOrder;
}

/** The sessions, and the replies kept for retries. */
export interface Sessions {
  readonly uses: number;
  readonly nextSession: number;
  readonly live: PersistentMap<number, Session>;
  /** Live sessions by token. */
  readonly tokens: PersistentMap<number, number>;
  /** The number of live sessions per opener. The empty opener is not counted. */
  readonly openers: PersistentMap<string, number>;
  /** The most recently evicted sessions. `highs` indexes them by session. */
  readonly ended: { readonly first: number; readonly next: number; readonly items: PersistentMap<number, EndedRecord> };
  readonly highs: PersistentMap<number, number>;
  readonly done: PersistentMap<number, DoneRecord>;
  readonly replyBytes: number;
}

/** The session tables before the first operation. */
export const noSessions: Sessions = {
  uses: 0,
  nextSession: 0,
  live: PersistentMap.empty(),
  tokens: PersistentMap.empty(),
  openers: PersistentMap.empty(),
  ended: { first: 0, next: 0, items: PersistentMap.empty() },
  highs: PersistentMap.empty(),
  done: PersistentMap.empty(),
  replyBytes: 0,
};

const noOrder: UseOrder = { entries: [], at: 0 };

const noOrders: UseOrders = { idlest: noOrder, oldestReplies: noOrder };

/**
 * Caches the progress of searches for the least recently used session. It is not part of the state: without it, a
 * search sorts `live` again and has the same outcome.
 */
const known = new WeakMap<Sessions, UseOrders>();

/** The cached eviction orders of `s`. */
export const ordersOf = (s: Sessions): UseOrders => known.get(s) ?? noOrders;

/** Caches the eviction orders for `s`, and returns `s`. */
export const withOrders = (s: Sessions, { idlest, oldestReplies }: UseOrders): Sessions => {
  if (idlest !== noOrder || oldestReplies !== noOrder) known.set(s, { idlest, oldestReplies });
  return s;
};

/**
 * The least recently used session that `order` has not visited. Rebuilds the order when it is exhausted. Skipping stale
 * entries is exact, because a session used after the snapshot is newer than every entry in it.
 */
export const leastUsed = (
  order: UseOrder,
  live: MapDraft<number, Session>,
): { readonly id: number; readonly order: UseOrder } => {
  let { entries, at } = order;
  for (;;) {
    for (; at < entries.length; at++) {
      const [id, use] = entries[at] as readonly [number, number];
      if (live.get(id)?.use === use) return { id, order: { entries, at } };
    }
    const uses = live.entries().map(([id, { use }]): [number, number] => [id, use]);
    entries = uses.sort(([, a], [, b]) => a - b);
    at = 0;
  }
};

/** Adds `by` to the session count of `opener`. */
export const counted = (openers: Sessions['openers'], opener: string, by: number): Sessions['openers'] => {
  if (opener === '') return openers;
  const count = (openers.get(opener) ?? 0) + by;
  return count === 0 ? openers.delete(opener) : openers.set(opener, count);
};

/** The key under which `done` and the tables of held requests keep a seqno of a session. */
export const slotOf = (session: number, seqno: number, window: number): number => session * window + (seqno % window);

/** The entry of `done` for this very request, if it was executed at or above its session's floor. */
export const doneOf = (s: Sessions, session: number, seqno: number, window: number): DoneRecord | undefined => {
  const entry = s.done.get(slotOf(session, seqno, window));
  return entry?.seqno === seqno ? entry : undefined;
};

const recordOf = ({ time, sessions: s, membership }: Encoded, window: number): SessionsRecord => {
  const sessions = [...s.live].map(([id, session]) => ({ id, ...session })).sort((a, b) => a.id - b.id);
  const key = (d: DoneRecord): number => slotOf(d.session, d.seqno, window);
  const done = [...s.done.values()].sort((a, b) => key(a) - key(b));
  const { first, next, items } = s.ended;
  const ended: EndedRecord[] = [];
  for (let position = first; position < next; position++) ended.push(items.get(position) as EndedRecord);
  const { uses, nextSession } = s;
  return { time, uses, nextSession, sessions, done, first, ended, membership };
};

/** Encodes the replicated state for a transfer, without the application's part. */
export const encodeSessions = (state: Encoded, window: number): Uint8Array =>
  sessionsCodec.encode(recordOf(state, window));

/** The bytes of `encodeSessions`, without a copy of the long replies. Read them with `sliceOfParts`. */
export const encodeSessionParts = (state: Encoded, window: number): ByteParts => sessionParts(recordOf(state, window));

/** What `encodeSessions` encodes, for the digest of a copy. */
export const sessionTablesOf = ({ time, membership, sessions }: Encoded): SessionTables => {
  const { uses, nextSession, live, done, ended } = sessions;
  return { time, membership, uses, nextSession, live, done, ended: ended.items, firstEnded: ended.first };
};

// Not simulated: only IronRSM calls this.
/** Whether the table has a free slot or an idle session at `time`. Takes linear time if it is full. */
export const hasRoom = ({ live }: Sessions, time: number, { sessionsMax, sessionIdleMs }: Limits): boolean => {
  if (live.size < sessionsMax) return true;
  let first: Session | undefined;
  for (const session of live.values()) if (first === undefined || session.use < first.use) first = session;
  return first !== undefined && time - first.usedAt > sessionIdleMs;
};

/** The part of a state that the first pieces of a transfer hold. */
interface Encoded {
  readonly time: number;
  readonly sessions: Sessions;
  readonly membership: Membership;
}

const ascends = (numbers: readonly number[]): boolean =>
  numbers.every((n, i) => i === 0 || (numbers[i - 1] as number) < n);

/** The inverse of `encodeSessions`. Returns `Left` with the reason if the bytes are invalid. */
export const decodeSessions = (
  bytes: Uint8Array,
  { parameters: { sessionWindow: window } }: Pick<Configuration, 'parameters'>,
): E.Either<string, Encoded> => {
  const decoded = sessionsCodec.decode(bytes);
  // Not simulated: only a faulty peer fails this check.
  if (E.isLeft(decoded)) return decoded;
  const { time, uses, nextSession, sessions, done, first, ended, membership } = decoded.right;
  const live = PersistentMap.of(sessions.map(({ id, ...session }): [number, Session] => [id, session]));
  const tokens = PersistentMap.of(sessions.map(({ id, token }): [number, number] => [token, id]));
  const openers = sessions.reduce((sum, { opener }) => counted(sum, opener, 1), noSessions.openers);
  const highs = PersistentMap.of(ended.map(({ session, high }): [number, number] => [session, high]));
  if (!ascends(sessions.map(({ id }) => id)) || tokens.size !== sessions.length)
    return E.left('the sessions do not ascend, or a token is used twice');
  if (highs.size !== ended.length || ended.some(({ session }) => session >= nextSession || live.has(session)))
    return E.left('a session ended twice, or did not, or was never opened');
  if (sessions.some(({ id }) => id >= nextSession)) return E.left('a session was never opened');
  if (new Set(sessions.map(({ use }) => use)).size < sessions.length || sessions.some(({ use }) => use > uses))
    return E.left('two sessions have one use, or one that never was');
  if (sessions.some(({ high, floor }) => high - floor >= window)) return E.left('a session is beyond its window');
  if (!Number.isSafeInteger(first + ended.length)) return E.left('the ended sessions leave the safe integers');
  // Reject a reply outside a live session's seqnos. Eviction could never discard it, and might loop forever.
  const isStray = ({ session, seqno }: DoneRecord): boolean => {
    const s = live.get(session);
    return s === undefined || !(s.floor <= seqno && seqno <= s.high);
  };
  if (!ascends(done.map((d) => slotOf(d.session, d.seqno, window))) || done.some(isStray))
    return E.left('the replies are not those of the sessions, in order');
  const addresses = new Set(membership.members.map(({ address }) => address));
  if (addresses.size === 0 || addresses.size < membership.members.length)
    return E.left('there is no member, or one is named twice');
  const items = PersistentMap.of(ended.map((record, i): [number, EndedRecord] => [first + i, record]));
  return E.right({
    time,
    membership,
    sessions: {
      ...noSessions,
      uses,
      nextSession,
      live,
      tokens,
      openers,
      ended: { first, next: first + ended.length, items },
      highs,
      done: PersistentMap.of(done.map((d): [number, DoneRecord] => [slotOf(d.session, d.seqno, window), d])),
      replyBytes: done.reduce((sum, { reply }) => sum + (reply?.length ?? 0), 0),
    },
  });
};
