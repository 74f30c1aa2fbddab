/**
 * How a new cluster begins from snapshots of an old one's hosts (docs/guides/backup-and-restore.md). Each host had keys
 * of its own, and may have handed some over between two snapshots. Whoever claims a range in its snapshot had it then,
 * with all that was written before: the snapshots add up where each key is claimed once.
 */
import type { WrittenCluster } from '../../../src/refinement/definition.js';
import { groupNameOf } from '../../../src/spec/groups.js';
import { E } from '../../../src/spec/prelude.js';
import {
  type Beginning,
  type ClockAtSave,
  type PortableSnapshots,
  restoredBy,
  type SnapshotParts,
} from '../../../src/system/snapshots/snapshot-parts.js';
import { withoutKeys } from '../protocol/contents.js';
import { type HostState, type KeyRange, ownerOf, rangeAt, ttlTime } from '../protocol/protocol.js';
import { hasLeaped } from '../protocol/ticks.js';

/** Hosts go by their own indices: these follow the order in which they joined, and not that of any file. */
type Then = readonly HostState[];

/** What a new cluster takes over from each old host. */
type Carried = readonly Pick<HostState, 'table' | 'ends'>[];

/** Those that had not left, by the newest list; under their ids where a file names them. */
const hostsOf = (then: Then, { nodes }: WrittenCluster) => {
  const { roster } = then.reduce((a, b) => (b.roster.version > a.roster.version ? b : a));
  return roster.hosts.flatMap(({ address, standing }, index) =>
    standing === 'left'
      ? []
      : [{ index, address, id: nodes.find((node) => node.address === address)?.id ?? groupNameOf(address) ?? address }],
  );
};

const claimedBy = ({ index, map }: HostState): readonly KeyRange[] =>
  map.flatMap(({ host }, position) => (host === index ? [rangeAt(map, position)] : []));

const saveAgain = 'ranges moved between the snapshots. Save all hosts again';

/** The ranges that no host has, ascending. `Left`: why some key has two owners. */
const unclaimed = (then: Then): E.Either<string, readonly KeyRange[]> => {
  const claims = then.flatMap(claimedBy).sort((a, b) => (a.lo < b.lo ? -1 : 1));
  const gaps: KeyRange[] = [];
  let end: string | null = '';
  for (const { lo, hi } of claims) {
    if (end === null || lo < end)
      return E.left(`two snapshots contain the key ${JSON.stringify(lo)}, because ${saveAgain}`);
    if (lo > end) gaps.push({ lo: end, hi: lo });
    end = hi;
  }
  if (end !== null) gaps.push({ lo: end, hi: null });
  return E.right(gaps);
};

/**
 * Whether the hosts of which there are snapshots gave the key away to one that is lost. A host knows to whom it handed
 * a key, and no more: that one may have handed it on.
 */
const wentToLost = (then: Then, lost: ReadonlySet<number>, key: string): boolean =>
  then.every((from) => {
    const seen = new Set<number>();
    let at = from.index;
    while (!lost.has(at)) {
      const node = then.find(({ index }) => index === at);
      // Nobody knows where it went, or it went round: it was on its way between two that were saved.
      if (node === undefined || seen.has(at)) return false;
      seen.add(at);
      at = ownerOf(node.map, key);
    }
    return true;
  });

/** The first keys of the parts of `range` that some host tells apart. */
const partsOf = (then: Then, { lo, hi }: KeyRange): readonly string[] => {
  const cuts = then.flatMap(({ map }) => map.map((entry) => entry.lo));
  return [lo, ...cuts.filter((cut) => cut > lo && (hi === null || cut < hi))];
};

const shownRange = ({ lo, hi }: KeyRange): string =>
  hi === null ? `from ${JSON.stringify(lo)} on` : `from ${JSON.stringify(lo)} up to ${JSON.stringify(hi)}`;

