/**
 * What all maps of protocol states have in common, so that whatever compares, shows and writes values need not tell
 * them apart.
 */
import type { MapKey } from './persistent-map/hash.js';

/** Hears of two values at one key, and what each was before; `false` ends the walk. */
export type OnReplaced<V> = (aBefore: V, a: V, bBefore: V, b: V) => boolean;

/** Keys at which one map, and another, differ from what they were. */
export type ChangedKeys<K> = readonly [own: readonly K[], others: readonly K[]];

/** An immutable map. Values are never `undefined`. */
export abstract class MapValue<K extends MapKey, V> implements Iterable<readonly [K, V]> {
  abstract readonly size: number;

  /** The value at `key`, `undefined` where there is none. */
  abstract get(key: K): V | undefined;

  abstract keys(): IterableIterator<K>;

  abstract [Symbol.iterator](): IterableIterator<readonly [K, V]>;

  *values(): IterableIterator<V> {
    for (const [, value] of this) yield value;
  }

  has(key: K): boolean {
    return this.get(key) !== undefined;
  }

  /** The keys whose values differ (`!==`) or that only one of the maps has, in any order. */
  diff(other: MapValue<K, V>): readonly K[] {
    const keys: K[] = [];
    for (const [key, value] of this) if (other.get(key) !== value) keys.push(key);
    for (const key of other.keys()) if (!this.has(key)) keys.push(key);
    return keys;
  }

  /**
   * `diff` of this map with `before`, and of `other` with `otherBefore`. A key that all four have may be left out, and
   * its values told to `onReplaced` instead, which spares looking them up. `undefined` where that said `false`.
   */
  diffBeside(
    before: MapValue<K, V>,
    other: MapValue<K, V>,
    otherBefore: MapValue<K, V>,
    _onReplaced: OnReplaced<V>,
  ): ChangedKeys<K> | undefined {
    return [this.diff(before), other === otherBefore ? [] : other.diff(otherBefore)];
  }

  /** Whether both maps have the same keys, with values that are identical or `equal`. */
  equals(other: MapValue<K, V>, equal: (a: V, b: V) => boolean): boolean {
    if (this.size !== other.size) return false;
    for (const [key, value] of this) {
      const also = other.get(key);
      if (also === undefined || !(value === also || equal(value, also))) return false;
    }
    return true;
  }
}

/**
 * Calls `prepare` before a map of this class is compared by `util.isDeepStrictEqual` or `assert.deepStrictEqual`. They
 * offer no hook, but they read `Symbol.toStringTag` before they compare the fields.
 */
export const beforeDeepComparison = <M extends object>(prototype: M, prepare: (map: M) => unknown): void => {
  Object.defineProperty(prototype, Symbol.toStringTag, {
    get(this: M): undefined {
      if (Object.keys(this).length > 0) prepare(this);
      return undefined;
    },
  });
};
