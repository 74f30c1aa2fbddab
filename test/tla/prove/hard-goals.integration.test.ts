/** What the prover does about a goal that the solver does not decide, and how an author works on one goal. */
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { expect, it, onTestFinished, vi } from 'vitest';
import { proveTla } from '../../../src/tla/index.js';
import { Solver } from '../../../src/tla/prove/solver/solver.js';
import { Queries } from '../../../src/tla/prove/strategy/queries.js';
import { campaignOnly } from '../../campaign-size.js';
import { moduleText } from '../specs.js';

const r = String.raw;
const vr = fileURLToPath(new URL('specs/Vr.tla', import.meta.url));
const keptInsideWitness = r`Kept == \A w \in Nat, v \in begun, Q \in Quorums : \A e \in vlog[w] : \E a \in Q :
  w < v => (e \in vlog[v] /\ e.op <= base[v]) \/ (view[a] > w /\ held[<<a, w>>] < e.op)
`;

it.each([
  ['as it is', (text: string): string => text],
  ...campaignOnly([
    'with all quantifiers in front',
    (text: string): string => text.replace(/^Kept ==.*?(?=^Replies)/ms, keptInsideWitness),
  ]),
])('a view change keeps what may have been chosen, with the lemma %s', async (_, edit) => {
  const text = edit(readFileSync(vr, 'utf8'));
  const { obligations } = await proveTla(vr, { text, invariant: 'Inv', actions: ['Begin'], conjuncts: ['Kept'] });
  expect(obligations.filter(({ result }) => result !== 'skipped')).toMatchObject([{ result: 'proved' }]);
});

const text = moduleText(
  'M',
  r`EXTENDS Integers, LivenessProofs
CONSTANT Noise
VARIABLES x, y, z
TypeOK == x \in Int /\ y \in Int /\ z \in Int
Copy == x' = y /\ UNCHANGED <<y, z>>
Raise == y' = y + 1 /\ UNCHANGED <<x, z>>
Shift == z' = z + 1 /\ UNCHANGED <<x, y>>
Grow == Raise \/ Shift
Spec == x = 0 /\ y = 1 /\ z = 0 /\ [][Copy \/ Grow]_<<x, y, z>>
Target == x >= 0
Source == y > 0
Idle == z >= 0
Noisy == \A n \in Noise : z > -2 \/ x = 7
Lemmas == Source /\ Idle /\ Noisy`,
);

it('a search finds the hypotheses that a goal needs, and its By makes the search needless', async () => {
  const { check } = Solver.prototype;
  const labels: string[] = [];
  onTestFinished(() => void vi.restoreAllMocks());
  // This solver never gets past the lemma Noisy.
  vi.spyOn(Solver.prototype, 'check').mockImplementation(async function (this: Solver, script, query) {
    labels.push(query.label);
    return query.label === 'Copy Target' && /\(= \S+ 7\)|_7/.test(script) ? 'unknown' : check.call(this, script, query);
  });
  const found = await proveTla('M.tla', { text, invariant: r`TypeOK /\ Target /\ Lemmas` });
  expect(found.result).toBe('proved');
  expect(found.obligations.filter(({ by }) => by)).toMatchObject([{ action: 'Copy', by: 'By(Target, Source)' }]);
  expect(found.text).toContain('  Copy: By(Target, Source)');
  labels.length = 0;
  const written = await proveTla('M.tla', { text, invariant: r`TypeOK /\ By(Target, Source) /\ Lemmas` });
  expect(written.result).toBe('proved');
  expect(written.text).not.toContain('search');
  expect(labels.filter((label) => label === 'Copy Target')).toHaveLength(1);
});

