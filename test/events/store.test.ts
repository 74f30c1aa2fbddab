/** The rules for a service's events, cursors and idempotency keys, on one node's evaluator. */
import * as fc from 'fast-check';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { S } from '../../src/network/codec/fields.js';
import { bytesOfValue } from '../../src/protocol/values/footprint.js';
import { serviceApplication } from '../../src/replication/effects/application.js';
import { noEvents } from '../../src/replication/effects/event-log.js';
import { noReplies } from '../../src/replication/effects/kept-replies.js';
import { ServiceRunner } from '../../src/replication/effects/service-runner.js';
import { permitsOperation } from '../../src/replication/key-limits.js';
import { attributed, decodeOperation, encodeOperation } from '../../src/replication/shared/service-operations.js';
import { service } from '../../src/services/service.js';
import { requests, Shop, shopWith } from './shop.js';

const quota = 100_000;
const key = (idempotencyKey: string, caller?: string) => ({ idempotencyKey, caller });
const client = (name: string | null) => ({ name, isTrusted: false, isAdministrator: false });
const ids = (events) => events.map(({ id }) => id);
const nextVersion = (from, more = {}) =>
  service({
    name: 'shop',
    init: from.init,
    upgrade: { from, migrate: (s) => s, keep: ['announce'] },
    requests: { buy: { ...requests.buy, args: { ...requests.buy.args, gift: S.optional(S.boolean, false) } } },
    ...more,
  });

afterEach(() => vi.restoreAllMocks());

describe('an event', () => {
  it('exists exactly if its request or timer has committed', async () => {
    const shop = new Shop();
    for (const count of [2, 13, 4000]) await shop.call('buy', { count });
    await shop.call('later');
    shop.node.advance(100);
    expect(await shop.events()).toEqual([
      { id: 1, name: 'sold', value: { order: 1, count: 2 } },
      { id: 2, name: 'sold', value: { order: 2, count: 1 } },
    ]);
    expect([ids(await shop.events(1)), await shop.events(2), await shop.events(3)]).toEqual([[2], [], 'EventsGone']);
  });

  it('stays until its retention has passed after the last consumer', async () => {
    const shop = new Shop({ consumers: ['mail', 'books'], retention: { eventsMs: 2400 } });
    for (const count of [1, 2, 3]) await shop.call('buy', { count });
    await shop.move(3);
    shop.node.advance(10_000);
    await shop.move(2, 'books');
    shop.node.advance(2399);
    expect(ids(await shop.events())).toEqual([1, 2, 3]);
    shop.node.advance(400);
    expect([ids(await shop.events()), ids(await shop.events(2))]).toEqual([[3], [3]]);
    expect([await shop.events(1), await shop.events(0)]).toEqual(['EventsGone', 'EventsGone']);
  });

  it('is held by a stuck consumer, which the refusal and the status name', async () => {
    const shop = new Shop({ consumers: ['mail', 'books'] }, quota);
    const { count, error } = await shop.fill(async (i) => {
      await shop.move(i, 'books');
      return shop.call('announce', { text: 'x'.repeat(500) });
    });
    expect(error).toMatchObject({ tag: 'QuotaFull', known: 'not executed' });
    expect(error.message).toContain(`"mail" has not passed ${count} events`);
    expect(shop.node.store.usedBytes).toBeLessThanOrEqual(quota);
    expect(shop.node.advance(5000).service.status.consumers).toMatchObject([
      { name: 'books', lag: 0, lagMs: 0 },
      { name: 'mail', cursor: 0, lag: count, lagMs: 5000 },
    ]);
    expect(await shop.move(count)).toEqual({ cursor: count, lastId: count, lag: 0 });
    expect(await shop.call('announce', { text: 'x'.repeat(500) })).toBe('ok');
    expect((await shop.events())[0].id).toBe(2);
  });

  it('does not keep a full store from shrinking, nor does a key', async () => {
    const shop = new Shop({}, quota);
    await shop.fill((i) => shop.call('put', { key: `${i}`.padEnd(99) }));
    expect(await shop.call('remove', { key: '0'.padEnd(99) }, key('k'))).toBe('ok');
  });

  it('is unchanged by a migration', async () => {
    const shop = new Shop();
    await shop.call('buy', { count: 2 });
    const before = await shop.events();
    shop.deploy(nextVersion(shop.api, { events: { sold: S.nat } }));
    expect([shop.node.store.version, await shop.events()]).toEqual([2, before]);
  });

  it('gets a new ID after each restore, and a discarded ID is gone', async () => {
    const shop = new Shop();
    const restore = async (backup, dateMs: number) => {
      vi.spyOn(ServiceRunner.prototype, 'dateMs').mockReturnValue(dateMs);
      shop.node.change(() => serviceApplication(shop.api).restoredService(backup).right);
      shop.deploy();
      expect([await shop.events(2), (await shop.move(2)).tag]).toEqual(['EventsGone', 'EventsGone']);
      for (const count of [1, 1]) await shop.call('buy', { count });
      expect([await shop.events(2), (await shop.move(2)).tag]).toEqual(['EventsGone', 'EventsGone']);
      return ids(await shop.events(1));
    };
    await shop.call('buy', { count: 1 });
    const backup = shop.node.store;
    await shop.call('buy', { count: 1 });
    expect(await restore(backup, 1.8e12)).toEqual([1.8e15, 1.8e15 + 1]);
    expect(await restore(backup, 1.8e12 + 1)).toEqual([1.8e15 + 1000, 1.8e15 + 1001]);
    expect(await shop.events(1.8e15)).toBe('EventsGone');
    for (const wrongDate of [0, 1e13]) expect(await restore(backup, wrongDate)).toEqual([1e9 + 1, 1e9 + 2]);
  });
});

