/** Handles client requests, applying the rules of README.md, "request", in order. */
import { successor } from '../../../src/spec/nat.js';
import type { Packet } from '../../../src/spec/packet.js';
import {
  bytesOfKey,
  isRead,
  longestIn,
  type Outcome,
  protocolVersionOf,
  textOfKey,
  type WriteOutcome,
} from '../shared/commands.js';
import {
  type HostEntry,
  type KvMessage,
  type Message,
  type Refusal,
  textOfSession,
  type WriteRecord,
} from '../shared/messages.js';
import { isAnnounced } from './announcements.js';
import { resultOf } from './contents.js';
import { type KeyRange, type MapEntry, positionOf, rangeAt } from './delegation-map.js';
import { holdsBack } from './key-snapshots.js';
import { isExpired, stored } from './sessions.js';
import { type Effect, type HostState, packetTo, type SessionEntry, versionOf } from './state.js';

type Request = Packet<Message<'request'>>;

const answered = (s: HostState, { source }: Request, answer: KvMessage): Effect => ({
  state: s,
  sends: [packetTo(s, source, answer)],
});

const refused = (s: HostState, packet: Request, time: number, reason: Refusal): Effect => {
  const { session, seqno } = packet.message;
  return answered(s, packet, { tag: 'refused', session, seqno, time, reason });
};

const replied = (s: HostState, packet: Request, time: number, outcome: Outcome): Effect => {
  const { session, seqno } = packet.message;
  return answered(s, packet, { tag: 'reply', session, seqno, time, outcome });
};

const redirected = (s: HostState, packet: Request, time: number, position: number): Effect => {
  const { session, seqno } = packet.message;
  const { lo, hi } = rangeAt(s.map, position);
  const { host } = s.map[position] as MapEntry;
  const entry = s.roster.hosts[host] as HostEntry;
  return answered(s, packet, {
    tag: 'redirect',
    session,
    seqno,
    time,
    lo: bytesOfKey(lo),
    hi: hi === null ? null : bytesOfKey(hi),
    host,
    address: entry.address,
    key: entry.key,
  });
};

/** The reason for which every host would refuse this request, if any. */
const misfit = (s: HostState, { seqno, floor, command }: Message<'request'>): Refusal | undefined => {
  const { keyBytesMax, valueBytesMax, sessionWindowMax } = s.constants.configuration.parameters;
  const { keyBytes, valueBytes } = longestIn(command);
  if (keyBytes > keyBytesMax) return 'KEY_TOO_LONG';
  if (valueBytes > valueBytesMax) return 'VALUE_TOO_LARGE';
  return seqno < floor || seqno - floor >= sessionWindowMax ? 'OUT_OF_WINDOW' : undefined;
};

const recordOf = (entry: SessionEntry | undefined, seqno: number): WriteRecord | undefined =>
  // Records ascend, and most requests are newer than the last record.
  (entry?.records.at(-1)?.seqno ?? -1) < seqno ? undefined : entry?.records.find((record) => record.seqno === seqno);

/** Whether all predecessors of an ordered request are settled or executed. The latest read may be retried. */
const inTurn = (next: number, { seqno, floor, command }: Message<'request'>): boolean =>
  (seqno >= next && (seqno === floor || seqno === next)) || (isRead(command) && seqno + 1 === next);

/** Drops the records below `floor`, and inserts `record` in seqno order. */
const withRecord = (
  records: readonly WriteRecord[],
  floor: number,
  record: WriteRecord | undefined,
): readonly WriteRecord[] => {
  const kept = floor <= (records[0]?.seqno ?? floor) ? records : records.filter(({ seqno }) => seqno >= floor);
  if (record === undefined) return kept;
  if ((kept.at(-1)?.seqno ?? -1) < record.seqno) return [...kept, record];
  return [...kept, record].sort((a, b) => a.seqno - b.seqno);
};

/** Executes the request, updates its session, and replies. `time` is the host's clock reading. */
const executed = (
  s: HostState,
  packet: Request,
  time: number,
  { range, entry }: { readonly range: KeyRange; readonly entry: SessionEntry | undefined },
): Effect => {
  const { session, seqno, command, ordered } = packet.message;
  const { state, contents, outcome } = resultOf(s, command, range, time);
  const floor = Math.max(entry?.floor ?? 0, packet.message.floor);
  const record = isRead(command) ? undefined : { seqno, outcome: outcome as WriteOutcome };
  const records = withRecord(entry?.records ?? [], floor, record);
  const next = ordered ? successor(seqno) : (entry?.next ?? 0);
  return replied(stored(state, { session, floor, next, records }, contents), packet, time, outcome);
};

/** Handles a request when the host's clock reads `now`. */
export const processRequest = (s: HostState, packet: Request, now: number): Effect => {
  const m = packet.message;
  // The command needs a later protocol version than this host's. The client retries until this host has switched.
  if (protocolVersionOf(m.command) > versionOf(s)) return { state: s, sends: [] };
  const unfit = misfit(s, m);
  if (unfit !== undefined) return refused(s, packet, now, unfit);
  const lasting = m.ordered || !isRead(m.command);
  const entry = lasting ? s.sessions.get(textOfSession(m.session)) : undefined;
  if (lasting) {
    const record = isRead(m.command) ? undefined : recordOf(entry, m.seqno);
    if (record !== undefined) return replied(s, packet, now, record.outcome);
    // A stale copy of a settled request. Its record may be gone, so executing it could repeat a write.
    if (m.seqno < (entry?.floor ?? 0)) return { state: s, sends: [] };
  }
  const position = positionOf(s.map, textOfKey(m.command.key));
  if (s.map[position]?.host !== s.index) return redirected(s, packet, now, position);
  const range = rangeAt(s.map, position);
  if (!lasting) {
    const { state, contents, outcome } = resultOf(s, m.command, range, now);
    // An unordered read can only change key versions and remove expired keys.
    const same = contents.table === s.table && contents.ends === s.ends;
    return replied(same ? state : { ...state, ...contents }, packet, now, outcome);
  }
  if (isExpired(s.horizons, m.session)) return refused(s, packet, now, 'SESSION_EXPIRED');
  if (entry === undefined && !isAnnounced(s, m.session)) return { state: s, sends: [] };
  // The client may have given up, and relies on the request not executing afterwards.
  if (now >= m.until) return refused(s, packet, now, 'TOO_LATE');
  if (m.ordered && !inTurn(entry?.next ?? 0, m)) return refused(s, packet, now, 'OUT_OF_ORDER');
  if (holdsBack(s, m.command)) return refused(s, packet, now, 'PAUSED');
  return executed(s, packet, now, { range, entry });
};
