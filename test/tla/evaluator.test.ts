/** The values of expressions, the built-in modules, and evaluation errors. */
import { describe, expect, it } from 'vitest';
import { optionalModules, standardModules } from '../../src/tla/library/modules.js';
import { evaluated } from './specs.js';

describe('an expression', () => {
  it.each([
    ['[x \\in 1..2 |-> x] = <<1, 2>>', 'TRUE'],
    ['[x \\in {"a"} |-> 1] = [a |-> 1]', 'TRUE'],
    ['[<<1, 2>> EXCEPT ![3] = 1 \\div 0, ![1] = @ + 5, ![1] = @ * 2]', '<<12, 2>>'],
    ['1 :> "left" @@ 1 :> "right" @@ 3 :> "x"', '(1 :> "left" @@ 3 :> "x")'],
    ['<<-7 \\div 2, (-7) \\div 2, (-7) % 3, 2 ^ 40>>', '<<-3, -4, 2, 1099511627776>>'],
    ['CHOOSE s \\in {"z", "a"} : TRUE', '"z"'],
    ['SUBSET {2, 1}', '{{}, {1}, {2}, {1, 2}}'],
    ['<<[{} -> {}], [{1} -> {}], Seq({})>>', '<<{<<>>}, {}, {<<>>}>>'],
    ['[a |-> {<<1>>}] \\in [a : SUBSET Seq(Nat \\ {0})]', 'TRUE'],
    ['<<1, 2>> \\in UNION {[1..n -> Nat] : n \\in 1..3}', 'TRUE'],
    ['4 \\in {n \\in Int : n % 2 = 0} \\cap Nat', 'TRUE'],
    [
      '<<Cardinality([1..10 -> 1..10]), IsFiniteSet(Nat), IsFiniteSet(SUBSET (1..2000))>>',
      '<<10000000000, FALSE, TRUE>>',
    ],
    ['LET fib[n \\in Nat] == IF n < 2 THEN n ELSE fib[n - 1] + fib[n - 2] IN fib[70]', '190392490709135'],
    [
      'LET RECURSIVE Even(_), Odd(_)  Even(n) == n = 0 \\/ Odd(n - 1)  Odd(n) == n # 0 /\\ Even(n - 1) IN Even(9)',
      'FALSE',
    ],
    ['LET Or(a, b) == IF a THEN TRUE ELSE b  unused == Head(<<>>) IN Or(TRUE, Head(<<>>))', 'TRUE'],
    ['LET Twice(F(_), x) == F(F(x))  Pass(G(_)) == Twice(G, 1) IN Pass(LAMBDA n : n * 3)', '9'],
    ['<<SortSeq(<<2, 3, 1>>, >), "ab" \\o ToString({1}), Len("abc")>>', '<<<<3, 2, 1>>, "ab{1}", 3>>'],
    ['LET f == [i \\in 0..2 |-> 2 \\div i] IN <<f[2], [f EXCEPT ![0] = 7]>>', '<<1, (0 :> 7 @@ 1 :> 2 @@ 2 :> 1)>>'],
    ['[[n \\in Nat |-> n] EXCEPT ![3] = @ + 1][3]', '4'],
    ['CHOOSE s \\in SUBSET (1..40) : 40 \\in s', '{40}'],
    ['\\E f \\in [1..20 -> 1..20] : f[19] = 2', 'TRUE'],
    ['Len(RandomElement([1..50 -> SUBSET (1..99)]))', '50'],
    ['LET term == 0 IN (CHOOSE r \\in {[from |-> 1, term |-> 2], [from |-> 2, term |-> 1]} : TRUE).from', '2'],
    ['<(1, 2)', 'TRUE'],
    ['RandomElement(1..3) \\in 1..3', 'TRUE'],
  ])('%s has its value', (expression, value) => {
    expect(evaluated(expression)).toBe(value);
  });

  it.each([
    ['1 + <<1>>[2]', '4:5: 2 is not in the domain of <<1>>'],
    ['1 = "a"', '1 cannot be compared with "a"'],
    ['IF 1 THEN 2 ELSE 3', '4:4: found 1; expected TRUE or FALSE'],
    ['CHOOSE x \\in {1} : x > 1', 'no element of {1} satisfies'],
    ['CHOOSE x : x > 1', 'an unbounded CHOOSE cannot be evaluated'],
    ['CASE FALSE -> 1', 'no condition of this CASE is true'],
    ['2 ^ 53', 'outside the range of integers'],
    ['\\A n \\in Nat : n >= 0', '4:10: the infinite set Nat cannot be enumerated'],
    ['[s \\in SUBSET (1..40) |-> 0]', 'has more than 5000000 elements'],
    ['LET RECURSIVE F(_)  F(n) == 1 + F(n + 1) IN F(0)', 'the recursion is too deep'],
    ['LET f[n \\in Nat] == f[n + 1] IN f[0]', 'the recursion is too deep'],
    ['TLCGet("spec")', 'TLCGet("spec") is not supported'],
    ['TLCGet(1)', 'the register 1 has no value'],
    ['[i \\in 0..1 |-> 1 \\div i]', '4:17: found 0; expected a divisor'],
    ['LET x == 1 IN x != 3', 'write # or /='],
    ['(1 != 3)', 'write # or /='],
  ])('%s is an error', (expression, message) => {
    expect(() => evaluated(expression)).toThrow(message);
  });

  it('cannot turn a name or string into JavaScript', () => {
    const text = '\\"); throw 1; //` + process.exit(1) */ \\\\';
    const expression = `LET constructor == "${text}"  site(then, state) == [__proto__ |-> then, toString |-> state] IN site(constructor, 1)`;
    expect(evaluated(expression)).toBe(`[__proto__ |-> "${text}", toString |-> 1]`);
    expect(() => evaluated('toString')).toThrow('"toString" is not defined');
  });

  it.each(['IOExec(<<"true">>)', 'JsonSerialize("a.json", 1)', 'CSVWrite("", <<>>, "a.csv")'])(
    'cannot reach outside with %s',
    (call) => {
      expect(() => evaluated(call, 'EXTENDS IOUtils, Json, CSV')).toThrow('a spec cannot write files or run programs');
    },
  );

  it.each([
    '2 \\notin {[id |-> 1]}',
    '[id |-> "1"] \\in {[id |-> 1]}',
    '<<1>> # <<"a">>',
    '{1, "a"}',
    '{1} \\cap {"a"}',
    '{1} \\ {{1}}',
    '"a" \\in Nat',
    '"a" \\in 1..100',
    '1 \\in STRING',
    '1 \\in SUBSET {1}',
    '1 \\in Seq({1})',
    '1 \\in [a : {1}]',
    '{TRUE} \\subseteq {1}',
  ])('%s compares different kinds, which is an error', (expression) => {
    expect(() => evaluated(expression)).toThrow('cannot be compared');
  });

  it('may compare a model value with anything, and records whose earlier fields differ', () => {
    const expression = '<<Nil \\in Nat, 2 \\in {Nil, 1}, [tag |-> 1, body |-> 1] = [tag |-> 2, body |-> "a"]>>';
    expect(evaluated(expression, 'EXTENDS Naturals CONSTANT Nil', 'CONSTANT Nil = Nil')).toBe(
      '<<FALSE, FALSE, FALSE>>',
    );
  });
});

