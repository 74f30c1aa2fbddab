/** The pairs of formulas that a careless comparison would confuse, and those that it must not tell apart. */
import { expect, it } from 'vitest';
import { meanTheSame } from '../../src/tla/meaning/comparison.js';
import { formulasOf } from '../../src/tla/model/formulas.js';
import { specOf } from './specs.js';

const tla = String.raw;

const areSame = (a: string, b: string): boolean => {
  const [stored, fresh] = [a, b].map((text) =>
    specOf(
      tla`EXTENDS Integers, Sequences, TLC
VARIABLES x, y
${text.includes('Next ==') ? text : `Next == ${text}`}
Init == x = 0 /\ y = 0`,
      'INIT Init NEXT Next',
    ),
  );
  return meanTheSame(formulasOf, stored, fresh);
};

const keep = tla` /\ UNCHANGED <<x, y>>`;
const ifs = Array.from({ length: 30 }, (_, i) => `(IF x = ${i} THEN y > 0 ELSE y < 9)`).join(tla` /\ `);

it.each([
  ['the names of values', tla`x' = x + 1 /\ y' = x'`, tla`\E v \in {x + 1} : y' = v /\ x' = v`],
  [
    'the order of the actions',
    tla`(x' = 1 /\ y' = y) \/ (y' = 1 /\ x' = x)`,
    tla`(y' = 1 /\ x' = x) \/ (x' = 1 /\ y' = y)`,
  ],
  ['the message of an assertion', `Assert(x = 0, "a")${keep}`, `Assert(x = 0, "b")${keep}`],
  [
    'the order of strings without CHOOSE',
    `S == <<"a", "b">>\nNext == x \\in {"a", "b"}${keep}`,
    `S == <<"b", "a">>\nNext == x \\in {"a", "b"}${keep}`,
  ],
  ['a step that stutters once all is done', tla`x' = 1 /\ y' = 1`, tla`(x' = 1 /\ y' = 1) \/ (x = "Done"${keep})`],
])('ignores %s', (_, a, b) => expect(areSame(a, b)).toBe(true));

it.each([
  [
    'a value that is computed before its guard',
    tla`x # <<>> /\ y' = Head(x) /\ x' = x`,
    tla`y' = Head(x) /\ x # <<>> /\ x' = x`,
  ],
  ['a value that nothing uses', `TRUE${keep}`, tla`\E v \in {Head(x)} : TRUE${keep}`],
  ['an assertion in a step that is disabled', `FALSE${keep}`, tla`Assert(x = 0, "a") /\ FALSE${keep}`],
  ['a further step that stutters', tla`x' = 1 /\ y' = 1`, tla`(x' = 1 /\ y' = 1) \/ (Assert(x = 0, "a")${keep})`],
  ['a missing step of termination', tla`(x' = 1 /\ y' = 1) \/ (x = "Done"${keep})`, tla`x' = 1 /\ y' = 1`],
  ['which variable has no value', "x' = x", "y' = y"],
  [
    'nested bound variables',
    tla`\E a \in 1..2 : (\E b \in 1..2 : a < b) = TRUE${keep}`,
    tla`\E a \in 1..2 : (\E b \in 1..2 : b < a) = TRUE${keep}`,
  ],
  [
    'choices inside and outside ENABLED',
    tla`\E a \in 1..2 : (ENABLED \E b \in 1..2 : x' = a /\ x' > 1)${keep}`,
    tla`\E a \in 1..2 : (ENABLED \E b \in 1..2 : x' = b /\ x' > 1)${keep}`,
  ],
  ['a variable that ENABLED binds', tla`x' = 1 /\ y' = (ENABLED (x' = 2))`, tla`x' = 1 /\ y' = (ENABLED (1 = 2))`],
  [
    'a primed parameter',
    tla`F(v) == v' + 1
Next == x' = 1 /\ y' = F(x)`,
    tla`F(v) == v + 1
Next == x' = 1 /\ y' = F(x)`,
  ],
  [
    'the bodies of recursive operators',
    tla`RECURSIVE F(_)
F(n) == IF n = 0 THEN 0 ELSE F(n - 1)
Next == F(x) = 0${keep}`,
    tla`RECURSIVE F(_)
F(n) == IF n = 0 THEN 0 ELSE F(n - 2)
Next == F(x) = 0${keep}`,
  ],
  ["a user's operator named like a built-in one", `x = Len(y)${keep}`, `LET Size(s) == 0 IN x = Size(y)${keep}`],
  [
    'the order of strings under CHOOSE',
    `S == <<"a", "b">>\nNext == x = (CHOOSE s \\in {"a", "b"} : TRUE)${keep}`,
    `S == <<"b", "a">>\nNext == x = (CHOOSE s \\in {"a", "b"} : TRUE)${keep}`,
  ],
  ['random choices', `x = RandomElement(1..2)${keep}`, `x = RandomElement(1..2)${keep}`],
  ['a step with too many paths', ifs + keep, ifs + keep],
])('does not pass over %s', (_, a, b) => expect(areSame(a, b)).toBe(false));
