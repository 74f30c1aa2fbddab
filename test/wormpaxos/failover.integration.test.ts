/** Real processes under load, of which the coordinator and then another register server are killed. */
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { findLeader } from '../../src/replication/tools/leader.js';
import { RsmLoad } from '../../src/replication/tools/mixed-load.js';
import type { NodeProcess } from '../../src/tools/processes/node-process.js';
import { ProcessCluster } from '../../src/tools/processes/process-cluster.js';
import { judgeHistory, lostIncrements } from '../../src/tools/service.js';
import { campaignOnly } from '../campaign-size.js';

it.each([
  ['sticky leadership on Paxos', { leadership: 'sticky', registers: 'paxos' }],
  ...campaignOnly(['rotating leadership on a chain', { leadership: 'rotating', registers: 'chain' }]),
])(
  'loses nothing and stays linearizable with %s',
  async (_, choices) => {
    const parameters = { ...choices, segmentBatches: 16 };
    const options = {
      name: 'worm',
      system: 'wormpaxos',
      application: 'kv',
      nodes: 3,
      check: 'inline',
      durable: true,
      parameters,
    } as const;
    const cluster = await ProcessCluster.start(options);
    const load = new RsmLoad(cluster);
    const answered = (): number => load.history.recorded().filter(({ outcome }) => outcome === 'ok').length;
    const served = async (): Promise<void> => {
      for (const goal = answered() + 50; answered() < goal;) await sleep(50);
    };
    try {
      load.start();
      await served();
      const leader = await findLeader(cluster);
      for (const node of [leader, cluster.nodes.find((other) => other !== leader) as NodeProcess]) {
        await node.end('SIGKILL');
        await served();
        await cluster.restart(node);
        await served();
      }
      await load.stop();
      const counts = await load.readBack(60_000);
      expect(lostIncrements(load.ledger, counts)).toBe(0);
      expect(judgeHistory('table', load.history)).toBe('linearizable');
      expect((await cluster.totals()).violations).toBe(0);
    } finally {
      await load.stop();
      await cluster.stop();
    }
  },
  300_000,
);
