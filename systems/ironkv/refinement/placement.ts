/**
 * Which host of a restored cluster gets which keys. Each node computes this alone, possibly years later when it is
 * replaced, so the map of a named placement must never change.
 */
import { entryBytes } from '../../../src/key-value/quota.js';
import type { Placement, PlacementRequest } from '../../../src/node/storage/snapshot-parts.js';
import { type DelegationMap, initialMap, type MapEntry, ownerOf } from '../protocol/delegation-map.js';
import type { HostState } from '../protocol/protocol.js';
import { boundBefore, splitTagsOf, tagPrefixOf } from '../shared/tags.js';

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
  readonly isVariedForTags?: true;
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

/** The bytes of each unit that must have one owner, by its lower bound, ascending. */
function* unitsOf(table: Table, boundOf: (key: string) => string): Generator<readonly [string, number]> {
  let unit: [string, number] | undefined;
  for (const [key, value] of table) {
    const lo = boundOf(key);
    if (unit !== undefined && unit[0] !== lo) yield unit;
    if (unit?.[0] !== lo) unit = [lo, 0];
    unit[1] += entryBytes(key, value);
  }
  if (unit !== undefined) yield unit;
}

/** The `spread` placement: at most one range per host, each with about the same number of bytes. */
const spread = (units: Iterable<readonly [string, number]>, totalBytes: number, hosts: number): DelegationMap => {
  const map = [...initialMap];
  let before = 0;
  for (const [lo, bytes] of units) {
    if (before > 0 && (before + bytes / 2) * hosts > totalBytes * map.length) map.push({ lo, host: map.length });
    before += bytes;
  }
  return map;
};

/** Gives each tag to the owner of its last keys, which is the sender if the tag was being moved. */
const withWholeTags = (owners: readonly MapEntry[]): readonly MapEntry[] =>
  owners.map(({ lo, host }) => ({ lo: boundBefore(lo), host })).filter(({ lo }, i, all) => lo !== all[i + 1]?.lo);

const namedTags = (prefixes: readonly string[]): string => {
  const named = prefixes.slice(0, 3).map((prefix) => JSON.stringify(prefix));
  return named.join(', ') + (prefixes.length > named.length ? ` and ${prefixes.length - named.length} more` : '');
};

/** Names the tags that exceed `limitBytes`, or else those that `map` splits. */
const tagProblemOf = (table: Table, { map, loads }: Layout, limitBytes: number): string | undefined => {
  const split = splitTagsOf(map);
  if (split.length === 0 && Math.max(...loads) <= limitBytes) return undefined;
  const large: string[] = [];
  for (const [lo, bytes] of unitsOf(table, boundBefore)) if (bytes > limitBytes && tagPrefixOf(lo)) large.push(lo);
  if (large.length > 0)
    return `these tags are too large for any one owner, and take transactions only once one has room: ${namedTags(large)}`;
  if (split.length === 0) return undefined;
  return `these tags get several owners, so their transactions can fail: ${namedTags(split)}. Run ironkeel rebalance --apply on the new cluster, or restore every node with --placement keep-tags`;
};

/**
 * Picks the first requested placement that fits the new hosts' expected quota. Failing that, it picks the first that
 * fits `limitBytes`, or else the last.
 */
export const layoutOf = (
  { table, owners, quotaBytes }: OldShards,
  { hosts: { length: hosts }, parameters }: HostState['constants']['configuration'],
  { placements, wholeTags, memoryBytesMax, limitFor }: PlacementRequest,
): Layout & { readonly limitBytes: number; readonly tagProblem?: string } => {
  const oldLoads = loadsOf(table, owners);
  const totalBytes = oldLoads.reduce((a, b) => a + b);
  // Drops bounds above the new cluster's `keyBytesMax`, which its hosts could not send.
  const sendable = owners.filter(({ lo }) => lo.length <= parameters.keyBytesMax);
  const maps: Record<Placement, (keepsTags: boolean) => DelegationMap> = {
    first: () => initialMap,
    keep: (keepsTags) => kept(keepsTags ? withWholeTags(sendable) : sendable, oldLoads, hosts),
    spread: (keepsTags) => spread(unitsOf(table, keepsTags ? boundBefore : String), totalBytes, hosts),
  };
  const variants = { preferred: [true, false], required: [true], never: [false] }[wholeTags ?? 'never'];
  const candidates = variants.flatMap((keepsTags) =>
    placements.map((placement) => {
      let layout: Layout | undefined;
      // Each layout takes a pass over all keys, and the first usually fits.
      return (): Layout => {
        if (layout !== undefined) return layout;
        const map = maps[placement](keepsTags);
        const isVaried = keepsTags && JSON.stringify(map) !== JSON.stringify(maps[placement](false));
        layout = { placement, map, loads: loadsOf(table, map), ...(isVaried && { isVariedForTags: true }) };
        return layout;
      };
    }),
  );
  const within = (bytes: number): Layout | undefined => candidates.find((get) => Math.max(...get().loads) <= bytes)?.();
  const limitBytes = limitFor(Math.max(quotaBytes ?? 0, ...oldLoads));
  // Unless the operator gave a quota, assume that the new nodes will have the same quota as the old ones.
  const likelyBytes = memoryBytesMax ?? Math.min(limitBytes, quotaBytes ?? Infinity);
  const layout = within(likelyBytes) ?? within(limitBytes) ?? (candidates.at(-1) as () => Layout)();
  const tagProblem = tagProblemOf(table, layout, within(likelyBytes) ? likelyBytes : limitBytes);
  return { ...layout, limitBytes, ...(tagProblem && { tagProblem }) };
};
