/** The simulator rolls out builds of a service. */

import { fileURLToPath } from 'node:url';
import { afterEach, expect, it, vi } from 'vitest';
import { simulate } from '../../src/checks/simulator/simulator.js';
import { Deployment } from '../../src/system/builds/deployment.js';
import { raftSystem } from '../../systems/raft/system.js';
import { firstFound, runOf } from '../transformers/runs.js';

const gauge = fileURLToPath(new URL('../service/gauge.ts', import.meta.url));
const strengths = { restart: 0, reboot: 0.3, forget: 0.05 };
const systemOptions = { builds: true, changes: false };
const options = { steps: 1500, nodes: 3, rate: 10, reboots: true, drawChecks: true, strengths, systemOptions };

afterEach(() => vi.restoreAllMocks());

it('builds switch under reboots and lost disks', async () => {
  const system = await raftSystem.simulated(gauge);
  let missing = ['switch of builds', 'join without an earlier build'];
  for (let seed = 1; seed <= 20 && missing.length > 0; seed++) {
    const { found, reached } = await simulate(system, runOf(seed, ['restart', 'forget'], options));
    expect([seed, found]).toEqual([seed, undefined]);
    missing = missing.filter((goal) => !reached[goal]);
  }
  expect(missing).toEqual([]);
});

it('a run fails if a node runs its new build before the switch', async () => {
  vi.spyOn(Deployment.prototype, 'executing').mockImplementation(function (this: Deployment) {
    return this.own ?? 0;
  });
  const found = await firstFound(await raftSystem.simulated(gauge), ['restart', 'forget'], options);
  expect(JSON.stringify(found)).toMatch(/executed a request while build \d+ was active/);
});
