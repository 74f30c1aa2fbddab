/** The features of a user's service (players.mjs), through the client library. */
import { deepStrictEqual } from 'node:assert/strict';
import { setMaxListeners } from 'node:events';
import type { Connection } from '../../src/cluster/connect/connection.js';
import { watch } from '../../src/index.js';
import { type Feature, range, type Trial } from './measure.js';

/** A client of the service. */
export interface Players extends Connection {
  reset(args: { readonly inMap: number; readonly inArray: number }): Promise<unknown>;
  scoreInMap(args: { readonly id: number }): Promise<unknown>;
  scoreInArray(args: { readonly id: number }): Promise<unknown>;
  score(args: { readonly id: number }): Promise<number>;
  all(): Promise<readonly unknown[]>;
}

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
    await players.reset({ inMap: 0, inArray: 0, [container]: count });
    return { run: (n) => run(players, n, count) };
  },
});

const watched = async (players: Players, count: number): Promise<Trial> => {
  await players.reset({ inMap: count, inArray: 0 });
  const ending = new AbortController();
  setMaxListeners(count, ending.signal);
  const watches = range(count).map((id) => watch(players, 'score', { id }, { signal: ending.signal }));
  await Promise.all(watches.map((scores) => scores.next()));
  return {
    run: (n) => Promise.all([watches[n % count]?.next(), players.scoreInMap({ id: n % count })]),
    end: async () => ending.abort(),
  };
};

/** Each starts from a new state. */
export const serviceFeatures: readonly Feature<Players>[] = [
  onRecords('write to a map', 'inMap', (players, n, count) => players.scoreInMap({ id: n % count })),
  onRecords('write to an array', 'inArray', (players, n, count) => players.scoreInArray({ id: n % count })),
  onRecords('list as a result', 'inArray', async (players, _n, count) =>
    deepStrictEqual((await players.all()).length, count),
  ),
  { name: 'write to a watch', sizes: [20, 1500], unit: 'watches', isInput: false, prepare: watched },
];
