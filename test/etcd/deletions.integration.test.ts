/** A large delete on real nodes. */
import { expect, test } from 'vitest';
import { campaignOnly, sized } from '../campaign-size.js';
import { expectHealthy } from '../quota/processes.js';
import { connect, gatewaysForTest, portOf } from './processes.js';

test.each(['ironrsm', ...campaignOnly('raft')])(
  '%s finishes a large delete that a crash may have interrupted',
  async (system) => {
    const cluster = await gatewaysForTest({ system, nodes: 1 });
    const [node, count] = [cluster.node('r1'), sized(3000, 100_000)];
    const client = await connect(portOf(node));
    for (let from = 0; from < count; from += 100) {
      const success = Array.from({ length: 100 }, (_, i) => ({ requestPut: { key: `k${from + i}` } }));
      await client.call('KV/Txn', { success });
    }
    const range = { key: 'k', rangeEnd: 'l' };
    const { deleted, header } = await client.call('KV/DeleteRange', range);
    await node.end('SIGKILL');
    const again = await connect(portOf(await cluster.restart(node)));
    const watch = again.stream();
    await watch.ask({ createRequest: { ...range, startRevision: header?.revision } }, ({ events }) => events);
    expect([deleted, watch.events.length]).toEqual([String(count), count]);
    expect(Object.keys(await again.call('KV/Range', range))).toEqual(['header']);
    expectHealthy(cluster.nodes);
  },
);
