/** What clients of etcd 3.6 and 3.7 rely on: the fields of Status, and RangeStream. */
import { expect, test } from 'vitest';
import type { Reply } from './client.js';
import { post } from './json-client.js';
import { connect, gatewaysForTest, portOf } from './processes.js';

test('Status of an empty store has a size above 0, the quota and the versions', async () => {
  const port = portOf((await gatewaysForTest({ nodes: 1, run: 'protocol', memoryBytesMax: 2 ** 24 })).node('r1'));
  const status = await post(port, 'maintenance/status');
  expect(Number(status.dbSize)).toBeGreaterThan(0);
  expect(status).toMatchObject({
    version: '3.7.1',
    storageVersion: '3.7.0',
    dbSizeInUse: status.dbSize,
    dbSizeQuota: String(2 ** 24),
    downgradeInfo: {},
  });
  expect(status).not.toHaveProperty('isLearner');
});

test('the messages of a RangeStream add up to the response of Range, and each fits a default client', async () => {
  const client = await connect(portOf((await gatewaysForTest({ nodes: 1, durable: false })).node('r1')));
  for (let i = 0; i < 6; i++) await client.call('KV/Put', { key: `large/${i}`, value: 'x'.repeat(800_000 + i) });
  for (let i = 0; i < 10; i++) {
    const success = Array.from({ length: 128 }, (_, j) => ({ requestPut: { key: `small/${i}/${j}`, value: 'v' } }));
    await client.call('KV/Txn', { success });
  }
  const all = { key: '\0', rangeEnd: '\0' };
  const options = [{}, { limit: 4 }, { revision: 5 }, { keysOnly: true }, { countOnly: true }, { sortOrder: 1 }];
  const ranges = [{ key: 'absent' }, { key: 'small/0/0' }, { key: 'small/', rangeEnd: 'small0', serializable: true }];
  for (const request of [...options.map((option) => ({ ...all, ...option })), ...ranges]) {
    const messages = await client.rangeStream(request);
    const kvs = messages.flatMap((message) => message.kvs ?? []);
    expect({ ...messages.at(-1), kvs }).toEqual({ kvs: [], ...(await client.call('KV/Range', request)) });
    for (const message of messages.slice(0, -1)) expect(Object.keys(message)).toEqual(['kvs']);
    for (const message of messages) expect(JSON.stringify(message).length).toBeLessThan(2 ** 22);
  }
  const refusals: readonly (readonly [object, Reply['error']])[] = [
    [{ ...all, sortOrder: 2 }, '12 RangeStream does not support custom sort orders'],
    [{ ...all, sortOrder: 1, sortTarget: 3 }, '12 RangeStream does not support custom sort orders'],
    [{ ...all, minModRevision: 2 }, '12 RangeStream does not support revision filters'],
    [{ sortOrder: 2 }, '3 etcdserver: key is not provided'],
    [{ ...all, revision: 1000 }, '11 etcdserver: mvcc: required revision is a future revision'],
  ];
  for (const [request, error] of refusals) expect(await client.rangeStream(request)).toEqual([{ error }]);
});
