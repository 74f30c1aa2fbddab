/**
 * Restores a new cluster from snapshots of an old cluster's hosts (docs/backup.md). Ranges may have
 * moved between the snapshots, so each range is taken from its newest copy.
 */

import {
  type Beginning,
  type ClockAtSave,
  type NodeThen,
  type PortableSnapshots,
  restoredBy,
  type SnapshotParts,
  type StaleRange,
} from '../../../src/node/storage/snapshot-parts.js';
import { OrderedMap } from '../../../src/protocol/maps/ordered-map.js';
import { PersistentMap } from '../../../src/protocol/maps/persistent-map.js';
import type { WrittenCluster } from '../../../src/refinement/definition.js';
import { groupNameOf } from '../../../src/spec/groups.js';
import { E } from '../../../src/spec/prelude.js';
import { withoutKeys } from '../protocol/contents.js';
import type { DelegationMap } from '../protocol/delegation-map.js';
import { type HostState, type KeyRange, ownerOf, ttlTime } from '../protocol/protocol.js';
import { hasLeaped } from '../protocol/ticks.js';
import { layoutOf, type OldShards } from './placement.js';
import { keysOf, type Segment, segmentsOf } from './range-copies.js';

/** The saved states. Hosts are identified by roster index, which follows join order, not the configuration's order. */
type Then = readonly HostState[];

/** The data that a new cluster inherits. `ends` are remaining TTLs. */
export interface Carried extends OldShards, Pick<HostState, 'ends'> {
  /** The new owners; by default the first host. */
  readonly map?: DelegationMap;
}

/** The hosts in the newest roster, with their IDs if a configuration names them. */
const hostsOf = (then: Then, { nodes }: WrittenCluster) => {
  const { roster } = then.reduce((a, b) => (b.roster.version > a.roster.version ? b : a));
  return roster.hosts.map(({ address, standing }, index) => ({
    index,
    address,
    id: nodes.find((node) => node.address === address)?.id ?? groupNameOf(address) ?? address,
    hasLeft: standing === 'left',
  }));
};

/**
 * Whether the key's redirect chain leads from every saved host to a lost one. A host knows only the next hop, which may
 * have moved the key again.
 */
const wentToLost = (then: Then, lost: ReadonlySet<number>, key: string): boolean =>
  then.every((from) => {
    const seen = new Set<number>();
    let at = from.index;
    while (!lost.has(at)) {
      const node = then.find(({ index }) => index === at);
      // The chain breaks off or loops, as it does if the key moved between two snapshots.
      if (node === undefined || seen.has(at)) return false;
      seen.add(at);
      at = ownerOf(node.map, key);
    }
    return true;
  });

const shownRange = ({ lo, hi }: KeyRange): string =>
  hi === null ? `from ${JSON.stringify(lo)} on` : `from ${JSON.stringify(lo)} up to ${JSON.stringify(hi)}`;

/** An error for the first key or value above the new cluster's limits, if any. Such a key could never be moved. */
const oversize = (then: Carried, { constants }: HostState): string | undefined => {
  const { keyBytesMax, valueBytesMax } = constants.configuration.parameters;
  for (const [key, { length }] of then.table) {
    const shown = JSON.stringify(key.slice(0, 40));
    if (key.length > keyBytesMax) return `the key ${shown} has ${key.length} bytes: raise keyBytesMax (${keyBytesMax})`;
    if (length > valueBytesMax)
      return `the value of ${shown} has ${length} bytes: raise valueBytesMax (${valueBytesMax})`;
  }
  return undefined;
};

/** Drops the expired keys, and replaces the expiry time of each other key with its remaining TTL. */
const rebased = (s: HostState, { lastMs, elapsedMs }: ClockAtSave): HostState => {
  // If the clock has leaped and no `tick` has compensated yet, use the time before the leap, or live keys would be
  // dropped as expired. At protocol version 2, this can happen with the first log entry of a group's leader.
  const nowMs = ttlTime(s, hasLeaped(s, lastMs) ? (s.seenMs ?? lastMs) : lastMs) + elapsedMs;
  const expired: string[] = [];
  const ends = s.ends.withMutations((draft) => {
    for (const [key, endsAtMs] of s.ends) {
      if (endsAtMs <= nowMs) expired.push(key);
      else draft.set(key, endsAtMs - nowMs);
    }
  });
  return { ...s, ...withoutKeys({ ...s, ends }, expired) };
};

const contentsOf = (segments: readonly Segment[]): Pick<Carried, 'table' | 'ends'> => {
  const ends = new Map<string, number>();
  const table = OrderedMap.empty<Uint8Array>().withMutations((draft) => {
    for (const segment of segments)
      for (const copy of segment.copies)
        for (const [key, value, leftMs] of keysOf(copy, segment)) {
          draft.set(key, value);
          if (leftMs === undefined) ends.delete(key);
          else ends.set(key, leftMs);
        }
  });
  return { table, ends: PersistentMap.of(ends) };
};

/** The old owner of each segment, and the highest old quota. A range that is in no snapshot goes to the first host. */
const ownersOf = (segments: readonly Segment[], then: Then): Omit<OldShards, 'table'> => {
  const holders = segments.map(({ copies }) => copies.at(-1)?.host.state.index ?? -1);
  const indices = then
    .filter(({ index, roster }) => roster.hosts[index]?.standing !== 'left' || holders.includes(index))
    .map(({ index }) => index)
    .sort((a, b) => a - b);
  const quotas = then.flatMap(({ quota }) => quota?.limitBytes ?? []);
  return {
    owners: segments.map(({ lo }, i) => ({ lo, host: Math.max(0, indices.indexOf(holders[i] as number)) })),
    quotaBytes: quotas.length === 0 ? undefined : Math.max(...quotas),
  };
};

