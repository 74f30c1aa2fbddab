/** Parsing, name resolution, level checks and configuration files: what is accepted, and what each mistake reports. */
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { checkSpec } from '../../src/tla/model/check.js';
import { TlaError } from '../../src/tla/syntax/source.js';
import { checked, directoryWith, evaluated, moduleText, specOf } from './specs.js';

describe('the parser', () => {
  it.each([
    ['1 + 2 * 3 - 4', '3'],
    ['-2 ^ 2', '-4'],
    ['~ 1 = 2 /\\ TRUE', 'TRUE'],
    ['FALSE => TRUE <=> FALSE', 'TRUE'],
    ['Cardinality({1} \\X {2} \\X {3, 4})', '2'],
    ['({1} \\X {2}) \\X {3}', '{<<<<1, 2>>, 3>>}'],
    ['{x \\in 1..4 : x % 2 = 0}', '{2, 4}'],
    ['{x * 2 : x \\in 1..2}', '{2, 4}'],
    ['{a + b : <<a, b>> \\in {<<1, 2>>}}', '{3}'],
    ['[a, b \\in 1..2, c \\in {5} |-> a + b + c][2, 1, 5]', '8'],
    ['<<\\b101, \\o17, \\hFF>>', '<<5, 15, 255>>'],
    ['1 (* a (* nested *) comment *) + 2 \\* and a line', '3'],
    ['∀ x ∈ 1‥3 : x ≤ 3 ∧ ¬(x ∉ ℕ) ⇒ ⟨x⟩ ≠ ⟨⟩', 'TRUE'],
    ['LET a ++ b == a + 2 * b  s ^+ == s + 1 IN (1 ++ 2)^+', '6'],
    ['/\\ \\/ TRUE\n   \\/ FALSE\n/\\ FALSE', 'FALSE'],
    ['\\/ /\\ FALSE\n   /\\ TRUE\n\\/ TRUE', 'TRUE'],
    ['/\\ \\E x \\in {} : TRUE\n\\/ TRUE', 'TRUE'],
    ['"a\\"b\\n"', '"a\\"b\\n"'],
  ])('reads %s', (expression, value) => {
    expect(evaluated(expression)).toBe(value);
  });

  it('skips proofs, and can select from theorems and definitions', () => {
    const header = String.raw`EXTENDS Naturals, TLAPS, FiniteSetTheorems
Both == First:: (1 = 1) /\ (1 = 2)
Parts == /\ Left:: TRUE
         /\ FALSE
THEOREM Small == 1 < 2
  <1>1. ASSUME NEW n \in Nat PROVE n = n
    <2> DEFINE m == n
    <2> QED BY FS_EmptySet DEF m
  <1>2. QED
    <2>1. QED OBVIOUS
LEMMA ASSUME NEW S PROVE Unknown(S) BY Zenon DEF Both
USE DEF Both
After == 7`;
    expect(evaluated('<<Small!:, Parts!Left, Parts!2, After>>', header)).toBe('<<TRUE, TRUE, FALSE, 7>>');
  });

  it('gives the same result with CRLF, tabs and a byte order mark', async () => {
    const body =
      "EXTENDS Naturals\nVARIABLE x\nInit == x = 0\nNext ==\n\t\\/ /\\ x < 3\n           /\\ x' = x + 1\n        \\/ x' = 0";
    const saved = (text: string): string => `\ufeff${text.replaceAll('\n', '\r\n')}`;
    const directory = directoryWith({
      'M.tla': saved(moduleText('M', body)),
      'M.cfg': saved('INIT\tInit\nNEXT Next\n'),
    });
    expect(await checkSpec(join(directory, 'M.tla'))).toMatchObject({ distinct: 4, complete: true });
  });
});