describe('a consumer', () => {
  it('moves only forward, and not beyond the last event', async () => {
    const shop = new Shop();
    for (const count of [1, 2]) await shop.call('buy', { count });
    expect(await shop.move(3)).toMatchObject({ tag: 'Refused', message: expect.stringContaining('last event is 2') });
    expect([await shop.move(1), await shop.move(0)]).toEqual(Array(2).fill({ cursor: 1, lastId: 2, lag: 1 }));
    expect([(await shop.move(1, 'post')).tag, (await shop.move(-1)).tag]).toEqual(['NoConsumer', 'BadArgument']);
  });

  it('is dropped only by a version or an administrator', async () => {
    const shop = new Shop();
    const consumers = () => shop.node.service.status.consumers?.map(({ name, cursor }) => `${name} ${cursor}`);
    await shop.call('buy', { count: 1 });
    shop.deploy(shopWith({ consumers: ['books'] }));
    expect(consumers()).toEqual(['books 1', 'mail 0']);
    shop.deploy(nextVersion(shop.api));
    expect(consumers()).toEqual(['books 1']);
    shop.node.sender = client('ann');
    expect((await shop.client.dropConsumer('books')).left.message).toMatch(/^NOPERM/);
    shop.node.sender = { ...client('root'), isAdministrator: true };
    await shop.client.dropConsumer('books');
    expect(consumers()).toBeUndefined();
  });

  it('must be named by a limited credential, also to read events', () => {
    const { api, node } = new Shop({ consumers: ['mail', 'books'] });
    const operations = [
      { tag: 'events', after: null, limit: 1 },
      { tag: 'lastEvent' },
      { tag: 'cursor', name: 'mail' },
      { tag: 'move', name: 'mail', id: 0, worker: null, leaseMs: 0 },
      { tag: 'cursor', name: 'buy' },
      { tag: 'call', key: 'k', caller: null, request: Buffer.from('buy 1') },
      { tag: 'call', key: null, caller: 'ann', request: Buffer.from('me') },
    ];
    const row = (limit) =>
      operations.map((one) =>
        Number(permitsOperation(serviceApplication(api), node.store, encodeOperation(one), limit)),
      );
    const limits = ['read', 'backup', ['buy', 'events'], ['mail'], ['books']];
    expect(limits.map((limit) => row(limit).join(''))).toEqual(['0000001', '0000000', '0000010', '1111000', '1100000']);
    expect(() => shopWith({ consumers: ['buy'] })).toThrow('both a request and a consumer');
  });
});

describe('an idempotency key', () => {
  it('executes once for each caller, across leaders and versions', async () => {
    const shop = new Shop();
    const buy = (options, count = 1) => shop.call('buy', { count }, options);
    expect([await buy(key('k')), await buy(key('k', 'ann')), await buy(key('k'))]).toEqual([1, 2, 1]);
    shop.deploy(nextVersion(shop.api));
    expect([await buy(key('k', 'ann')), ids(await shop.events())]).toEqual([2, [1, 2]]);
    expect(await buy(key('k'), 2)).toMatchObject({ tag: 'KeyReused', known: 'not executed' });
    expect((await shop.call('announce', { text: '' }, key('k'))).tag).toBe('KeyReused');
    for (const bad of ['', 'x'.repeat(256), '\ud800', 7]) expect((await buy(key(bad))).tag).toBe('BadArgument');
  });

  it('keeps a refusal, but no failure', async () => {
    const shop = new Shop();
    const refused = await shop.call('buy', { count: 4000 }, key('a'));
    expect(refused).toMatchObject({ tag: 'Refused', code: 'short', details: { left: 1000 } });
    await shop.call('restock');
    expect(await shop.call('buy', { count: 4000 }, key('a'))).toEqual(refused);
    expect((await shop.call('buy', { count: 13 }, key('b'))).tag).toBe('Failed');
    expect(await shop.call('buy', { count: 1 }, key('b'))).toBe(1);
  });

  it('gets a quarter of the quota, and is forgotten only after its retention', async () => {
    const shop = new Shop({ retention: { keysMs: 5000 } }, quota);
    const { count, error } = await shop.fill((i) => shop.call('restock', {}, key(`${i}`)));
    expect(error).toMatchObject({
      tag: 'QuotaFull',
      message: expect.stringMatching(/idempotency keys.*retention.keysMs/),
    });
    expect(shop.node.store.keys.bytes / quota).toBeCloseTo(0.25, 2);
    expect(shop.node.advance(1).service.status.idempotencyKeys).toEqual({
      count,
      bytes: shop.node.store.keys.bytes,
      bytesMax: quota / 4,
    });
    await shop.fill((i) => shop.call('put', { key: `${i}`.padEnd(99) }));
    shop.node.advance(4998);
    expect([await shop.call('restock', {}, key('0')), shop.node.store.state.stock]).toEqual([
      'ok',
      1000 + 5000 * count,
    ]);
    expect(shop.node.advance(1200).store.keys).toMatchObject({ bytes: 0, replies: { size: 0 } });
    expect(await shop.call('restock', {}, key(`${count}`))).toBe('ok');
  });
});

