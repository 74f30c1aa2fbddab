/** Admin commands and status reports (README.md, "shard", "takeBack", "answerStatus"). */
import type { EndPoint } from '../../../src/spec/endpoint.js';
import type { Packet } from '../../../src/spec/packet.js';
import { bytesOfKey, textOfKey } from '../shared/commands.js';
import type {
  KvCounters,
  KvMessage,
  Load,
  Message,
  MoveStatus,
  Observed,
  RangeStatus,
  ShardRefusal,
  ShardVerdict,
} from '../shared/messages.js';
import { type KeyRange, type MapEntry, meet, ownsAll, positionOf, rangeAt } from './delegation-map.js';
import { takenBackFrom } from './pieces.js';
import { indexOfHost, standingOf } from './roster.js';
import { type Effect, type HostState, type Move, packetTo } from './state.js';

type Shard = Packet<Message<'shard'>>;

const rangeOf = ({ lo, hi }: Message<'shard'>): KeyRange => ({
  lo: textOfKey(lo),
  hi: hi === null ? null : textOfKey(hi),
});

/** The range that a move has yet to send, if any. */
const leftOf = ({ next, hi, last }: Move): KeyRange | undefined =>
  last !== null || next === null ? undefined : { lo: next, hi };

/** The reason to refuse the move, if any. */
const refusalOf = (s: HostState, m: Message<'shard'>): ShardRefusal | undefined => {
  const { parameters } = s.constants.configuration;
  const { lo, hi } = rangeOf(m);
  const tooLong = lo.length > parameters.keyBytesMax || (hi !== null && hi.length > parameters.keyBytesMax);
  if (tooLong || (hi !== null && lo >= hi)) return 'BAD_RANGE';
  const recipient = indexOfHost(s, m.recipient);
  if (recipient < 0) return 'UNKNOWN_HOST';
  if (recipient === s.index) return 'SAME_HOST';
  if (standingOf(s, recipient) !== 'member') return 'HAS_LEFT';
  if (!ownsAll(s.map, { lo, hi }, s.index)) return 'NOT_OWNER';
  const inTheWay = s.moves.some((move) => {
    const left = leftOf(move);
    return left !== undefined && meet(left, { lo, hi });
  });
  if (inTheWay) return 'ALREADY_MOVING';
  return s.moves.length >= parameters.movesMax ? 'TOO_MANY_MOVES' : undefined;
};

const shardReply = (s: HostState, target: EndPoint, seqno: number, verdict: ShardVerdict): Effect => ({
  state: s,
  sends: [packetTo(s, target, { tag: 'shardReply', seqno, verdict })],
});

/** Handles an unauthorized, repeated or superseded admin command. Returns `undefined` for a new one. */
const answeredAgain = (s: HostState, source: EndPoint, seqno: number): Effect | undefined => {
  const { administrators } = s.constants.configuration;
  if (indexOfHost(s, source) < 0 && !administrators.includes(source))
    return shardReply(s, source, seqno, 'NOT_ADMINISTRATOR');
  const latest = s.shards.get(source);
  if (latest === undefined || latest.seqno < seqno) return undefined;
  // A later command from the same administrator has superseded this one.
  if (latest.seqno > seqno) return { state: s, sends: [] };
  const moving = s.moves.some((move) => move.administrator === source && move.seqno === seqno);
  return shardReply(s, source, seqno, latest.verdict !== 'accepted' ? latest.verdict : moving ? 'moving' : 'done');
};

/** Handles an admin command to move a range. */
export const processShard = (s: HostState, { source, message: m }: Shard): Effect => {
  const again = answeredAgain(s, source, m.seqno);
  if (again !== undefined) return again;
  const refusal = refusalOf(s, m);
  const shards = s.shards.set(source, { seqno: m.seqno, verdict: refusal ?? 'accepted' });
  if (refusal !== undefined) return shardReply({ ...s, shards }, source, m.seqno, refusal);
  const { lo, hi } = rangeOf(m);
  const move: Move = {
    administrator: source,
    seqno: m.seqno,
    next: lo,
    hi,
    recipient: indexOfHost(s, m.recipient),
    last: null,
  };
  return shardReply({ ...s, shards, moves: [...s.moves, move] }, source, m.seqno, 'moving');
};

