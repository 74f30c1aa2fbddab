/** Steering changes what a simulation does and checks. The plants that rely on each option test the rest. */
import { expect, it } from 'vitest';
import { drawStrengths, steerStrengths } from '../../src/checks/simulator/faults/faults.js';
import type { RunOptions } from '../../src/checks/simulator/run-result.js';
import { simulate } from '../../src/checks/simulator/simulator.js';
import { steered } from '../../src/checks/simulator/steered.js';
import { drawNumbers, type Steering } from '../../src/checks/simulator/steering.js';
import { Random } from '../../src/platform/random.js';
import { violated } from '../../src/spec/check.js';
import { ironkv } from '../../systems/ironkv/system.js';
import { ironrsm } from '../../systems/ironrsm/system.js';
import { lock } from '../../systems/lock/system.js';
import { primaryBackup } from '../../systems/primary-backup/system.js';

const run: RunOptions = { seed: 1, steps: 50, faults: ['loss'], nodes: 3 };

it('leaves a run as it is where it says nothing', async () => {
  const system = await lock.simulated();
  expect((await simulate(steered(system, {}), run)).traceHash).toBe((await simulate(system, run)).traceHash);
});

it('draws fixed numbers, members of a list, and integers of a range', () => {
  const random = new Random(1);
  const choices = { fixed: 7, listed: { oneOf: [10, 20] }, ranged: { from: 1, to: 3 } };
  const drawn = Array.from({ length: 50 }, () => drawNumbers(random, choices));
  const seen = (name: string) => [...new Set(drawn.map((one) => one[name]))].sort();
  expect([seen('fixed'), seen('listed'), seen('ranged')]).toEqual([[7], [10, 20], [1, 2, 3]]);
});

it('fixes and scales the strengths of the allowed faults only', () => {
  const drawn = { ...drawStrengths(new Random(1), []), delay: 0.5 };
  const steering: Steering = { strengths: { loss: 1.6, crash: 1 }, strengthFactors: { delay: 3, pause: 3 } };
  expect(steerStrengths(drawn, ['loss', 'delay', 'pause'], steering)).toEqual({ ...drawn, loss: 1.6, delay: 1.5 });
  expect(steerStrengths(drawn, ['loss', 'delay'], { strengths: 1 })).toEqual({ ...drawn, loss: 1, delay: 1 });
});

it('hands the strengths to the simulator', async () => {
  const system = await lock.simulated();
  const losses = async (loss: number) =>
    (await simulate(steered(system, { strengths: { loss } }), run)).faultsFired.loss;
  expect(await losses(0)).toBe(0);
  expect(await losses(2)).toBeGreaterThan(0);
});

it('adds triggers for the allowed faults, and refuses an event that the system does not have', async () => {
  const system = await lock.simulated();
  const isolating = (after: string) =>
    steered(system, { strengths: 0, triggers: [{ after, fault: 'isolate', chance: 1 }] });
  const allowed = await simulate(isolating('accept'), { ...run, faults: ['partition'] });
  expect(allowed.reached['isolate after accept']).toBeGreaterThan(0);
  expect((await simulate(isolating('accept'), run)).faultsFired.partition).toBe(0);
  expect(() => isolating('acept')).toThrow('triggers names "acept"');
});

it('sets parameters and options of IronRSM and IronKV', async () => {
  const parameters = { sessionsMax: 5 };
  const rsm = steered(await ironrsm.simulated(), { parameters, systemOptions: { app: 'counter' } });
  const kv = steered(await ironkv.simulated(), { parameters, systemOptions: { changingShare: 0 } });
  for (let seed = 1; seed <= 10; seed++) {
    expect(rsm.draw(new Random(seed), run).constants).toMatchObject({ parameters, app: { name: 'counter' } });
    const { constants } = kv.draw(new Random(seed), run);
    expect(constants).toMatchObject({ parameters });
    expect(constants.joined).toBeUndefined();
  }
});

it('sets the parameters of a system with a short simulation', async () => {
  const system = steered(await primaryBackup.simulated(), { parameters: { resendMs: 77 } });
  expect(JSON.stringify(system.draw(new Random(1), { nodes: undefined }).constants)).toContain('"resendMs":77');
});

it('turns off the named invariant, and refuses a name that the system does not have', async () => {
  const system = await lock.simulated();
  const check = () => violated('INVARIANT', 'never', {});
  const never = { name: 'never', source: 'this test', check, checkChange: check };
  const broken: typeof system = {
    ...system,
    model: (constants) => {
      const model = system.model(constants);
      return { ...model, invariants: [...model.invariants, never] };
    },
  };
  const without = (name: string) => simulate(steered(broken, { withoutInvariants: [name] }), run);
  expect((await simulate(broken, run)).found?.check).toBe('INV');
  expect((await without('never')).found).toBeUndefined();
  await expect(without('nevre')).rejects.toThrow('withoutInvariants names "nevre"');
});
