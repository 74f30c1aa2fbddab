/** A gateway on each engine, for the duration of one test. */
import { expect, onTestFinished } from 'vitest';
import { Bench, logLines } from '../cli/command-line.js';
import { LoopbackCluster } from '../ironkv/loopback-cluster.js';
import { openGateway } from './kv-gateway.js';
import { PipelinedClient } from './pipelined-client.js';
import { startGateways, stopGateways } from './rsm-gateways.js';

/** Each function starts one node at this protocol version, and resolves to its port. */
export const engineGateways = {
  ironrsm: async (version: number): Promise<number> => {
    onTestFinished(stopGateways);
    return (await startGateways(1, {}, version)).ports[0] as number;
  },
  raft: async (version: number): Promise<number> => {
    const bench = new Bench();
    onTestFinished(() => bench.clean());
    const config = await bench.cluster(1, 'system: raft\napplication: kv\n');
    const node = await bench.serve(config, 'a', '--resp', '0', '--hold-version', String(version));
    const port = Number(logLines(node.stderr).find(({ event }) => event === 'ready')?.resp);
    const client = new PipelinedClient(port);
    await expect
      .poll(async () => (await client.send([['DBSIZE']])).join(), { timeout: 60_000 })
      .not.toContain('LOADING');
    client.close();
    return port;
  },
  ironkv: async (version: number): Promise<number> => {
    const cluster = await LoopbackCluster.start(1, {}, version);
    const gateway = await openGateway(cluster, 0);
    onTestFinished(async () => {
      await gateway.close();
      await cluster.stop();
      expect(cluster.violations).toEqual([]);
    });
    return gateway.port;
  },
};
