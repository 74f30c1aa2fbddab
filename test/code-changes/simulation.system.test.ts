/** The simulator rolls out builds of a service. */

import { fileURLToPath } from 'node:url';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { faultNames } from '../../src/checks/simulator/faults/faults.js';
import { simulate } from '../../src/checks/simulator/simulator.js';
import { systemNamed } from '../../src/cluster/registry/systems.js';
import { Deployment } from '../../src/operations/builds/deployment.js';
import { campaignOnly } from '../campaign-size.js';
import { runOf } from '../transformers/runs.js';

const gauge = fileURLToPath(new URL('../service/gauge.ts', import.meta.url));

afterEach(() => vi.restoreAllMocks());

describe.each(['ironrsm', ...campaignOnly('raft')])('default runs of a service on %s', (engine) => {
  /** The first run that fails, or that has a join between a switch and its rollback. */
  const rollout = async () => {
    const system = await (await systemNamed(engine)).simulated(gauge);
    for (let seed = 3; seed <= 60; seed += 3) {
      const { found, reached } = await simulate(system, runOf(seed, faultNames, { reboots: true, drawChecks: true }));
      if (found || (reached['rollback of a build'] && reached['join without an earlier build']))
        return { found, reached };
    }
    throw new Error('no run has rolled out a build');
  };

  it('switch builds, replace a node and roll back', async () => {
    expect(await rollout()).toMatchObject({ found: undefined, reached: { 'switch of builds': expect.any(Number) } });
  });

  it('fail if a node runs its new build before the switch', async () => {
    vi.spyOn(Deployment.prototype, 'executing').mockImplementation(function (this: Deployment) {
      return this.own ?? 0;
    });
    expect(JSON.stringify((await rollout()).found)).toMatch(/executed a request while build \d+ was active/);
  });

  it('fail if a node deletes the active build', async () => {
    vi.spyOn(Deployment.prototype, 'needed', 'get').mockImplementation(function (this: Deployment) {
      return new Set([this.own]);
    });
    expect(JSON.stringify((await rollout()).found)).toContain('needs build');
  });
});
