/** The base class of the maps in protocol states, so that comparison, printing and serialization treat them alike. */
import type { MapKey } from './persistent-map/hash.js';

/** Receives the old and new values of two maps at one key. Return `false` to stop the traversal. */
export type OnReplaced<V> = (aBefore: V, a: V, bBefore: V, b: V) => boolean;

/** The keys that changed in each of two maps. */
export type ChangedKeys<K> = readonly [own: readonly K[], others: readonly K[]];

/** An immutable map. Values are never `undefined`. */
export abstract class MapValue<K extends MapKey, V> implements Iterable<readonly [K, V]> {
  abstract readonly size: number;

  /** The value at `key`, or `undefined` if there is none. */
  abstract get(key: K): V | undefined;

  abstract keys(): IterableIterator<K>;

  abstract [Symbol.iterator](): IterableIterator<readonly [K, V]>;

  *values(): IterableIterator<V> {
    for (const [, value] of this) yield value;
  }

  has(key: K): boolean {
    return this.get(key) !== undefined;
  }

  /**
   * The keys whose values differ (`!==`) or that only one of the maps has, in any order. With `isExact`, values are
   * compared by `Object.is`, so 0 differs from -0.
   */
  diff(other: MapValue<K, V>, isExact = false): readonly K[] {
    const keys: K[] = [];
    for (const [key, value] of this)
      if (isExact ? !Object.is(other.get(key), value) : other.get(key) !== value) keys.push(key);
    for (const key of other.keys()) if (!this.has(key)) keys.push(key);
    return keys;
  }

  /**
   * Diffs this map against `before`, and `other` against `otherBefore`. To save lookups, an implementation may omit a
   * key that all four maps have, and pass its values to `onReplaced`. Returns `undefined` if that returned `false`.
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
