/**
 * Every disk operation of a node draws from a run's random numbers, so a new one would change the runs of old seeds.
 */
import { expect, it } from 'vitest';
import { allFaultNames, selectFaults } from '../../src/checks/simulator/faults/faults.js';
import { simulate } from '../../src/checks/simulator/simulator.js';
import { ironrsm } from '../../systems/ironrsm/system.js';

it('a seed with read errors during recovery runs as it did under release 0.5.0', async () => {
  const options = { seed: 4, steps: 500, drawChecks: true, simulatorVersion: 3, holdVersion: 5 };
  const { traceHash } = await simulate(await ironrsm.simulated(), { ...options, ...selectFaults(allFaultNames) });
  expect(traceHash).toBe('93f17cbc375e6fe0c025f16fa349ab64cd05c36108d9252ada3117c9156e319b');
});

it('a seed with watches during a large delete runs as it did under release 0.5.0', async () => {
  const options = { seed: 31, steps: 600, nodes: 3, faults: [], simulatorVersion: 3, holdVersion: 5 };
  const { traceHash } = await simulate(await ironrsm.simulated('etcd'), options);
  expect(traceHash).toBe('d9d6c816af2d8f39cab4fc1911856550bf7c8171fbdbb6bd39d98143afbb36ce');
});
