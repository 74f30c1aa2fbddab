/** The prover agrees with the explicit model checker on random modules, for every model of their assumptions. */
import { expect, it, onTestFinished, vi } from 'vitest';
import { Random } from '../../../src/platform/random.js';
import { EvaluationError } from '../../../src/tla/compiler/compiler.js';
import type { State } from '../../../src/tla/compiler/emitter.js';
import { proveTla } from '../../../src/tla/index.js';
import { loadSpec } from '../../../src/tla/model/spec.js';
import { Search } from '../../../src/tla/prove/counterexample/search.js';
import { Queries } from '../../../src/tla/prove/strategy/queries.js';
import { Source } from '../../../src/tla/syntax/source.js';
import { isSame } from '../../../src/tla/values/compare.js';
import type { Value } from '../../../src/tla/values/value.js';
import { campaignOnly, sized } from '../../campaign-size.js';
import { termOf } from '../specs.js';
import { data, type Family, questions, quorums, randomModule } from './random-modules.js';

/** The result that a complete prover would give; `undefined` if an expression has no value. */
const truthOf = (text: string, { configurations }: Family): string | undefined => {
  let truth = 'refused';
  try {
    for (const constants of configurations) {
      const spec = loadSpec(new Source('M.tla', text), { configText: `CONSTANTS ${constants}`, isLenient: true });
      const predicate = (name: string) => spec.compiler.predicate(termOf(spec, name));
      const [invariant, safety, step] = [predicate('Inv'), predicate('Safety'), predicate('Step')];
      const next = spec.compiler.generator(termOf(spec, 'Next'), false, 'Next');
      const states: State[] = [];
      spec.compiler.generator(termOf(spec, 'Inv'), true, 'Init')([], (state) => states.push(state) < 0);
      if (states.some((s) => !safety(s) || next(s, (t) => !invariant(t) || !step(s, t)))) return 'counterexample';
      // The prover refuses a spec that cannot move, unless it is written that way.
      if (states.length > 0 && text.includes('Next == UNCHANGED vars')) truth = 'proved';
      if (states.some((s) => next(s, (t) => t.some((value, i) => !isSame(value, s[i] as Value))))) truth = 'proved';
    }
  } catch (error) {
    if (error instanceof EvaluationError) return undefined;
    throw error;
  }
  return truth;
};

/** Most random claims are false or have no value, so modules are generated until one has the wanted result. */
const moduleWith = (truth: string, ...args: Parameters<typeof randomModule>): string => {
  const text = randomModule(...args);
  return truthOf(text, args[1]) === truth ? text : moduleWith(truth, ...args);
};

const options = { invariant: 'Inv', safety: 'Safety', refines: 'Abstract', effort: 0.1 };

it.each([
  ['data', 'proved', data, sized(2, 15)],
  ['data', 'counterexample', data, sized(1, 20)],
  ...campaignOnly(['quorums', 'proved', quorums, 10]),
  ['quorums', 'counterexample', quorums, sized(1, 15)],
])('random modules with %s give "%s" where the model checker does', async (_, truth, family, rounds) => {
  const random = new Random(1);
  let undecided = 0;
  for (const question of Array.from({ length: rounds }, () => questions).flat()) {
    const text = moduleWith(truth, random, family, question);
    const proof = await proveTla('M.tla', { text, ...options });
    expect([truth, 'unknown'], `${text}\n${proof.text}`).toContain(proof.result);
    if (proof.result === 'unknown') undecided++;
  }
  expect(undecided).toBeLessThanOrEqual(rounds);
});

/** Makes the prover split each goal as far as it can, move all quantifiers inward, and find no counterexample. */
const forceCases = (): void => {
  const { ask } = Queries.prototype;
  onTestFinished(() => void vi.restoreAllMocks());
  vi.spyOn(Search.prototype, 'run').mockResolvedValue(undefined);
  vi.spyOn(Queries.prototype, 'ask').mockImplementation(async function (this: Queries, attempt, seed, violation) {
    if (violation === undefined || attempt.budget < 1) return { answer: 'unknown', script: '' };
    return ask.call(this, { ...attempt, miniscopes: true }, seed, violation);
  });
};

it.each([
  ['proved', sized(1, 6)],
  ['counterexample', sized(2, 15)],
])('cases and subsets prove a random module only if it is true: %s', async (truth, rounds) => {
  forceCases();
  const random = new Random(2);
  const results = new Set<string>();
  for (const question of Array.from({ length: rounds }, () => questions).flat())
    results.add((await proveTla('M.tla', { text: moduleWith(truth, random, data, question), ...options })).result);
  if (truth === 'proved') expect(results).toContain('proved');
  else expect([...results]).toEqual(['unknown']);
});