describe('the built-in modules', () => {
  it('can all be extended together', () => {
    const names = [...standardModules.keys(), ...optionalModules.keys()];
    expect(evaluated('1 + 1', `EXTENDS ${names.join(', ')}`)).toBe('2');
  });

  it('let a spec redefine an operator of the Community Modules', () => {
    expect(evaluated('Max(1, 2)', 'EXTENDS FiniteSetsExt\nMax(a, b) == b')).toBe('2');
  });

  it.each([
    ['Bags', 'SetToBag({5}) (+) SetToBag({5, 7}) (-) SetToBag({7, 9})', '(5 :> 2)'],
    ['Bags', '<<BagCardinality(BagUnion({5 :> 2, 5 :> 1})), BagOfAll(LAMBDA e : 0, <<1, 2>>)>>', '<<3, (0 :> 3)>>'],
    [
      'Bags',
      '<<SubBag(5 :> 2), EmptyBag \\sqsubseteq (5 :> 1), IsABag(<<0>>)>>',
      '<<{<<>>, (5 :> 1), (5 :> 2)}, TRUE, FALSE>>',
    ],
    ['BagsExt', '<<BagRemove(BagAdd(<<>>, 5), 5), BagRemoveAll(<<3>>, 1), SumBag(<<3, 2>>)>>', '<<<<>>, <<>>, 7>>'],
    [
      'Functions',
      '<<Range(<<3, 3>>), AntiFunction(<<2, 3, 1>>), SumFunction(<<1, 2>>), Bijection({1}, {4})>>',
      '<<{3}, <<3, 1, 2>>, 3, {<<4>>}>>',
    ],
    [
      'FiniteSetsExt',
      '<<Max({1, 5}), ProductSet(2..4), kSubset(2, 1..3), Choices({{1}, {2, 3}})>>',
      '<<5, 24, {{1, 2}, {1, 3}, {2, 3}}, {{1, 2}, {1, 3}}>>',
    ],
    [
      'SequencesExt',
      '<<FlattenSeq(<<<<1>>, <<2>>>>), RemoveAt(<<1, 2>>, 1), InsertAt(<<1>>, 1, 0), Zip(<<1>>, <<2, 3>>)>>',
      '<<<<1, 2>>, <<2>>, <<0, 1>>, <<<<1, 2>>>>>>',
    ],
    [
      'SequencesExt',
      '<<LongestCommonPrefix({<<1, 2>>, <<1, 3>>}), IsSuffix(<<2>>, <<1, 2>>), SetToSortSeq({1, 2}, >)>>',
      '<<<<1>>, TRUE, <<2, 1>>>>',
    ],
    ['SequencesExt', '<<FoldLeft(-, 10, <<1, 2>>), FoldRight(-, <<1, 2>>, 10)>>', '<<7, 9>>'],
    ['Bitwise', '<<6 & 3, 6 | 3, 6 ^^ 3, Not(5), shiftR(6, 1)>>', '<<2, 7, 5, 2, 3>>'],
    [
      'Relation',
      'LET C == TransitiveClosure([a, b \\in 1..3 |-> b = a + 1], 1..3) IN <<C[1, 3], C[3, 1]>>',
      '<<TRUE, FALSE>>',
    ],
    ['UndirectedGraphs', 'ConnectedComponents([node |-> 1..4, edge |-> {{1, 2}, {2, 4}}])', '{{3}, {1, 2, 4}}'],
  ])('%s computes %s', (module, expression, value) => {
    expect(evaluated(expression, `EXTENDS Integers, ${module}`)).toBe(value);
  });
});
