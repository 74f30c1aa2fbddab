/** The packets of a read, and heartbeats, may leave before their sync, if the durable state justifies them. */
import { afterEach, expect, it, vi } from 'vitest';
import { simulationNamed } from '../../src/cluster/registry/systems.js';
import { PhasedStepIo } from '../../src/host/step/phased-step-io.js';
import { GroupCommit } from '../../src/node/storage/group-commit.js';
import { Repetition } from '../../src/replication/host/repetition.js';
import { campaignOnly, isCampaign } from '../campaign-size.js';

afterEach(() => vi.restoreAllMocks());

const withPowerLoss = async (system: string, seed: number, nodes = 3, monitored = true) =>
  (await simulationNamed(system, 'host', undefined, { monitored })).run({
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
  ['ironrsm', ['answer', 'confirmed', 'reply', 'heartbeat']],
  ['raft', ['answer', 'reply', 'append', 'appended']],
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

it.each([
  ['LEFT_TOO_EARLY', false],
  ['MONITOR_REFUSED', true],
])('reports %s if a lone replica answers before its own vote is on disk', async (expected, monitored) => {
  const { send } = PhasedStepIo.prototype;
  vi.spyOn(PhasedStepIo.prototype, 'send').mockImplementation(function (this: unknown, target, message, settled) {
    send.call(this, target, message, settled || (message as { tag: string }).tag === 'answer');
  });
  let code: string | undefined;
  for (let seed = 1; seed <= 12 && code === undefined; seed++)
    code = (await withPowerLoss('ironrsm', 5 * seed, 1, monitored)).found?.code;
  expect(code).toBe(expected);
});

it.each([
  ['ironrsm', true, 'LEFT_TOO_EARLY'],
  ...campaignOnly<readonly [string, boolean, string]>(['raft', false, 'INVARIANT'], ['raft', true, 'MONITOR_REFUSED']),
])(
  'reports a heartbeat of %s that leaves early and is no copy (monitored: %s)',
  async (system, monitored, expected) => {
    vi.spyOn(Repetition.prototype, 'isSettled').mockReturnValue(true);
    let code: string | undefined;
    for (let seed = 1; seed <= 12 && code === undefined; seed++)
      code = (await withPowerLoss(system, 5 * seed, 3, monitored)).found?.code;
    expect(code).toBe(expected);
  },
);

it('repeats a heartbeat only after it has left, and falls silent if the disk hangs', () => {
  const repetition = new Repetition();
  let syncedMs = -1;
  const isSettledAt = (nowMs: number) => repetition.isSettled([7], nowMs, () => () => syncedMs >= nowMs);
  expect([0, 100].map(isSettledAt)).toEqual([false, false]);
  syncedMs = 100;
  expect([200, 1100, 1200, 1300].map(isSettledAt)).toEqual([true, true, false, false]);
});

it('repeats no heartbeat after a slow sync, until many fast ones have followed', () => {
  let [nowMs, syncMs] = [0, 0];
  const sync = (done: (error: undefined) => void): void => {
    nowMs += syncMs;
    done(undefined);
  };
  const gate = new GroupCommit({ sync }, { afterStep: (run) => run(), nowMs: () => nowMs, waits: false }, vi.fn());
  const { durability } = new PhasedStepIo({ durableStep: () => 1, recentSyncMs: () => gate.recentSyncMs } as never);
  const repetition = new Repetition();
  const repeatsAfter = (durationsMs: readonly number[]): boolean => {
    for (syncMs of durationsMs) gate.hold(() => undefined);
    return repetition.isSettled([7], nowMs, durability);
  };
  expect([[], [1], [200], [1], Array(30).fill(1)].map(repeatsAfter)).toEqual([false, true, false, false, true]);
});
