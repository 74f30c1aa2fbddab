/** A library client and an administrator, while a tag moves in pieces. */
import { expect, onTestFinished, test } from 'vitest';
import type { EndPoint } from '../../src/spec/endpoint.js';
import { E } from '../../src/spec/prelude.js';
import { commandFailure } from '../../systems/ironkv/client/outcome.js';
import { openClientTransport } from '../../systems/ironkv/client/port.js';
import { pagesUntil } from '../../systems/ironkv/client/status.js';
import { bytes } from './host-cluster.js';
import { LoopbackCluster } from './loopback-cluster.js';

const patiently = { timeout: 30_000, interval: 10 };
const keys = Array.from({ length: 8 }, (_, i) => `{t}${i}`);
const set = (key: string) => ({ tag: 'set', key, value: 'w', when: 'always' }) as const;
const both = [set('{t}0'), set('{t}7')] as const;

/** A cluster whose second host has received the first key of the tag. */
const moving = async (delegateRestMs: number) => {
  const cluster = await LoopbackCluster.start(2, { delegateKeysMax: 1, delegateRestMs });
  onTestFinished(() => cluster.stop());
  const client = await cluster.client();
  for (const key of keys) await client.set(key, 'v');
  const administrator = await cluster.administrator();
  const recipient = cluster.configuration.hosts[1] as EndPoint;
  await administrator.shard({ lo: bytes('{t}'), hi: null, recipient }, 1);
  await expect.poll(() => cluster.hostAt(1).table.size, patiently).toBeGreaterThan(0);
  return { cluster, client, administrator, recipient };
};

test('a transaction waits for its moving tag', async () => {
  const { cluster, client } = await moving(200);
  expect(await client.all(both, { timeoutMs: 30_000 })).toEqual(E.right(true));
  expect(cluster.hostAt(1).table.size).toBe(keys.length);
});

test('a transaction gives up at its timeout or for a later ordered request, and a take-back joins the tag', async () => {
  const { cluster, client, administrator, recipient } = await moving(2000);
  const stillMoving = E.left({ error: 'KEYS_APART', isMoving: true });
  expect(await client.all(both, { timeoutMs: 1000 })).toMatchObject(stillMoving);
  const ordered = client.another({ ordered: true });
  onTestFinished(() => ordered.close());
  const [early] = await Promise.all([ordered.all(both, { timeoutMs: 30_000 }), ordered.set('{t}7', 'later')]);
  expect(early).toMatchObject(stillMoving);
  expect(await administrator.takeBack(recipient)).toBe(1);
  await expect.poll(() => cluster.hostAt(0).table.size, patiently).toBe(keys.length);
  expect(await client.all(both, { timeoutMs: 30_000 })).toEqual(E.right(true));
}, 60_000);

test.each([1, 64])('a split tag fails, and only its owners need to answer (%i ranges a page)', async (perPage) => {
  const cluster = await LoopbackCluster.start(3, { rangesPerStatusMax: perPage });
  onTestFinished(() => cluster.stop());
  const [first, recipient] = cluster.configuration.hosts as [EndPoint, EndPoint];
  await (await cluster.administrator()).shard({ lo: bytes('{t}3'), hi: bytes('{t}5'), recipient }, 30_000);
  const client = await cluster.client();
  const apart = [set('{t}0'), set('{t}4')] as const;
  expect(await client.all(apart, { timeoutMs: 30_000 })).toEqual(E.left(commandFailure('KEYS_APART')));
  await cluster.started[2]?.node.close();
  const opened = await openClientTransport(cluster.options);
  if (E.isLeft(opened)) throw new Error(opened.left);
  onTestFinished(() => opened.right.close());
  const forever = { from: bytes('{t}'), timeoutMs: 2 ** 30 };
  expect((await pagesUntil(opened.right, [first], forever, (pages) => pages.has(recipient))).has(recipient)).toBe(true);
});
