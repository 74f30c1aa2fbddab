/**
 * Makes equal parts of states one object (hash consing, after Ershov, 1958). Queued states then take less memory, and
 * most comparisons end at once. The cache forgets, so equal values may still be different objects.
 */
import { isSame } from '../values/compare.js';
import { settled } from '../values/hash.js';
import { type FunctionValue, itemsOf, type SetValue, type Value } from '../values/value.js';
import { Cache, type CacheLimits } from './cache.js';

type Collection = SetValue | FunctionValue;

export class Interner {
  readonly #cache: Cache<Collection>;

  constructor(limits?: CacheLimits) {
    this.#cache = new Cache(limits);
  }

  /** A settled value that equals `value`. */
  readonly intern = (given: Value): Value => {
    if (typeof given !== 'object' || given.tag === 'atom') return given;
    const value = settled(given) as Collection;
    if (value.isInterned) return value;
    const known = this.#cache.find(value.hashA);
    if (known !== undefined && isSame(known, value)) return known;
    // Replacing a part by an equal one cannot be observed.
    const parts = (value.tag === 'set' ? itemsOf(value) : value.values) as Value[];
    for (let i = 0; i < parts.length; i++) if (typeof parts[i] === 'object') parts[i] = this.intern(parts[i] as Value);
    if (value.tag === 'function' && !value.isSequence) value.domain = this.intern(value.domain) as SetValue;
    value.isInterned = true;
    this.#cache.add(value.hashA, value);
    return value;
  };
}
