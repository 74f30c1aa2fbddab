/**
 * The operators whose results on the nodes of 0.2.0 differ from TLC's. A node replays its write-ahead log by running
 * its labels again, so these results must never change for a deployment with `semantics: 1`.
 */

import { higherOrder, type Native, natives, type OperatorValue } from '../../library/native.js';
import { asBoolean, asFunction, asInteger, asSequence, elementsOf, mismatch } from '../../values/expect.js';
import { entriesOf, sequenceOf } from '../../values/functions.js';
import { mixA } from '../../values/hash.js';
import { setOf } from '../../values/sets.js';
import type { Value } from '../../values/value.js';

const subsetOf = (size: Value, set: Value): Value[] => {
  const left = [...elementsOf(set)];
  const length = Math.max(0, Math.min(asInteger(size), left.length));
  return Array.from({ length }, (_, i) => left.splice((mixA(i + 1) >>> 0) % left.length, 1)[0] as Value);
};

const stablySorted = (items: readonly Value[], isBefore: OperatorValue): Value =>
  sequenceOf(items.toSorted((a, b) => Number(asBoolean(isBefore(b, a))) - Number(asBoolean(isBefore(a, b)))));

const foldElementFirst = (op: OperatorValue, base: Value, bag: Value): Value => {
  let result = base;
  for (const [item, copies] of entriesOf(asFunction(bag)))
    for (let i = 0; i < asInteger(copies); i++) result = op(item, result);
  return result;
};

export const firstSemantics: ReadonlyMap<string, Native> = new Map(
  Object.entries({
    ...natives({
      RandomElement: (set) => subsetOf(1, set)[0] ?? mismatch(set, 'a set that is not empty'),
      RandomSubset: (size, set) => setOf(subsetOf(size, set)),
      Not: (a) =>
        asInteger(a) >= 0 ? 2 ** asInteger(a).toString(2).length - 1 - asInteger(a) : mismatch(a, 'a natural number'),
    }),
    FoldBag: higherOrder([2, 0, 0], foldElementFirst),
    SortSeq: higherOrder([0, 2], (s: Value, isBefore: OperatorValue) => stablySorted(asSequence(s), isBefore)),
    SetToSortSeq: higherOrder([0, 2], (set: Value, isBefore: OperatorValue) => stablySorted(elementsOf(set), isBefore)),
  }),
);
