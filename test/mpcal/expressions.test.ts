/** Both back ends share their lowering and their values, so the model checker checks those instead of the judge. */
import { describe, expect, it } from 'vitest';
import { loadSpec, termNamed } from '../../src/tla/model/spec.js';
import { dataIn, same, show, textOf } from '../../src/tla/mpcal/values/index.js';
import { fromValue } from '../../src/tla/mpcal/values/library.js';
import { Source } from '../../src/tla/syntax/source.js';
import { JudgedCluster, systemWith } from './judged-cluster.js';

const definitions = String.raw`
EXTENDS Integers, Sequences, FiniteSets, Bags, TLC, SequencesExt
RECURSIVE Sum(_)
Sum(S) == IF S = {} THEN 0 ELSE LET x == CHOOSE x \in S : TRUE IN x + Sum(S \ {x})
fact[n \in Nat] == IF n = 0 THEN 1 ELSE n * fact[n - 1]
Or(test, otherwise) == IF test THEN 1 ELSE otherwise
Twice(F(_), x) == F(F(x))
Long(n) == [i \in 1..n |-> i * i]
Wide(n) == [k \in {ToString(i) : i \in 1..n} |-> Len(k)]
Remove1(f, k) == [x \in DOMAIN f \ {k} |-> f[x]]
Typed == [kind : {"a", "b"}, n : Nat] \cup (STRING \X BOOLEAN \X Nat)
delete == "__proto__"`;

const expressions = String.raw`
<<7 \div -2, -7 % 3, 2 ^ 10, -(3 - 3), 1 < 2, 2 <= 1, 3 >= 3, 3 > 3, TRUE <=> FALSE, FALSE => 1 = 2>>
<<Sum(1..40), fact[6], Or(TRUE, Head(<<>>)), Twice(LAMBDA x : x * 2, 3)>>
LET unused == Head(<<>>)  Inc(x) == x + 1  S == Nat IN <<Inc(Inc(1)), 3 \in S>>
LET RECURSIVE Down(_)  Down(n) == IF n = 0 THEN <<>> ELSE Down(n - 1) \o <<n>> IN Down(35)
LET f[i \in 1..4] == IF i = 1 THEN 1 ELSE 2 * f[i - 1] IN f
<<CHOOSE s \in {"zebra", "apple"} : TRUE, CHOOSE n \in 1..99 : n > 40, CHOOSE r \in {[y |-> 1], [y |-> 0]} : TRUE>>
CASE 1 = 2 -> "no" [] 2 = 2 -> "yes" [] OTHER -> "other"
<<{1, 2} \cup (2..40), (1..40) \ (3..40), (1..70) \cap (35..80), (1..33) \ {1}, UNION {{1}, {2, 3}}, SUBSET {1, 2}>>
<<{x \in 1..50 : x % 2 = 0}, {x + y : x \in 1..3, y \in 1..3}, {b : <<a, b>> \in {<<1, 2>>, <<3, 4>>}}>>
<<\A x \in 1..3, y \in 4..5 : x < y, \E x \in {} : TRUE, {1} \subseteq Nat, {{1, 2}, {2, 1}} = {1..2}>>
<<[kind |-> "a", n |-> 1] \in Typed, [kind |-> "a"] \in Typed, [kind |-> "c", n |-> 1] \in Typed, <<"s", TRUE, 1>> \in Typed>>
<<<<1, -1>> \in Seq(Nat), {1} \in SUBSET Int, <<2>> \in [{1} -> 1..2], 4 \in {x \in Nat : x % 2 = 0}, 0 \notin Nat \ {0}>>
<<[{1, 2} -> BOOLEAN], [a : {1, 2}], {1} \X {2, 3}, [x \in {1, 2}, y \in {3} |-> x * y]>>
<<Append(Long(32), 0), Append(Long(1024), 0), SubSeq(Long(1100), 1, 1024), SubSeq(Long(1100), 1, 33), Tail(Long(33))>>
<<SubSeq(Long(1100), 1000, 1090), Long(30) \o Long(30), Long(1020) \o Long(9), Head(Long(40)), [Long(1100) EXCEPT ![1025] = @ + 1]>>
<<(41 :> 0) @@ Long(40), (42 :> 0) @@ Long(40), (41 :> 0) @@ ((42 :> 0) @@ Long(40)), Remove1(Long(40), 40), Remove1(Long(40), 1)>>
<<("k" :> 1) @@ Wide(32), Wide(40) @@ ("1" :> 9), Remove1(Wide(33), "7"), Cardinality(DOMAIN Wide(50)), "9" \in DOMAIN Wide(50)>>
<<(delete :> 1) @@ [toString |-> 2], "constructor" \in DOMAIN [a |-> 1], ("$set" :> <<1>>), [length |-> 3].length, [_a |-> 1]>>
<<[[a |-> <<1, 2>>] EXCEPT !.a[2] = @ * 5, !.b = 1], [<<1>> EXCEPT ![2] = Head(<<>>)], [b |-> 1] @@ [a |-> 2], [x \in {} |-> 1]>>
<<{"#1", "1"} \cup {ToString(i) : i \in 2..40}, {<<i>> : i \in -20..20}, [i \in -20..20 |-> i]>>
LET B == SetToBag({1, 2}) (+) SetToBag({2}) IN <<B, B (-) SetToBag({1}), BagCardinality(B), BagToSet(B), CopiesIn(2, B)>>
<<<<2, 0>> (-) <<1>>, <<0>> (+) <<0, 0>>, <<1>> (-) <<0, -1>>>>
<<FoldLeft(LAMBDA a, b : a + b, 0, Long(40)), SelectSeq(Long(9), LAMBDA x : x > 9), SortSeq(<<3, 1, 2>>, <), Reverse(<<1, 2>>)>>
<<"ab" \o "c", Len("abc"), SubSeq("abc", 2, 3), "quote ' \" \\ \n">>`
  .trim()
  .split('\n');