it('a written By yields the queries with which the search succeeded', async () => {
  const { ask } = Queries.prototype;
  const proofs: string[] = [];
  onTestFinished(() => void vi.restoreAllMocks());
  // This solver proves the lemma only by cases, and only with named hypotheses.
  vi.spyOn(Queries.prototype, 'ask').mockImplementation(async function (this: Queries, attempt, seed, violation) {
    if (violation === undefined || attempt.hypotheses !== 'named') return { answer: 'unknown', script: '' };
    const result = await ask.call(this, attempt, seed, violation);
    if (result.answer === 'unsat') proofs.push(result.script);
    return result;
  });
  const quantified = text.replace('Target == x >= 0', r`Target == \A k \in Nat : x + k >= 0`);
  const options = { text: quantified, actions: ['Copy'], conjuncts: ['Target'] };
  await proveTla('M.tla', { ...options, invariant: r`TypeOK /\ Target /\ Lemmas` });
  await proveTla('M.tla', { ...options, invariant: r`TypeOK /\ By(Target, Source) /\ Lemmas` });
  expect(proofs).toEqual([expect.stringContaining('witness0'), proofs[0]]);
});

it('an unknown result names the lemmas that feed each other', async () => {
  const endless = moduleText(
    'M',
    r`EXTENDS Integers
VARIABLES views, votes
TypeOK == views \subseteq Nat /\ votes \subseteq Nat
Voted == \A v \in views : \E b \in votes : b > v
Begun == \A b \in votes : \E v \in views : v > b
Positive == \A v \in views : v > 0
Spec == views = {} /\ votes = {} /\ [][UNCHANGED <<views, votes>>]_<<views, votes>>`,
  );
  const invariant = r`TypeOK /\ Voted /\ Begun /\ Positive`;
  const proof = await proveTla('M.tla', { text: endless, invariant, safety: 'views = {}', effort: 0.02 });
  expect(proof.result).toBe('unknown');
  expect(proof.reason).toContain(r`  Voted (a witness of \E) -> Begun (a witness of \E) -> Voted`);
  expect(proof.reason).not.toContain('Positive');
});

const invariant = r`TypeOK /\ Target /\ Lemmas`;

it.each([
  [{ actions: ['Copy'], conjuncts: ['Target'] }, ['Copy Target']],
  [{ actions: ['Grow'], conjuncts: ['Source'] }, ['Raise Source', 'Shift Source']],
  [
    { actions: ['Init'], conjuncts: ['Lemmas', 'TypeOK!2'] },
    ['Init TypeOK!2', 'Init Source', 'Init Idle', 'Init Noisy'],
  ],
])('the selection %j is decided, and is no proof', async (selection, expected) => {
  const proof = await proveTla('M.tla', { text, invariant, ...selection });
  const decided = proof.obligations.filter(({ result }) => result !== 'skipped');
  expect(decided.map(({ action, conjunct }) => `${action} ${conjunct}`)).toEqual(expected);
  expect(proof.result).toBe('unknown');
  expect(proof.reason).toContain(`only ${expected.length} of 28 obligations`);
});

it('a selection finds its own counterexample, and one that leaves nothing out is a proof', async () => {
  const weak = { text, invariant: r`TypeOK /\ Target` };
  expect((await proveTla('M.tla', { ...weak, actions: ['Copy'] })).result).toBe('counterexample');
  expect((await proveTla('M.tla', { ...weak, actions: ['Raise'] })).result).toBe('unknown');
  expect((await proveTla('M.tla', { text, invariant: 'TypeOK', conjuncts: ['TypeOK'] })).result).toBe('proved');
});

it.each([
  [{ actions: ['Copy', 'Cpy'] }, 'no such action; choose among Init, Invariant, Copy, Raise, Shift'],
  [{ conjuncts: ['Grow'] }, 'no such conjunct; choose among TypeOK, Target, Source, Idle, Noisy, safety'],
  [{ actions: ['Copy'], conjuncts: ['safety'] }, 'no obligation has both'],
])('the selection %j is refused', async (selection, reason) => {
  const proof = await proveTla('M.tla', { text, invariant, safety: 'x > -1', ...selection });
  expect(proof).toMatchObject({ result: 'refused', reason: expect.stringContaining(reason) });
});
