/** The standard module Bags. A bag is a function from its elements to their numbers of copies. */
import { asFunction, asInteger } from '../values/expect.js';
import { entriesOf, extended, indexOfKey, replaced } from '../values/functions.js';
import { keyAt } from '../values/hash.js';
import { sortedSet } from '../values/sets.js';
import { type FunctionValue, functionFrom, itemsOf, type Value } from '../values/value.js';
import { exact } from './core.js';
import { type BuiltInModule, natives } from './native.js';

export const copiesIn = (item: Value, bag: Value): number => {
  const f = asFunction(bag);
  const index = indexOfKey(f, item);
  return index < 0 ? 0 : asInteger(f.values[index] as Value);
};

/** `bag` with `count` copies of `item`. */
const withCount = (bag: FunctionValue, item: Value, count: number): FunctionValue => {
  const index = indexOfKey(bag, item);
  return index < 0 ? extended(bag, item, count) : replaced(bag, index, count);
};

/** `bag` with `change` more copies of `item`. As in the definitions, a count of 0 or less stays. */
export const withCopies = (bag: FunctionValue, item: Value, change: number): FunctionValue =>
  withCount(bag, item, exact(copiesIn(item, bag) + change));

/** `bag` without `item` in its domain. */
export const withoutItem = (bag: FunctionValue, item: Value): FunctionValue => {
  const index = indexOfKey(bag, item);
  if (index < 0) return bag;
  return functionFrom(sortedSet(itemsOf(bag.domain).toSpliced(index, 1)), bag.values.toSpliced(index, 1));
};

const sum = (a: Value, b: Value): Value => {
  const other = asFunction(b);
  return other.values.reduce<FunctionValue>(
    (bag, count, i) => withCopies(bag, keyAt(other, i), asInteger(count)),
    asFunction(a),
  );
};

const difference = (a: Value, b: Value): Value => {
  const removed = asFunction(b);
  let bag = asFunction(a);
  for (const [item, count] of entriesOf(removed))
    if (indexOfKey(bag, item) >= 0) bag = withCopies(bag, item, -asInteger(count));
  // Every element without copies goes, also one that `b` does not have.
  for (let i = bag.values.length - 1; i >= 0; i--)
    if (asInteger(bag.values[i] as Value) <= 0) bag = withoutItem(bag, keyAt(bag, i));
  return bag;
};

export const bags: BuiltInModule = {
  extends: ['TLC'],
  natives: natives({
    '(+)': sum,
    '(-)': difference,
    CopiesIn: copiesIn,
    IsABag: (bag) => asFunction(bag).values.every((count) => typeof count === 'number' && count > 0),
    BagCardinality: (bag) => asFunction(bag).values.reduce<number>((total, count) => total + asInteger(count), 0),
  }),
  text: String.raw`
LOCAL INSTANCE Naturals
LOCAL INSTANCE Folds
EmptyBag == <<>>
BagToSet(B) == DOMAIN B
SetToBag(S) == [e \in S |-> 1]
BagIn(e, B) == e \in DOMAIN B
A \sqsubseteq B == \A e \in DOMAIN A : e \in DOMAIN B /\ A[e] <= B[e]
LOCAL Sum(bag(_), S) == MapThenFoldSet((+), <<>>, bag, LAMBDA T : CHOOSE e \in T : TRUE, S)
BagUnion(S) == Sum(LAMBDA B : B, S)
BagOfAll(F(_), B) == Sum(LAMBDA e : F(e) :> B[e], DOMAIN B)
SubBag(B) ==
  LET RECURSIVE Over(_)
      Over(S) == IF S = {} THEN {<<>>}
                 ELSE LET e == CHOOSE e \in S : TRUE
                          Rest == Over(S \ {e})
                      IN  Rest \cup {C (+) (e :> n) : C \in Rest, n \in 1..B[e]}
  IN Over(DOMAIN B)`,
};
