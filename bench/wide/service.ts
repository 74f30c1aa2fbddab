/** The features of a user's service (players.mjs). */
import { deepStrictEqual } from 'node:assert/strict';
import { setMaxListeners } from 'node:events';
import { type Feature, inParts, range, type Trial } from './measure.js';
import type { Players } from './service-clients.js';

const onRecords = (
  name: string,
  container: 'inMap' | 'inArray',
  run: (players: Players, n: number, count: number) => Promise<unknown>,
): Feature<Players> => ({
  name,
  sizes: [700, 14_000],
  unit: 'records',
  isInput: container === 'inArray',
  prepare: async (players, count) => {
    await players.call('reset', { inMap: 0, inArray: 0, [container]: count });
    return { run: (n) => run(players, n, count) };
  },
});

const added = async (players: Players, count: number): Promise<Trial> => ({
  before: () => players.call('reset', { inMap: 0, inArray: 0 }),
  run: () => players.call('reset', { inMap: count, inArray: 0 }),
});

/** A trial whose streams are open until its end. */
const withStreams = async (prepare: (signal: AbortSignal) => Promise<Trial['run']>): Promise<Trial> => {
  const ending = new AbortController();
  setMaxListeners(0, ending.signal);
  return { run: await prepare(ending.signal), end: async () => ending.abort() };
};

const watched = (players: Players, count: number): Promise<Trial> =>
  withStreams(async (signal) => {
    await players.call('reset', { inMap: count, inArray: 0 });
    const watches = range(count).map((id) => players.watch('score', { id }, signal));
    await inParts(count, 100, (ids) => Promise.all(ids.map((id) => watches[id]?.next())));
    return (n) => Promise.all([watches[n % count]?.next(), players.call('scoreInMap', { id: n % count })]);
  });

/** Sets `count` timers, and waits until all have fired. */
const fire = async (players: Players, count: number): Promise<void> => {
  await players.call('arm', { count });
  const ending = new AbortController();
  const due = players.watch('due', {}, ending.signal);
  while ((await due.next()).value > 0);
  ending.abort();
};

const amongPending = async (players: Players, count: number): Promise<Trial> => {
  await players.call('remind', { count });
  return { run: () => fire(players, 1), end: () => players.call('remind', { count: 0 }) };
};

/** Each of the `readers` gets all `events` of one request. */
const followed = (readers: number, events: number, players: Players): Promise<Trial> =>
  withStreams(async (signal) => {
    const lastId = await players.skipEvents();
    await players.call('announce', { count: 1 });
    const feeds = range(readers).map(() => players.follow(lastId, signal));
    await Promise.all(feeds.map((feed) => feed.next()));
    const take = async (feed: AsyncIterator<unknown>): Promise<void> => {
      for (let i = 0; i < events; i++) deepStrictEqual((await feed.next()).done, false);
    };
    return async () => {
      await Promise.all([players.call('announce', { count: events }), ...feeds.map(take)]);
      await players.skipEvents();
    };
  });

/** Each write is sent twice. */
const keyed = async (players: Players, count: number): Promise<Trial> => {
  await players.call('reset', { inMap: count, inArray: 0 });
  const twice = async (id: number, key: string): Promise<void> =>
    deepStrictEqual(await players.call('scoreInMap', { id }, key), await players.call('scoreInMap', { id }, key));
  return { run: (n) => inParts(count, 20, (ids) => Promise.all(ids.map((id) => twice(id, `${n}-${id}`)))) };
};

const ofInput = (name: string, sizes: readonly [number, number], unit: string, prepare: Feature<Players>['prepare']) =>
  ({ name, sizes, unit, isInput: true, prepare }) satisfies Feature<Players>;

/** Each sets the records that it needs. Idempotency keys stay for the rest of the run. */
export const serviceFeatures: readonly Feature<Players>[] = [
  onRecords('write to a map', 'inMap', (players, n, count) => players.call('scoreInMap', { id: n % count })),
  onRecords('read from a map', 'inMap', (players, n, count) => players.call('score', { id: n % count })),
  onRecords('write to an array', 'inArray', (players, n, count) => players.call('scoreInArray', { id: n % count })),
  onRecords('list as a result', 'inArray', async (players, _n, count) =>
    deepStrictEqual(((await players.call('all')) as readonly unknown[]).length, count),
  ),
  ofInput('records in one request', [5000, 100_000], 'records', added),
  { name: 'write to a watch', sizes: [20, 1500], unit: 'watches', isInput: false, prepare: watched },
  { name: 'one timer', sizes: [700, 14_000], unit: 'pending timers', isInput: false, prepare: amongPending },
  ofInput('timers', [150, 3000], 'timers', async (players, count) => ({ run: () => fire(players, count) })),
  ofInput('events to a reader', [300, 6000], 'events', (players, count) => followed(1, count, players)),
  ofInput('one event to readers', [10, 200], 'readers', (players, count) => followed(count, 1, players)),
  ofInput('keyed writes and repeats', [20, 400], 'keys', keyed),
];
