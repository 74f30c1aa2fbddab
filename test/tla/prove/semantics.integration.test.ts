/** False claims that a careless encoding would prove, and true claims that keep the encoding from being empty. */
import { expect, it } from 'vitest';
import { claim, proveRow, type Row } from './claims.js';

const r = String.raw;

const falseClaims: readonly Row[] = [
  ['a step leaves the type', '', 'x = 0', `x' = "a"`, r`x \in Int`],
  ['a step leaves Nat', '', 'x = 0', "x' = x - 1", r`x \in Nat`],
  ['a step grows the domain', 'CONSTANTS S, c', r`x = [a \in S |-> 0]`, "x' = (c :> 0) @@ x", r`x \in [S -> Nat]`],
  ['a record gains a field', '', 'x = {}', "x' = {[a |-> 1, b |-> 2]}", r`x \subseteq [a : Nat]`],
  ['an unspecified guard disables nothing', '', 'x = 0', r`<<1>>[2] = 5 /\ x' = 1`, 'x = 0'],
  ['a variable is left open', '', 'x = 0', 'TRUE', r`x \in Int`],
  [
    'it fails only beyond small sizes',
    r`CONSTANT N ASSUME N \in Nat`,
    'x = 0',
    r`x < N /\ x' = x + 1`,
    r`x \in 0..1000`,
  ],
  ['a step of the spec is skipped', '', 'x = 0', "x' = x + 2", r`x \in Nat`, r`x = 0 /\ [][x' = x + 1]_x`],
  ['an argument is primed', "Same(e) == e' = e", 'x = 0', "x' = x + 1", r`x \in Nat`, r`x = 0 /\ [][Same(x)]_x`],
  [
    'the abstract spec has an invariant conjunct',
    '',
    'x = 0',
    "x' = x + 1",
    r`x \in Nat`,
    r`x = 0 /\ [][x' > x]_x /\ [](x < 3)`,
  ],
  ['a constant is only compared with a number', 'CONSTANT N', 'x = 0', r`x = N /\ x' = 1`, 'x = 0'],
  ['a constant set holds tuples', 'CONSTANT E', 'x = 0', r`<<x, x>> \in E /\ x' = 1`, 'x = 0'],
  claim('outside the domain', '', r`[i \in 1..2 |-> 0][3] = 0`),
  claim('outside the domain, no type', '', r`[i \in 1..2 |-> 0][3] \in Int`),
  claim('EXCEPT outside the domain', '', r`[[i \in 1..2 |-> 0] EXCEPT ![3] = 1][3] = 1`),
  claim('a missing field', '', '[a |-> 1].b = [a |-> 2].b'),
  claim('Head of nothing', '', r`Head(<<>>) \in Nat`),
  claim('division by zero', '', r`1 \div x \in Int`),
  claim('CHOOSE from nothing', 'CONSTANT S', r`(CHOOSE a \in S : TRUE) \in S`),
  claim('CHOOSE is not the least', '', r`(CHOOSE a \in 1..2 : TRUE) = 1`),
  claim('CHOOSE is one value', '', r`\A n \in 1..9 : n = CHOOSE a \in 1..9 : TRUE`),
  claim('two CHOOSEs may be equal', r`CONSTANT S A == CHOOSE a : a \notin S B == CHOOSE a : a \notin S`, 'A # B'),
  claim('CASE is not ordered', '', '(CASE x = 0 -> 1 [] x < 1 -> 2) = 1'),
  claim('a set may be empty', 'CONSTANT S', r`\E a \in S : TRUE`),
  claim('sets may overlap', 'CONSTANTS S, T', r`S \cap T = {}`),
  claim('Nil may be an element', 'CONSTANTS S, Nil', r`Nil \notin S`),
  claim('a string may be an element', 'CONSTANT S', r`"none" \notin S`),
  claim('a set may be infinite', 'CONSTANT S', 'Cardinality(S) >= 0'),
  claim('quorums need not meet', r`CONSTANTS S, Q ASSUME Q \subseteq SUBSET S`, r`\A a, b \in Q : a \cap b # {}`),
  claim('a tuple is a function', '', r`<<1>> # [i \in {1} |-> 1]`),
  claim('contradictory assumptions', r`CONSTANT N ASSUME N \in Nat /\ N < 0`, 'FALSE'),
  claim('a subset cannot separate equal elements', 'CONSTANT c', r`\E X \in SUBSET {c, 1} : c \in X /\ 1 \notin X`),
  claim('a constant may be in a set of numbers', 'CONSTANT c', r`\E X \in SUBSET Nat : 1 \in X /\ c \notin X`),
  claim('a function cannot separate equal keys', 'CONSTANT c', r`\E f \in [{c, "a"} -> Nat] : f[c] # f["a"]`),
  claim('a triple is no pair', '', r`\E <<a, b>> \in {<<1, 2, 3>>} : a = 1`),
  claim('the empty string is the empty sequence', '', '"" # <<>>'),
  claim('there are more strings than literals', '', r`\A s \in STRING : s = "a"`),
  claim('CHOOSE depends on field names', '', r`(CHOOSE m \in [a : Nat] : TRUE).a = (CHOOSE m \in [b : Nat] : TRUE).b`),
  claim('outsiders of different sets', r`A == CHOOSE v : v \notin Seq(Nat) B == CHOOSE v : v \notin Seq(Int)`, 'A = B'),
  claim('Nil may be another sequence', r`CONSTANT Nil ASSUME Nil \notin Seq(Nat)`, 'Nil # Append(<<>>, -1)'),
  claim('an inferred integer is compared with a string', 'CONSTANT N', 'IF N = "none" THEN FALSE ELSE N + 1 > N'),
  claim(
    'halves need not meet',
    'CONSTANT S ASSUME IsFiniteSet(S) /\\ S # {}',
    r`\A P, Q \in {R \in SUBSET S : 2 * Cardinality(R) >= Cardinality(S)} : P \cap Q # {}`,
  ),
  claim('a listed set may repeat an element', 'CONSTANTS a, b', r`Cardinality({a, b} \X {1}) = 2`),
  claim('odd numbers have no half', '', r`\A m \in Nat : \E n \in Nat : 2 * n = m`),
  claim('large integers are exact', '', '9007199254740991 + 2 = 9007199254740991 + 1'),
  claim('a constant operator is arbitrary', 'CONSTANT F(_)', 'F(1) = F(2)'),
  claim('similar strings differ', '', '"a b" = "ab"'),
  claim('a string is no command', '', '"|)) (assert false) ;" = ""'),
  ['a CASE without a true arm allows any step', '', 'x = 0', "CASE x = 1 -> x' = 0", 'x = 0'],
  ['a variable without a type may change', '', 'x = 0', "x' # x", 'x # 1'],
];

