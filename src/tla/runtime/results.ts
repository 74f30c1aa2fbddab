/**
 * Remembers the results of costly expressions by the values that they read. A hash only selects the slot: a result is
 * reused if those values are equal, so a collision costs time and never changes a result.
 */
import { areSame } from '../values/compare.js';
import { hashA, isComputed, mixA, weightOf } from '../values/hash.js';
import type { Value } from '../values/value.js';
import { Cache, type CacheLimits } from './cache.js';
import { Interner } from './interner.js';

/** What the generated code reads: a value, an argument that is not computed yet, or an unassigned variable. */
type Input = Value | (() => Value) | undefined;

/** One evaluation of an expression. It has no `result` until that is computed. */
export interface Entry {
  readonly site: Site;
  readonly hash: number;
  readonly inputs: readonly Value[];
  result: Value | undefined;
  /** The words that it keeps alive, at most. */
  weight: number;
  /** `Results.steps` when the evaluation began, and then the steps that it took. */
  steps: number;
}

/** The results of all expressions of one spec. */
export class Results {
  /** The generated code counts the iterations of its loops here, modulo 2^32. */
  steps = 0;
  readonly cache: Cache<Entry>;
  /** The values of variables are interned, so that comparing inputs rarely needs to look inside them. */
  readonly intern: Interner['intern'];
  #sites = 0;

  constructor(limits?: CacheLimits) {
    this.cache = new Cache(limits);
    this.intern = new Interner(limits).intern;
  }

  newSite(): Site {
    return new Site(this, ++this.#sites);
  }
}

/** What a look-up costs, and what a miss costs besides, in iterations of a loop. */
const lookUpSteps = 2;
const missSteps = 6;

/** The look-ups after which a site decides whether they pay. */
const trialLength = 2_048;

/** The most evaluations between two trials. Values grow during a search, so look-ups may begin to pay later. */
const pauseMax = 2 ** 22;

const entryWords = 16;

/** One expression in the generated code. It pauses its look-ups while they cost more than they save. */
export class Site {
  /** The evaluations until the next look-up. The generated code counts it down, and calls `lookUp` below zero. */
  pause = 0;
  readonly #results: Results;
  readonly #seed: number;
  #nextPause = 4 * trialLength;
  #lookUps = 0;
  /** The steps that this trial has saved, less its costs. */
  #gain = 0;

  constructor(results: Results, number: number) {
    this.#results = results;
    this.#seed = mixA(number);
  }

  /** The entry for `inputs`, which is a new one after a miss. There is none if an input is lazy or has no value. */
  lookUp(inputs: readonly Input[]): Entry | undefined {
    this.pause = 0;
    this.#gain -= lookUpSteps;
    if (++this.#lookUps === trialLength) this.#endTrial();
    let hash = this.#seed;
    for (let i = 0; i < inputs.length; i++) {
      const input = inputs[i];
      if (input === undefined || typeof input === 'function' || !isComputed(input)) return undefined;
      hash = mixA((Math.imul(hash, 0x9e3779b1) + hashA(input)) | 0);
    }
    const values = inputs as readonly Value[];
    const known = this.#results.cache.find(hash);
    if (known?.site === this && areSame(known.inputs, values)) {
      this.#gain += known.steps;
      return known;
    }
    this.#gain -= missSteps;
    return { site: this, hash, inputs: values, result: undefined, weight: 0, steps: this.#results.steps };
  }

  /** Completes a new entry. A lazy result is not kept, because it may read the state again later. */
  store(entry: Entry, result: Value): void {
    if (!isComputed(result)) return;
    entry.result = this.#results.intern(result);
    entry.steps = (this.#results.steps - entry.steps) >>> 0;
    entry.weight = entryWords + weightOf(result);
    for (const input of entry.inputs) entry.weight += weightOf(input);
    this.#results.cache.add(entry.hash, entry);
  }

  #endTrial(): void {
    if (this.#gain < 0) {
      this.pause = this.#nextPause;
      this.#nextPause = Math.min(2 * this.#nextPause, pauseMax);
    } else this.#nextPause = 4 * trialLength;
    this.#lookUps = 0;
    this.#gain = 0;
  }
}
