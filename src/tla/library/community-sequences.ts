/** The Community Module SequencesExt. */

import { asBoolean, asInteger, asSequence, elementsOf } from '../values/expect.js';
import { sequenceOf } from '../values/functions.js';
import { setOf } from '../values/sets.js';
import { brief } from '../values/show.js';
import { type Value, ValueError } from '../values/value.js';
import { type BuiltInModule, higherOrder, type Native, natives, type OperatorValue } from './native.js';
import { orderingsOf, sortedBy } from './tlc.js';

/** Searches `from..to` in one direction. As in TLC, the result is an index of the whole sequence, or 0. */
const selecting = (step: 1 | -1): Native =>
  higherOrder([0, 0, 0, 1], (s: Value, from: Value, to: Value, test: OperatorValue) => {
    const [items, first, last] = [asSequence(s), asInteger(from), asInteger(to)];
    if (first <= last && (first < 1 || last > items.length))
      throw new ValueError(`${first}..${last} is not within the domain of ${brief(s)}`);
    for (let i = step > 0 ? first : last; i >= first && i <= last; i += step)
      if (asBoolean(test(items[i - 1] as Value))) return i;
    return 0;
  });

export const sequencesExt: BuiltInModule = {
  extends: ['Sequences', 'FiniteSetsExt', 'Bags', 'TLC'],
  natives: {
    SelectInSubSeq: selecting(1),
    SelectLastInSubSeq: selecting(-1),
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
ToSet(s) == Range(s)
    ToBag(s) == FoldFunction(LAMBDA e, B : B (+) (e :> 1), EmptyBag, s)
    IsSorted(s, Before(_, _)) == \A j \in DOMAIN s : \A i \in 1..(j - 1) : Before(s[i], s[j])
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
SelectInSeq(s, Test(_)) == IF \E i \in DOMAIN s : Test(s[i]) THEN CHOOSE i \in DOMAIN s : Test(s[i]) ELSE 0
    SelectLastInSeq(s, Test(_)) ==
      LET I == SetToSeq(DOMAIN s)
          last == SelectLastInSubSeq(I, 1, Len(I), LAMBDA i : Test(s[i]))
      IN  IF last = 0 THEN 0 ELSE I[last]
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
FlattenSeq(seqs) == IF Len(seqs) = 0 THEN seqs ELSE FoldLeft(\o, Head(seqs), Tail(seqs))
Zip(s, t) == [i \in 1..Min({Len(s), Len(t)}) |-> <<s[i], t[i]>>]
    Interleave(s, t) ==
      CASE Len(s) = Len(t) ->
        IF Len(s) = 0 THEN <<s, t>> ELSE [i \in 1..(2 * Len(s)) |-> <<(IF i % 2 = 1 THEN s ELSE t)[(i + 1) \div 2]>>]
    AllSubSeqs(s) == FoldLeft(LAMBDA S, e : S \cup {Append(t, e) : t \in S}, {<<>>}, s)
    LOCAL Starts(s, t) == {i \in 1..(Len(t) - Len(s) + 1) : SubSeq(t, i, i + Len(s) - 1) = s}
    LOCAL From(t, i) == SubSeq(t, i, Len(t))
    IndexFirstSubSeq(s, t) == Min(Starts(s, t))
    ReplaceSubSeqAt(i, new, old, t) == SubSeq(t, 1, i - 1) \o new \o From(t, i + Len(old))
    ReplaceFirstSubSeq(new, old, t) ==
      IF Starts(old, t) = {} THEN t ELSE ReplaceSubSeqAt(IndexFirstSubSeq(old, t), new, old, t)
    ReplaceAllSubSeqs(new, old, t) ==
      LET RECURSIVE In(_)
          In(u) == CASE Len(u) = 0 \/ Starts(old, u) = {} -> u
                     [] Len(old) = 0 -> new \o SubSeq(u, 1, 1) \o In(Tail(u))
                     [] OTHER -> LET i == IndexFirstSubSeq(old, u)
                                 IN  SubSeq(u, 1, i - 1) \o new \o In(From(u, i + Len(old)))
      IN  IF old = t THEN new ELSE In(t)`,
};
