/** Each check of the contract fails on a cluster that lacks what it checks. */
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from 'vitest';
import { MemberList } from '../../src/client/member-list.js';
import { audit, capabilityChecks, recovery } from '../../src/vitest/contract/checks.js';
import { ContractCluster } from '../../src/vitest/contract/cluster.js';
import { subjectOf } from '../../src/vitest/contract/subject.js';
import { isCampaign } from '../campaign-size.js';
import { exampleFile } from '../mpcal/examples/models.js';

let cluster: ContractCluster;
beforeAll(async () => {
  const subject = await subjectOf(exampleFile('raftkvs', 'cluster.yaml'), { nodes: 2, specStepsMin: 1e6 });
  cluster = await ContractCluster.start(subject);
  await cluster.expectIntact();
});
afterAll(() => cluster.stop());

it.each([
  ['ttls', /to be '\+OK'/],
  ['deadlines', /expected 'too late' to be 'in time'/],
  ['snapshots', /snapshot save .* exited with 2/],
  ['membership', /has no node r3/],
] as const)('fails for a store without %s', async (capability, message) => {
  await expect(capabilityChecks[capability].run(cluster)).rejects.toThrow(message);
});

it('fails if an acknowledged write is gone after a restart', async () => {
  await cluster.run('client', 'del', 'key0');
  await expect(recovery.run(cluster)).rejects.toThrow('an acknowledged write');
});

it('fails for a node that cannot rejoin', async () => {
  await expect(capabilityChecks.rejoin.run(cluster)).rejects.toThrow('before it was ready');
});

it('fails if the journals hold too few steps of the spec', async () => {
  await expect(audit.run(cluster)).rejects.toThrow('greater than or equal to 1000000');
});

it.runIf(isCampaign)(
  'fails if a running connection does not discover new members',
  async () => {
    const deaf = vi.spyOn(MemberList.prototype, 'report').mockReturnValue();
    onTestFinished(() => deaf.mockRestore());
    const moving = await ContractCluster.start(await subjectOf('ironkv', { nodes: 1 }));
    onTestFinished(() => moving.stop());
    await expect(capabilityChecks.membership.run(moving)).rejects.toThrow(
      'a running connection has discovered node r2',
    );
  },
  180_000,
);

it('asks for a workload if it cannot call the system by itself', async () => {
  await expect(subjectOf('wormspace', {})).rejects.toThrow('Pass contractSuite a workload');
});
