/** Recording a run must not change it, also where hosts send before their step is on disk. */
import { expect, it } from 'vitest';
import { counterexamplesOf } from '../../../src/checks/counterexamples/counterexamples.js';
import { Recorder } from '../../../src/checks/counterexamples/recorder.js';
import { type RunOptions, simulate } from '../../../src/checks/simulator/simulator.js';
import { E } from '../../../src/spec/prelude.js';
import { traceProblemOf } from '../../../src/tools/campaign/plants/trace-check.js';
import { ironrsmSimulation } from '../../../systems/ironrsm/checks/simulation/simulation.js';
import type { RsmTypes } from '../../../systems/ironrsm/refinement/types.js';

const run: RunOptions = { seed: 1, steps: 80, faults: ['restart'], strengths: { restart: 0.01 }, nodes: 3 };

/** Ends at once with a violation that belongs to the whole run. */
const stuck: typeof ironrsmSimulation = {
  ...ironrsmSimulation,
  draw: (random, options) => ({
    ...ironrsmSimulation.draw(random, options),
    progress: () => ({ withinSteps: 1, withinMs: 1, reached: () => false, waitingFor: () => ['nothing'] }),
  }),
};

it('records a run with settled sends as it is', async () => {
  const plain = await simulate(stuck, run);
  const recorder = new Recorder<RsmTypes>();
  expect((await simulate(recorder.watch(stuck), run)).traceHash).toBe(plain.traceHash);

  const counterexamples = counterexamplesOf(stuck);
  const made = await counterexamples.make(run, { plant: undefined, shrink: undefined });
  if (E.isLeft(made)) throw new Error(made.left);
  const file = made.right.counterexample;
  expect(await counterexamples.replay(file)).toMatchObject({ right: { same: true } });
});

it('finds no trace for a violation that does not recur', async () => {
  expect(await traceProblemOf(counterexamplesOf(stuck), run)).toBeUndefined();
  expect(await traceProblemOf(counterexamplesOf(ironrsmSimulation), run)).toBe(
    'seed 1 did not reproduce the violation',
  );
});
