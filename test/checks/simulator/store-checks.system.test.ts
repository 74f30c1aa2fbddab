/** The simulator restores a store at random moments, and notices a restore that is wrong. */
import { expect, it } from 'vitest';
import { simulate } from '../../../src/checks/simulator/simulator.js';
import { E } from '../../../src/spec/prelude.js';
import { ironkvSimulation } from '../../../systems/ironkv/checks/simulation/simulation.js';
import { ironkvSnapshots as right } from '../../../systems/ironkv/refinement/snapshots.js';

const run = (change: Partial<typeof right>) =>
  simulate(
    { ...ironkvSimulation, snapshots: { ...right, ...change } },
    { seed: 1, steps: 500, nodes: 2, faults: ['date'], strengths: { date: 0.1 }, drawChecks: true },
  );

const portable = right.portable as NonNullable<typeof right.portable>;

it('passes the right restore', async () => {
  const { found, reached } = await run({});
  expect(found).toBeUndefined();
  expect(reached['restore checked']).toBeGreaterThan(0);
  expect(reached['TTL compared with real time']).toBeGreaterThan(0);
});

it.each<[string, Partial<typeof right>]>([
  ['shortens TTLs', { rebased: (s, clock) => right.rebased?.(s, { ...clock, elapsedMs: 5000 }) ?? s }],
  ['loses keys silently', { portable: { ...portable, exported: () => E.right({ state: { ends: new Map() } }) } }],
  ['refuses complete snapshots', { portable: { ...portable, exported: () => E.left('save again') } }],
])('reports a restore that %s', async (_, change) => {
  expect((await run(change)).found).toMatchObject({ code: 'RESTORE_WRONG' });
});
