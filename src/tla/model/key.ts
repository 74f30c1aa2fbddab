/** The fingerprints that tell states apart, as SYMMETRY and VIEW define them. */
import type { State } from '../compiler/emitter.js';
import { levels } from '../modules/facts.js';
import { hashA, hashB, mixA, mixB } from '../values/hash.js';
import type { Value } from '../values/value.js';
import { type Failures, marks } from './failures.js';
import { PermutedHashes } from './permuted-hashes.js';
import { type Spec, termNamed } from './spec.js';
import { leastPermuted, symmetryGroup } from './symmetry.js';
import { constantAs } from './temporal.js';

const words = new Int32Array(2);

/** The fingerprint of a list of values. It is valid until the next call. */
const fingerprintOf = (values: readonly Value[]): Int32Array => {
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

/** The result of the returned function is valid until the next call. Throws a `TlaError`. */
export const keyOf = (spec: Spec, failures: Failures): ((state: State) => Int32Array) => {
  const {
    SYMMETRY: [symmetry],
    VIEW: [viewName],
  } = spec.config.sections;
  const group =
    symmetry === undefined ? [] : constantAs(spec, termNamed(spec, symmetry, levels.constant), symmetryGroup);
  if (viewName === undefined) {
    if (group.length <= 1) return fingerprintOf;
    const hashes = new PermutedHashes(group);
    return (state) => {
      hashes.fingerprint(state, words);
      return words;
    };
  }
  const view = spec.compiler.value(termNamed(spec, viewName, levels.state), [], true);
  const { length } = spec.modules.variables;
  return (state) => {
    try {
      // TLC takes the view of the least permuted state, and the number of states depends on that choice.
      return fingerprintOf([view(leastPermuted(group, state)), ...state.slice(length)]);
    } catch (error) {
      failures.add(state, error);
      return fingerprintOf([...state, marks.failed]);
    }
  };
};
