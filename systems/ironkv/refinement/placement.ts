/**
 * Which host of a restored cluster gets which keys. Each node computes this alone, possibly years later when it is
 * replaced, so the map of a named placement must never change.
 */
import { entryBytes } from '../../../src/key-value/quota.js';
import type { Placement, PlacementRequest } from '../../../src/storage/snapshot-parts.js';
import { type DelegationMap, initialMap, type MapEntry, ownerOf } from '../protocol/delegation-map.js';
import type { HostState } from '../protocol/protocol.js';

type Table = HostState['table'];

/** The keys of the old cluster, and where they were. */
export interface OldShards {
  readonly table: Table;
  /** The old owners, renumbered without gaps. Adjacent entries may name the same host. */
  readonly owners: readonly MapEntry[];
  /** The highest memory quota among the old hosts, if any had one. */
  readonly quotaBytes: number | undefined;
}

/** A placement, with the bytes that each host gets. */
export interface Layout {
  readonly placement: Placement;
  readonly map: DelegationMap;
  readonly loads: readonly number[];
}

const hostsIn = (map: readonly MapEntry[]): number => map.reduce((most, { host }) => Math.max(most, host + 1), 1);

const loadsOf = (table: Table, map: readonly MapEntry[]): readonly number[] => {
  const loads = new Array<number>(hostsIn(map)).fill(0);
  for (const [key, value] of table) {
    const host = ownerOf(map, key);
    loads[host] = (loads[host] ?? 0) + entryBytes(key, value);
  }
  return loads;
};

/**
 * The `keep` placement: keys that shared a host still do, so transactions keep working. If the new cluster is smaller,
 * the keys of each surplus host go to the new host with the fewest bytes.
 */
const kept = (owners: readonly MapEntry[], oldLoads: readonly number[], hosts: number): DelegationMap => {
  const loads = oldLoads.slice(0, hosts);
  const heirs = oldLoads.map((bytes, old) => {
    if (old < hosts) return old;
    const least = Math.min(...loads);
    const heir = loads.indexOf(least);
    loads[heir] = least + bytes;
    return heir;
  });
  return owners
    .map(({ lo, host }) => ({ lo, host: heirs[host] as number }))
    .filter(({ host }, i, all) => host !== all[i - 1]?.host);
};

/** The `spread` placement: at most one range per host, each with about the same number of bytes. */
const spread = (table: Table, totalBytes: number, hosts: number): DelegationMap => {
  const map = [...initialMap];
  let before = 0;
  for (const [key, value] of table) {
    const bytes = entryBytes(key, value);
    if (before > 0 && (before + bytes / 2) * hosts > totalBytes * map.length) map.push({ lo: key, host: map.length });
    before += bytes;
  }
  return map;
};

/**
 * Picks the first requested placement that fits the new hosts' expected quota. Failing that, it picks the first that
 * fits `limitBytes`, or else the last.
 */
export const layoutOf = (
  { table, owners, quotaBytes }: OldShards,
  { hosts: { length: hosts }, parameters }: HostState['constants']['configuration'],
  { placements, memoryBytesMax, limitFor }: PlacementRequest,
): Layout & { readonly limitBytes: number } => {
  const oldLoads = loadsOf(table, owners);
  const maps: Record<Placement, () => DelegationMap> = {
    first: () => initialMap,
    // Drops bounds above the new cluster's `keyBytesMax`, which its hosts could not send.
    keep: () =>
      kept(
        owners.filter(({ lo }) => lo.length <= parameters.keyBytesMax),
        oldLoads,
        hosts,
      ),
    spread: () =>
      spread(
        table,
        oldLoads.reduce((a, b) => a + b),
        hosts,
      ),
  };
  const layouts = placements.map((placement): Layout => {
    const map = maps[placement]();
    return { placement, map, loads: loadsOf(table, map) };
  });
  const within = (bytes: number): Layout | undefined => layouts.find(({ loads }) => Math.max(...loads) <= bytes);
  const limitBytes = limitFor(Math.max(quotaBytes ?? 0, ...oldLoads));
  // Unless the operator gave a quota, assume that the new nodes will have the same quota as the old ones.
  const likelyBytes = memoryBytesMax ?? Math.min(limitBytes, quotaBytes ?? Infinity);
  return { ...(within(likelyBytes) ?? within(limitBytes) ?? (layouts.at(-1) as Layout)), limitBytes };
};
