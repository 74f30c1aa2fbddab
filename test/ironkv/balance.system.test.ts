/** The planner of `rebalance` and of removals, judged by the keys themselves, which no plan sees. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { carryOut } from '../../systems/ironkv/client/balance/carry-out.js';
import { freeOf, type Move, roomOf, sumOf } from '../../systems/ironkv/client/balance/owners.js';
import { planFor } from '../../systems/ironkv/client/balance/plan.js';
import { tagPrefixOf } from '../../systems/ironkv/shared/tags.js';
import { sized } from '../campaign-size.js';
import { SizeModel } from './size-model.js';

const runs = { seed: 7, numRuns: sized(25, 500) };
const quota = 2 ** 20;
const ascending = (i: number): string => `k${String(i).padStart(6, '0')}`;
const scattered = (i: number): string => `k${(Math.imul(i, 0x9e3779b1) >>> 0).toString(16)}`;
const keysOf = (count: number, keyOf: (i: number) => string): string[] =>
  Array.from({ length: count }, (_, i) => keyOf(i));

const modelOf = (limits: readonly number[], keys: readonly string[]): SizeModel => {
  const model = new SizeModel(limits);
  for (const key of keys) model.set(key, 1000);
  return model;
};

const shapes = fc.noBias(
  fc.record({
    weights: fc.array(fc.integer({ min: 2, max: 5 }), { minLength: 2, maxLength: 6 }),
    percent: fc.integer({ min: 1, max: 90 }),
    tags: fc.integer({ min: 1, max: 20 }),
    taggedTenths: fc.integer({ min: 0, max: 10 }),
    hotFrom: fc.integer({ min: 0, max: 550 }),
    hotKeys: fc.integer({ min: 1, max: 300 }),
  }),
);

type Shape = typeof shapes extends fc.Arbitrary<infer A> ? A : never;

const clusterOf = ({ weights, percent, tags, taggedTenths, hotFrom, hotKeys }: Shape) => {
  const keys = keysOf(600, (i) => (i % 10 < taggedTenths ? `k${i % tags}{t}:${i}` : scattered(i))).sort();
  const unit = (600 * 1274 * 100) / percent / sumOf(weights, Number);
  const hot = keys.slice(hotFrom, hotFrom + hotKeys);
  const model = modelOf(
    weights.map((weight) => Math.round(weight * unit)),
    keys,
  );
  return { model, keys, asked: keysOf(1500, (i) => hot[i % hot.length] as string) };
};

/** Rebalances under a steady load until a plan is empty, and returns the moves. */
const settle = (model: SizeModel, asked: readonly string[] = [], mustBeSteady = false): readonly Move[] => {
  const made: Move[] = [];
  for (let round = 0; round < 20; round++) {
    const { moves } = planFor(model.owners(), { observations: [model.observe(asked)], mustBeSteady });
    if (moves.length === 0) return made;
    for (const move of moves) {
      if (move.reason === 'load') expect(model.apply(move)).toBeLessThanOrEqual(move.bytes);
      else expect(model.apply(move)).toBe(move.bytes);
    }
    made.push(...moves);
  }
  throw new Error('rebalancing does not end');
};

const expectSafe = (model: SizeModel, keys: readonly string[], fillMax = 0.8): void => {
  expect(model.peakFill).toBeLessThanOrEqual(fillMax);
  expect(keys.filter((key) => model.hostOf(key) !== model.hostOf(key.replace(/(?<=\}).*/, '')))).toEqual([]);
};

