/** Appends and confirmations leave during a sync, and power failures erase their steps. */
import { afterEach, describe, expect, it, vi } from 'vitest';
import { earlyRequestLost } from '../../src/checks/simulator/storage/storage-goals.js';
import { systemNamed } from '../../src/cluster/registry/systems.js';
import { MainLoop } from '../../src/host/main-loop.js';
import { ClusterJudge } from '../../src/refinement/cluster/cluster-judge.js';
import { EarlyMessages } from '../../systems/raft/host/early.js';
import { sized } from '../campaign-size.js';

afterEach(() => vi.restoreAllMocks());

describe.each([
  ['raft', 3, 6, true],
  ['ironkv-replicated', 1, 3, false],
])('%s', (name, nodes, earlierVersion, isEarly) => {
  const onSlowDisks = async (seed: number, options = {}) => {
    const simulation = await (await systemNamed(name)).simulation('host', undefined, { slowSyncMsMax: 25 });
    const faults = { faults: ['power', 'loss'], strengths: { power: 1, loss: 0.2 } } as const;
    return simulation.run({ seed, nodes, steps: 500, drawChecks: true, ...faults, ...options });
  };

  it('passes every check in runs that lose the steps of early packets', async () => {
    let lost = 0;
    for (let seed = 1; seed <= sized(1, 20) || (lost === 0 && seed <= 30); seed++) {
      const { found, reached } = await onSlowDisks(seed);
      expect(found).toBeUndefined();
      lost += reached[earlyRequestLost] ?? 0;
    }
    expect(lost).toBeGreaterThan(0);
  });

  it(`sends ${isEarly ? 'appends' : 'nothing'} early while protocol version ${earlierVersion} is held`, async () => {
    const sendsEarly = vi.spyOn(ClusterJudge.prototype, 'sendsEarly');
    expect((await onSlowDisks(1, { holdVersion: earlierVersion })).found).toBeUndefined();
    expect(sendsEarly.mock.calls.length > 0).toBe(isEarly);
  });

  it("lets the monitor refuse a packet that rests on the leader's unsynced entry", async () => {
    vi.spyOn(EarlyMessages.prototype, 'postponesCommit').mockReturnValue(false);
    let found: unknown;
    for (let seed = 1; seed <= 20 && found === undefined; seed++) ({ found } = await onSlowDisks(seed));
    const why = expect.stringContaining('must wait for the disk');
    expect(found).toMatchObject({ code: 'MONITOR_REFUSED', evidence: { why } });
  });

  it('reports a leader that sleeps although the sync of its entry would let it commit', async () => {
    vi.spyOn(MainLoop.prototype, 'wakeAfterSync').mockReturnValue();
    let found: unknown;
    for (let seed = 1; seed <= 20 && found === undefined; seed++) ({ found } = await onSlowDisks(seed));
    expect(found).toMatchObject({ code: 'POLICY_BROKEN', rule: expect.stringContaining('commits') });
  });
});
