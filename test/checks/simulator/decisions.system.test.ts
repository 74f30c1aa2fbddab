/** How the simulator applies decision rules and the bounds of temporary modes. */
import { afterEach, describe, expect, it, vi } from 'vitest';
import { counterexamplesOf } from '../../../src/checks/counterexamples/counterexamples.js';
import { DecisionJudge, probeSuffix } from '../../../src/checks/simulator/checkers/decisions.js';
import { tryCanaries } from '../../../src/checks/simulator/self-tests/self-tests.js';
import { simulate } from '../../../src/checks/simulator/simulator.js';
import { holds } from '../../../src/spec/check.js';
import { E } from '../../../src/spec/prelude.js';
import { lock } from '../../../systems/lock/system.js';
import { overdueAt } from './decision-cases.js';

const plain = await lock.simulated();
const waiting = { name: 'waiting ends', isActiveAfter: () => true, periodMs: () => 100 };
const run = { seed: 1, steps: 30, faults: [], nodes: 2 };

const forbidding = (action: string, isDuty = false): typeof plain => ({
  ...plain,
  decisions: {
    journal: () => (transition) => transition.step.tag,
    rules: [{ name: `no ${action}`, source: 'this test', isDuty, brokenBy: (tag) => tag === action && {} }],
    modes: [{ ...waiting, isActiveAfter: () => false }],
  },
});

afterEach(() => vi.restoreAllMocks());

describe.each(['light', 'full'] as const)('a %s run', (tier) => {
  it('reports a broken rule as unsafe, and a neglected duty as a stall', async () => {
    const foundWith = async (isDuty: boolean) => (await simulate(forbidding('accept', isDuty), { ...run, tier })).found;
    expect(await foundWith(false)).toMatchObject({ code: 'DECISION_UNJUSTIFIED', check: 'INV', rule: 'no accept' });
    expect(await foundWith(true)).toMatchObject({ code: 'REACTION_MISSING', check: 'LIVE' });
  });

  it('has self-tests that notice if the checks report nothing', async () => {
    vi.spyOn(DecisionJudge.prototype, 'observe').mockReturnValue(holds);
    const short: typeof simulate = (system, options) => simulate(system, { ...options, steps: 30, nodes: 2 });
    const { silent } = await tryCanaries(forbidding('nothing'), short, {}, [tier]);
    expect(silent).toEqual([expect.stringContaining('breaks a rule'), expect.stringContaining('never ends')]);
  });
});

it('lists the checks', async () => {
  const { checked } = await simulate(forbidding('nothing'), run);
  expect(checked).toMatchObject({ 'decision rules': true, 'temporary modes': true });
});

it('saves an overdue mode as a schedule that replays', async () => {
  const decisions = { journal: () => () => 0, rules: [], modes: [{ ...waiting, periodMs: () => 1 }] };
  const counterexamples = counterexamplesOf({ ...plain, decisions });
  const made = await counterexamples.make(run, { plant: undefined, shrink: undefined });
  if (E.isLeft(made)) throw new Error(made.left);
  const { counterexample } = made.right;
  expect(counterexample).toMatchObject({ schedule: expect.any(Array), violation: { code: 'MODE_OVERDUE' } });
  expect(await counterexamples.replay(counterexample)).toMatchObject({ right: { same: true } });
});

describe('a probe', () => {
  // Only a probe grants at this time.
  const lateGrant = { tag: 'grant', timeMs: 1e9 };
  const probing = (isForbidden: boolean): typeof plain => ({
    ...plain,
    decisions: {
      journal: () => (transition) => transition.step,
      rules: [
        { name: 'no late grant', source: 'this test', brokenBy: (step) => isForbidden && step === lateGrant && {} },
      ],
      modes: [],
      probes: () => [lateGrant],
    },
  });

  it('finds a decision that the run never takes, and saves a schedule that replays', async () => {
    const counterexamples = counterexamplesOf(probing(true));
    const made = await counterexamples.make(run, { plant: undefined, shrink: undefined });
    if (E.isLeft(made)) throw new Error(made.left);
    const { counterexample } = made.right;
    expect(counterexample).toMatchObject({
      schedule: expect.any(Array),
      violation: { rule: `no late grant${probeSuffix}` },
    });
    expect(await counterexamples.replay(counterexample)).toMatchObject({ right: { same: true } });
  });

  it('does not change the trace of a run', async () => {
    expect((await simulate(probing(false), run)).traceHash).toBe((await simulate(plain, run)).traceHash);
  });
});

it('gives a node two steps after a clock jump, which counts as one period', () => {
  const readings = [0, 9000, 9000, 9001, 9002, 9003, 9004, 9005];
  expect(overdueAt(waiting, 0, readings)).toBe(9002);
  expect(overdueAt({ ...waiting, periods: () => 2 }, 0, readings)).toBeUndefined();
  expect(overdueAt({ ...waiting, isRenewedBy: () => true }, 0, readings)).toBeUndefined();
});
