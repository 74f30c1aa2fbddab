/**
 * Maps that share the tree of a stored map, and hand out a stand-in for each of its values. Values that the code has
 * set itself come back as they are. Making such a map takes constant time.
 */
import type { MapValue } from './map-value.js';
import { type OrderedDraft, OrderedMap } from './ordered-map.js';
import { type MapDraft, type MapKey, type MapPart, PersistentMap } from './persistent-map.js';

type AnyMap = MapValue<MapKey, unknown>;
type Entry<K> = readonly [K, unknown];
type Change = (value: unknown) => unknown;
type Equal = (a: unknown, b: unknown) => boolean;

/** Converts between stored values and their stand-ins. Each function returns any other value as it is. */
export interface Lender {
  readonly lend: Change;
  readonly originalOf: Change;
}

/** The stored map from which a lent one is derived. */
interface Source {
  readonly stored: AnyMap;
  readonly lender: Lender;
}

/** `source` is not enumerable, so comparisons ignore it. A library's deep copy lacks it, and has its own values. */
type Lent = AnyMap & { readonly source?: Source };

const outward = ({ source }: Lent, key: MapKey, value: unknown): unknown =>
  typeof value === 'object' && source?.stored.get(key) === value ? source.lender.lend(value) : value;

/** Setting a key to the value that it has must leave the map unchanged. */
const inward = ({ source }: Lent, key: MapKey, value: unknown): unknown => {
  if (typeof value !== 'object' || source === undefined) return value;
  const original = source.lender.originalOf(value);
  return original === source.stored.get(key) ? original : value;
};

const changing =
  (map: Lent, key: MapKey, change: Change): Change =>
  (value) =>
    inward(map, key, change(outward(map, key, value)));

function* outwardEntries<K extends MapKey>(map: Lent, entries: Iterable<Entry<K>>): Generator<Entry<K>, undefined> {
  for (const [key, value] of entries) yield [key, outward(map, key, value)];
}

const recast = <M extends AnyMap>(prototype: object, map: M): M => Object.assign(Object.create(prototype), map);

const withSource = <M extends AnyMap>(map: M, source: Source | undefined): M => {
  const { prototype } = map instanceof OrderedMap ? LentOrderedMap : LentPersistentMap;
  return Object.defineProperty(recast(prototype, map), 'source', { value: source });
};

const derived = <M extends AnyMap>(from: Lent, result: M): M =>
  result === from ? result : withSource(result, from.source);

const withoutSource = (map: AnyMap): AnyMap => {
  if (map instanceof LentOrderedMap) return recast(OrderedMap.prototype, map);
  return map instanceof LentPersistentMap ? recast(PersistentMap.prototype, map) : map;
};

/** The trees can differ at a key although the code gets one value, if one has the value and the other its stand-in. */
const diffOf = (map: AnyMap, other: AnyMap, isExact: boolean): readonly MapKey[] =>
  withoutSource(map)
    .diff(withoutSource(other), isExact)
    .filter((key) => {
      const value = map.get(key);
      return typeof value !== 'object' || value !== other.get(key);
    });

const areEqual = (map: AnyMap, other: AnyMap, equal: Equal): boolean =>
  map.size === other.size &&
  map.diff(other).every((key) => map.has(key) && other.has(key) && equal(map.get(key), other.get(key)));

class LentPersistentMap extends PersistentMap<MapKey, unknown> {
  override get(key: MapKey): unknown {
    return outward(this, key, super.get(key));
  }

  override set(key: MapKey, value: unknown): PersistentMap<MapKey, unknown> {
    return derived(this, super.set(key, inward(this, key, value)));
  }

  override put(key: MapKey, value: unknown): PersistentMap<MapKey, unknown> {
    return derived(this, super.put(key, inward(this, key, value)));
  }

  override delete(key: MapKey): PersistentMap<MapKey, unknown> {
    return derived(this, super.delete(key));
  }

  override withMutations(change: (draft: MapDraft<MapKey, unknown>) => void): PersistentMap<MapKey, unknown> {
    const result = super.withMutations((draft) =>
      change({
        get size(): number {
          return draft.size;
        },
        get: (key) => outward(this, key, draft.get(key)),
        has: (key) => draft.has(key),
        set: (key, value) => draft.set(key, inward(this, key, value)),
        delete: (key) => draft.delete(key),
        entries: () => [...outwardEntries(this, draft.entries())],
      }),
    );
    return derived(this, result);
  }

