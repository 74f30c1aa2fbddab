/** Ownership invariants (README.md, "Why this is safe"; IronFleet's SHT proof, delegation files). */

import { type Evidence, everyPacket } from '../../../../src/refinement/cluster/cluster.js';
import { showValue } from '../../../../src/refinement/values/index.js';
import type { EndPoint } from '../../../../src/spec/endpoint.js';
import { type HostState, type Move, unackedKey } from '../../protocol/protocol.js';
import { textOfKey } from '../../shared/commands.js';
import { type KvCluster, shardKey } from '../history/history.js';
import {
  configurationOf,
  type HostChange,
  type Invariant,
  indexOf,
  inRange,
  inTransit,
  invariant,
  isGoneFor,
  newlyOwned,
  newlySent,
  ownRanges,
  owns,
  type Range,
  rangeOf,
  senderOf,
  statesOf,
  united,
  without,
} from './form.js';

const whole: readonly Range[] = [{ lo: '', hi: null }];

const sameRanges = (a: readonly Range[], b: readonly Range[]): boolean =>
  a.length === b.length && a.every(({ lo, hi }, i) => lo === b[i]?.lo && hi === b[i]?.hi);

/** Checks that the claims cover exactly `expected`, without overlap. */
const claimsDiffer = (claims: readonly Range[], expected: readonly Range[]): Evidence => {
  const covered = united(claims);
  if (covered === undefined) return { claimed: 'twice', claims: showValue(claims) };
  if (sameRanges(covered, united(expected) ?? [])) return undefined;
  return { claimed: 'otherwise than before', claims: showValue(covered), before: showValue(expected) };
};

const present = <T>(values: Iterable<T | undefined>): T[] => [...values].filter((v): v is T => v !== undefined);

/** A step conserves ranges: the host loses exactly the pieces that it sends, and gains those that it takes in. */
const claimsOfStep = (cluster: KvCluster, change: HostChange): Evidence => {
  const sent = present([...newlySent(cluster, change)].map(({ body }) => rangeOf(body)));
  const gained = present([...newlyOwned(cluster, change)].map(rangeOf));
  if (change.before.map === change.after.map && sent.length === 0 && gained.length === 0) return undefined;
  return claimsDiffer([...ownRanges(change.after), ...sent], [...ownRanges(change.before), ...gained]);
};

export const eachKeyClaimedInExactlyOnePlace: Invariant = invariant(
  'EachKeyClaimedInExactlyOnePlace',
  'IronFleet SHT, EachKeyClaimedInExactlyOnePlace',
  function* (cluster) {
    const travelling = present([...inTransit(cluster)].map(({ body }) => rangeOf(body)));
    yield claimsDiffer([...statesOf(cluster).flatMap(ownRanges), ...travelling], whole);
  },
  function* (cluster, change) {
    yield claimsOfStep(cluster, change);
  },
);

/** Finds a piece that its recipient has stopped holding although its sender has not settled it. */
const pieceDefect = (cluster: KvCluster, sender: HostState): Evidence => {
  const from = indexOf(cluster, sender);
  for (const [to, { pieces }] of sender.peers) {
    const recipient = pieces.length === 0 ? undefined : statesOf(cluster)[to];
    const received = recipient?.peers.get(from)?.received ?? 0;
    const taken = pieces.find(
      ({ seqno }) => seqno <= received && recipient?.held.has(unackedKey(from, seqno)) === false,
    );
    if (taken !== undefined) return { from, to, seqno: taken.seqno };
  }
  return undefined;
};

export const piecesAreNobodys: Invariant = invariant(
  'PartialMovesAreUnowned',
  'README.md, "A move can be taken back"',
  (cluster) => statesOf(cluster).map((state) => pieceDefect(cluster, state)),
  function* (cluster, { before, after }) {
    if (before.peers === after.peers && before.held === after.held) return;
    for (const state of before.held === after.held ? [after] : statesOf(cluster)) yield pieceDefect(cluster, state);
  },
);

const mapDefect = (state: HostState): Evidence => {
  const { map, index, roster } = state;
  const hosts = roster.hosts.length;
  if (map[0]?.lo !== '') return { host: index, starts: map[0]?.lo };
  for (const [i, entry] of map.entries()) {
    const next = map[i + 1];
    if (!(entry.host >= 0 && entry.host < hosts) || isGoneFor(state, entry.host))
      return { host: index, at: entry.lo, names: entry.host };
    if (next !== undefined && (entry.lo >= next.lo || entry.host === next.host))
      return { host: index, entry: showValue(entry), next: showValue(next) };
  }
  return undefined;
};

export const mapIsCanonical: Invariant = invariant(
  'MapIsCanonical',
  'IronFleet SHT, delegations are to known hosts; section 5.2.2, the sorted list',
  (cluster) => statesOf(cluster).map(mapDefect),
  function* (_, { before, after }) {
    if (before.map !== after.map) yield mapDefect(after);
  },
);

const storedDefect = (state: HostState, key: string): Evidence => {
  const { keyBytesMax, valueBytesMax } = state.constants.configuration.parameters;
  const value = state.table.get(key);
  if (value === undefined) return undefined;
  const within = key.length <= keyBytesMax && value.length <= valueBytesMax;
  return owns(state, key) && within ? undefined : { host: state.index, key, owned: owns(state, key), within };
};

/** Checks that the table iterates in ascending order, and that a lookup finds each key. */
const orderDefect = (state: HostState): Evidence => {
  const ordered = [...state.table.keys()];
  const ascending = ordered.every((key, i) => i === 0 || (ordered[i - 1] as string) < key);
  return ascending && ordered.length === state.table.size && ordered.every((key) => state.table.has(key))
    ? undefined
    : { host: state.index, ordered: ordered.length, stored: state.table.size, ascending };
};

