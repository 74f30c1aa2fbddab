/**
 * Proofs that would say less than they seem to: by an inferred kind, a broken mapping, or assumptions without a model.
 */
import { describe, expect, it } from 'vitest';
import type { TlaProofResult } from '../../../src/tla/index.js';
import { campaignOnly } from '../../campaign-size.js';
import { moduleText } from '../specs.js';
import { proveRow, type Row } from './claims.js';

const r = String.raw;
const counter = (declarations: string, next = "x' = x + 1", invariant = r`x \in Int`): Row => [
  '',
  declarations,
  'x = 0',
  next,
  invariant,
];
const prove = (row: Row, assume?: string): Promise<TlaProofResult> => proveRow(row, { effort: 0.2, assume });

describe('an inferred kind', () => {
  const limited = r`(IF C = None THEN TRUE ELSE x < C) /\ x' = x + 1`;

  it.each([
    [r`None \notin Int /\ (C = None \/ C \in 0..3)`, limited, r`x \in 0..3`],
    [r`None \in C`, r`(\E v \in C \ {None} : x' = x + v) \/ x' \in C`, r`x \in Int`],
    ['TRUE', r`IF None = 1 THEN x' = x + C ELSE x' = C`, r`x \in Int`],
    ['TRUE', r`IF C \in BOOLEAN THEN C /\ x' = 1 ELSE x' = 2`, r`x \in 0..1`],
    ...campaignOnly<[string, string, string]>(
      [r`None \in STRING /\ None \notin Int`, r`IF C = None THEN x' = 2 ELSE C > 0 /\ x' = 1`, r`x \in 0..1`],
      ['TRUE', r`IF C \in Int THEN C > 0 /\ x' = 1 ELSE x' = 2`, r`x \in 0..1`],
      [r`None \notin Int /\ (C = None \/ C \in 0..3)`, r`x < C /\ x' = x + 1`, r`x \in 0..3`],
    ),
  ])('excludes no value under %s in %s, until the printed assumption is added', async (assumption, next, invariant) => {
    const row = counter(`CONSTANTS C, None ASSUME ${assumption}`, next, invariant);
    const { result, reason = '', text } = await prove(row);
    expect(['counterexample', 'refused'], text).toContain(result);
    const repaired = await prove(row, /exclude them, add ASSUME (.*)/.exec(reason)?.[1]);
    expect(repaired.result, repaired.text).toBe('proved');
  });

  it('of a constant operator does not extend to other arguments', async () => {
    const row = counter('CONSTANT F(_)', r`x' = x + F(1) \/ x' = F(2)`);
    const assumption = r`\A arg1 : F(arg1) \in Int`;
    expect(await prove(row)).toMatchObject({ result: 'refused', reason: expect.stringContaining(assumption) });
    expect(await prove(row, assumption)).toMatchObject({ result: 'proved' });
  });

  it('of a set does not exclude a string among sets', async () => {
    const next = r`\E s \in C : IF s = "none" THEN x' = 2 ELSE 1 \in s /\ x' = 1`;
    expect(await prove(counter('CONSTANT C', next, r`x \in 0..1`))).toMatchObject({ result: 'unknown' });
  });

  it.each([
    ['C > 0', "x' = C", r`x \in Int`],
    ['TRUE', r`x >= 0 /\ x < C /\ x' = x + 1`, r`x \in Int`],
    ['TRUE', r`x # C /\ x < C /\ x' = x + 1`, r`x \in Nat`],
    ['TRUE', r`\E v \in C : v > x /\ x' = v`, r`x \in Int`],
    [r`\A v \in C : v \in Nat`, r`x >= 0 /\ \E v \in C : x' = x + v`, r`x \in Int`],
    [r`C = 3 \/ C = 5`, r`x < C /\ x' = x + 1`, r`x \in 0..5`],
    [r`C = None \/ C \in 0..3`, limited, r`x \in Nat /\ (C # None => x <= 3)`],
  ])('needs no further assumption than %s in %s', async (assumption, next, invariant) => {
    const { result, text } = await prove(counter(`CONSTANTS C, None ASSUME ${assumption}`, next, invariant));
    expect(result, text).toBe('proved');
  });
});

describe('a refinement', () => {
  const pool = moduleText('Pool', r`CONSTANT Size ASSUME Size > 0 VARIABLE n Up == n' > n Safe == n = 0 /\ [][Up]_n`);
  const instance = 'INSTANCE Pool WITH n <- x, Size <-';

  it.each([
    [`A == ${instance} @`, 'A!Safe'],
    [`${instance} @`, 'Safe'],
    [`A(s) == ${instance} s`, 'A(@)!Safe'],
    [`A(s) == ${instance} s + @`, r`[][\E s \in 0..1 : A(s)!Up]_x`],
    [`Abstract == LET A == ${instance} @ IN A!Safe`, 'Abstract'],
  ])('by %s of %s needs constants that satisfy the abstract assumptions', async (definition, refines) => {
    const attempt = (size: string): Promise<TlaProofResult> =>
      proveRow(counter(pool + definition.replace('@', size)), { refines: refines.replace('@', size) });
    expect(await attempt('1')).toMatchObject({ result: 'proved' });
    expect((await attempt('0')).counterexample).toMatchObject({ conjunct: 'ASSUME 1 of Pool' });
    expect((await attempt('x + 1')).text).toMatch(/refused: M.tla:\d+.*constant Size of Pool/);
  });
});

describe('an empty proof', () => {
  const halves = (size: number): Row =>
    counter(r`CONSTANT S ASSUME IsFiniteSet(S) /\ Cardinality(S) = ${size}
ASSUME \A P, Q \in {R \in SUBSET S : 2 * Cardinality(R) >= Cardinality(S)} : P \cap Q # {}`);

  it('is not proved if the solver misses the contradiction in its assumptions', async () => {
    expect((await prove(halves(4))).text).toMatch(/(unknown|refused): .*contradictory/);
    expect(await prove(halves(3))).toMatchObject({ result: 'proved', warnings: [] });
  });

  it.each(['FALSE', r`x < 0 /\ x' = 1`, r`x > 0 /\ x' = 2`, r`(FALSE /\ x' = 1) \/ UNCHANGED x`, "x' = 2 * x"])(
    'is refused if the only action is %s',
    async (next) => expect((await prove(counter('', next, r`x \in Nat`))).text).toMatch(/refused: .*no action can run/),
  );

  it.each([
    [r`CONSTANTS S, R ASSUME R \in [S -> Nat] /\ \A p, q \in S : p # q => R[p] < R[q]`, 'S'],
    [r`CONSTANT N S == 1..N ASSUME N \in Nat /\ N < 2`, '1..N'],
    [r`CONSTANT N S == 1..N ASSUME N \in Nat /\ N > 200`, undefined],
    [r`CONSTANT S ASSUME IsFiniteSet(S) /\ Cardinality(S) >= 20`, undefined],
    ['CONSTANT S ASSUME ~IsFiniteSet(S)', undefined],
  ])('is suspected under %s for the set %s', async (declarations, name) => {
    const proof = await prove(['', declarations, 'x = {}', r`\E n \in S : x' = x \cup {n}`, r`x \subseteq S`]);
    const warnings = name === undefined ? [] : [expect.stringContaining(`at most one element in ${name},`)];
    expect(proof).toMatchObject({ result: 'proved', warnings });
  });
});
