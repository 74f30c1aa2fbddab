/** Once the faults have healed, every running member must report that it is ready. */
import { expect, test } from 'vitest';
import { noFaults } from '../../../src/checks/simulator/faults/faults.js';
import { simulate } from '../../../src/checks/simulator/simulator.js';
import type { NodeHealth } from '../../../src/refinement/health.js';
import { lockSimulation } from '../../lock/lock.js';

const foundWith = async (reported: Partial<NodeHealth>) => {
  const health = { state: (): NodeHealth => ({ owed: 0, figures: {}, ...reported }) };
  const system = { ...lockSimulation, definition: { ...lockSimulation.definition, health } };
  return (await simulate(system, { seed: 1, steps: 50, faults: [], strengths: noFaults })).found;
};

test.each([
  ['it is 0 behind', { behind: 0 }],
  ['it is starting', { isStarting: true }],
  ['it has no leader', { needsLeader: true }],
])('a run fails if a member keeps reporting that %s', async (why, health) => {
  const waitingFor = expect.arrayContaining([expect.stringContaining(why)]);
  expect(await foundWith(health)).toMatchObject({ code: 'NO_PROGRESS', evidence: { waitingFor } });
});

test('a run passes if the node is ready or no member', async () => {
  expect(await foundWith({})).toBeUndefined();
  expect(await foundWith({ behind: 1, members: [] })).toBeUndefined();
});