it('only a member can name a caller', async () => {
  const shop = new Shop();
  const callerFor = (sender) => {
    shop.node.sender = sender;
    return shop.call('me', {}, { caller: 'root' });
  };
  expect([await callerFor(client('ann')), await callerFor(client(null))]).toEqual(['ann', null]);
  expect(await callerFor({ ...client(null), isTrusted: true })).toBe('root');
  shop.node.sender = undefined;
  expect(shop.node.send('buy 1')).toBeUndefined();
});

it('what events and keys are charged is their footprint, and stays within the quota', async () => {
  const text = fc.string({ unit: 'grapheme', maxLength: 300, size: 'max' });
  const step = fc.tuple(fc.constantFrom('announce', 'put', 'remove', 'move', 'wait'), text, fc.option(fc.nat(9)));
  const run = async (steps): Promise<void> => {
    const shop = new Shop({ retention: { eventsMs: 500, keysMs: 500 } }, 8000);
    for (const [tag, text, n] of steps) {
      if (tag === 'wait') shop.node.advance(200 * n);
      else if (tag === 'move') await shop.move(Math.max(0, shop.node.store.events.lastId - n));
      else await shop.call(tag, tag === 'announce' ? { text } : { key: text }, n === null ? {} : key(`${n}`));
      const { state, timers, events, keys = noReplies, usedBytes } = shop.node.store;
      const ofEvents = bytesOfValue(events.entries) - bytesOfValue(noEvents.entries);
      expect([ofEvents, bytesOfValue(keys) - bytesOfValue(noReplies)]).toEqual([
        events.emittedBytes - events.droppedBytes,
        keys.bytes,
      ]);
      expect(bytesOfValue(state) + bytesOfValue(timers) + ofEvents + keys.bytes).toBeLessThanOrEqual(
        Math.max(8000, usedBytes),
      );
      expect([usedBytes <= 9000, events.droppedId <= events.consumers.get('mail').cursor]).toEqual([true, true]);
    }
  };
  await fc.assert(fc.asyncProperty(fc.array(step, { maxLength: 60, size: 'max' }), run), { seed: 1, numRuns: 25 });
});

it('a malformed operation is an unknown request', async () => {
  const { node } = new Shop();
  for (const line of [
    '@',
    '@null',
    '@{"tag":"events"}',
    '@{"tag":"move","name":"mail","id":-1}',
    '@{"tag":"call"}\nbuy 1',
  ])
    expect(node.send(line).error, line).toMatch(/^shop has no request/);
  const calls = fc.record({
    tag: fc.constant('call'),
    key: fc.string(),
    caller: fc.option(fc.string({ unit: 'grapheme' })),
  });
  await fc.assert(
    fc.property(calls, fc.uint8Array(), (head, bytes) => {
      const call = { ...head, request: Buffer.from(bytes) };
      expect(decodeOperation(encodeOperation(call))).toEqual(call);
    }),
    { seed: 1 },
  );
  expect(() => shopWith({ retention: { keysMs: 0 } })).toThrow('"retention" of shop');
});

it('a client cannot name a caller by nesting one operation in another', async () => {
  const heads = fc.record({ key: fc.option(fc.constant('k')), caller: fc.option(fc.constant('admin')) });
  const nest = (request, head) =>
    Buffer.concat([Buffer.from(`@${JSON.stringify({ tag: 'call', ...head })}\n`), request]);
  await fc.assert(
    fc.property(fc.array(heads, { maxLength: 3 }), fc.constantFrom(null, 'ann'), (nested, name) => {
      const sender = { name, isTrusted: false, isAdministrator: false };
      const watched = attributed(nested.reduce(nest, Buffer.from('me')), sender);
      expect(decodeOperation(watched)).toMatchObject({ tag: 'call', caller: name });
    }),
    { seed: 1 },
  );
});
