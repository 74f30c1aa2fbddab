/** The commonly used operators of the Community Module SequencesExt. */
import { asSequence, elementsOf } from '../values/expect.js';
import { sequenceOf } from '../values/functions.js';
import { setOf } from '../values/sets.js';
import type { Value } from '../values/value.js';
import { type BuiltInModule, higherOrder, natives, type OperatorValue } from './native.js';
import { orderingsOf, sortedBy } from './tlc.js';

export const sequencesExt: BuiltInModule = {
  natives: {
    ...natives({
      SetToSeq: (set) => sequenceOf(elementsOf(set)),
      SetToSeqs: (set) => setOf(orderingsOf(elementsOf(set)).map(sequenceOf)),
      Reverse: (s) => sequenceOf(asSequence(s).toReversed()),
    }),
    SetToSortSeq: higherOrder([0, 2], (set: Value, isBefore: OperatorValue) => sortedBy(elementsOf(set), isBefore)),
    FoldLeft: higherOrder([2, 0, 0], (op: OperatorValue, base: Value, s: Value) =>
      asSequence(s).reduce((result, item) => op(result, item), base),
    ),
    FoldRight: higherOrder([2, 0, 0], (op: OperatorValue, s: Value, base: Value) =>
      asSequence(s).reduceRight((result, item) => op(item, result), base),
    ),
  },
  text: String.raw`
LOCAL INSTANCE Sequences
LOCAL INSTANCE FiniteSetsExt
ToSet(s) == Range(s)
SetToAllKPermutations(S) == UNION {SetToSeqs(T) : T \in SUBSET S}
TupleOf(S, n) == [1..n -> S]
SeqOf(S, n) == UNION {[1..m -> S] : m \in 0..n}
BoundedSeq(S, n) == SeqOf(S, n)
Contains(s, e) == \E i \in DOMAIN s : s[i] = e
Remove(s, e) == SelectSeq(s, LAMBDA other : other # e)
ReplaceAll(s, old, new) == [i \in DOMAIN s |-> IF s[i] = old THEN new ELSE s[i]]
InsertAt(s, i, e) == SubSeq(s, 1, i - 1) \o <<e>> \o SubSeq(s, i, Len(s))
ReplaceAt(s, i, e) == [s EXCEPT ![i] = e]
RemoveAt(s, i) == SubSeq(s, 1, i - 1) \o SubSeq(s, i + 1, Len(s))
SelectInSeq(s, Test(_)) == LET I == {i \in DOMAIN s : Test(s[i])} IN IF I = {} THEN 0 ELSE Min(I)
SelectLastInSeq(s, Test(_)) == Max({0} \cup {i \in DOMAIN s : Test(s[i])})
RemoveFirstMatch(s, Test(_)) == LET i == SelectInSeq(s, Test) IN IF i = 0 THEN s ELSE RemoveAt(s, i)
RemoveFirst(s, e) == RemoveFirstMatch(s, LAMBDA other : other = e)
Cons(e, s) == <<e>> \o s
Snoc(e, s) == Append(s, e)
Front(s) == SubSeq(s, 1, Len(s) - 1)
Last(s) == s[Len(s)]
IsPrefix(s, t) == Len(s) <= Len(t) /\ s = SubSeq(t, 1, Len(s))
IsStrictPrefix(s, t) == Len(s) < Len(t) /\ IsPrefix(s, t)
IsSuffix(s, t) == Len(s) <= Len(t) /\ s = SubSeq(t, Len(t) - Len(s) + 1, Len(t))
IsStrictSuffix(s, t) == Len(s) < Len(t) /\ IsSuffix(s, t)
Prefixes(s) == {SubSeq(s, 1, n) : n \in 0..Len(s)}
Suffixes(s) == {SubSeq(s, n, Len(s)) : n \in 1..(Len(s) + 1)}
SubSeqs(s) == UNION {Prefixes(t) : t \in Suffixes(s)}
CommonPrefixes(S) == {p \in Prefixes(CHOOSE s \in S : TRUE) : \A s \in S : IsPrefix(p, s)}
LongestCommonPrefix(S) == LET P == CommonPrefixes(S) IN CHOOSE p \in P : Len(p) = Cardinality(P) - 1
SeqMod(a, b) == ((a - 1) % b) + 1
FoldSeq(Op(_, _), base, s) == FoldFunction(Op, base, s)
FoldLeftDomain(Op(_, _), base, s) == FoldLeft(Op, base, [i \in DOMAIN s |-> i])
FoldRightDomain(Op(_, _), s, base) == FoldRight(Op, [i \in DOMAIN s |-> i], base)
FlattenSeq(seqs) == IF seqs = <<>> THEN <<>> ELSE FoldLeft(\o, Head(seqs), Tail(seqs))
Zip(s, t) == [i \in 1..Min({Len(s), Len(t)}) |-> <<s[i], t[i]>>]`,
};
