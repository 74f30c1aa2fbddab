/** `RandomElement` and the module Randomization. As in TLC, the draws follow from the seed and the current state. */

import type { Runtime } from '../runtime/runtime.js';
import { asInteger, asSet, asText, elementsOf, mismatch } from '../values/expect.js';
import { hashA, hashB, mixA, mixB } from '../values/hash.js';
import { countOf, elementAt, setOf, sortedSet } from '../values/sets.js';
import { elementsMax, reserveValue, type Value, ValueError } from '../values/value.js';
import { type BuiltInModule, dependent, type Natives } from './native.js';

/** Returns a random integer from 0 to `count - 1`. */
type Draw = (count: bigint) => bigint;

const drawOf = (runtime: Runtime): Draw => {
  const key = runtime.state.reduce<number>((hash, value) => mixA(hash ^ hashA(value)), hashB(runtime.seed));
  return (count) => {
    let bits = 0n;
    // 32 spare bits make the bias of the remainder negligible.
    for (let left = count << 32n; left > 0n; left >>= 32n)
      bits = (bits << 32n) | BigInt(mixB(key ^ mixA(++runtime.draws | 0)) >>> 0);
    return bits % count;
  };
};

const sampleSize = (size: Value): number =>
  asInteger(size) >= 0 && asInteger(size) <= elementsMax
    ? asInteger(size)
    : mismatch(size, `a number from 0 to ${elementsMax}`);

/** Floyd's algorithm, which takes one draw for each element of the result. */
const randomSubset = (runtime: Runtime, size: Value, value: Value): Value => {
  const [set, draw] = [asSet(value), drawOf(runtime)];
  const count = countOf(set);
  if (asInteger(size) >= count) return set;
  const chosen = new Set<bigint>();
  for (let last = count - BigInt(sampleSize(size)); last < count; last++) {
    const index = draw(last + 1n);
    reserveValue(0);
    chosen.add(chosen.has(index) ? last : index);
  }
  return setOf(Array.from(chosen, (index) => elementAt(set, index)));
};

const randomSubsets = (runtime: Runtime, count: Value, chance: number, set: Value): Value => {
  if (!(chance >= 0 && chance <= 1))
    throw new ValueError(`each element would be chosen with the probability ${chance}; expected 0 to 1`);
  const draw = drawOf(runtime);
  const subset = (): Value => sortedSet(elementsOf(set).filter(() => draw(1n << 30n) < chance * 2 ** 30));
  return setOf(Array.from({ length: sampleSize(count) }, subset));
};

/** The random operator of the module TLC. */
export const randomElement: Natives = dependent('random', {
  RandomElement: (runtime, set) =>
    elementsOf(randomSubset(runtime, 1, set))[0] ?? mismatch(set, 'a set that is not empty'),
});

export const randomization: BuiltInModule = {
  natives: dependent('random', {
    RandomSubset: randomSubset,
    RandomSetOfSubsets: (runtime, count, size, set) =>
      randomSubsets(runtime, count, asInteger(size) / Math.max(1, elementsOf(set).length), set),
    RandomSubsetSet: (runtime, count, chance, set) => randomSubsets(runtime, count, Number(asText(chance)), set),
  }),
  text: String.raw`
    LOCAL INSTANCE Naturals
    LOCAL INSTANCE FiniteSets
    TestRandomSetOfSubsets(k, n, S) == [trial \in 1..5 |-> Cardinality(RandomSetOfSubsets(k, n, S))]`,
};
