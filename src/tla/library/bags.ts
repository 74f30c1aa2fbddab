/** The standard module Bags. A bag is a function from its elements to their numbers of copies. */
import { search } from '../values/compare.js';
import { asFunction, asInteger } from '../values/expect.js';
import { indexOfKey, replaced } from '../values/functions.js';
import { keyAt } from '../values/hash.js';
import { sortedSet } from '../values/sets.js';
import { type FunctionValue, functionFrom, itemsOf, type Value } from '../values/value.js';
import { type BuiltInModule, natives } from './native.js';

const copiesIn = (item: Value, bag: Value): number => {
  const f = asFunction(bag);
  const index = indexOfKey(f, item);
  return index < 0 ? 0 : asInteger(f.values[index] as Value);
};

/** `bag` with `change` more copies of `item`. An element without copies is dropped. */
export const withCopies = (bag: FunctionValue, item: Value, change: number): FunctionValue => {
  const keys = itemsOf(bag.domain);
  const index = search(keys, item);
  const count = change + (index < 0 ? 0 : asInteger(bag.values[index] as Value));
  if (index >= 0 && count > 0) return replaced(bag, index, count);
  if (index >= 0) return functionFrom(sortedSet(keys.toSpliced(index, 1)), bag.values.toSpliced(index, 1));
  if (count <= 0) return bag;
  return functionFrom(sortedSet(keys.toSpliced(-1 - index, 0, item)), bag.values.toSpliced(-1 - index, 0, count));
};

const combined = (a: Value, b: Value, sign: number): Value => {
  const other = asFunction(b);
  return other.values.reduce<FunctionValue>(
    (bag, count, i) => withCopies(bag, keyAt(other, i), sign * asInteger(count)),
    asFunction(a),
  );
};

export const bags: BuiltInModule = {
  extends: ['TLC'],
  natives: natives({
    '(+)': (a, b) => combined(a, b, 1),
    '(-)': (a, b) => combined(a, b, -1),
    CopiesIn: copiesIn,
    IsABag: (bag) => asFunction(bag).values.every((count) => typeof count === 'number' && count > 0),
    BagCardinality: (bag) => asFunction(bag).values.reduce<number>((sum, count) => sum + asInteger(count), 0),
  }),
  text: String.raw`
LOCAL INSTANCE Naturals
LOCAL INSTANCE Folds
EmptyBag == <<>>
BagToSet(B) == DOMAIN B
SetToBag(S) == [e \in S |-> 1]
BagIn(e, B) == e \in DOMAIN B
A \sqsubseteq B == \A e \in DOMAIN A : A[e] <= CopiesIn(e, B)
LOCAL Sum(bag(_), S) == MapThenFoldSet((+), <<>>, bag, LAMBDA T : CHOOSE e \in T : TRUE, S)
BagUnion(S) == Sum(LAMBDA B : B, S)
BagOfAll(F(_), B) == Sum(LAMBDA e : F(e) :> B[e], DOMAIN B)
SubBag(B) ==
  LET RECURSIVE Over(_)
      Over(S) == IF S = {} THEN {<<>>}
                 ELSE LET e == CHOOSE e \in S : TRUE IN {C (+) (e :> n) : C \in Over(S \ {e}), n \in 0..B[e]}
  IN Over(DOMAIN B)`,
};
