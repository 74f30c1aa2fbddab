/** A large store on real processes. */
import { expect, test } from 'vitest';
import { expectHealthy } from '../quota/processes.js';
import { patiently } from './client.js';
import { connect, gatewaysForTest, portOf } from './processes.js';

test('reading 64,000 keys causes no election, a stalled watcher loses nothing, and an empty node copies the store', async () => {
  const cluster = await gatewaysForTest();
  const clients = await Promise.all(cluster.nodes.map((node) => connect(portOf(node))));
  const client = await connect(portOf(cluster.node('r1')));
  const all = { key: 'k', rangeEnd: 'l' };
  const stalled = client.stream();
  await stalled.ask({ createRequest: all });
  stalled.call.pause();
  const value = Buffer.alloc(400);
  for (let i = 0; i < 500; i++) {
    const success = Array.from({ length: 128 }, (_, j) => ({ requestPut: { key: `k${i}/${j}`, value } }));
    expect(await client.call('KV/Txn', { success })).not.toHaveProperty('error');
  }

  const { raftTerm } = await client.call('Maintenance/Status');
  let isReading = true;
  const reads = Promise.all(
    clients.map((each) => each.call('KV/Range', { ...all, sortTarget: 3, sortOrder: 2 })),
  ).finally(() => {
    isReading = false;
  });
  // Replicas suspect a leader only while requests wait.
  while (isReading) await client.call('KV/Put', { key: 'other' });
  expect((await reads).map(({ kvs }) => kvs?.length)).toEqual([64_000, 64_000, 64_000]);
  expect(await client.call('Maintenance/Status')).toMatchObject({ raftTerm });

  stalled.call.resume();
  await expect.poll(() => stalled.events.length, { ...patiently, interval: 500 }).toBe(64_000);

  await cluster.node('r3').end('SIGKILL');
  await cluster.join('r3').ready;
  const copy = await connect(portOf(cluster.node('r3')));
  expect(await copy.call('KV/Range', { ...all, revision: 101, countOnly: true })).toMatchObject({ count: '12800' });
  expectHealthy(cluster.nodes);
});