export const storedKeysAreOwned: Invariant = invariant(
  'StoredKeysAreOwned',
  'IronFleet SHT, hosts store only keys that they own',
  function* (cluster) {
    for (const state of statesOf(cluster)) {
      for (const key of state.table.keys()) yield storedDefect(state, key);
      yield orderDefect(state);
    }
  },
  function* (_, { before, after }) {
    for (const key of after.table.diff(before.table)) yield storedDefect(after, key);
    if (before.map === after.map) return;
    // The host must keep no keys in the ranges that it gave up.
    for (const lost of without(ownRanges(before), ownRanges(after))) {
      for (const key of after.table.keysFrom(lost.lo)) {
        if (!inRange(key, lost)) break;
        yield storedDefect(after, key);
      }
    }
  },
);

const endDefect = ({ index, table }: HostState, key: string): Evidence =>
  table.has(key) ? undefined : { host: index, endsWithoutValue: key };

export const endsAreOfKeys: Invariant = invariant(
  'ExpiriesHaveKeys',
  'README.md, "A host\'s state"',
  (cluster) => statesOf(cluster).flatMap((state) => [...state.ends.keys()].map((key) => endDefect(state, key))),
  function* (_, { before, after }) {
    if (before.table === after.table && before.ends === after.ends) return;
    for (const key of [...after.ends.diff(before.ends), ...after.table.diff(before.table)])
      if (after.ends.has(key)) yield endDefect(after, key);
  },
);

export const delegateIsWellFormed: Invariant = everyPacket(
  'DelegateIsWellFormed',
  'README.md, "delegate"',
  'deliver',
  (p, c) => {
    const range = rangeOf(p.message.body);
    if (senderOf(p, c) === undefined || p.message.body.tag !== 'delegate' || range === undefined) return undefined;
    if (range.hi !== null && range.lo >= range.hi) return { lo: range.lo, hi: range.hi };
    let last: string | undefined;
    for (const { key } of p.message.body.pairs) {
      const text = textOfKey(key);
      if (!inRange(text, range) || (last !== undefined && text <= last)) return { range, key: text, after: last };
      last = text;
    }
    return undefined;
  },
);

const leftOf = ({ next, hi, last }: Move): Range | undefined => (last === null ? { lo: next ?? '', hi } : undefined);

const movesDefect = (state: HostState): Evidence => {
  const left = present(state.moves.map(leftOf));
  const { hosts } = state.roster;
  for (const move of state.moves) {
    const standing = hosts[move.recipient]?.standing;
    const toAnother = move.recipient !== state.index && (standing === 'member' || move.last !== null);
    if (!toAnother || (move.last === null && move.next === null)) return { move: showValue(move) };
  }
  for (const range of left) {
    const empty = range.hi !== null && range.lo >= range.hi;
    const inside = ownRanges(state).some(
      (own) => own.lo <= range.lo && (own.hi === null || (range.hi !== null && range.hi <= own.hi)),
    );
    if (empty || !inside) return { host: state.index, left: range, empty, owned: inside };
  }
  return united(left) === undefined ? { host: state.index, overlapping: left } : undefined;
};

export const movesAreOwned: Invariant = invariant(
  'MovesAreOwned',
  'README.md, "Why this is safe": moves of one host never overlap',
  (cluster) => statesOf(cluster).map(movesDefect),
  function* (_, { before, after }) {
    if (before.moves !== after.moves || before.map !== after.map) yield movesDefect(after);
  },
);

const orderedDefect = (cluster: KvCluster, state: HostState): Evidence => {
  const { administrators } = configurationOf(cluster);
  const { me } = state.constants;
  const mayOrder = (source: EndPoint): boolean => cluster.history.places.has(source) || administrators.includes(source);
  const sentBy = (source: string, seqno: number) => cluster.history.shards.get(shardKey(source, me, seqno)) ?? [];
  for (const [source, { seqno }] of state.shards) {
    if (!mayOrder(source) || sentBy(source, seqno).length === 0) return { host: me, administrator: source, seqno };
  }
  for (const move of state.moves) {
    const ordered = sentBy(move.administrator, move.seqno).some(
      (m) =>
        m.tag === 'shard' &&
        textOfKey(m.lo) <= (move.next ?? textOfKey(m.lo)) &&
        (m.hi === null ? null : textOfKey(m.hi)) === move.hi &&
        m.recipient === state.roster.hosts[move.recipient]?.address,
    );
    if (!mayOrder(move.administrator) || !ordered) return { host: me, move: showValue(move) };
  }
  return undefined;
};

export const onlyTheAllowedMove: Invariant = invariant(
  'OnlyTheAllowedMove',
  'README.md, "shard"; unlike IronFleet SHT, which takes a shard from anyone',
  (cluster) => statesOf(cluster).map((state) => orderedDefect(cluster, state)),
  function* (cluster, { before, after }) {
    if (before.moves !== after.moves || before.shards !== after.shards) yield orderedDefect(cluster, after);
  },
);

export const redirectsLeadAway: Invariant = everyPacket(
  'RedirectsLeadAway',
  'README.md, "Redirects end"',
  'redirect',
  (p, c) => {
    const { host, address } = p.message;
    const sender = senderOf(p, c);
    const isRight = sender !== host && (sender === undefined || c.history.roster.hosts[host]?.address === address);
    return isRight ? undefined : { sender: p.source, to: host, address };
  },
);
