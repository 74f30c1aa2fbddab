/** A run's report claims only the checks that had something to check. */
import { expect, it } from 'vitest';
import { simulate } from '../../../src/checks/simulator/simulator.js';
import { ironrsm } from '../../../systems/ironrsm/index.js';
import { wormlog } from '../../../systems/wormlog/system.js';
import { wormspace } from '../../../systems/wormspace/system.js';
import { wormtx } from '../../../systems/wormtx/system.js';
import { runOf } from '../../transformers/runs.js';

const system = await ironrsm.simulated();
const run = runOf(1, [], { nodes: 3, systemOptions: { app: 'kv', changes: false } });

it('lists the linearizability of answered requests, and counts no read as linked', async () => {
  const { checked, actions = {}, linkedSteps = {} } = await simulate(system, run);
  expect(checked?.linearizability).toBe(true);
  expect(actions.answerReads).toBeGreaterThan(0);
  expect(Object.keys(linkedSteps)).toEqual(['MultiPaxos', 'Execution', 'LiveViews']);
  for (const { linked, total } of Object.values(linkedSteps))
    expect(total - linked).toBeGreaterThan(actions.answerReads ?? 0);
});

it('does not list linearizability if no request was answered', async () => {
  const withoutLiveness: typeof system = {
    ...system,
    draw: (...args) => {
      const { progress: _, ...cluster } = system.draw(...args);
      return cluster;
    },
  };
  expect((await simulate(withoutLiveness, { ...run, steps: 1 })).checked?.linearizability).toBe(false);
});

it.each(Object.entries({ wormspace, wormlog, wormtx }))(
  '%s lists linearizability only with results',
  async (_, worm) => {
    const simulated = await worm.simulated();
    const withoutLiveness = { ...simulated, draw: (...args) => ({ ...simulated.draw(...args), progress: undefined }) };
    const isListed = async (steps: number) =>
      (await simulate(withoutLiveness, runOf(1, [], { steps }))).checked?.linearizability;
    expect([await isListed(1), await isListed(600)]).toEqual([false, true]);
  },
);

it('does not list linearizability for a timed service, whose calls are not recorded', async () => {
  const jobs = await ironrsm.simulated('./examples/jobs/jobs-v1.ts');
  const { checked, completed } = await simulate(jobs, runOf(1, [], { nodes: 3, drawChecks: true }));
  expect(completed?.request).toBeGreaterThan(0);
  expect(checked?.linearizability).toBe(false);
});
