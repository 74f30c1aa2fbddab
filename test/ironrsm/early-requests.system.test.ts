/** A leader's requests leave during its sync, and power failures erase their steps. */
import { afterEach, expect, it, vi } from 'vitest';
import type { RunOptions } from '../../src/checks/simulator/run-result.js';
import { earlyRequestLost } from '../../src/checks/simulator/storage/storage-goals.js';
import { systemNamed } from '../../src/cluster/registry/systems.js';
import { MainLoop } from '../../src/host/main-loop.js';
import { ClusterJudge } from '../../src/refinement/cluster/cluster-judge.js';
import { EarlyRequests } from '../../systems/ironrsm/host/early.js';
import { ironrsmMonitor } from '../../systems/ironrsm/proof/monitor.js';
import { sized } from '../campaign-size.js';

afterEach(() => vi.restoreAllMocks());

const onSlowDisks = async (seed: number, options: Partial<RunOptions> = {}, steering = {}) => {
  const system = await systemNamed('ironrsm');
  const simulation = await system.simulation('host', undefined, { slowSyncMsMax: 25, ...steering });
  const faults = { faults: ['power', 'loss'], strengths: { power: 1, loss: 0.2 } } as const;
  return simulation.run({ seed, nodes: 3, steps: 500, drawChecks: true, ...faults, ...options });
};

const firstFound = async (steering = {}) => {
  for (let seed = 1; seed <= 20; seed++) {
    const { found } = await onSlowDisks(seed, {}, steering);
    if (found !== undefined) return found;
  }
  return undefined;
};

it('passes every check, and the proved modules, in runs that lose the steps of early requests', async () => {
  let lost = 0;
  // In seed 10, the followers execute a request whose receipt the leader's crash has erased.
  for (let seed = sized(10, 1); seed <= sized(10, 30) || (lost === 0 && seed <= 30); seed++) {
    const options = { nodes: seed % 3 === 0 ? 5 : 3, changes: seed % 4 === 0 };
    const { found, reached, linkedSteps } = await onSlowDisks(seed, options, { provedModules: true });
    expect(found).toBeUndefined();
    expect(linkedSteps?.MultiPaxos?.linked).toBeGreaterThan(0);
    lost += reached[earlyRequestLost] ?? 0;
  }
  expect(lost).toBeGreaterThan(0);
});

it('sends nothing early while protocol version 6 is held', async () => {
  const sendsEarly = vi.spyOn(ClusterJudge.prototype, 'sendsEarly');
  expect((await onSlowDisks(1, { holdVersion: 6 })).found).toBeUndefined();
  expect(sendsEarly).not.toHaveBeenCalled();
});

it('reports a leader that sleeps although the sync of its vote would let it decide', async () => {
  vi.spyOn(MainLoop.prototype, 'wakeAfterSync').mockReturnValue();
  expect(await firstFound()).toMatchObject({ code: 'POLICY_BROKEN', evidence: { enabled: 'decide' } });
});

it('reports an early proposal for a configuration that its sender has not reached on disk', async () => {
  const { sendsEarly } = ClusterJudge.prototype;
  vi.spyOn(ClusterJudge.prototype, 'sendsEarly').mockImplementation(function (this: unknown, packet) {
    const { ballot } = packet.message;
    const message = { ...packet.message, ballot: { ...ballot, seqno: ballot.seqno + 2 ** 40 } };
    return sendsEarly.call(this, { ...packet, message });
  });
  expect(JSON.stringify(await firstFound())).toContain('only in a configuration that includes it');
});

it("lets the monitor refuse a reply that rests on the leader's unsynced vote", async () => {
  vi.spyOn(EarlyRequests.prototype, 'awaitsOwnVote').mockReturnValue(false);
  const why = expect.stringContaining('must wait for the disk');
  expect(await firstFound()).toMatchObject({ code: 'MONITOR_REFUSED', evidence: { why } });
});

it('lets the monitor refuse an early request in a ballot that a restart would not end', async () => {
  vi.spyOn(EarlyRequests.prototype, 'proposes').mockReturnValue(true);
  const waitsForDisk = vi.spyOn(ironrsmMonitor, 'waitsForDisk');
  expect((await onSlowDisks(1, { holdVersion: 6 })).found).toMatchObject({ code: 'MONITOR_REFUSED' });
  expect(waitsForDisk.mock.lastCall?.[2]()).toMatchObject({ tag: '2a' });
});
