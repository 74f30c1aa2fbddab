/** Names, overrides, libraries, random choices, and what a report says about the text of a spec. */

import { join } from 'node:path';
import { expect, it } from 'vitest';
import { checkTla } from '../../src/tla/index.js';
import { PreparedSpec } from '../../src/tla/model/check.js';
import { checked, directoryWith, evaluated, moduleText, specOf, verdictsOf } from './specs.js';

const header = 'EXTENDS Integers, Sequences, FiniteSets, TLC';
const fileOf = (body: string): string =>
  join(directoryWith({ 'M.tla': moduleText('M', `${header}\n${body}`) }), 'M.tla');

it.each([
  ['VARIABLE n  A == \\A n \\in {1} : n = 1', 'n hides the variable'],
  ['VARIABLE n  A(n) == n', 'n hides the variable'],
  ['CONSTANT n  A == LET n == 1 IN n', 'n hides the constant'],
  ['F(G(_)) == 1  A == F(LAMBDA F : 1)', 'F hides the definition'],
  ['A(i) == {i \\in {1} : TRUE}', 'i hides a name'],
  ['(* --algorithm A { variable n = 0; { a: assert \\A n \\in {1} : n = 1 } } *)', 'n hides the variable'],
  ['(* --algorithm A { variable n = 0; { a: with (n \\in {1}) skip } } *)', 'n hides the variable'],
])('a bound name cannot hide another: %s', (body, message) => {
  expect(() => specOf(body)).toThrow(message);
});

it('a configuration gives values to definitions and to single calls, but holds no expressions', () => {
  const valueWith = (config: string): string =>
    evaluated('<<A, F(2)>>', 'CONSTANT F(_)  A == 0', `CONSTANTS ${config}`);
  expect(valueWith('A <- FALSE F(1) = 5 F(2) = {6}')).toBe('<<FALSE, {6}>>');
  expect(() => valueWith('F(1) = 5')).toThrow('has no value for F(2)');
  for (const line of ['A = 1..3', 'A = {1..3}', 'A <- 1 + 2'])
    expect(() => valueWith(line)).toThrow('cannot hold expressions');
  expect(evaluated('IsABag(<<5>>)', 'EXTENDS Naturals, Bags', 'CONSTANT Nat = {1}')).toBe('TRUE');
});

it('an axiom is not evaluated, and a recursive tail call needs no label', async () => {
  const result = await checked(
    String.raw`${header}
AXIOM \A n \in Nat : n >= 0
(* --algorithm A { variable sum = 0;
  procedure Add(k = 0) { a: if (k = 0) { return } else { sum := sum + k; call Add(k - 1); return } }
  { b: call Add(2); c: assert sum = 3 } } *)`,
    'SPECIFICATION Spec',
  );
  expect(result).toMatchObject({ complete: true, distinct: 6, found: [] });
});

it('a library adds to a built-in module, whose own operators take precedence', async () => {
  const libraries = [
    directoryWith({
      'SequencesExt.tla': moduleText('SequencesExt', 'Reverse(s) == CHOOSE t : TRUE\nMirror(s) == <<s, Reverse(s)>>'),
    }),
  ];
  const path = fileOf('INSTANCE SequencesExt\nASSUME Last(Mirror(<<1, 2>>)) = <<2, 1>>');
  expect(await checkTla(path, { libraries, configText: '' })).toMatchObject({ complete: true, violations: [] });
});

it.each(['RandomElement(1..6)', 'LET r == RandomElement(1..6) IN r'])('%s differs between states', async (draw) => {
  const body = `${header} VARIABLES n, seen  Init == n = 0 /\\ seen = {}  Inv == seen # 1..6\nNext == n < 99 /\\ n' = n + 1 /\\ seen' = seen \\cup {${draw}}`;
  expect(verdictsOf(await checked(body, 'INIT Init NEXT Next INVARIANT Inv'))).toEqual(['INVARIANT Inv']);
});

it.each([
  { count: 1, steps: 999 },
  { count: 999, steps: 1 },
])('random walks make a new random choice in a revisited state: %o', async (walks) => {
  const path = fileOf("VARIABLE x  Init == x = 0  Next == x' = RandomElement(1..50) \\div 50  Inv == x = 0");
  const prepared = new PreparedSpec(path, { configText: 'INIT Init NEXT Next INVARIANT Inv', walks });
  expect(verdictsOf(await prepared.walk({ walks: walks.count, steps: walks.steps }))).toEqual(['INVARIANT Inv']);
});

it.each([
  ['INVARIANT Inv', /M\.tla:5:25: this part is false for i = 2, j = 3, k = 5\n.*\n +\^{9}\n/],
  ['PROPERTY Slow', /M\.tla:7:\d+: this part is false for d = 1\n/],
])('a violation of %s names the false conjunct and its bound values', async (section, text) => {
  const path = fileOf(String.raw`VARIABLE x
Init == x = 0  Next == x' = x + 1
Fits(k) == x \in Nat /\ x + k < 7
Inv == x >= 0 /\ \A i \in 1..2, j \in 1..3 : LET sum == i + j IN i # j => Fits(sum)
Slow == Init /\ [][x' > x /\ ~\E d \in 0..3 : x' = x + d]_x`);
  expect((await checkTla(path, { configText: `INIT Init NEXT Next ${section}` })).violations[0]?.text).toMatch(text);
});

it('an EXCEPT on a missing field gets one warning', async () => {
  const path = fileOf("VARIABLE r  Init == r \\in [count : 1..3]  Next == r' = [r EXCEPT !.cuont = 0, !.count = 1]");
  expect((await checkTla(path, { configText: 'INIT Init NEXT Next' })).warnings).toEqual([
    expect.stringContaining('has no field "cuont"'),
  ]);
});

it('Modular PlusCal may mix kinds as a node does, with a warning about a test that cannot succeed', async () => {
  const path =
    fileOf(String.raw`(* --mpcal M { archetype A() variable sent = {}; { a: sent := {TRUE, "a"}; } process (P = 1) == instance A(); } *)
Inv == sent \subseteq STRING \cup BOOLEAN /\ 2 \notin sent`);
  expect(await checkTla(path, { configText: 'SPECIFICATION Spec INVARIANT Inv' })).toMatchObject({
    violations: [],
    warnings: [expect.stringContaining('2 is another kind of value')],
  });
});
