/**
 * The `reboot` fault, under which simulated nodes start as real ones do. The plants NL1 to NL6 make its checks fail.
 */
import { describe, expect, it } from 'vitest';
import { headOf, runOptionsOf } from '../../../src/checks/counterexamples/plain-form.js';
import { Upgrades } from '../../../src/checks/simulator/checkers/upgrades.js';
import type { HostControl } from '../../../src/checks/simulator/faults/fault.js';
import { selectFaults } from '../../../src/checks/simulator/faults/faults.js';
import { reboot } from '../../../src/checks/simulator/faults/reboots.js';
import { VirtualTime } from '../../../src/checks/simulator/machine/virtual-time.js';
import { simulate } from '../../../src/checks/simulator/simulator.js';
import { faultsFor } from '../../../src/cli/commands/simulate/flags.js';
import { Random } from '../../../src/platform/random.js';
import { type EndPoint, endPoint } from '../../../src/spec/endpoint.js';
import { ironrsm } from '../../../systems/ironrsm/system.js';
import { sized } from '../../campaign-size.js';
import { lockSimulation, lockSystem } from '../../lock/lock.js';

const hosts = [1, 2, 3].map((i) => endPoint(`10.0.0.${i}:7000`));
const run = { seed: 1, steps: 200, nodes: 3, ...selectFaults(['reboot']), strengths: { reboot: 1 } };

describe('the reboot fault', () => {
  it('is selected by default, and is saved with a counterexample', () => {
    expect(faultsFor({ seed: 1, runs: 1, nodes: undefined }, lockSimulation.claims)).toContain('reboot');
    expect(runOptionsOf(headOf('lock', run, undefined).run)).toMatchObject({ right: run });
  });

  it('strikes all machines at once, or each in turn', () => {
    const time = new VirtualTime();
    const strikes = new Map<number, EndPoint[]>();
    const restart: HostControl['restart'] = (host) => {
      strikes.set(time.nowMs, [...(strikes.get(time.nowMs) ?? []), host]);
      return undefined;
    };
    const ignore = (): void => undefined;
    const control = { restart } as HostControl;
    reboot.begin({ hosts, control, time, random: new Random(1), strength: 1, release: ignore, fired: ignore });
    while (strikes.size < 30) time.runNext();
    const single = [...strikes.values()].filter(({ length }) => length === 1).flat();
    expect([...strikes.values()]).toContainEqual(hosts);
    expect(single.slice(0, 3).sort()).toEqual(hosts);
  });

  it('gives the same run twice', async () => {
    const result = await simulate(lockSimulation, run);
    expect(result.found).toBeUndefined();
    expect(result.reboots).toBeGreaterThan(0);
    expect(await simulate(lockSimulation, run)).toEqual(result);
  });

  it('finds a wrong restore, after which the protocol takes over if it may', async () => {
    const faulty = { ...lockSimulation, definition: { ...lockSystem, restore: () => undefined } };
    expect((await simulate(faulty, run)).found).toMatchObject({ code: 'STATE_MISMATCH' });
    const { found, understudies } = await simulate(faulty, { ...run, understudies: true });
    expect(found).toBeUndefined();
    expect(understudies).toBeGreaterThan(0);
  });

  it('lets replicas rejoin with an empty disk', async () => {
    const options = {
      ...run,
      steps: sized(150, 600),
      strengths: { reboot: 1, forget: 1 },
      clients: 1,
      drawChecks: true,
    };
    for (let i = 1; i <= sized(1, 20); i++) {
      const { found, faultsFired } = await simulate(await ironrsm.simulated(), { ...options, seed: 5 * i });
      expect(found).toBeUndefined();
      expect(faultsFired.forget).toBeGreaterThan(0);
    }
  });
});

it('members that support a version must agree on it, and must not use it earlier', () => {
  const versions = { pinned: 2, agreed: 1 };
  const node = { begun: true, gate: { crashed: false }, members: hosts, store: { versions } };
  const upgrades = new Upgrades(2, hosts, new Map(hosts.map((host) => [host, node])), new Random(1));
  for (const host of [...hosts, ...hosts]) upgrades.starts(host);
  const verdicts = () => [upgrades.settled().reached(), upgrades.uses(hosts[0] as EndPoint, 2)._tag];
  expect(verdicts()).toEqual([false, 'Left']);
  versions.agreed = 2;
  expect(verdicts()).toEqual([true, 'Right']);
});