const bound = (text: string | null): Uint8Array | null => (text === null ? null : bytesOfKey(text));

const moveStatus = ({ administrator, seqno, next, hi, recipient, last }: Move): MoveStatus => ({
  administrator,
  seqno,
  next: last === null ? bound(next) : null,
  hi: bound(hi),
  recipient,
});

/** Handles an admin command to cancel the moves to a host. */
export const processTakeBack = (
  s: HostState,
  { source, message: m }: Packet<Message<'takeBack'>>,
  now: number,
): Effect => {
  const again = answeredAgain(s, source, m.seqno);
  if (again !== undefined) return again;
  const recipient = indexOfHost(s, m.recipient);
  const verdict = recipient < 0 ? 'UNKNOWN_HOST' : recipient === s.index ? 'SAME_HOST' : 'accepted';
  const back = verdict === 'accepted' && s.peers.has(recipient) ? takenBackFrom(s, recipient, now) : s;
  const state = { ...back, shards: back.shards.set(source, { seqno: m.seqno, verdict }) };
  return shardReply(state, source, m.seqno, verdict === 'accepted' ? 'done' : verdict);
};

/** The map positions covered by a status that starts at the key `from`. */
const shownFrom = (
  { map, constants }: HostState,
  from: Uint8Array,
): { readonly first: number; readonly end: number } => {
  const first = positionOf(map, textOfKey(from));
  return { first, end: Math.min(map.length, first + constants.configuration.parameters.rangesPerStatusMax) };
};

/** The counters of a report that has none. */
export const noCounts: KvCounters = {
  ...{ strangers: 0, delegatesRefused: 0, shardsRefused: 0 },
  ...{ requestsRefused: 0, requestsRedirected: 0, requestsUnannounced: 0 },
};

const noLoad: Load = { requests: 0, keys: 0, bytes: 0, cuts: [] };

/** Zero loads and counters, for a node without host code. The protocol state does not track them. */
export const nothingObserved = (s: HostState, packet: Packet<KvMessage> | undefined): readonly Observed[] => {
  // Not simulated: this is called only for a status request.
  if (packet?.message.tag !== 'statusRequest') return [];
  const { first, end } = shownFrom(s, packet.message.from);
  const own = s.map.slice(first, end).filter(({ host }) => host === s.index);
  return [{ loads: own.map(() => noLoad), counters: noCounts }];
};

/** The `answerStatus` action. Disabled unless there is exactly one load for each owned range in the reply. */
export const processStatusRequest = (
  s: HostState,
  { source, message: m }: Packet<Message<'statusRequest'>>,
  { loads, counters }: Observed,
): Effect | undefined => {
  if (m.snapshot !== undefined) return undefined;
  const { first, end } = shownFrom(s, m.from);
  const ranges: RangeStatus[] = [];
  let own = 0;
  for (let position = first; position < end; position++) {
    const { lo, hi } = rangeAt(s.map, position);
    const { host } = s.map[position] as MapEntry;
    const load = host === s.index ? loads[own++] : null;
    if (load === undefined) return undefined;
    ranges.push({ lo: bytesOfKey(lo), hi: bound(hi), host, load });
  }
  if (own !== loads.length) return undefined;
  const status: Message<'status'> = {
    tag: 'status',
    nonce: m.nonce,
    ranges,
    next: bound(s.map[end]?.lo ?? null),
    hosts: s.roster.hosts,
    moves: s.moves.map(moveStatus),
    keys: s.table.size,
    sessions: s.sessions.size,
    counters,
  };
  return { state: s, sends: [packetTo(s, source, status)] };
};
