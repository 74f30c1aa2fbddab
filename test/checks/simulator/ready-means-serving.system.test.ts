/** Some runs end with the loss of a majority's disks, after which no node may stay ready. */
import { expect, test } from 'vitest';
import { noFaults } from '../../../src/checks/simulator/faults/faults.js';
import { simulate } from '../../../src/checks/simulator/simulator.js';
import type { NodeHealth } from '../../../src/refinement/health.js';
import { ironrsmSimulation } from '../../../systems/ironrsm/checks/simulation/simulation.js';

const { definition } = ironrsmSimulation;

const reporting = (change: (health: NodeHealth) => NodeHealth): typeof ironrsmSimulation => {
  const { host, state } = definition.health as Required<NonNullable<typeof definition.health>>;
  const health: typeof definition.health = { host: (h) => change(host(h)), state: (s) => change(state(s)) };
  return { ...ironrsmSimulation, definition: { ...definition, health } };
};

const run = (system: typeof ironrsmSimulation, seed: number, saved = {}) =>
  simulate(system, {
    seed,
    steps: 100,
    nodes: 3,
    faults: ['reboot', 'forget'],
    strengths: { ...noFaults, reboot: 0.01 },
    systemOptions: { changes: false },
    ...saved,
  });

const firstFailure = async (system: typeof ironrsmSimulation) => {
  for (let seed = 1; seed <= 30; seed++) {
    const { found } = await run(system, seed);
    if (found !== undefined) return found;
  }
  return undefined;
};

const waitingFor = (text: string) => ({
  code: 'NO_PROGRESS',
  evidence: { waitingFor: expect.arrayContaining([expect.stringContaining(text)]) },
});

test('a run fails if nodes count processes instead of voters', async () => {
  const blind = reporting(({ incarnations: _, ...health }) => health);
  const found = await firstFailure(blind);
  expect(found).toMatchObject(waitingFor('to stop being ready'));
  expect((await run(ironrsmSimulation, found?.seed ?? 0)).found).toBeUndefined();
});

test('a run fails if a recovered cluster takes its voters for outdated', async () => {
  const wrong = reporting((health) => ({
    ...health,
    ...(health.incarnations && { incarnations: { ...health.incarnations, life: 1 } }),
  }));
  expect(await firstFailure(wrong)).toMatchObject(waitingFor('it has no quorum'));
});