  override diff(other: AnyMap, isExact = false): readonly MapKey[] {
    return diffOf(this, other, isExact);
  }

  override equals(other: AnyMap, equal: Equal): boolean {
    return areEqual(this, other, equal);
  }

  override entries(): IterableIterator<Entry<MapKey>> {
    return outwardEntries(this, super.entries());
  }

  override entriesAfter(key: MapKey | undefined): IterableIterator<Entry<MapKey>> | undefined {
    const entries = super.entriesAfter(key);
    return entries && outwardEntries(this, entries);
  }

  override part(turn: number, most: number): IterableIterator<Entry<MapKey>> {
    return outwardEntries(this, super.part(turn, most));
  }

  override partFrom(position: number, most: number): MapPart<MapKey, unknown> {
    const { entries, next } = super.partFrom(position, most);
    return { entries: outwardEntries(this, entries), next };
  }

  override *values(): IterableIterator<unknown> {
    for (const [, value] of this) yield value;
  }
}

class LentOrderedMap extends OrderedMap<unknown> {
  /** Keeps an ordinary map from reading this one's tree. */
  protected override get storedForm(): unknown {
    return LentOrderedMap;
  }

  override get(key: string): unknown {
    return outward(this, key, super.get(key));
  }

  override has(key: string): boolean {
    return super.get(key) !== undefined;
  }

  override set(key: string, value: unknown): OrderedMap<unknown> {
    return derived(this, super.set(key, inward(this, key, value)));
  }

  override delete(key: string): OrderedMap<unknown> {
    return derived(this, super.delete(key));
  }

  override update(key: string, change: Change): OrderedMap<unknown> {
    return derived(this, super.update(key, changing(this, key, change)));
  }

  override withMutations(change: (draft: OrderedDraft<unknown>) => void): OrderedMap<unknown> {
    const result = super.withMutations((draft) =>
      change({
        set: (key, value) => draft.set(key, inward(this, key, value)),
        delete: (key) => draft.delete(key),
        update: (key, update) => draft.update(key, changing(this, key, update)),
      }),
    );
    return derived(this, result);
  }

  override diff(other: MapValue<string, unknown>, isExact = false): readonly string[] {
    return diffOf(this, other, isExact) as readonly string[];
  }

  override equals(other: MapValue<string, unknown>, equal: Equal): boolean {
    return areEqual(this, other, equal);
  }

  override entriesFrom(from: string): Generator<Entry<string>, undefined> {
    return outwardEntries(this, super.entriesFrom(from));
  }
}

// `util.isDeepStrictEqual` compares constructors, and must find a lent map equal to an ordinary one.
LentPersistentMap.prototype.constructor = PersistentMap;
LentOrderedMap.prototype.constructor = OrderedMap;

/** Whether `value` is a map of one of the two classes that a user's state can have. */
export const isLendable = (value: object): value is AnyMap => {
  const prototype: unknown = Object.getPrototypeOf(value);
  return prototype === PersistentMap.prototype || prototype === OrderedMap.prototype;
};

/** A map with the entries of the lendable map `stored`, whose values pass through `lender`. */
export const lentMap = (stored: AnyMap, lender: Lender): AnyMap => withSource(stored, { stored, lender });

/** Whether `value` is a result of `lentMap`, or is derived from one. */
export const isLentMap = (value: object): value is AnyMap =>
  (value instanceof LentPersistentMap || value instanceof LentOrderedMap) && 'source' in value;

/** An ordinary map for the lent `map`, with the stored values. `restore` converts each value that the code has set. */
export const returnedMap = (map: AnyMap, restore: Change): AnyMap => {
  const plain = withoutSource(map) as PersistentMap<MapKey, unknown>;
  const keys = plain.diff(((map as Lent).source as Source).stored);
  return plain.withMutations((draft) => {
    for (const key of keys) if (plain.has(key)) draft.set(key, restore(plain.get(key)));
  });
};
