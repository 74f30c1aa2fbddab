/** No correct leader replaces a committed entry, but the differential tests do, so host and protocol must agree. */
import { expect, it } from 'vitest';
import { DifferentialTest } from '../../src/checks/simulator/differential/differential-test.js';
import { drawSetup } from '../../src/checks/simulator/run-setup.js';
import { systemNamed } from '../../src/cluster/registry/systems.js';
import { Random } from '../../src/platform/random.js';

const system = await (await systemNamed('vard')).simulated();
const { cluster } = drawSetup(system, { seed: 1, steps: 0, faults: [], nodes: 3, tier: 'light' }, new Random(1));
const [me, leader] = cluster.hosts;
const members = { voters: cluster.hosts.map((address) => ({ address, key: '', life: 0 })), learners: [], former: [] };

const append = (term: number, prevIndex: number, prevTerm: number, configurations: readonly unknown[]) => {
  const entries = configurations.map((one) => ({ term, stamp: 0, data: new Uint8Array(), members: one }));
  const message = { tag: 'append', term, prevIndex, prevTerm, entries, commit: 2, stable: 0, round: 0 };
  return { packets: [{ source: leader, message }] };
};

it.each([null, members])('an append replaces the applied configuration by %o', (replacement) => {
  const legs = [append(1, 0, 0, [null, members]), append(2, 1, 1, [replacement])];
  const start = { me, state: undefined, lead: [], nowMs: 0, along: [] };
  const verdict = new DifferentialTest(system.definition, cluster.constants, start, legs).verdict(undefined);
  expect(verdict).toHaveProperty('_tag', 'Right');
});
