/** Small cases of the memory budget on real nodes. `resident.campaign.test.ts` has the whole mix. */
import { once } from 'node:events';
import { connect as connectHttp2 } from 'node:http2';
import { describe, expect, it, onTestFinished } from 'vitest';
import { sized } from '../campaign-size.js';
import { connect, gatewaysForTest, portOf } from '../etcd/processes.js';
import { PipelinedClient } from '../redis/pipelined-client.js';
import { page } from './pressure.js';
import { expectHealthy, patiently, startStore } from './processes.js';
import { asIn512MiB, expectWithin512MiB, peakMebibytes } from './resident.js';

/** Makes many calls on one connection and reads nothing. Returns whether that connection is closed. */
const stall = async (port: number, method: string, body: Buffer, ends: boolean): Promise<() => boolean> => {
  const session = connectHttp2(`http://127.0.0.1:${port}`, { maxSessionMemory: 4096 }).on('error', () => undefined);
  onTestFinished(() => session.destroy());
  await once(session, 'remoteSettings');
  const headers = { ':method': 'POST', ':path': `/etcdserverpb.${method}`, 'content-type': 'application/grpc' };
  for (let i = 0; i < 300; i++) {
    const stream = session.request(headers).on('error', () => undefined);
    if (ends) stream.end(body);
    else stream.write(body);
  }
  return () => session.closed || session.destroyed;
};

const framed = (...message: readonly number[]): Buffer => Buffer.of(0, 0, 0, 0, message.length, ...message);
const keyField = [0x0a, 4, ...Buffer.from('page')];

describe.runIf(process.platform === 'linux')('a node with the budget of a 512 MiB container', () => {
  it('closes stalled Redis clients, and serves the others', async () => {
    const kinds = ['unread replies', 'queued transactions'] as const;
    await expectWithin512MiB({ system: 'ironrsm', nodes: 1, seed: 1, isFull: false, kinds });
  });

  it("serves requests above its clients' part while it has memory to spare", async () => {
    const { nodes } = await startStore({ system: 'ironkv', nodes: 1, execArgv: asIn512MiB });
    const open = (): PipelinedClient => {
      const opened = new PipelinedClient(nodes[0]?.respPort ?? 0);
      onTestFinished(() => opened.close());
      return opened;
    };
    const client = open();
    await expect.poll(() => client.ask('SET', 'page', page), patiently).toBe('+OK');
    const hoard =
      'local t, s = {}, string.rep("x", 1e5) for i = 1, 400 do t[i] = s .. i end for i = 1, 2e7 do end return #t';
    expect(await Promise.all([client, open()].map((one) => one.ask('EVAL', hoard, '0')))).toEqual([':400', ':400']);
    const [sha] = await client.send([1, 2, 3, 4, 5].map((n) => ['SCRIPT', 'LOAD', `return ${n} --${page}`]));
    expect(await client.ask('EVALSHA', String(sha).slice(1), '0')).toBe(':1');
    const keys = new Array<string>(28).fill('page');
    expect(await client.ask('MGET', ...keys)).toHaveProperty('items.length', keys.length);
    expect(await client.ask('MSET', ...keys.flatMap((key) => [key, page]))).toBe('+OK');
    expectHealthy(nodes);
    expect(Math.max(...nodes.map(peakMebibytes))).toBeLessThan(512);
  });

  it('closes stalled etcd clients, and makes busy ones wait', async ({ annotate }) => {
    const node = (await gatewaysForTest({ nodes: 1, execArgv: asIn512MiB })).node('r1');
    const port = portOf(node);
    const client = await connect(port);
    const many = <A>(make: () => A): A[] => Array.from({ length: sized(60, 400) }, make);
    const watchers = many(() => client.stream());
    await Promise.all(watchers.map((stream) => stream.ask({ createRequest: { key: 'page' } })));
    await client.call('KV/Put', { key: 'page', value: page });
    await expect.poll(() => watchers.every(({ events }) => events.length === 1), patiently).toBe(true);

    const failing = { compare: [{ key: 'page', version: 9 }], success: [{ requestPut: { key: 'page', value: page } }] };
    const [reads, writes] = await Promise.all([
      Promise.all(many(async () => (await client.call('KV/Range', { key: 'page' })).kvs?.[0]?.value?.length)),
      Promise.all(Array.from({ length: 60 }, async () => (await client.call('KV/Txn', failing)).error)),
    ]);
    expect([new Set(reads), new Set(writes)]).toEqual([new Set([page.length]), new Set([undefined])]);

    const watchFromRevision1 = framed(0x0a, 8, ...keyField, 0x18, 1);
    const unfinished = Buffer.concat([Buffer.of(0, 0, 0x10, 0, 0), Buffer.from(page)]);
    await stall(port, 'KV/Range', framed(...keyField), true);
    await stall(port, 'Watch/Watch', watchFromRevision1, false);
    await expect.poll(await stall(port, 'KV/Put', unfinished, false), patiently).toBe(true);
    await client.call('KV/Put', { key: 'page', value: 'short' });
    await expect.poll(() => watchers.every(({ events }) => events.length === 2), patiently).toBe(true);
    expect((await client.call('KV/Range', { key: 'page', revision: 2 })).kvs?.[0]?.value).toHaveLength(page.length);
    expectHealthy([node]);
    expect(peakMebibytes(node)).toBeLessThan(512);
    await annotate(`peak: ${peakMebibytes(node)} MiB`);
  });
});
