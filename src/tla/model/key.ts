/** The fingerprints that tell states apart, as SYMMETRY and VIEW define them. */

import type { State } from '../compiler/emitter.js';
import { hashA, hashB, mixA, mixB } from '../values/hash.js';
import type { Value } from '../values/value.js';
import { type Failures, marks } from './failures.js';
import type { Merging } from './merging.js';
import { Orbits } from './orbits.js';
import { PermutedHashes } from './permuted-hashes.js';
import type { Spec } from './spec.js';
import { slotsInTlcOrder } from './variable-order.js';

const words = new Int32Array(2);

/** The fingerprint of a list of values. It is valid until the next call. */
export const fingerprintOf = (values: readonly Value[]): Int32Array => {
  let a = 0;
  let b = 0;
  for (let i = 0; i < values.length; i++) {
    a = mixA((Math.imul(a, 0x9e3779b1) + hashA(values[i] as Value)) | 0);
    b = mixB((Math.imul(b, 0x27d4eb2f) + hashB(values[i] as Value)) | 0);
  }
  words[0] = a;
  words[1] = b;
  return words;
};

/** Its result is valid until the next call. */
type Key = (state: State) => Int32Array;

const keyBeyondBounds: Key = (state) => fingerprintOf([...state, false]);

const symmetricKey =
  (hashes: PermutedHashes): Key =>
  (state) => {
    hashes.fingerprint(state, words);
    return words;
  };

/**
 * The keys of states within the constraints and outside them. As in TLC, the VIEW applies only within them, so the
 * invariants are checked on every state outside. Throws a `TlaError`.
 */
export const keysOf = (
  spec: Spec,
  { group, view: viewTerm }: Merging,
  failures: Failures,
): { readonly key: Key; readonly keyBeyondBounds: Key; readonly keysSinceCheckpoint?: number } => {
  if (viewTerm === undefined) {
    const key = group.length <= 1 ? fingerprintOf : symmetricKey(new PermutedHashes(group));
    const { levelSlot } = spec.compiler.shared;
    // The level tells no states apart, but a constraint may depend on it.
    return levelSlot === undefined
      ? { key, keyBeyondBounds: key }
      : { key: (state) => key(state.with(levelSlot, 0)), keyBeyondBounds };
  }
  const view = spec.compiler.value(viewTerm, [], true);
  const orbits = group.length <= 1 ? undefined : new Orbits(group, slotsInTlcOrder(spec.modules));
  const key: Key = (state) => {
    try {
      // TLC takes the view of the least permuted state, and the number of states depends on that choice.
      return fingerprintOf([view(orbits?.least(state) ?? state)]);
    } catch (error) {
      failures.add(state, error);
      return fingerprintOf([...state, marks.failed]);
    }
  };
  // Up to version 3, the variables were compared in the order of their declaration.
  return { key, keyBeyondBounds, ...(orbits && { keysSinceCheckpoint: 4 }) };
};
