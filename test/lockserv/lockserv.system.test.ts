/** LockServ is safe where nothing is repeated, and nowhere else. */
import { describe, expect, it } from 'vitest';
import { explore } from '../../src/checks/explorer/index.js';
import type { FaultName } from '../../src/checks/simulator/faults/faults.js';
import { simulate } from '../../src/checks/simulator/simulator.js';
import type { ExplorationEntry } from '../../src/define/checks/exploration-entry.js';
import { endPoint } from '../../src/spec/endpoint.js';
import { O } from '../../src/spec/prelude.js';
import { LockServHost } from '../../systems/lockserv/host.js';
import { lockServService } from '../../systems/lockserv/spec.js';
import { lockServ } from '../../systems/lockserv/system.js';
import { made, run, shrunkFully } from '../refinement/broken-systems.js';

const mutualExclusion = 'at most one agent holds the lock';

const firstFound = async (faults: readonly FaultName[], seeds = 30) => {
  const system = await lockServ.simulated();
  for (let seed = 1; seed <= seeds; seed++) {
    const { found } = await simulate(system, run(seed, 500, faults));
    if (found !== undefined) return found;
  }
  return undefined;
};

describe('LockServ', () => {
  it('has two holders if packets are duplicated, in a counterexample of a few steps', async () => {
    const found = await firstFound(['duplicate']);
    expect(found).toMatchObject({ code: 'INVARIANT', rule: mutualExclusion });
    const counterexamples = await lockServ.counterexamples();
    const small = made(await counterexamples.make(run(found?.seed ?? 0, 500, ['duplicate']), shrunkFully));
    expect(small.minimal).toBe(true);
    expect(small.counterexample.violation.rule).toBe(mutualExclusion);
    expect(small.kept.steps).toBeLessThanOrEqual(10);
    expect(small.counterexample.cluster?.nodes.length).toBe(3);
  });

  it('has two holders in the smallest model of a network that may repeat any packet', async () => {
    const { found } = await explore(await (lockServ.explorations.lockserv as ExplorationEntry).make(3, 0, 0));
    expect(found[0]?.rule).toBe(mutualExclusion);
  });

  it('has a service that grants its lock to one agent at a time, and lets only that agent release it', () => {
    const [a, b] = [endPoint('10.0.0.2:7000'), endPoint('10.0.0.3:7000')];
    expect(lockServService.next(null, { from: null, to: a })).toEqual(O.some(a));
    expect(lockServService.next(a, { from: null, to: b })).toEqual(O.none);
    expect(lockServService.next(a, { from: b, to: null })).toEqual(O.none);
    expect(lockServService.next(a, { from: a, to: null })).toEqual(O.some(null));
  });

  it('is judged: a server that forgets its waiters is caught', async () => {
    const system = await lockServ.simulated();
    const createHost: typeof system.definition.createHost = (constants, me) => {
      const host = new LockServHost(constants, me);
      host.queue.push = () => 1;
      return host;
    };
    const forgetful = { ...system, definition: { ...system.definition, createHost } };
    expect((await simulate(forgetful, run(1, 500, []))).found?.stoppedBeforeRelease).toBe(true);
  });
});
