/** When served nodes begin to use key versions, and that the versions survive a crash. */
import { describe, expect, it, onTestFinished } from 'vitest';
import { awaitKeyVersions, noticesSameValue } from '../../bench/upgrade/watch-probe.js';
import type { NodeProcess } from '../../src/tools/processes/node-process.js';
import { ProcessCluster, type ProcessClusterOptions } from '../../src/tools/processes/process-cluster.js';
import { campaignOnly, isCampaign } from '../campaign-size.js';
import { PipelinedClient } from '../redis/pipelined-client.js';

describe.each(['ironrsm', 'ironkv'] as const)('%s', (system) => {
  const started = async (options: Partial<ProcessClusterOptions>): Promise<ProcessCluster> => {
    const application = system === 'ironrsm' ? 'kv' : undefined;
    const common = { name: 'versions', system, application, nodes: 1, check: 'inline', resp: true } as const;
    const cluster = await ProcessCluster.start({ ...common, ...options });
    onTestFinished(async () => {
      for (const { stats } of await cluster.stop()) expect(stats?.violations ?? 0).toBe(0);
    });
    return cluster;
  };

  it.each([{ check: 'inline' }, ...campaignOnly({ check: 'off' })] as const)(
    'has key versions from its first command on: %j',
    async (options) => {
      const [node] = (await started(options)).nodes;
      expect(await noticesSameValue(node?.respPort ?? 0)).toBe(true);
    },
  );

  it('compares values while it is held at version 1, and switches after a crash without the flag', async () => {
    const cluster = await started({ durable: true, holdVersion: 1 });
    const node = cluster.nodes[0] as NodeProcess;
    expect(await noticesSameValue(node.respPort ?? 0)).toBe(false);
    await node.end('SIGKILL');
    const again = await cluster.restart(node, { holdVersion: undefined });
    expect(await awaitKeyVersions(again.respPort ?? 0)).toBe(true);
  });

  it.runIf(isCampaign)('keeps versions across a crash, and issues none of them again', async () => {
    // A gateway that loses its quorum closes its connections, so IronRSM needs a third replica.
    const cluster = await started({ nodes: system === 'ironrsm' ? 3 : 2, durable: true });
    const [owner, gateway] = cluster.nodes as readonly [NodeProcess, NodeProcess];
    expect(await awaitKeyVersions(gateway.respPort ?? 0)).toBe(true);
    const connect = (): PipelinedClient => {
      const client = new PipelinedClient(gateway.respPort ?? 0);
      onTestFinished(() => client.close());
      return client;
    };
    const [unchanged, changed, other] = [connect(), connect(), connect()];
    await unchanged.ask('WATCH', 'a');
    await changed.ask('WATCH', 'b');
    await owner.end('SIGKILL');
    await cluster.restart(owner);
    // A host that had lost its last step would give `b` the version that `changed` holds.
    expect(
      await other.send([
        ['SET', 'b', '1'],
        ['DEL', 'b'],
        ['WATCH', 'b'],
      ]),
    ).toEqual(['+OK', ':1', '+OK']);
    const exec = async (client: PipelinedClient) => (await client.send([['MULTI'], ['INCR', 'n'], ['EXEC']]))[2];
    expect([await exec(changed), await exec(unchanged)]).toEqual(['null *', { type: '*', items: [':1'] }]);
  });
});