describe('a mistake in a module', () => {
  it('is shown with its file, line and column, and the marked line', () => {
    expect(() => specOf('A == 1\nB ==\tA = Missing')).toThrow(
      new TlaError(
        undefined,
        [
          'M.tla:3:13: "Missing" is not defined; declare or define it before this line',
          '  B ==    A = Missing',
          '              ^^^^^^^',
        ].join('\n'),
      ).message,
    );
  });

  it.each([
    ['A == TRUE /\\ TRUE \\/ TRUE', '2:19: "/\\" and "\\/" have no precedence'],
    ['A == IF TRUE THEN 1', '3:1: found "===="; expected "ELSE"'],
    ['A == /\\ 1 =\n     2', '3:6: found "2"; expected an expression, to the right of the bullet in column 6'],
    ['A == "open', '2:6: this string does not end'],
    ['A == 1 (* open', '2:8: this comment never ends'],
    ['A == 1 ` 2', '2:8: found the character "`"'],
    ['A == [a |-> 1, a |-> 2]', '2:16: the field a appears twice'],
    ['A == 1 + 1', '2:6: "+" is not defined; add Naturals to EXTENDS'],
    ['A == A', '2:6: "A" is not defined'],
    ['A == @', '2:6: found "@" outside'],
    ['A == 1\nA == 2', '3:1: A is already defined at M.tla:2:1'],
    ['EXTENDS Sequences\nLen(s) == 0', '3:1: Len is already defined in the built-in module Sequences'],
    ['F(a) == a\nA == F(1, 2)', '3:6: F is given 2 arguments; expected 1'],
    ['F(G(_)) == G(1)\nA == F(2)', '3:8: found an expression; expected an operator that takes 1 argument'],
    ['F(G(_)) == G(1)\nA == F(LAMBDA a, b : a)', '3:8: this LAMBDA takes 2 arguments'],
    ['RECURSIVE F(_)', '2:11: F is declared RECURSIVE but never defined'],
    ["VARIABLE x\nA == x''", '3:6: found an action under a prime'],
    ["VARIABLE x\nF(a) == a'\nA == F(x')", 'found an action under a prime'],
    ["VARIABLE x\nA == [](x' = x)", '3:9: found an action under []; expected the form [][A]_v'],
    ["VARIABLE x\nA == x' = x /\\ <>x", '3:6: found an action beside a temporal formula'],
    ['VARIABLE x\nA == ENABLED <>x', '3:14: found a temporal formula after ENABLED'],
    ['EXTENDS Nowhere', '2:9: the module Nowhere is not built in'],
    ['---- MODULE N ----\nCONSTANT c\n====\nI == INSTANCE N', '5:15: nothing is substituted for c of N'],
    ['---- MODULE N ----\n====\nI == INSTANCE N WITH c <- 1', '4:22: c is substituted twice, or is no constant'],
    ['---- MODULE N ----\nLOCAL B == 1\n====\nI == INSTANCE N\nA == I!B', '6:8: the instance I has no definition "B"'],
    [`A == ${'('.repeat(50_000)}`, 'nested too deeply'],
  ])('%#: is reported', (body, message) => {
    expect(() => specOf(body)).toThrow(message);
  });

  it('names the modules of a cycle', async () => {
    await expect(checked('EXTENDS A', '', { A: 'INSTANCE B', B: 'EXTENDS A' })).rejects.toThrow('in a cycle: A, B, A');
  });
});

describe('a configuration', () => {
  it('gives constants values, and overrides definitions', () => {
    const header =
      'EXTENDS Naturals\nCONSTANTS N, S, F(_)\nNone == CHOOSE x : x \\notin S\nDouble(n) == 2 * n\nSmall == 0..2';
    const config =
      'CONSTANTS N = -3 S = {b, a, "s", {1}} \\* a comment\nF <- Double None = None Nat <- [Naturals]Small';
    expect(evaluated('<<N, S, F(2), None, Nat, CHOOSE x \\in S : TRUE>>', header, config)).toBe(
      '<<-3, {b, a, "s", {1}}, 4, None, {0, 1, 2}, b>>',
    );
  });

  it('warns of a value for a name that the spec does not have', async () => {
    expect((await checked('', 'CONSTANT a = a K = 2')).warnings).toEqual([
      expect.stringContaining('1:16: the spec has no constant'),
    ]);
  });

  it('overrides a definition of an instantiated module', async () => {
    const body = 'I == INSTANCE Base\nASSUME I!None = I!Alias';
    const result = await checked(body, 'CONSTANT None = [Base]none', {
      Base: 'None == CHOOSE x : TRUE\nAlias == None',
    });
    expect(result).toMatchObject({ complete: true });
  });

  it('lets a replacement call the original through an instance', async () => {
    const body = 'EXTENDS Base\nOriginal == INSTANCE Base\nLarger == Original!Limit + 1\nASSUME Limit = 2';
    expect(await checked(body, 'CONSTANT Limit <- Larger', { Base: 'EXTENDS Naturals\nLimit == 1' })).toMatchObject({
      complete: true,
    });
  });

  it.each([
    ['INIT Init NEXT Next', 'M.tla:2:10: the constant N has no value'],
    ['CONSTANT N = 1 K <- F', 'M.cfg:1:16: the spec has no constant or definition "K"'],
    ['CONSTANT N = <<1>>', 'M.cfg:1:14: found "<<"; expected an integer, a string, a model value or a set'],
    ['CONSTANT N <- F', 'M.cfg:1:15: F takes 1 argument'],
    ['CONSTANT N = 1 INIT Init', 'the configuration names no behavior'],
    ['CONSTANT N = 1 SPECIFICATION Init', 'Init has no conjunct [][Next]_vars'],
    [
      'CONSTANT N = 1 INIT Init NEXT Next INVARIANT Next',
      'M.cfg:1:46: Next is an action; expected at most a state function',
    ],
    ['CONSTANT N = 1 INIT Init NEXT Next PROPERTY Next', 'Next is an action; expected a temporal formula'],
    ['CONSTANT N = 1 INIT Init NEXT Next INVARIANT Typo', 'the spec does not define "Typo"'],
    ['CONSTANT N = 1 INIT Init NEXT Next PROPERTY Hidden', 'the temporal quantifier \\EE is not supported'],
    ['SPECIFICATON Spec', 'M.cfg:1:1: found "SPECIFICATON"; expected one of CONSTANT, SPECIFICATION'],
    ['CONSTANT N = 1 POSTCONDITION Init', 'expected at most a constant'],
  ])('%s is refused', async (config, message) => {
    const body = "CONSTANT N\nVARIABLE x\nInit == x = N\nNext == x' = x\nF(a) == a\nHidden == \\EE y : [](x = y)";
    await expect(checked(body, config)).rejects.toThrow(message);
  });
});
