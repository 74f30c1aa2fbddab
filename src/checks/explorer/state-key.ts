/** The key of a state in the table of states: 64 bits, exact for natural numbers, a fingerprint for anything else. */

import { UnsupportedValue } from '../../refinement/values/index.js';
import { errorWords, ModelFault, thrownWords } from './fault.js';
import { Fingerprint } from './fingerprint.js';
import { isWithin } from './judge.js';
import type { ActionValue, StateModel } from './model.js';

const guarded = <T>(what: string, compute: () => T): T => {
  try {
    return compute();
  } catch (error) {
    throw new ModelFault('threw', `a state cannot be fingerprinted: ${what} threw ${thrownWords(error)}`);
  }
};

/** Flipped in the key of a state beyond the bounds. No exact key has this bit. */
const beyondBit = 0x8000_0000;

/** Computes keys; `hi` and `lo` (unsigned) are those of the last state. */
export class StateKey<S, A extends ActionValue> {
  hi = 0;
  lo = 0;
  readonly #fingerprint = new Fingerprint();
  readonly #key: ((state: S) => unknown) | undefined;
  readonly #canonical: ((state: S) => S) | undefined;
  readonly #model: StateModel<S, A>;
  /** Whether the model's key may ignore something that its bounds depend on. */
  readonly #mayHideBounds: boolean;
  #exact: boolean | undefined;

  constructor(model: StateModel<S, A>, symmetry: boolean) {
    this.#key = model.key;
    this.#model = model;
    this.#mayHideBounds = model.key !== undefined && model.within !== undefined && model.keyBeyondBounds !== model.key;
    this.#canonical = symmetry ? model.canonical : undefined;
  }

  /** Whether keys are natural numbers, which never collide; known from the first state on. */
  get exact(): boolean {
    return this.#exact === true;
  }

  /** Computes the key of the state's representative. Throws `ModelFault` if it cannot be computed. */
  of(state: S): void {
    this.#bounded(state, this.#representative(state));
  }

  /** The key of `state` from scratch, as if it were within the bounds. */
  freshOf(state: S): void {
    this.#of(this.#representative(state), true);
  }

  /** Caches the hashes of the parts of `state`, most of which its successors share. */
  nearTo(state: S): void {
    // A custom key or a canonical form is built per state, so there are no shared parts to reuse.
    if (this.#key === undefined && this.#canonical === undefined && typeof state !== 'number')
      this.#fingerprint.nearTo(state);
  }

  /** Whether `b` is the same state as `a`, which is within the bounds. Symmetry is ignored. */
  isOne(a: S, b: S): boolean {
    this.#of(a, false);
    const { hi, lo } = this;
    this.#bounded(b, b);
    return this.hi === hi && this.lo === lo;
  }

  #representative(state: S): S {
    const canonical = this.#canonical;
    return canonical === undefined ? state : guarded('computing its canonical form', () => canonical(state));
  }

  /**
   * Computes a key that separates states beyond the bounds from those within. A state beyond the bounds is not
   * expanded, so a later state within the bounds that had the same key would be skipped as already seen.
   */
  #bounded(state: S, representative: S): void {
    const { keyBeyondBounds } = this.#model;
    const isBeyond = this.#mayHideBounds && !isWithin(this.#model, state);
    this.#of(representative, false, isBeyond ? keyBeyondBounds : this.#key);
    if (isBeyond && keyBeyondBounds === undefined) this.hi = (this.hi ^ beyondBit) >>> 0;
  }

  #of(state: S, fresh: boolean, key = this.#key): void {
    const value: unknown = key === undefined ? state : guarded('its key', () => key(state));
    if (typeof value === 'number') this.#number(value);
    else this.#hash(value, fresh);
  }

  #number(n: number): void {
    if (this.#exact !== true) this.#decide(true);
    if (!(n >= 0 && n <= Number.MAX_SAFE_INTEGER) || Math.floor(n) !== n)
      throw new ModelFault('not-serializable', `a state's key is ${n}, but must be a natural number up to 2^53 - 1`);
    this.hi = Math.floor(n / 0x1_0000_0000);
    this.lo = n >>> 0;
  }

  #hash(value: unknown, fresh: boolean): void {
    if (this.#exact !== false) this.#decide(false);
    try {
      if (value instanceof Int32Array) this.#fingerprint.ofWords(value);
      else if (fresh) this.#fingerprint.fresh(value);
      else this.#fingerprint.of(value);
    } catch (error) {
      if (!(error instanceof UnsupportedValue)) throw error;
      throw new ModelFault('not-serializable', `a state cannot be serialized: ${errorWords(error)}`);
    }
    this.hi = this.#fingerprint.hi >>> 0;
    this.lo = this.#fingerprint.lo >>> 0;
  }

  #decide(exact: boolean): void {
    if (this.#exact !== undefined)
      throw new ModelFault('not-serializable', 'some states have a number as their key and others do not');
    this.#exact = exact;
  }
}
