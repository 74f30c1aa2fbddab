/** The commonly used operators on sets, functions and bags of the TLA+ Community Modules. */
import { asFunction, asInteger, asSet, elementsOf, mismatch } from '../values/expect.js';
import { apply, domainOf, entriesOf, indexOfKey } from '../values/functions.js';
import { subsetsOfSize } from '../values/products.js';
import { difference, setOf, sortedSet } from '../values/sets.js';
import type { Value } from '../values/value.js';
import { copiesIn, withCopies, withoutItem } from './bags.js';
import { type BuiltInModule, higherOrder, natives, type OperatorValue } from './native.js';

const mapThenFoldSet = (op: OperatorValue, base: Value, f: OperatorValue, choose: OperatorValue, set: Value): Value => {
  const chosen: Value[] = [];
  for (let left = set; elementsOf(left).length > 0;) {
    const item = choose(left);
    const rest = difference(left, sortedSet([item]));
    if (rest === left) mismatch(item, 'that the operator chooses an element of its set');
    chosen.push(item);
    left = rest;
  }
  return chosen.reduceRight((result, item) => op(f(item), result), base);
};

const foldSet = (op: OperatorValue, base: Value, set: Value): Value =>
  elementsOf(set).reduce((result, item) => op(item, result), base);

const foldFunctionOnSet = (op: OperatorValue, base: Value, f: Value, keys: Value): Value =>
  foldSet((key, result) => op(apply(f, key), result), base, keys);

const foldBag = (op: OperatorValue, base: Value, bag: Value): Value => {
  let result = base;
  for (const [item, copies] of entriesOf(asFunction(bag))) {
    if (asInteger(copies) <= 0) mismatch(bag, 'a bag, in which each element has at least one copy');
    for (let i = 0; i < asInteger(copies); i++) result = op(result, item);
  }
  return result;
};

const withOneLess = (bag: Value, item: Value): Value => {
  const f = asFunction(bag);
  if (indexOfKey(f, item) < 0) return f;
  return copiesIn(item, f) === 1 ? withoutItem(f, item) : withCopies(f, item, -1);
};

const extreme = (set: Value, index: number): Value =>
  elementsOf(set).map(asInteger).at(index) ?? mismatch(set, 'a set that is not empty');

export const collectionModules: Readonly<Record<string, BuiltInModule>> = {
  Folds: { natives: { MapThenFoldSet: higherOrder([2, 0, 1, 1, 0], mapThenFoldSet) } },
  Functions: {
    extends: ['Integers', 'Folds'],
    natives: {
      ...natives({ Range: (f) => setOf([...asFunction(f).values]) }),
      FoldFunction: higherOrder([2, 0, 0], (op: OperatorValue, base: Value, f: Value) =>
        foldFunctionOnSet(op, base, f, domainOf(f)),
      ),
      FoldFunctionOnSet: higherOrder([2, 0, 0, 0], foldFunctionOnSet),
    },
    text: String.raw`
LOCAL INSTANCE Naturals
LOCAL INSTANCE FiniteSets
Restrict(f, S) == [x \in S |-> f[x]]
RestrictDomain(f, Test(_)) == Restrict(f, {x \in DOMAIN f : Test(x)})
RestrictValues(f, Test(_)) == Restrict(f, {x \in DOMAIN f : Test(f[x])})
IsRestriction(f, g) == DOMAIN f \subseteq DOMAIN g /\ f = Restrict(g, DOMAIN f)
Pointwise(f, g, Op(_, _)) == [x \in DOMAIN f |-> Op(f[x], g[x])]
Inverse(f, S, T) == [t \in T |-> CHOOSE s \in S : t \in Range(f) => f[s] = t]
AntiFunction(f) == Inverse(f, DOMAIN f, Range(f))
IsInjective(f) == Cardinality(Range(f)) = Cardinality(DOMAIN f)
Injection(S, T) == {f \in [S -> T] : IsInjective(f)}
Surjection(S, T) == {f \in [S -> T] : Range(f) = T}
Bijection(S, T) == {f \in Injection(S, T) : Range(f) = T}
ExistsInjection(S, T) == Injection(S, T) # {}
ExistsSurjection(S, T) == Surjection(S, T) # {}
ExistsBijection(S, T) == Bijection(S, T) # {}
SumFunctionOnSet(f, S) == FoldFunctionOnSet(+, 0, f, S)
SumFunction(f) == FoldFunction(+, 0, f)`,
  },
  FiniteSetsExt: {
    extends: ['Integers', 'FiniteSets', 'Folds', 'Functions'],
    natives: {
      ...natives({
        Max: (set) => extreme(set, -1),
        Min: (set) => extreme(set, 0),
        kSubset: (size, set) => subsetsOfSize(asSet(set), asInteger(size)),
      }),
      FoldSet: higherOrder([2, 0, 0], foldSet),
    },
    text: String.raw`
SumSet(S) == FoldSet(+, 0, S)
ProductSet(S) == FoldSet(LAMBDA a, b : a * b, 1, S)
ReduceSet(Op(_, _), S, base) == FoldSet(Op, base, S)
MapThenSumSet(Op(_), S) == FoldSet(LAMBDA e, sum : Op(e) + sum, 0, S)
FlattenSet(S) == UNION S
SymDiff(A, B) == (A \ B) \cup (B \ A)
Quantify(S, Test(_)) == Cardinality({e \in S : Test(e)})
Choices(Sets) == {Range(f) : f \in {f \in [Sets -> UNION Sets] : \A S \in Sets : f[S] \in S}}
ChooseUnique(S, Test(_)) == CHOOSE e \in S : Test(e) /\ Quantify(S, Test) = 1`,
  },
  BagsExt: {
    natives: {
      FoldBag: higherOrder([2, 0, 0], foldBag),
      ...natives({
        BagAdd: (bag, item) => withCopies(asFunction(bag), item, 1),
        BagRemove: withOneLess,
        BagRemoveAll: (bag, item) => withoutItem(asFunction(bag), item),
      }),
    },
    text: String.raw`
      LOCAL INSTANCE FiniteSetsExt
      MapThenFoldBag(Op(_, _), base, F(_), Choose(_), B) ==
        LET Copies(e) == FoldBag(LAMBDA result, x : Op(result, F(x)), base, Restrict(B, {e}))
        IN  MapThenFoldSet(Op, base, Copies, LAMBDA S : CHOOSE e \in S : TRUE, DOMAIN B)
      SumBag(B) == FoldBag(+, 0, B)
ProductBag(B) == FoldBag(LAMBDA a, b : a * b, 1, B)`,
  },
};
