/** Writable copies of a step's arguments, for code that modifies them in place. */
import { equalBytes } from '../../spec/bytes.js';
import { OrderedMap } from '../maps/ordered-map.js';
import { PersistentMap } from '../maps/persistent-map.js';
import { SequenceMap } from '../maps/sequence-map.js';
import { isPlainObject } from '../values/kind.js';

type Fields = Record<string | number, unknown>;

const isObject = (value: unknown): value is object => typeof value === 'object' && value !== null;
const hasFields = (value: object): value is Fields => Array.isArray(value) || isPlainObject(value);
const keysOf = (value: Fields): readonly (string | number)[] =>
  Array.isArray(value) ? [...value.keys()] : Object.keys(value);

/** The copies of one run. An object that is reachable twice becomes two copies, as it does in a checkpoint. */
export class Copies {
  /** Maps each copy to its original. A container is inserted after its parts. */
  readonly #originals = new Map<unknown, unknown>();
  readonly #ancestors: object[] = [];
  readonly #includesMaps: boolean;

  /** Unless `includesMaps`, the values in maps stay shared, so a large map costs nothing. */
  constructor(includesMaps: boolean) {
    this.#includesMaps = includesMaps;
  }

  of(value: unknown): unknown {
    if (!isObject(value) || this.#ancestors.includes(value)) return value;
    if (!hasFields(value) && !(value instanceof Uint8Array)) return this.#includesMaps ? this.#ofMap(value) : value;
    // A Buffer's own `slice` would share the memory.
    const copy = value instanceof Uint8Array ? Uint8Array.prototype.slice.call(value) : this.#ofFields(value);
    this.#originals.set(copy, value);
    return copy;
  }

  /**
   * Puts the original of each unchanged copy back into `result`, because later checks skip the parts that two states
   * share. Returns the originals of the changed copies.
   */
  finish(result: unknown): readonly unknown[] {
    const changed: unknown[] = [];
    for (const [copy, original] of this.#originals) {
      if (this.#isUnchanged(copy, original)) continue;
      this.#originals.delete(copy);
      changed.push(original);
    }
    const parts = new Set([result]);
    for (const part of parts) {
      if (!isObject(part) || !hasFields(part) || Object.isFrozen(part)) continue;
      for (const key of keysOf(part)) {
        if (!isObject(part[key])) continue;
        const original = this.#originals.get(part[key]);
        if (original === undefined) parts.add(part[key]);
        else Reflect.set(part, key, original);
      }
    }
    return changed;
  }

  #ofFields(value: Fields): Fields {
    const copy: Fields = Array.isArray(value)
      ? [...value]
      : Object.setPrototypeOf({ ...value }, Object.getPrototypeOf(value));
    this.#ancestors.push(value);
    for (const key of keysOf(copy)) if (isObject(copy[key])) copy[key] = this.of(copy[key]);
    this.#ancestors.pop();
    return copy;
  }

  #ofMap(map: object): object {
    if (map instanceof PersistentMap) return PersistentMap.mapValues(map, (value) => this.of(value));
    if (map instanceof OrderedMap) return OrderedMap.of([...map].map(([key, value]) => [key, this.of(value)] as const));
    if (!(map instanceof SequenceMap)) return map;
    return SequenceMap.of(
      map.first,
      [...map.values()].map((value) => this.of(value)),
    );
  }

  #isUnchanged(copy: unknown, original: unknown): boolean {
    if (copy instanceof Uint8Array) return equalBytes(copy, original as Uint8Array);
    const [now, before] = [copy as Fields, original as Fields];
    const [keys, keysBefore] = [keysOf(now), keysOf(before)];
    const isSame = (key: string | number, i: number): boolean =>
      key === keysBefore[i] && Object.is(this.#originals.get(now[key]) ?? now[key], before[key]);
    return keys.length === keysBefore.length && keys.every(isSame);
  }
}
