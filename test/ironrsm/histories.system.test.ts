/** Histories of replicas that change, in which equal requests overlap: their order is that of the log, not searched. */
import { expect, it } from 'vitest';
import { faultNames } from '../../src/checks/simulator/faults/faults.js';
import { simulate } from '../../src/checks/simulator/simulator.js';
import { ironrsmSimulation } from '../../systems/ironrsm/checks/simulation/simulation.js';
import { isCampaign } from '../campaign-size.js';

// 30929: one was answered, an equal one given up. 31500: a read was answered after its client had asked for it anew.
it.runIf(isCampaign).each([30929, 31500])('the history of seed %i is decided', async (seed) => {
  const { found, inconclusive } = await simulate(ironrsmSimulation, {
    seed,
    steps: 1000,
    faults: faultNames,
    nodes: undefined,
    systemOptions: { changes: true },
  });
  expect([found, inconclusive]).toEqual([undefined, undefined]);
});
