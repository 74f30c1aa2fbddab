/** Storing, merging and expiring sessions (README.md, "Helpers", "expire"). */
import { successor } from '../../../src/spec/nat.js';
import { hostsMax, type Knowledge, type Session, textOfSession, type WriteRecord } from '../shared/messages.js';
import type { Effect, HostState, SessionEntry } from './state.js';

/** The index of the host that issued the session's number. */
export const openerOf = ({ number }: Session): number => number % hostsMax;

/**
 * Whether the session has expired here, so that this host never executes its writes again. For each host that opens
 * sessions, `horizons` has the session number below which they are expired.
 */
export const isExpired = (horizons: readonly number[], session: Session): boolean => {
  const horizon = horizons[openerOf(session)];
  return horizon !== undefined && session.number < horizon;
};

/** Stores a session's entry with a new stamp, together with the new contents if its request changed them. */
export const stored = (
  s: HostState,
  { session, floor, next, records }: Knowledge,
  { table, ends, quota }: Pick<HostState, 'table' | 'ends' | 'quota'> = s,
): HostState => {
  const stamp = successor(s.counts.stamp);
  const entry: SessionEntry = { session, floor, next, records, stamp };
  // Copy field by field: this runs on every write, and a spread of this size is several times slower.
  const state: { -readonly [Name in keyof HostState]: HostState[Name] } = {
    constants: s.constants,
    index: s.index,
    roster: s.roster,
    table,
    ends,
    map: s.map,
    sessions: s.sessions.set(textOfSession(session), entry),
    horizons: s.horizons,
    bounds: s.bounds,
    counts: { stamp, opened: s.counts.opened },
    peers: s.peers,
    unacked: s.unacked,
    held: s.held,
    moves: s.moves,
    shards: s.shards,
  };
  if (s.seenMs !== undefined) state.seenMs = s.seenMs;
  if (s.pausedMs !== undefined) state.pausedMs = s.pausedMs;
  if (s.protocolVersion !== undefined) state.protocolVersion = s.protocolVersion;
  if (s.watched !== undefined) state.watched = s.watched;
  if (s.keySnapshots !== undefined) state.keySnapshots = s.keySnapshots;
  if (quota !== undefined) state.quota = quota;
  return state;
};

/** Sets the horizons, and drops the sessions that they expire. */
export const withHorizons = (s: HostState, horizons: readonly number[]): HostState => ({
  ...s,
  horizons,
  sessions: s.sessions.withMutations((draft) => {
    for (const [text, { session }] of s.sessions) if (isExpired(horizons, session)) draft.delete(text);
  }),
});

/**
 * Merges local records (`mine`) with a peer's (`told`), sorted by seqno and without those below `floor`. For a
 * duplicate seqno, the local record wins, or else the peer's first.
 */
const mergedRecords = (
  mine: readonly WriteRecord[],
  told: readonly WriteRecord[],
  floor: number,
): readonly WriteRecord[] => {
  const bySeqno = new Map<number, WriteRecord>();
  for (const record of [...told.toReversed(), ...mine]) if (record.seqno >= floor) bySeqno.set(record.seqno, record);
  return [...bySeqno.values()].sort((a, b) => a.seqno - b.seqno);
};

const learnedSession = (s: HostState, told: Knowledge): HostState => {
  // A correct peer sends its roster before its sessions, so an unknown opener means that the peer is faulty.
  if (openerOf(told.session) >= s.horizons.length || isExpired(s.horizons, told.session)) return s;
  const mine = s.sessions.get(textOfSession(told.session));
  const floor = Math.max(mine?.floor ?? 0, told.floor);
  const next = Math.max(mine?.next ?? 0, told.next);
  const records = mergedRecords(mine?.records ?? [], told.records, floor);
  // The merge prefers local records, so comparing seqnos is enough.
  const same =
    mine !== undefined &&
    floor === mine.floor &&
    next === mine.next &&
    records.length === mine.records.length &&
    records.every((record, i) => record.seqno === mine.records[i]?.seqno);
  return same ? s : stored(s, { session: told.session, floor, next, records });
};

/** Merges the horizons and sessions that a peer sent. */
export const learned = (s: HostState, horizons: readonly number[], sessions: readonly Knowledge[]): HostState => {
  const highest = s.horizons.map((mine, i) => Math.max(mine, horizons[i] ?? 0));
  const grew = highest.some((horizon, i) => horizon !== s.horizons[i]);
  return sessions.reduce(learnedSession, grew ? withHorizons(s, highest) : s);
};

/** The sessions that changed after stamp `told`, oldest change first. */
export const newsFor = (s: HostState, told: number): readonly SessionEntry[] => {
  // Skip the scan if nothing has changed, which is usual during a long move.
  if (told === s.counts.stamp) return [];
  const news: SessionEntry[] = [];
  for (const entry of s.sessions.values()) if (entry.stamp > told) news.push(entry);
  return news.sort((a, b) => a.stamp - b.stamp);
};

/** Converts an entry to its wire form. */
export const knowledgeOf = ({ session, floor, next, records }: SessionEntry): Knowledge => ({
  session,
  floor,
  next,
  records,
});

/** The `expire` action. Disabled unless there are more than `sessionsMax` sessions. */
export const expired = (s: HostState): Effect | undefined => {
  if (s.sessions.size <= s.constants.configuration.parameters.sessionsMax) return undefined;
  const numbers = s.horizons.map((): number[] => []);
  for (const { session } of s.sessions.values()) numbers[openerOf(session)]?.push(session.number);
  let opener = 0;
  for (const [i, ofOpener] of numbers.entries()) if (ofOpener.length > (numbers[opener]?.length ?? 0)) opener = i;
  const sorted = (numbers[opener] ?? []).sort((a, b) => a - b);
  const dropped = Math.max(1, Math.floor(sorted.length / 8));
  const horizon = successor(sorted[dropped - 1] as number);
  const state = withHorizons(
    s,
    s.horizons.map((h, i) => (i === opener ? horizon : h)),
  );
  return { state, sends: [] };
};
