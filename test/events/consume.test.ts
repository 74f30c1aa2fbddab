/** Workers of one consumer, and followers of a feed, on virtual time. */
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { timedOut } from '../../src/client/failure.js';
import { consume, feedKey, readEvents } from '../../src/cluster/connect/events.js';
import { EventFeed } from '../../src/replication/client/event-feed.js';
import { encodeOperation } from '../../src/replication/shared/service-operations.js';
import { E } from '../../src/spec/prelude.js';
import { keptBytes } from '../kept-bytes.js';
import { Shop } from './shop.js';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

class World extends Shop {
  readonly #watches = new Set();

  /** A process's connection. While it `isCut`, its calls time out. */
  connect() {
    const link = { isCut: false, requests: 0, [feedKey]: async () => feed };
    const request = async (operation) => {
      link.requests++;
      if (!link.isCut) return this.requester.request(operation);
      await new Promise((resolve) => setTimeout(resolve, 500));
      return E.left(timedOut(500, true));
    };
    const add = (watch) => {
      this.#watches.add(watch);
      return () => this.#watches.delete(watch);
    };
    const feed = new EventFeed({ reader: { request }, watches: { add }, isRefused: () => false });
    return link;
  }

  work(handler = (_event, _context) => undefined, options = {}) {
    const link = this.connect();
    const stop = new AbortController();
    const seen = [];
    const errors = [];
    const handle = (event, context) => {
      seen.push(event.id);
      return handler(event, context);
    };
    const all = { leaseMs: 2000, signal: stop.signal, onError: (error) => errors.push(error.message), ...options };
    return { link, seen, errors, stop, ended: consume(link, 'mail', handle, all) };
  }

  async sell(count: number): Promise<void> {
    for (let i = 0; i < count; i++) await this.call('buy', { count: 1 });
    for (const { onReply } of this.#watches) onReply(Buffer.from(String(this.node.store.events.lastId)));
    await this.pass(50);
  }

  async pass(ms: number): Promise<void> {
    for (let left = ms; left > 0; left -= 50) {
      await vi.advanceTimersByTimeAsync(50);
      this.node.advance(50);
    }
  }

  get cursor(): number {
    return this.node.store.events.consumers.get('mail').cursor;
  }
}

const failsOn =
  (bad: number) =>
  ({ id }) => {
    if (id === bad) throw new Error('no');
  };

it('one worker is active, and another takes over when it is cut off or stops', async () => {
  const world = new World();
  const first = world.work();
  await world.pass(50);
  const second = world.work();
  await world.sell(2);
  await world.pass(5000);
  expect([first.seen, second.seen, world.cursor]).toEqual([[1, 2], [], 2]);

  first.link.isCut = true;
  await world.sell(1);
  await world.pass(1000);
  expect(second.seen).toEqual([]);
  await world.pass(2000);
  first.link.isCut = false;
  await world.sell(1);
  await world.pass(1000);
  expect([first.seen, second.seen, first.errors.length]).toEqual([[1, 2], [3, 4], 1]);

  second.stop.abort();
  await second.ended;
  await world.sell(1);
  await world.pass(500);
  expect([first.seen, world.cursor]).toEqual([[1, 2, 5], 5]);
});

it('a slow handler keeps its lease, and is told when it has lost it', async () => {
  const world = new World();
  const slow = world.work((_, { signal }) => new Promise((_, reject) => signal.addEventListener('abort', reject)));
  await world.sell(2);
  const standby = world.work();
  await world.pass(6000);
  expect([slow.seen, standby.seen]).toEqual([[1], []]);
  slow.link.isCut = true;
  await world.pass(3000);
  expect([slow.seen, standby.seen]).toEqual([[1], [1, 2]]);
});

it('an event that keeps failing blocks its consumer with backoff, until an operator moves the cursor', async () => {
  const world = new World();
  const { seen, errors } = world.work(failsOn(2));
  await world.sell(3);
  await world.pass(3200);
  expect([seen, errors.length, world.cursor]).toEqual([[1, 2, 2, 2, 2, 2, 2], 6, 1]);
  await world.move(2);
  await world.pass(600);
  expect([seen.slice(7), world.cursor]).toEqual([[3], 3]);
});

it('a dead letter is passed only once its own handler has succeeded', async () => {
  const world = new World();
  const onDeadLetter = vi.fn().mockRejectedValueOnce(new Error('down'));
  const { seen, errors } = world.work(failsOn(1), { attemptsMax: 2, onDeadLetter });
  await world.sell(2);
  await world.pass(500);
  expect([seen, errors, world.cursor]).toEqual([[1, 1, 1, 2], ['no', 'down'], 2]);
  expect(onDeadLetter).toHaveBeenLastCalledWith(expect.objectContaining({ id: 1, name: 'sold' }), new Error('no'));
});

it('a worker continues from the cursor of a restored cluster', async () => {
  const world = new World();
  const { seen } = world.work();
  await world.sell(1);
  const backup = world.node.store;
  await world.sell(1);
  world.node.change(() => world.node.state.constants.configuration.app.restoredService(backup).right);
  world.deploy();
  await world.sell(1);
  await world.pass(3000);
  expect(seen).toEqual([1, 2, Math.floor(seen[2] / 1000) * 1000]);
  expect([seen[2] > 1e15, world.cursor]).toEqual([true, seen[2]]);
});

it('followers share their reads, and an idle one sends none', async () => {
  const world = new World();
  const link = world.connect();
  const next = Array.from({ length: 50 }, () => readEvents(link, { follow: true }).next());
  await world.pass(100);
  const before = link.requests;
  await world.pass(5000);
  await world.sell(1);
  expect(new Set((await Promise.all(next)).map(({ value }) => value.id))).toEqual(new Set([1]));
  expect(link.requests - before).toBe(1);
});

it('an idle follower keeps no page, and an abandoned one reads none', async () => {
  const world = new World();
  await world.call('announce', { text: 'x'.repeat(60_000) });
  const reply = await world.requester.request(encodeOperation({ tag: 'events', after: null, limit: 1 }));
  let reads = 0;
  const request = async () => ++reads && reply;
  const feed = new EventFeed({ reader: { request }, watches: { add: () => () => 0 }, isRefused: () => false });
  const before = keptBytes();
  const followers = Array.from({ length: 200 }, () => feed.follow(null));
  for (const pages of followers) {
    expect((await pages.next()).value.right.events[0].value.length).toBe(60_000);
    void pages.next();
  }
  await world.pass(50);
  expect((keptBytes() - before) / followers.length).toBeLessThan(20_000);

  const stop = new AbortController();
  const abandoned = Array.from({ length: 100 }, () => feed.follow(null, stop.signal).next());
  stop.abort();
  await Promise.all(abandoned);
  expect(reads).toBe(followers.length);
});

it('a follower that has seen no event yet gets no silent gap', async () => {
  const world = new World({ consumers: [], retention: { eventsMs: 10 } });
  const next = readEvents(world.connect(), { follow: true }).next();
  const refused = expect(next).rejects.toMatchObject({ tag: 'EventsGone' });
  await world.pass(50);
  await world.call('buy', { count: 1 });
  await world.pass(200);
  await world.sell(1);
  await refused;
});

it.each([
  [{ leaseMs: 5 }, 'leaseMs is 5'],
  [{ attemptsMax: 3 }, 'needs onDeadLetter'],
  [{ retries: 3 }, 'no option "retries"'],
])('consume refuses the options %o', (options, words) =>
  expect(consume(new World().connect(), 'mail', () => 0, options)).rejects.toThrow(words),
);
