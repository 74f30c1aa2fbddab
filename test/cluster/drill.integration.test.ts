/** The operations drill at a small size. */
import { once } from 'node:events';
import { createServer as createHttp2Server } from 'node:http2';
import { createServer } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { needlessElections } from '../../bench/drill/elections.js';
import { stores } from '../../bench/drill/stores.js';
import { Writes } from '../../bench/drill/writes.js';
import { whyNoLinks } from '../../bench/links/network.js';
import { ports } from '../../bench/links/node.js';
import { isCampaign } from '../campaign-size.js';
import { runBench } from '../run-bench.js';

test.skipIf(!isCampaign || whyNoLinks() !== undefined)(
  'a store keeps its writes through kills, replacements and a restore',
  { timeout: 300_000 },
  async () => {
    // Other tests share the cores, so an election would say nothing.
    const flags = '--store raft --values 300 --mbit 50 --from none --allow-elections';
    const output = await runBench('drill', ...flags.split(' '));
    expect(output).toContain('Every acknowledged write was read back.');
  },
);

test('the drill fails if a store loses an acknowledged write', async () => {
  const writes = new Writes({ write: async (batch) => batch, read: async () => [], close: () => undefined }, 10);
  await writes.fill(1);
  await expect(writes.verify()).rejects.toThrow('was acknowledged, but is missing');
});

test.runIf(isCampaign)('the drill fails if a step has an election although the leader kept running', () => {
  expect(needlessElections('back up', 1)).toEqual([expect.stringContaining('"back up" had an election')]);
  expect([needlessElections('back up', 0), needlessElections('kill the leader', 1)]).toEqual([[], []]);
});

test.runIf(isCampaign).runIf(process.platform === 'linux')(
  "the drill's etcd client passes over a node that is starting",
  async () => {
    const [starting, serving] = [1, 2].map((last) => `127.83.${process.pid % 256}.${last}`);
    const silent = createServer((socket) => socket.on('error', () => undefined).resume());
    const answering = createHttp2Server().on('stream', (stream) =>
      stream.respond({ ':status': 200, 'grpc-status': '0' }, { endStream: true }),
    );
    const servers = [silent.listen(ports.gateway, starting), answering.listen(ports.gateway, serving)];
    onTestFinished(() => servers.forEach((server) => void server.close()));
    await Promise.all(servers.map((server) => once(server, 'listening')));
    const client = await stores.etcd.connect({ nodes: [{ ip: starting }, { ip: serving }] });
    onTestFinished(() => void client.close());
    expect(await client.write(7, ['value'])).toBe(7);
  },
);
