/**
 * The delegation map, which assigns every key to a host, as a sorted list of range bounds (README.md, "A host's state";
 * IronFleet, SOSP 2015, section 5.2.2). Keys are latin1 strings (`textOfKey`), called key texts, which sort in byte
 * order. A null upper bound is above every key.
 */

/** From `lo` up to the next entry's `lo`, every key belongs to the host with index `host`. */
export interface MapEntry {
  readonly lo: string;
  readonly host: number;
}

/** A delegation map. The first `lo` is empty, entries ascend by `lo`, and adjacent entries name different hosts. */
export type DelegationMap = readonly MapEntry[];

/** The keys from `lo` up to `hi`. */
export interface KeyRange {
  readonly lo: string;
  readonly hi: string | null;
}

/** The map of a cluster at the start: the first host owns everything. */
export const initialMap: DelegationMap = [{ lo: '', host: 0 }];

/** The position of the entry in which `key` lies. */
export const positionOf = (map: DelegationMap, key: string): number => {
  let low = 0;
  let high = map.length - 1;
  while (low < high) {
    const middle = (low + high + 1) >>> 1;
    if ((map[middle] as MapEntry).lo <= key) low = middle;
    else high = middle - 1;
  }
  return low;
};

/** The owner of `key`. */
export const ownerOf = (map: DelegationMap, key: string): number => (map[positionOf(map, key)] as MapEntry).host;

/** The range of the entry at `position`. */
export const rangeAt = (map: DelegationMap, position: number): KeyRange => ({
  lo: (map[position] as MapEntry).lo,
  hi: map[position + 1]?.lo ?? null,
});

/** Whether the upper bound `bound` is above `key`. */
export const isAbove = (bound: string | null, key: string): boolean => bound === null || key < bound;

/**
 * Whether `host` owns all of a non-empty range. Adjacent entries name different hosts, so the range must lie within a
 * single entry.
 */
export const ownsAll = (map: DelegationMap, { lo, hi }: KeyRange, host: number): boolean => {
  const position = positionOf(map, lo);
  if ((map[position] as MapEntry).host !== host) return false;
  const end = rangeAt(map, position).hi;
  return end === null || (hi !== null && hi <= end);
};

/** Whether `host` owns any key of a non-empty range. Linear in the number of overlapping entries. */
export const ownsSome = (map: DelegationMap, { lo, hi }: KeyRange, host: number): boolean => {
  for (let position = positionOf(map, lo); position < map.length; position++) {
    const entry = map[position] as MapEntry;
    if (!isAbove(hi, entry.lo)) return false;
    // Not simulated: only a faulty peer fails this check.
    if (entry.host === host) return true;
  }
  return false;
};

/** Whether two non-empty ranges overlap. */
export const meet = (a: KeyRange, b: KeyRange): boolean => isAbove(b.hi, a.lo) && isAbove(a.hi, b.lo);

/** Returns the map with a non-empty range assigned to `host`. */
export const given = (map: DelegationMap, { lo, hi }: KeyRange, host: number): DelegationMap => {
  const first = positionOf(map, lo);
  const last = hi === null ? map.length : positionOf(map, hi);
  const before = map.slice(0, (map[first] as MapEntry).lo < lo ? first + 1 : first);
  const after = map.slice(last);
  const next: MapEntry[] = [...before];
  const append = (entry: MapEntry): void => {
    if (next.at(-1)?.host !== entry.host) next.push(entry);
  };
  append({ lo, host });
  const [head, ...rest] = after;
  // The keys from `hi` on keep their owner, even if their entry starts inside the range.
  if (hi !== null && head !== undefined) append({ lo: hi, host: head.host });
  for (const entry of rest) append(entry);
  return next;
};
