/**
 * Parts that many states share, each kept once (hash consing, after Ershov, 1958): equal values become one object,
 * whose fingerprint is computed once. Computing a state's key then takes only one lookup per part.
 */
import { Fingerprint } from './fingerprint.js';

/** An interned value. `hi` and `lo` are its fingerprint, which is the same in every thread. */
export interface Part<T> {
  readonly value: T;
  readonly hi: number;
  readonly lo: number;
}

/** Interns values. `T` must be a type that can be fingerprinted, like a model's state. */
export class PartPool<T extends object> {
  readonly #byIdentity = new Map<T, Part<T>>();
  readonly #byFingerprint = new Map<string, Part<T>>();
  readonly #fingerprint = new Fingerprint();

  get size(): number {
    return this.#byIdentity.size;
  }

  /** Interns `value`, and returns its part. Throws `UnsupportedValue`. */
  of(value: T): Part<T> {
    return this.#byIdentity.get(value) ?? this.#byValue(value);
  }

  #byValue(value: T): Part<T> {
    this.#fingerprint.fresh(value);
    const { hi, lo } = this.#fingerprint;
    const key = `${hi} ${lo}`;
    const known = this.#byFingerprint.get(key);
    if (known !== undefined) return known;
    const part = { value, hi, lo };
    this.#byFingerprint.set(key, part);
    this.#byIdentity.set(value, part);
    return part;
  }

  /** Whether the part has not been mutated since it was interned. */
  isIntact({ value, hi, lo }: Part<T>): boolean {
    this.#fingerprint.fresh(value);
    return this.#fingerprint.hi === hi && this.#fingerprint.lo === lo;
  }
}
