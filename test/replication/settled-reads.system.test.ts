/** The packets of a read may leave before their step is on disk, if the durable state justifies them. */
import { afterEach, expect, it, vi } from 'vitest';
import { PhasedStepIo } from '../../src/host/step/phased-step-io.js';
import { simulationNamed } from '../../src/registry/systems.js';
import { sized } from '../campaign-size.js';

afterEach(() => vi.restoreAllMocks());

const withPowerLoss = async (system: string, seed: number, nodes = 3) =>
  (await simulationNamed(system, 'host')).run({
    seed,
    nodes,
    steps: 500,
    faults: ['power', 'partition'],
    strengths: { power: 0.3 },
    drawChecks: true,
    systemOptions: { app: 'kv', workload: 'readers and writers', machines: 3, wellBehaved: true, changes: false },
  });

it.each([
  ['ironrsm', ['answer', 'confirmed', 'reply']],
  ['raft', ['answer', 'reply']],
])('%s stays linearizable under power loss while it sends %s early', async (system, tags) => {
  const send = vi.spyOn(PhasedStepIo.prototype, 'send');
  let powerLosses = 0;
  for (let seed = 1; seed <= sized(2, 40); seed++) {
    const { found, faultsFired } = await withPowerLoss(system, 5 * seed);
    expect(found).toBeUndefined();
    powerLosses += faultsFired.power;
  }
  const early = send.mock.calls.flatMap(([, message, settled]) => (settled ? (message as { tag: string }).tag : []));
  expect([...new Set(early)]).toEqual(expect.arrayContaining(tags));
  expect(powerLosses).toBeGreaterThan(0);
});

it('reports a lone replica that answers before its own vote is on disk', async () => {
  const { send } = PhasedStepIo.prototype;
  vi.spyOn(PhasedStepIo.prototype, 'send').mockImplementation(function (this: unknown, target, message, settled) {
    send.call(this, target, message, settled || (message as { tag: string }).tag === 'answer');
  });
  expect((await withPowerLoss('ironrsm', 5, 1)).found?.code).toBe('LEFT_TOO_EARLY');
});