/** Converts segments to ranges, and merges adjacent ones if both are missing or both are present. */
const joinedRanges = (segments: readonly Segment[]): readonly StaleRange[] => {
  const ranges: StaleRange[] = [];
  for (const { lo, hi, copies } of segments) {
    const missing = copies.length === 0;
    const last = ranges.at(-1);
    if (last?.hi === lo && last.missing === missing) ranges[ranges.length - 1] = { ...last, hi };
    else ranges.push({ lo, hi, missing });
  }
  return ranges;
};

/**
 * Describes the data that the restore loses: missing ranges, and recent writes to ranges in transit. It omits writes
 * that a group's minority may lack, because the restore code of groups reports those.
 */
const lacksOf = (stale: readonly Segment[], owners: readonly string[]): string => {
  const shown = (segments: readonly Segment[]): string => joinedRanges(segments).map(shownRange).join(', and ');
  const missing = shown(stale.filter(({ copies }) => copies.length === 0));
  const moving = shown(stale.filter(({ copies }) => copies.some(({ mayBeVoid }) => mayBeVoid)));
  return [
    ...(missing === '' ? [] : [`every key ${missing}, which only ${owners.join(', ')} had`]),
    ...(moving === '' ? [] : [`the latest writes to the keys ${moving}, which were being moved`]),
  ].join(', and ');
};

/**
 * Merges the keys of all snapshots. Fails if a needed snapshot is missing, or if a range moved between two snapshots
 * and is in neither.
 */
const exported = (
  saved: readonly NodeThen<HostState>[],
  was: WrittenCluster,
  lost: readonly string[],
): E.Either<string, Beginning<Carried>> => {
  const joined = saved.filter(({ state }) => state.index >= 0);
  const then = joined.map(({ state }) => state);
  if (then.length === 0)
    return E.left('none of these nodes had joined its cluster. Pass the snapshots of its member hosts');
  const hosts = hostsOf(then, was).map((host) => ({
    ...host,
    isLost: lost.includes(host.id) || lost.includes(host.address),
    // A host that was saved before it joined does not know its index.
    snapshot: saved.find(({ index, state }) =>
      state.index < 0 ? was.nodes[index]?.address === host.address : state.index === host.index,
    ),
  }));
  const needed = hosts.filter(({ snapshot, isLost, hasLeft }) => snapshot === undefined && !isLost && !hasLeft);
  if (needed.length > 0)
    return E.left(
      `each host has its own keys, so the snapshots of ${needed.map(({ id }) => id).join(', ')} are needed too. List hosts that are permanently lost in --lose`,
    );
  const damaged = hosts.filter(({ snapshot, isLost }) => (snapshot === undefined ? isLost : snapshot.incomplete));
  const indices = new Set(damaged.map(({ index }) => index));
  const segments = segmentsOf(joined);
  const moved = segments.find(({ lo, copies }) => copies.length === 0 && !wentToLost(then, indices, lo));
  if (moved !== undefined)
    return E.left(
      `no snapshot contains the key ${JSON.stringify(moved.lo)}, because ranges moved between the snapshots. Save all hosts again`,
    );
  const stale = segments.filter(({ isComplete }) => !isComplete);
  const lacks = lacksOf(
    stale,
    damaged.map(({ id }) => id),
  );
  const revised = segments.some(({ copies }) => copies.some(({ piece }) => piece !== undefined));
  const report = { staleRanges: joinedRanges(stale), ...(lacks !== '' && { lacks }), ...(revised && { revised }) };
  return E.right({ state: { ...contentsOf(segments), ...ownersOf(segments, then) }, ...report });
};

/** A new host's state, with its share of the keys. The old cluster's sessions, streams and moves are not restored. */
const imported = (initial: HostState, then: Carried): HostState => {
  const { index } = initial;
  // A host that joins later gets its map from the host that introduces it.
  const map = index < 0 ? initial.map : (then.map ?? initial.map);
  const table = initial.table.withMutations((draft) => {
    for (const [key, value] of then.table) if (ownerOf(map, key) === index) draft.set(key, value);
  });
  // A snapshot of release 0.1.0 holds expiry times. Read as remaining TTLs, they are too long by the old host's uptime.
  const ends = initial.ends.withMutations((draft) => {
    for (const [key, endsAtMs] of then.ends) if (table.has(key)) draft.set(key, endsAtMs);
  });
  return { ...initial, map, table, ends };
};

/** The export and import that let a snapshot of replicated IronKV restore an unreplicated cluster, and vice versa. */
const portable: PortableSnapshots<HostState> = {
  service: 'ironkv',
  exported: (_initial, saved, was, lost) => exported(saved, was, lost),
  objection: (initial, carried) => oversize(carried as Carried, initial),
  placed: ({ constants }, carried, request) => {
    const { map, ...layout } = layoutOf(carried as Carried, constants.configuration, request);
    const fingerprint = JSON.stringify(map.map(({ lo, host }) => [lo, host]));
    return {
      ...layout,
      exported: { ...(carried as Carried), map },
      ...(map.some(({ host }) => host > 0) && { fingerprint }),
    };
  },
  imported: (initial, carried) => imported(initial, carried as Carried),
};

/** The snapshots of an unreplicated host. */
export const ironkvSnapshots: SnapshotParts<HostState> = {
  holds: ({ table: { size } }) => `${size} ${size === 1 ? 'key' : 'keys'}`,
  rebased,
  restored: restoredBy(portable),
  portable,
};
