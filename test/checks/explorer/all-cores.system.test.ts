/** A long search that goes on with more threads. Threads load JavaScript, so this looks at the built package. */
import { utimesSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { describe, expect, it } from 'vitest';
import type { Exploration, ExploreOptions } from '../../../src/checks/explorer/index.js';
import { loadModel } from '../../../src/checks/explorer/worker-protocol.js';
import { directoryWith } from '../../tla/specs.js';

const built = new URL('../../../dist/src/checks/explorer/all-cores.js', import.meta.url).href;
const { exploreOnAllCores } = (await import(built)) as typeof import('../../../src/checks/explorer/all-cores.js');

/**
 * A grid in five dimensions, whose states are instances of a class. Once 12,000 states are known, the main thread
 * crawls until another thread has expanded a state, so that the result does not depend on how fast threads start.
 */
const grid = `
import { existsSync, writeFileSync } from 'node:fs';
import { isMainThread } from 'node:worker_threads';
const joined = new URL('./joined', import.meta.url);
const sleeper = new Int32Array(new SharedArrayBuffer(4));
const error = { _tag: 'Left', left: { code: 'EVALUATION_ERROR', rule: 'no value', evidence: {} } };
class Point {
  constructor(digits) { this.digits = digits; }
  get sum() { return this.digits.reduce((a, b) => a + b); }
}
export const grid = (flaw, waits) => {
  if (flaw === 'main thread only' && !isMainThread) throw new Error('no');
  const numbers = new Map();
  let [seen, isAlone] = [0, waits];
  const pace = () => {
    if (!isMainThread && flaw === 'memory') throw new RangeError('Invalid array length');
    if (isMainThread && isAlone && seen > 12_000) {
      isAlone = !existsSync(joined);
      Atomics.wait(sleeper, 0, 0, 5);
    }
  };
  let expansions = 0;
  return {
    name: 'grid',
    init: () => [new Point([0, 0, 0, 0, 0])],
    actions: () => {
      // The first expansions of a thread only compare its model with the main thread's.
      if (!isMainThread && expansions++ === (flaw === 'numbering' ? 0 : 40)) writeFileSync(joined, '');
      if (isMainThread || expansions > 40) pace();
      return [0, 1, 2, 3, 4];
    },
    next: ({ digits }, i) => (digits[i] < 7 ? new Point(digits.with(i, digits[i] + 1)) : undefined),
    key: ({ digits }) => {
      const text = digits.join();
      if (flaw === 'numbering' && !numbers.has(text)) numbers.set(text, numbers.size);
      return flaw === 'numbering' ? numbers.get(text) : text;
    },
    finerThanKey: [],
    properties: [
      { kind: 'always', name: 'counted', holds: () => ++seen > 0 },
      { kind: 'always', name: 'low', holds: (p) => !flaw.startsWith('violation') || p.sum < 24 || p.digits[0] !== 3 },
      { kind: 'always', name: 'defined', holds: (p) => flaw !== 'violation and error' || p.sum < 24 || p.digits[0] > 0 || error },
    ],
  };
};
`;

const searched = async (flaw: string, threads: number, waits = threads > 1, options: ExploreOptions = {}) => {
  const path = join(directoryWith({ 'grid.mjs': grid }), 'grid.mjs');
  if (flaw !== 'edited') utimesSync(path, 0, 0);
  const source = { module: pathToFileURL(path).href, name: 'grid', args: [flaw, waits] };
  // The clock jumps once, so that the search counts as long, and a violation never as overdue.
  let readings = 0;
  const nowMs = (): number => (readings++ === 0 ? 0 : 2_000);
  return exploreOnAllCores(await loadModel(source), source, threads, { stepMsMax: 60_000, nowMs, ...options });
};

const countsOf = ({ generated, distinct, depth, ends, complete, fault }: Exploration) => ({
  generated,
  distinct,
  depth,
  ends,
  complete,
  fault,
});

const whole = { generated: 143_361, distinct: 8 ** 5, depth: 35, ends: 1, complete: true, fault: undefined };

describe('a long search', { timeout: 120_000 }, () => {
  it('has the counts of one thread, and its states keep their class', async () => {
    const [one, two] = [await searched('none', 1), await searched('none', 2)];
    expect([countsOf(one), one.workers]).toEqual([whole, 1]);
    expect([countsOf(two), two.workers]).toEqual([whole, 2]);
  });

  it('finds the violation with a shortest trace', async () => {
    const { found, stopped, workers, depth } = await searched('violation', 2);
    expect(depth).toBe((await searched('violation', 1)).depth);
    expect([found.map(({ rule, trace }) => [rule, trace.length]), stopped, workers]).toEqual([
      [['low', 25]],
      'violation',
      2,
    ]);
  });

  it('has the verdict of one thread if a level has both a violation and an error', async () => {
    const { found, workers } = await searched('violation and error', 2);
    expect([found.map(({ rule }) => rule), workers]).toEqual([['low'], 1]);
  });

  it('reports what it has covered if another thread runs out of memory', async () => {
    const { stopped, complete, distinct, workers } = await searched('memory', 2);
    expect([stopped, complete, workers]).toEqual(['memory', false, 2]);
    expect(distinct).toBeGreaterThan(12_000);
  });

  it('is repeated on one thread if the threads have different keys for a state', async () => {
    const result = await searched('numbering', 2);
    expect([countsOf(result), result.workers]).toEqual([whole, 1]);
  });

  it.each(['main thread only', 'edited'])('goes on alone if no thread can load the model: %s', async (flaw) => {
    let pauses = 0;
    const signal = {
      // Each look at the signal leaves the thread time to fail.
      get aborted(): boolean {
        if (pauses++ < 30) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 40);
        return false;
      },
    } as AbortSignal;
    const result = await searched(flaw, 2, false, { signal });
    expect([countsOf(result), result.workers]).toEqual([whole, 1]);
  });

  it('stays on one thread, and stops exactly, with a limit on the states', async () => {
    const [one, two] = [
      await searched('none', 1, false, { statesMax: 20_000 }),
      await searched('none', 2, false, { statesMax: 20_000 }),
    ];
    expect([countsOf(two), two.workers]).toEqual([countsOf(one), 1]);
  });
});
