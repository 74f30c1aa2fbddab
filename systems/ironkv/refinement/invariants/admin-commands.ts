/**
 * Invariants on admin replies and load reports (README.md, "shard", "member", "answerStatus"). They share no code with
 * the protocol.
 */
import type { Evidence } from '../../../../src/refinement/cluster/cluster.js';
import type { EndPoint } from '../../../../src/spec/endpoint.js';
import type { HostState } from '../../protocol/protocol.js';
import { textOfKey } from '../../shared/commands.js';
import { hostsMax, type Load, type MemberVerdict, type Message, type ShardVerdict } from '../../shared/messages.js';
import { type HostChange, type Invariant, inRange, invariant, ownRanges, type Range, without } from './form.js';

const rangeIn = ({ lo, hi }: { readonly lo: Uint8Array; readonly hi: Uint8Array | null }): Range => ({
  lo: textOfKey(lo),
  hi: hi === null ? null : textOfKey(hi),
});

const entryOf = ({ roster }: HostState, address: EndPoint) => roster.hosts.find((host) => host.address === address);

/** Whether the range is disjoint from `others`. */
const isApart = (range: Range, others: readonly Range[]): boolean => {
  const [left, ...more] = without([range], others);
  return more.length === 0 && left?.lo === range.lo && left.hi === range.hi;
};

const keyMost = ({ constants }: HostState): number => constants.configuration.parameters.keyBytesMax;

/**
 * For each verdict, whether it is a correct reply to a new, authorized `shard` in the state `s`. Only a retry can get
 * `done` or `TAKEN_BACK`, so those are never correct here.
 */
const orders: Readonly<Record<ShardVerdict, (m: Message<'shard'>, s: HostState) => boolean>> = {
  moving: () => true,
  done: () => false,
  TAKEN_BACK: () => false,
  NOT_ADMINISTRATOR: () => false,
  BAD_RANGE: ({ lo, hi }, s) =>
    lo.length > keyMost(s) || (hi !== null && (hi.length > keyMost(s) || Buffer.compare(lo, hi) >= 0)),
  UNKNOWN_HOST: ({ recipient }, s) => entryOf(s, recipient) === undefined,
  HAS_LEFT: ({ recipient }, s) => entryOf(s, recipient)?.standing !== 'member',
  SAME_HOST: ({ recipient }, s) => recipient === s.constants.me,
  NOT_OWNER: (m, s) => without([rangeIn(m)], ownRanges(s)).length > 0,
  ALREADY_MOVING: (m, s) => {
    const left = s.moves.flatMap(({ next, hi, last }) => (last === null && next !== null ? [{ lo: next, hi }] : []));
    return !isApart(rangeIn(m), left);
  },
  TOO_MANY_MOVES: (_, { moves, constants }) => moves.length >= constants.configuration.parameters.movesMax,
};

/** The expected verdict for a repeated command, or `undefined` if it was superseded and gets no reply. */
const repeatedVerdict = (s: HostState, source: EndPoint, seqno: number): ShardVerdict | undefined => {
  const last = s.shards.get(source);
  if (last?.seqno !== seqno) return undefined;
  if (last.verdict !== 'accepted') return last.verdict;
  return s.moves.some((move) => move.administrator === source && move.seqno === seqno) ? 'moving' : 'done';
};

const wrongOrder = ({ consumed, before, after, sends }: HostChange): Evidence => {
  if (consumed?.message.tag !== 'shard') return undefined;
  const { source, message } = consumed;
  const known = before.shards.get(source)?.seqno ?? -1;
  for (const { message: answer } of sends) {
    if (answer.tag !== 'shardReply') continue;
    const { verdict } = answer;
    const isStranger =
      entryOf(before, source) === undefined && !before.constants.configuration.administrators.includes(source);
    const isTrue = isStranger
      ? verdict === 'NOT_ADMINISTRATOR'
      : message.seqno <= known
        ? verdict === repeatedVerdict(before, source, message.seqno)
        : orders[verdict](message, before) && (verdict === 'moving') === after.moves.length > before.moves.length;
    if (!isTrue || answer.seqno !== message.seqno) return { order: message, source, verdict };
  }
  return undefined;
};

