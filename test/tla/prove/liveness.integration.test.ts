/** The rules of liveness proofs, their errors, and conjuncts that name their hypotheses. */
import { describe, expect, it } from 'vitest';
import { proveTla, type TlaProofOptions, type TlaProofResult } from '../../../src/tla/index.js';
import { moduleText } from '../specs.js';

const tla = String.raw;

/** The fairness is on line 7, and the claim on line 8. */
const prove = (
  fairness: string,
  claim: string,
  more = '',
  options: Partial<TlaProofOptions> = {},
): Promise<TlaProofResult> => {
  const body = tla`EXTENDS Integers, LivenessProofs
CONSTANTS S, Nil VARIABLE x
Down == x > 0 /\ x' = x - 1
Take(n) == x = n /\ Down
Inv == x \in Nat ${more}
Spec == Inv /\ [][Down]_x /\ ${fairness}
Live == ${claim}`;
  return proveTla('M.tla', {
    text: moduleText('M', body),
    invariant: 'Inv',
    liveness: 'Live',
    effort: 0.1,
    ...options,
  });
};

const fair = 'WF_x(Down)';
const ends = (steps: string): string => `By(<>(x = 0), ${steps})`;
const ranked = (step: string): string => ends(tla`Decreases(x) /\ ${step}`);
const eachTake = ranked(tla`\A k \in Nat : Stage(x = k, WF_x(Take(k)))`);

it.each([
  ['a rank', fair, ranked(fair)],
  ['a set as the rank', fair, ends(tla`Shrinks(1..x) /\ ${fair}`)],
  ['quantified fairness', tla`\A n \in Nat : WF_x(Take(n))`, eachTake],
  ['fairness under another name', tla`LET A == x > 0 /\ x' = x - 1 IN WF_x(A)`, ranked(fair)],
  ['a quantified claim', fair, tla`By(\A n \in Nat : x = n + 1 ~> x = n, ${fair})`],
  ['ENABLED of a CASE', fair, tla`By([]<>ENABLED (CASE x < 0 -> FALSE [] OTHER -> x' = 1), TRUE)`],
])('proves a claim with %s', async (_, fairness, claim) => {
  const { result, warnings, text } = await prove(fairness, claim);
  expect({ result, warnings }, text).toEqual({ result: 'proved', warnings: [] });
});

it.each([
  ['the rank is a natural number', fair, ends(tla`Decreases(x - 2) /\ ${fair}`)],
  ['the rank never grows', fair, ends(tla`Decreases(x % 2) /\ ${fair}`)],
  ['the fair action makes progress', fair, ends(fair)],
  ['the fair action is enabled', 'WF_x(Take(1))', ranked('WF_x(Take(1))')],
  ['the premise lasts until the outcome', fair, `By(x = 1 ~> x = 2, ${fair})`],
  ['the stages cover the premise', fair, ends(`Stage(x = 1, ${fair})`)],
  ['the steps cover every state', fair, ends('Decreases(x)')],
  ['the outcome is progress', '[]<>(x < 2)', ends('[]<>(x < 2)')],
  ['the spec states the condition for these arguments', tla`\A n \in {1} : WF_x(Take(n))`, eachTake],
  ['Next allows the fair action', "WF_x(x' = 0)", ends("WF_x(x' = 0)")],
])('has a confirmed counterexample to "%s"', async (conjunct, fairness, claim) => {
  const { counterexample, text } = await prove(fairness, claim);
  expect(counterexample, text).toMatchObject({ conjunct, isLiveness: true });
});

it('shows the facts in force', async () => {
  const { text } = await prove('SF_x(Take(1))', ranked('SF_x(Take(1))'));
  expect(text).toContain('besides the invariant:\n  ~(x = 0)\n  ~ENABLED <<Take(1)>>_x\n  UNCHANGED (x)\n');
});