const moduleOf = (rest: string): string => `---- MODULE spec ----${definitions}\n${rest}\n====`;

const run = async (body: string) => {
  const algorithm = `(* --mpcal spec { archetype A() variable results = <<>>; { ${body} }\nprocess (P = 1) == instance A(); } *)`;
  const cluster = await JudgedCluster.start(
    await systemWith(moduleOf(algorithm), 'deployment: { processes: { P: 1 } }'),
    1,
  );
  cluster.run();
  return cluster.stateOf(1).processes[0]?.locals.results;
};

describe('an expression on a node', () => {
  it.each(expressions)(
    'has the value that the model checker computes, also after a message: %s',
    async (expression) => {
      const spec = loadSpec(new Source('spec.tla', moduleOf(`Value == ${expression}`)), {
        configText: 'INVARIANT Value',
      });
      const [name] = spec.config.sections.INVARIANT;
      const expected = fromValue(spec.compiler.constant(termNamed(spec, name as NonNullable<typeof name>, 0)));
      const value = (await run(`compute: results := ${expression};`)) ?? false;
      expect(show(value)).toBe(show(expected));
      expect(same(value, expected) && same(dataIn(textOf(value)) ?? false, expected)).toBe(true);
    },
  );

  it.each([
    ['<<1>>[2]', '2 is not in the domain of <<1>>'],
    ['[a |-> 1].toString', '"toString" is not in the domain'],
    ['<<1>>.length', '"length" is not in the domain'],
    ['1 + "a"', 'found "a"; expected an integer'],
    ['IF 1 THEN 2 ELSE 3', 'found 1; expected TRUE or FALSE'],
    ['9007199254740991 + 1', 'outside the range of integers'],
    ['Cardinality(Nat)', 'the infinite set Nat cannot be enumerated'],
  ])('that has no value stops the process with its label: %s', async (expression, sentence) => {
    const failure = run(`compute: results := ${expression};`);
    await expect(failure).rejects.toThrow(sentence);
    await expect(failure).rejects.toThrow('in the label compute of the process P[1]');
  });
});

it.each([
  'null',
  '1e300',
  '{}',
  '{"$set":1}',
  '{"$function":[[1,1],[1,2]]}',
  '{"$model":1}',
  '{"__proto__":1}',
  '{"$pages":[],"$length":99}',
  `${'['.repeat(99)}${']'.repeat(99)}`,
])('text that is no value is refused: %s', (text) => expect(dataIn(text)).toBeUndefined());
