/** A node that starts, stops or leaves its cluster fails no write of a client that knows all endpoints. */
import { once } from 'node:events';
import { connect as connectHttp2 } from 'node:http2';
import { expect, onTestFinished, test } from 'vitest';
import type { ProcessClusterOptions } from '../../src/tools/processes/process-cluster.js';
import { isCampaign, sized } from '../campaign-size.js';
import { patiently, TestClient } from './client.js';
import { post } from './json-client.js';
import { gatewaysForTest, ironkeel, tcpPorts } from './processes.js';

const onFixedPorts = async (count: number, options: Partial<ProcessClusterOptions>) => {
  const ports = await tcpPorts(count);
  return { ports, cluster: await gatewaysForTest({ ...options, serveFlags: (i) => ['--etcd', String(ports[i])] }) };
};

test('a node without a quorum answers probes, holds calls back, and logs ready only once it serves them', async () => {
  const { cluster, ports } = await onFixedPorts(2, { nodes: 2 });
  const [port = 0] = ports;
  const [first, second] = [cluster.node('r1'), cluster.node('r2')];
  await first.end('SIGKILL');
  second.pause();
  const restarted = cluster.restart(first);
  const statusOf = async (path: string): Promise<number> => (await fetch(`http://127.0.0.1:${port}${path}`)).status;
  await expect.poll(() => statusOf('/livez'), patiently).toBe(200);
  const session = connectHttp2(`http://127.0.0.1:${port}`);
  onTestFinished(() => session.destroy());
  let hasHandshake = false;
  const handshake = once(session, 'remoteSettings').then(() => {
    hasHandshake = true;
  });

  expect(await post(port, 'kv/put', { key: btoa('refused') })).toMatchObject({ status: 503 });
  await expect.poll(() => first.logTail(20), patiently).toContain('the gateway serves no clients yet');
  const held = post(port, 'kv/put', { key: btoa('held') });
  expect(await Promise.all(['/livez', '/version', '/readyz', '/health'].map(statusOf))).toEqual([200, 200, 503, 503]);
  expect([hasHandshake, first.log().filter(({ event }) => event === 'ready').length]).toEqual([false, 1]);

  second.resume();
  await Promise.all([restarted, handshake]);
  expect(await held).toMatchObject({ status: 200 });
  expect(await statusOf('/readyz')).toBe(200);
  expect(await post(port, 'kv/range', { key: btoa('refused') })).not.toHaveProperty('kvs');
});

test.runIf(isCampaign).each(['ironrsm', 'raft'])(
  'on %s, no write fails through rolling restarts, a rejoin and a replacement',
  async (system) => {
    const { cluster, ports } = await onFixedPorts(4, { system, joined: 1, administrators: 1 });
    const client = new TestClient(ports);
    const errors: string[] = [];
    let writes = 0;
    let isOver = false;
    onTestFinished(() => {
      isOver = true;
    });
    const writers = ['a', 'b', 'c'].map(async (key) => {
      while (!isOver) {
        const { error } = await client.call('KV/Put', { key });
        if (error === undefined) writes++;
        else errors.push(error);
      }
    });
    const advances = (goal = writes + 30): Promise<void> => expect.poll(() => writes, patiently).toBeGreaterThan(goal);
    // The first node leads a new cluster.
    for (const node of cluster.nodes.slice(0, sized(1, 3))) {
      await advances();
      await node.end('SIGTERM');
      await cluster.restart(node);
    }
    await advances();
    await cluster.node('r2').end('SIGTERM');
    await cluster.join('r2').ready;
    const added = cluster.join('r4');
    await ironkeel('member', 'replace', 'r1', 'r4', '--config', cluster.configFile, '--timeout', '60000');
    await Promise.all([added.ready, cluster.node('r1').exited]);
    await advances();
    isOver = true;
    await Promise.all(writers);
    expect(errors).toEqual([]);
    expect((await client.call('KV/Range', { key: 'a' })).header?.revision).toBe(String(writes + 1));
  },
);