it.each([
  ['unknown', /M.tla:8:.*may be infinite/s, fair, ranked(tla`Shrinks(Nat) /\ ${fair}`)],
  ['refused', /M.tla:8:.*does not state.*WF_x\(Down\)/, fair, ranked('SF_x(Down)')],
  ['refused', /M.tla:8:.*expected P ~> Q/, fair, `By([](x = 0), ${fair})`],
  ['refused', /M.tla:8:.*found a temporal formula/, fair, `By(<>[](x = 0), ${fair})`],
  ['refused', /M.tla:8:.*found no proof/, fair, '<>(x = 0)'],
  ['refused', /M.tla:8:.*cannot be a step/, fair, ends(ranked(fair))],
  ['refused', /M.tla:8:.*no step can follow WF/, fair, ends(tla`${fair} /\ Decreases(x)`)],
  ['refused', /M.tla:8:.*not a constant/, tla`\A n \in Nat : WF_x(Take(n))`, ranked('WF_x(Take(x))')],
  ['refused', /M.tla:8:.*directly under/, fair, ends(tla`\A n \in Nat : Decreases(x + n)`)],
  ['refused', /M.tla:8:.*depends on the variable x/, fair, ends(tla`\A n \in {x} : Stage(x = n, ${fair})`)],
  ['refused', /M.tla:8:.*ASSUME Nil \\in Int/, fair, ranked(tla`Decreases(Nil - Nil) /\ ${fair}`)],
  ['refused', /M.tla:8:.*has no value/, fair, tla`By(<>ENABLED (x' = {n \in Nat : n \notin x'}), TRUE)`],
  ['refused', /M.tla:7:.*no behavior/, '<>[](x < 0)', ends('<>[](x < 0)')],
  ['refused', /M.tla:7:.*no behavior/, '[]<>(x < 0)', ends('[]<>(x < 0)')],
])('is %s with %s', async (result, reason, fairness, claim) => {
  expect(await prove(fairness, claim)).toMatchObject({ result, reason: expect.stringMatching(reason) });
});

it.each([
  ['would prove any outcome', '<>(x = 1)'],
  ['has an outcome that never holds', '<>(x < 0)'],
  ['has a premise', 'x > 0 ~> x < 0'],
])('refuses a claim that %s, if an assumption contradicts fairness', async (_, claim) => {
  const proof = await prove(
    tla`${fair} /\ <>[](x > 0)`,
    tla`By(${claim}, Stage(TRUE, <>[](x > 0) /\ Decreases(x) /\ ${fair}))`,
  );
  expect(proof).toMatchObject({ result: 'refused', reason: expect.stringMatching(/M.tla:8:.*no behavior.*M.tla:7:/) });
});

it.each([
  ['the invariant', fair, 'x < 0'],
  ['the initial predicate', tla`x < 5 /\ ${fair}`, 'x > 7'],
])('warns of a premise that %s rules out', async (_, spec, premise) => {
  expect(await prove(spec, tla`By(${premise} ~> x = 0, Stage(TRUE, Decreases(x) /\ ${fair}))`)).toMatchObject({
    result: 'proved',
    warnings: [expect.stringMatching(/M.tla:8:.*no reachable state satisfies its premise/)],
  });
});

it("does not take a module's own By for a proof", async () => {
  expect((await prove(fair, ranked(fair), 'By(a, b) == FALSE')).result).toBe('refused');
});

it('proves no liveness from an invariant that is not inductive', async () => {
  const { result, obligations } = await prove(fair, 'By([]<>(x > 0), TRUE)', tla`/\ x > 0`);
  expect([result, obligations.at(-1)?.result]).toEqual(['counterexample', 'skipped']);
});

describe('a conjunct that names its hypotheses', () => {
  it.each([
    ['proved', 'By(x < 9, Small)'],
    ['counterexample', 'By(x < 1, Small)'],
    ['refused', 'By(x < 1, x < 1)'],
  ])('gives %s for %s', async (result, safety) => {
    const options = { liveness: undefined, invariant: tla`Inv /\ Small`, safety };
    expect((await prove('Small', 'TRUE', 'Small == x < 5', options)).result).toBe(result);
  });
});
