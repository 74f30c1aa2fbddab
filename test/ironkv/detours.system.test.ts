/** Runs in which a host of IronKV and its protocol once differed over what only a wrong peer sends. */
import { expect, test } from 'vitest';
import { faultNames } from '../../src/checks/simulator/faults/faults.js';
import { simulate } from '../../src/checks/simulator/simulator.js';
import { ironkvSimulation } from '../../systems/ironkv/checks/simulation/simulation.js';
import { isCampaign } from '../campaign-size.js';

test.runIf(isCampaign).each([
  ['a newer roster with fewer hosts', 700_429],
  ['a settlement of pieces that overlap', 700_804],
])('host and protocol both refuse %s (seed %i)', async (_, seed) => {
  const { found } = await simulate(ironkvSimulation, { seed, steps: 1000, faults: faultNames, nodes: undefined });
  expect(found).toBeUndefined();
});