/** Whether a host is still leaving, or a peer has not confirmed the roster. */
const isChanging = ({ roster: { hosts, version }, peers }: HostState): boolean =>
  hosts.some(({ standing }) => standing === 'leaving') || [...peers.values()].some(({ knows }) => knows !== version);

const membersIn = ({ roster }: HostState): number => roster.hosts.filter((host) => host.standing === 'member').length;

/** For each verdict, whether it is a correct reply to an authorized membership command in the state `s`. */
const changes: Readonly<Record<MemberVerdict, (m: Message<'member'>, s: HostState, after: HostState) => boolean>> = {
  changing: (_, __, after) => isChanging(after),
  done: ({ host, change }, s) => !isChanging(s) && (entryOf(s, host)?.standing === 'member') === (change === 'join'),
  NOT_ADMINISTRATOR: () => false,
  NOT_KEEPER: (_, { map, index }) => map[0]?.host !== index,
  IS_ADMINISTRATOR: ({ host }, { constants }) => constants.configuration.administrators.includes(host),
  UNKNOWN_HOST: ({ host, change }, s) => change === 'leave' && entryOf(s, host) === undefined,
  HAS_LEFT: ({ host, change }, s) =>
    change === 'join' && ['leaving', 'left'].includes(entryOf(s, host)?.standing ?? ''),
  TOO_MANY_HOSTS: (_, { roster }) => roster.hosts.length === hostsMax,
  LAST_HOST: ({ change }, s) => change === 'leave' && membersIn(s) === 1,
  UNDER_WAY: (_, s) => isChanging(s),
};

const wrongChange = ({ consumed, before, after, sends }: HostChange): Evidence => {
  if (consumed?.message.tag !== 'member') return undefined;
  const { source, message } = consumed;
  const isOrder = before.constants.configuration.administrators.includes(source);
  for (const { message: answer } of sends) {
    if (answer.tag !== 'memberReply') continue;
    const { verdict } = answer;
    const isTrue = isOrder ? changes[verdict](message, before, after) : verdict === 'NOT_ADMINISTRATOR';
    if (!isTrue) return { order: message, source, verdict };
  }
  return undefined;
};

export const ordersAreAnsweredTruly: Invariant = invariant(
  'AdminRepliesAreTrue',
  'README.md, "shard" and "member": an admin command gets its true result',
  () => [],
  function* (_, change) {
    yield wrongOrder(change);
    yield wrongChange(change);
  },
);

/** Whether the load is all zeros, as from a node without host code. Such a report is not checked. */
const isUncounted = ({ requests, keys, bytes, cuts }: Load): boolean => requests + keys + bytes + cuts.length === 0;

const wrongLoad = ({ table }: HostState, range: Range, { requests, keys, bytes, cuts }: Load): Evidence => {
  const weight = { keys: 0, bytes: 0 };
  for (const [key, value] of table) {
    if (!inRange(key, range)) continue;
    weight.keys++;
    weight.bytes += key.length + value.length;
  }
  const isRight =
    weight.keys === keys &&
    weight.bytes === bytes &&
    cuts.every(({ key, below }, i) => {
      const last = cuts[i - 1];
      const text = textOfKey(key);
      const ascends = last === undefined ? text > range.lo : text > textOfKey(last.key) && below >= last.below;
      return ascends && inRange(text, range) && below <= requests;
    });
  return isRight ? undefined : { range, told: { requests, keys, bytes, cuts }, weight };
};

export const loadsAreOfTheKeys: Invariant = invariant(
  'LoadReportsMatchKeys',
  'README.md, "statusRequest": a host reports its true ranges, which rebalancing relies on',
  () => [],
  function* (_, { sends, before }) {
    for (const { message } of sends) {
      if (message.tag !== 'status') continue;
      for (const { load, ...range } of message.ranges)
        if (load !== null && !isUncounted(load)) yield wrongLoad(before, rangeIn(range), load);
    }
  },
);
