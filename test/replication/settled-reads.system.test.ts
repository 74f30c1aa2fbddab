/** The packets of a read may leave before their step is on disk, if the durable state justifies them. */
import { afterEach, expect, it, vi } from 'vitest';
import { PhasedStepIo } from '../../src/host/step/phased-step-io.js';
import { simulationNamed } from '../../src/registry/systems.js';
import { isCampaign } from '../campaign-size.js';

afterEach(() => vi.restoreAllMocks());

const withPowerLoss = async (system: string, seed: number, nodes = 3) =>
  (await simulationNamed(system, 'host')).run({
    seed,
    nodes,
    steps: 500,
    faults: ['power', 'partition'],
    strengths: { power: 0.3 },
    triggers: [{ after: 'answerReads', fault: 'power', chance: 0.2 }],
    drawChecks: true,
    systemOptions: {
      app: 'kv',
      workload: 'readers and writers',
      oneKey: true,
      machines: 4,
      sessions: 4,
      users: 1,
      wellBehaved: true,
      changes: false,
    },
  });

it.each([
  ['ironrsm', ['answer', 'confirmed', 'reply']],
  ['raft', ['answer', 'reply']],
])('%s stays linearizable under power loss while it sends %s early', async (system, tags) => {
  const send = vi.spyOn(PhasedStepIo.prototype, 'send');
  const unseen = (): string[] =>
    tags.filter((tag) => !send.mock.calls.some(([, m, settled]) => settled && (m as { tag: string }).tag === tag));
  let powerLosses = 0;
  for (let seed = 1; seed <= 40 && (isCampaign || powerLosses === 0 || unseen().length > 0); seed++) {
    const { found, faultsFired } = await withPowerLoss(system, 5 * seed);
    expect(found).toBeUndefined();
    powerLosses += faultsFired.power;
  }
  expect(unseen()).toEqual([]);
  expect(powerLosses).toBeGreaterThan(0);
});

it('reports a lone replica that answers before its own vote is on disk', async () => {
  const { send } = PhasedStepIo.prototype;
  vi.spyOn(PhasedStepIo.prototype, 'send').mockImplementation(function (this: unknown, target, message, settled) {
    send.call(this, target, message, settled || (message as { tag: string }).tag === 'answer');
  });
  let code: string | undefined;
  for (let seed = 1; seed <= 12 && code === undefined; seed++)
    code = (await withPowerLoss('ironrsm', 5 * seed, 1)).found?.code;
  expect(code).toBe('LEFT_TOO_EARLY');
});
