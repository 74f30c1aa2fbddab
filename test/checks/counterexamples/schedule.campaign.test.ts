/** Recorded runs of IronRSM, which are long, run again without a random source. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { Recorder } from '../../../src/checks/counterexamples/recorder.js';
import { execute } from '../../../src/checks/counterexamples/scheduled-run.js';
import { simulate } from '../../../src/checks/simulator/simulator.js';
import { ironrsmSimulation } from '../../../systems/ironrsm/checks/simulation/simulation.js';
import type { RsmTypes } from '../../../systems/ironrsm/refinement/types.js';
import { run } from '../../refinement/broken-systems.js';

const seeds = fc.nat({ max: 2 ** 31 });

describe('a schedule', () => {
  it('reproduces the trace of an IronRSM run under all faults, and recording it changes nothing', async () => {
    await fc.assert(
      fc.property(seeds, async (seed) => {
        const recorder = new Recorder<RsmTypes>();
        const watched = await simulate(recorder.watch(ironrsmSimulation), run(seed));
        expect(watched.traceHash).toBe((await simulate(ironrsmSimulation, run(seed))).traceHash);
        const again = execute(ironrsmSimulation, recorder.cluster, recorder.schedule, { hints: recorder.hints });
        expect(again.traceHash).toBe(recorder.traceHash);
        expect(again.happened.length).toBe(watched.steps);
        expect(again.found).toBeUndefined();
      }),
      { numRuns: 12 },
    );
  });
});