describe('rebalancing', () => {
  it('ends, fills no recipient above 80%, and splits no tag', async () => {
    await fc.assert(
      fc.property(shapes, fc.boolean(), (shape, mustBeSteady) => {
        const { model, keys, asked } = clusterOf(shape);
        settle(model, asked, mustBeSteady);
        expectSafe(model, keys);
      }),
      runs,
    );
  });

  it('evens out untagged data, and no move by load causes a move by size', async () => {
    await fc.assert(
      fc.property(
        shapes.filter(({ percent }) => percent <= 75),
        (shape) => {
          const { model, asked } = clusterOf({ ...shape, taggedTenths: 0 });
          expect(
            settle(model, asked)
              .map(({ reason }) => reason)
              .join(),
          ).not.toContain('load,size');
          for (const fill of model.fills) expect(Math.abs(100 * fill - shape.percent)).toBeLessThan(10.5);
        },
      ),
      runs,
    );
  });

  it('keeps its bounds when two rebalancers interleave their plans with writes', async () => {
    await fc.assert(
      fc.property(shapes, fc.scheduler(), async (shape, scheduler) => {
        const { model, keys, asked } = clusterOf(shape);
        const movers = model.movers(() => scheduler.schedule(new Promise((resolve) => setImmediate(resolve))));
        const watcher = async (seen: readonly string[]): Promise<void> => {
          for (let round = 0; round < 40; round++) {
            const survey = model.survey();
            const { moves } = planFor(survey.owners, { observations: [model.observe(seen)], mustBeSteady: true });
            if (moves.length === 0) return;
            await carryOut(moves, survey, movers);
          }
          throw new Error('rebalancing does not end');
        };
        const first = watcher(asked);
        for (const key of keys.slice(0, 50)) model.set(key, 0);
        await scheduler.waitFor(Promise.all([first, watcher(asked.slice(100))]));
        expectSafe(model, keys);
      }),
      runs,
    );
  });

  it.for([ascending, scattered])('keeps up with growth by %o in few moves', (keyOf) => {
    const model = new SizeModel([quota, quota, quota, quota]);
    let moves = 0;
    for (let i = 0; i < 2000; i++) {
      model.set(keyOf(i), 1000);
      if (i % 50 === 0) moves += settle(model).length;
      expect(Math.max(...model.fills)).toBeLessThan(0.8);
    }
    expect(moves).toBeLessThan(60);
  });

  it('follows a steady load, but does not chase ascending keys', () => {
    const keys = keysOf(3000, ascending);
    const model = modelOf([100 * quota, 100 * quota, 100 * quota], keys);
    const movesFor = (...periods: readonly string[][]) =>
      planFor(model.owners(), { observations: periods.map((asked) => model.observe(asked)), mustBeSteady: true }).moves;
    expect(movesFor(keys, keys)).toHaveLength(2);
    for (const at of [1400, 1600]) expect(movesFor(keys.slice(0, at), keys.slice(at))).toEqual([]);
  });

  it('does not pass a busy tag back and forth under a noisy load', () => {
    const keys = keysOf(140, (i) => `{${i % 7}}${i}`);
    const model = modelOf([100 * quota, 100 * quota, 100 * quota], keys);
    let random = 1;
    const anyKey = (): string => {
      random = (random * 48_271) % (2 ** 31 - 1);
      return keys[random % keys.length];
    };
    let lateBytes = 0;
    for (let round = 0; round < 100; round++) {
      const observations = [0, 1].map(() => model.observe(keysOf(1000, anyKey)));
      const { moves } = planFor(model.owners(), { observations, mustBeSteady: true });
      const bytes = sumOf(moves, (move) => model.apply(move));
      if (round >= 5) lateBytes += bytes;
    }
    expect(model.tables.map(({ size }) => size).sort()).toEqual([40, 40, 60]);
    expect(lateBytes).toBe(0);
  });

  it('reports data that fits nowhere', () => {
    expect(planFor(modelOf([quota, quota / 8], keysOf(800, ascending)).owners()).shortage).toContain(
      'over 80% of the total quota',
    );
  });

  it('blames no small tag for a lack of room', () => {
    const keys = keysOf(750, (i) => `{${i % 20}}${i}`);
    expect(planFor(modelOf([quota], keys).owners()).oversized).toEqual([]);
  });

  it('does not empty an owner and then refill it, just to join ranges', () => {
    const model = modelOf([8 * quota, quota], keysOf(1200, ascending));
    const [from, to] = model.owners();
    model.apply({ lo: ascending(300), hi: ascending(900), bytes: 0, from, to, reason: 'size' });
    expect(settle(model).map((move) => move.from.host)).toEqual([1]);
  });

  it('drops a plan whose range has outgrown its recipient', async () => {
    const model = modelOf([4 * quota, quota], keysOf(2000, ascending));
    const survey = model.survey();
    const { moves } = planFor(survey.owners);
    for (let i = 0; i < 400; i++) model.set(`${moves[0].lo}:${i}`, 1000);
    const movers = model.movers(() => Promise.resolve());
    expect(await carryOut(moves, survey, movers)).toMatchObject({ applied: 0, isStale: true });
  });

  it('names a tag or a key that is too large, and moves the keys around it', () => {
    const tagged = modelOf([quota, quota], ['a', 'z', ...keysOf(700, (i) => `user:{7}:${i}`)]);
    expect(planFor(tagged.owners()).oversized).toEqual([expect.stringMatching(/^the tag "user:\{7\}" takes .* on h0/)]);
    settle(tagged);
    expect(tagged.tables.map(({ size }) => size)).toEqual([700, 2]);
    const single = new SizeModel([quota, quota]);
    single.set('video', 900_000);
    expect(planFor(single.owners())).toMatchObject({ moves: [], oversized: [expect.stringContaining('key "video"')] });
  });

  it('finds tags as Redis Cluster does', () => {
    expect(['{a}b', 'x{a}{b}', '{{a}}', '{}{a}', '{a', '}{\n}'].map(tagPrefixOf)).toEqual([
      '{a}',
      'x{a}',
      '{{a}',
      undefined,
      undefined,
      '}{\n}',
    ]);
  });
});

describe('a removal', () => {
  it('empties the owner in one plan, or moves none of its keys', async () => {
    await fc.assert(
      fc.property(shapes, (shape) => {
        const { model, keys } = clusterOf(shape);
        settle(model);
        model.leaver = 0;
        const [leaver, ...others] = model.owners();
        const { moves, shortage } = planFor(model.owners());
        for (const move of moves) model.apply(move);
        expect(model.owners()[0].parts).toEqual(shortage === undefined ? [] : leaver.parts);
        const largest = Math.max(0, ...leaver.parts.map(({ bytes }) => bytes));
        const enough = leaver.usedBytes + others.length * largest;
        expectSafe(model, keys, sumOf(others, roomOf) >= enough ? 0.8 : 1);
        if (shortage !== undefined) expect(sumOf(others, freeOf)).toBeLessThan(enough);
      }),
      runs,
    );
  });

  it('replaces an owner that is over 80% full by an equal one', async () => {
    const model = modelOf([quota, quota], keysOf(750, ascending));
    model.leaver = 0;
    const survey = model.survey();
    await carryOut(
      planFor(survey.owners).moves,
      survey,
      model.movers(() => Promise.resolve()),
    );
    expect(model.tables.map(({ size }) => size)).toEqual([0, 750]);
    expect(model.peakFill).toBeGreaterThan(0.8);
  });

  it('splits a range that fits only on two owners, unless it is one tag', () => {
    const planOf = (keyOf: (i: number) => string) => {
      const model = modelOf([2 * quota, quota, quota], keysOf(1000, keyOf));
      model.leaver = 0;
      return planFor(model.owners());
    };
    expect(planOf(ascending).moves.map(({ to }) => to.host)).toEqual([1, 2]);
    expect(planOf((i) => `{big}${i}`).shortage).toContain('but the tag "{big}" takes');
  });
});