it.each(falseClaims)('a false claim is not proved: %s', async (...row) => {
  const { result, reason } = await proveRow(row, { effort: 0.1 });
  expect(result).not.toBe('proved');
  // A mistake in the row, or a broken solver, must not pass for caution.
  expect(reason).toMatch(/violates|not preserve|found no proof|no value|contradictory|cannot be proved/);
});

const finite = 'CONSTANT S ASSUME IsFiniteSet(S)';
const quorums = r`${finite} Quorums == {R \in SUBSET S : 2 * Cardinality(R) > Cardinality(S)}`;

it.each<Row>([
  claim('majorities meet', quorums, r`\A P, Q \in Quorums : P \cap Q # {}`),
  claim(
    'majorities of 1..N meet',
    r`CONSTANT N ASSUME N \in Nat`,
    r`\A P, Q \in SUBSET (1..N) : Cardinality(P) > N \div 2 /\ Cardinality(Q) > N \div 2 => P \cap Q # {}`,
  ),
  claim(
    'majorities of five meet',
    '',
    r`\A P, Q \in SUBSET {"a", "b", "c", "d", "e"} : Cardinality(P) > 2 /\ Cardinality(Q) > 2 => P \cap Q # {}`,
  ),
  claim('CHOOSE satisfies its predicate', '', r`(CHOOSE m \in [a : Nat] : m.a > 3).a > 2`),
  claim('a quantifier needs no domain', 'CONSTANT P(_) ASSUME \\A v : P(v)', 'P(<<1, "a">>)'),
  claim('SelectSeq keeps what passes', '', r`\A s \in Seq(Int) : SelectSeq(s, LAMBDA n : n > 0) \in Seq(Nat)`),
  claim('a product has a size', '', r`Cardinality((1..7) \X BOOLEAN) = 14`),
  claim('a string is a STRING', '', r`"a" \in STRING /\ 2 ^ 3 = 8`),
  [
    'a counter counts a set',
    finite,
    'x = [n |-> 0, s |-> {}]',
    r`\E a \in S \ x.s : x' = [n |-> x.n + 1, s |-> x.s \cup {a}]`,
    r`x \in [n : Nat, s : SUBSET S] /\ x.n = Cardinality(x.s)`,
  ],
  [
    'Nil stands beside numbers',
    r`Nil == CHOOSE v : v \notin Nat`,
    'x = Nil',
    "x' = IF x = Nil THEN 0 ELSE x + 1",
    r`x \in Nat \cup {Nil}`,
  ],
  [
    'Nil stands beside records that hold sets',
    r`CONSTANTS S, Nil R == [s : SUBSET S] ASSUME Nil \notin R`,
    r`x = [a \in S |-> Nil]`,
    r`\E a \in S : x' = [x EXCEPT ![a] = [s |-> IF @ = Nil THEN {a} ELSE @.s]]`,
    r`x \in [S -> R \cup {Nil}] /\ \A a \in S : x[a] # Nil => a \in x[a].s`,
  ],
  ['an action is a CASE', '', 'x = 0', "CASE x = 0 -> x' = 1 [] x = 1 -> x' = 0", r`x \in 0..1`],
  ['a witness is computed', '', 'x = 0', "x' = x + 2", r`x \in Nat /\ \E n \in Nat : 2 * n = x`],
  [
    'a step stutters in the abstract spec',
    r`h == x \div 2`,
    'x = 0',
    "x' = x + 1",
    r`x \in Nat`,
    r`h = 0 /\ [][h' = h + 1]_h`,
  ],
])('a true claim is proved: %s', async (...row) => {
  const { result, text } = await proveRow(row);
  expect(result, text).toBe('proved');
});
