/** Clusters whose every host has a bug: the protocol goes on in their place, and the service with it. */
import { describe, expect, it } from 'vitest';
import { faultNames } from '../../../src/checks/simulator/faults/faults.js';
import type { SimulatedSystem } from '../../../src/checks/simulator/simulated-system.js';
import { simulate } from '../../../src/checks/simulator/simulator.js';
import type { SystemTypes } from '../../../src/refinement/system-types.js';
import { ironkvSimulation } from '../../../systems/ironkv/checks/simulation/simulation.js';
import { ironrsmSimulation } from '../../../systems/ironrsm/checks/simulation/simulation.js';
import { campaignOnly, isCampaign, sized } from '../../campaign-size.js';

/** The system with hosts in whose step `step` something goes wrong. */
const withBug = <T extends SystemTypes>(
  system: SimulatedSystem<T>,
  step: number,
  bug: (host: T['host']) => void,
): SimulatedSystem<T> => {
  const { definition } = system;
  const createHost: typeof definition.createHost = (constants, me) => {
    const host = definition.createHost(constants, me);
    const next = host.next.bind(host);
    let steps = 0;
    host.next = (io) => {
      next(io);
      if (++steps === step) bug(host);
    };
    return host;
  };
  return { ...system, definition: { ...definition, createHost } };
};

const thrown = (): void => {
  throw new Error('a bug');
};

const cases = [
  ['IronRSM, whose hosts throw', withBug(ironrsmSimulation, 30, thrown)],
  ...campaignOnly([
    'IronRSM, whose hosts forget what they promised',
    withBug(ironrsmSimulation, 40, ({ acceptor }) => {
      acceptor.truncationPoint++;
    }),
  ]),
] as const;

const run = (seed: number) => ({
  seed,
  steps: sized(300, 600),
  faults: faultNames,
  nodes: undefined,
  understudies: true,
});

describe('a bug that every host has', () => {
  it.each(cases)('disables only the host code of %s', async (_, system) => {
    let understudies = 0;
    for (let seed = 1; seed <= sized(1, 6); seed++) {
      const result = await simulate(system, run(seed));
      expect(result.found).toBeUndefined();
      understudies += result.understudies;
    }
    expect(understudies).toBeGreaterThan(sized(0, 10));
  });

  it('disables only the host code of IronKV, whose hosts lose a key', async () => {
    const system = withBug(ironkvSimulation, 40, ({ table }) => {
      for (const key of table.keys()) {
        (table as unknown as Map<string, unknown>).delete(key);
        return;
      }
      thrown();
    });
    let understudies = 0;
    for (let seed = 1; seed <= sized(1, 6); seed++) {
      const result = await simulate(system, run(seed));
      expect(result.found).toBeUndefined();
      understudies += result.understudies;
    }
    expect(understudies).toBeGreaterThan(sized(0, 5));
  });

  it.runIf(isCampaign).each([
    ['IronRSM', (seed: number) => simulate(ironrsmSimulation, run(seed))],
    ['IronKV', (seed: number) => simulate(ironkvSimulation, run(seed))],
  ])('is not reported for %s, whose every step the spec allows', async (_, simulated) => {
    for (let seed = 1; seed <= 12; seed++) expect((await simulated(seed)).found).toBeUndefined();
  });

  it('ends a run that has no understudy', async () => {
    const [[, system]] = cases;
    // In the first seed it fails over a stranger's packet, and would be reported as that.
    const { found, understudies } = await simulate(system, { ...run(2), understudies: false });
    expect(found).toMatchObject({ code: 'HOST_THREW', stoppedBeforeRelease: true });
    expect(understudies).toBe(0);
  });
});