/** What the new cluster's limits do not allow, so that it could never be moved; `undefined` where all is allowed. */
const oversize = (then: Carried, { constants }: HostState): string | undefined => {
  const { keyBytesMax, valueBytesMax } = constants.configuration.parameters;
  for (const state of then)
    for (const [key, { length }] of state.table) {
      const shown = JSON.stringify(key.slice(0, 40));
      if (key.length > keyBytesMax)
        return `the key ${shown} has ${key.length} bytes: raise keyBytesMax (${keyBytesMax})`;
      if (length > valueBytesMax)
        return `the value of ${shown} has ${length} bytes: raise valueBytesMax (${valueBytesMax})`;
    }
  return undefined;
};

/** Drops the expired keys, and replaces the expiry time of each other key with its remaining TTL. */
const rebased = (s: HostState, { lastMs, elapsedMs }: ClockAtSave): HostState => {
  // The last step may have read a leap without a `tick`, as the first entry of a group's leader does at version 2.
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

/** The keys that the snapshots hold, if each key is claimed once. `ends` are on a clock that reads 0 at the save. */
const exported = (
  saved: readonly HostState[],
  was: WrittenCluster,
  lost: readonly string[],
): E.Either<string, Beginning<Carried>> => {
  const then = saved.filter(({ index }) => index >= 0);
  if (then.length === 0)
    return E.left('none of these nodes had joined its cluster. Pass the snapshots of its member hosts');
  const unsaved = hostsOf(then, was).filter(({ index }) => then.every((host) => host.index !== index));
  const gone = new Set(unsaved.flatMap((h) => (lost.includes(h.id) || lost.includes(h.address) ? [h.index] : [])));
  const missing = unsaved.flatMap(({ id, index }) => (gone.has(index) ? [] : [id]));
  if (missing.length > 0)
    return E.left(
      `each host has its own keys, so the snapshots of ${missing.join(', ')} are needed too. List hosts that are permanently lost in --lose`,
    );
  const gaps = unclaimed(then);
  if (E.isLeft(gaps)) return gaps;
  const moved = gaps.right.flatMap((gap) => partsOf(then, gap)).find((key) => !wentToLost(then, gone, key));
  if (moved !== undefined) return E.left(`no snapshot contains the key ${JSON.stringify(moved)}, because ${saveAgain}`);
  const lacks = `every key ${gaps.right.map(shownRange).join(', and ')}, which only ${lost.join(', ')} had`;
  return E.right({ state: then, ...(gaps.right.length > 0 && { lacks }) });
};

/** Sessions, streams and moves were the old cluster's; the keys go to whoever owns them at any beginning. */
const imported = (initial: HostState, then: Carried): HostState => {
  const { map, index } = initial;
  const table = initial.table.withMutations((draft) => {
    for (const state of then)
      for (const [key, value] of state.table) if (ownerOf(map, key) === index) draft.set(key, value);
  });
  // A snapshot of release 0.1.0 was not rebased, so its TTLs are extended by the time that its host had run.
  const ends = initial.ends.withMutations((draft) => {
    for (const state of then) for (const [key, endsAtMs] of state.ends) if (table.has(key)) draft.set(key, endsAtMs);
  });
  return { ...initial, table, ends };
};

/** Snapshots of replicated and unreplicated IronKV restore into each other. */
const portable: PortableSnapshots<HostState> = {
  service: 'ironkv',
  exported: (_initial, saved, was, lost) =>
    exported(
      saved.map(({ state }) => state),
      was,
      lost,
    ),
  objection: (initial, carried) => oversize(carried as Carried, initial),
  imported: (initial, carried) => imported(initial, carried as Carried),
};

/** The snapshots of an unreplicated host. */
export const ironkvSnapshots: SnapshotParts<HostState> = {
  holds: ({ table: { size } }) => `${size} ${size === 1 ? 'key' : 'keys'}`,
  rebased,
  restored: restoredBy(portable),
  portable,
};
