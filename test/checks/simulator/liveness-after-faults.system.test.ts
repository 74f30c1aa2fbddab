/** The liveness phase of many runs. */

import { describe, expect, it } from 'vitest';
import { faultNames } from '../../../src/checks/simulator/faults/faults.js';
import { type RunOptions, simulate } from '../../../src/checks/simulator/simulator.js';
import { ironrsmSimulation } from '../../../systems/ironrsm/checks/simulation/simulation.js';
import { isCampaign } from '../../campaign-size.js';
import { lockSimulation } from '../../lock/lock.js';

const options = (seed: number, more: Partial<RunOptions> = {}): RunOptions => ({
  seed,
  steps: 300,
  faults: faultNames,
  nodes: undefined,
  ...more,
});

describe('once the faults have healed', () => {
  it.runIf(isCampaign)(
    'the lock circles the ring, and IronRSM replies and agrees, even without a crashed minority',
    async () => {
      let crashed = 0;
      for (let seed = 1; seed <= 12; seed++) {
        const lock = await simulate(lockSimulation, options(seed));
        const rsm = await simulate(ironrsmSimulation, options(seed, { steps: 800, faults: ['loss', 'crash'] }));
        expect([lock.found, rsm.found]).toEqual([undefined, undefined]);
        expect(lock.livenessSteps > 0 || lock.faultsFired.crash > 0).toBe(true);
        expect(rsm.livenessMs).toBeGreaterThan(0);
        crashed += rsm.faultsFired.crash;
      }
      expect(crashed).toBeGreaterThan(0);
    },
  );

  it('a requested membership change must complete', async () => {
    const deaf: typeof ironrsmSimulation = {
      ...ironrsmSimulation,
      draw: (random, draw) => {
        const cluster = ironrsmSimulation.draw(random, { ...draw, systemOptions: { changes: true } });
        return { ...cluster, constants: { ...cluster.constants, administrators: [] } };
      },
    };
    const { found } = await simulate(deaf, options(5, { steps: 400, faults: [], nodes: 3, clients: 1, requests: 1 }));
    const waitingFor = ['the command for configuration 1, or another one, to be executed'];
    expect(found).toMatchObject({ code: 'NO_PROGRESS', evidence: { waitingFor } });
  });
});
