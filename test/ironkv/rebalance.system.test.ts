/** Plans of moves from what hosts observed, judged by the load that keys really have, which no plan knows. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  averagedRanges,
  middleCut,
  type PlanOptions,
  planDefaults,
  planMoves,
  type RangeLoad,
} from '../../systems/ironkv/client/client.js';
import { campaignOnly, sized } from '../campaign-size.js';
import { bytes } from './host-cluster.js';
import { hotKey, LoadModel, uniform } from './load-model.js';

const range = (
  lo: string,
  hi: string | null,
  host: number,
  requests: number,
  cuts: Readonly<Record<string, number>> = {},
): RangeLoad => ({
  lo: bytes(lo),
  hi: hi === null ? null : bytes(hi),
  host,
  requests,
  keys: 10,
  cuts: Object.entries(cuts).map(([key, below]) => ({ key: bytes(key), below })),
});

const two = [0, 1];
const three = [0, 1, 2];
const four = [0, 1, 2, 3];

/** What each of `hosts` has to do once the moves are made, as far as the plan knows. */
const totalsAfter = (
  ranges: readonly RangeLoad[],
  hosts: readonly number[],
  options: PlanOptions = planDefaults,
): readonly number[] => {
  const totals = hosts.map(() => 0);
  for (const { host, requests } of ranges) totals[host] = (totals[host] ?? 0) + requests;
  for (const { from, to, requests } of planMoves(ranges, hosts, options)) {
    totals[from] = (totals[from] ?? 0) - requests;
    totals[to] = (totals[to] ?? 0) + requests;
  }
  return totals;
};

describe('a plan to rebalance', () => {
  it('splits a hot range at the point that halves its load', () => {
    const plan = planMoves([range('', null, 0, 1000, { g: 250, m: 480, t: 750 })], two);
    expect(plan).toEqual([{ lo: bytes(''), hi: bytes('m'), from: 0, to: 1, requests: 480, isPart: true }]);
  });

  it('gives the lower part to the owner of the range below, and the upper part to the owner of the range above', () => {
    const ranges = [range('', 'b', 1, 10), range('b', null, 0, 1000, { m: 500 })];
    expect(planMoves(ranges, two)).toMatchObject([{ lo: bytes('b'), hi: bytes('m'), from: 0, to: 1 }]);
    const others = [range('', 'x', 0, 1000, { m: 500 }), range('x', null, 1, 10)];
    expect(planMoves(others, two)).toMatchObject([{ lo: bytes('m'), hi: bytes('x'), from: 0, to: 1 }]);
  });

  it('moves a whole range if that helps', () => {
    const ranges = [range('', 'b', 0, 500, { a: 250 }), range('b', 'c', 1, 0), range('c', null, 0, 500, { m: 250 })];
    expect(planMoves(ranges, two)).toMatchObject([{ lo: bytes(''), hi: bytes('b'), to: 1, isPart: false }]);
  });

  it('spreads one hot host over several', () => {
    const ranges = [0, 1, 2, 3, 4, 5, 6, 7].map((n) => range(`${n}`, n === 7 ? null : `${n + 1}`, 0, 100));
    expect(totalsAfter(ranges, four)).toEqual([200, 200, 200, 200]);
  });

  it('ignores balanced load, near-idle load, possible noise, and a single hot key', () => {
    expect(planMoves([range('', 'm', 0, 510, { g: 250 }), range('m', null, 1, 490)], two)).toEqual([]);
    expect(planMoves([range('', null, 0, 99, { m: 50 })], two)).toEqual([]);
    // A quarter more than the mean, of so few requests.
    expect(planMoves([range('', 'm', 0, 75, { g: 10 }), range('m', null, 1, 45)], two)).toEqual([]);
    expect(planMoves([range('', null, 0, 5000)], three)).toEqual([]);
    expect(planMoves([range('', null, 0, 5000, { m: 2500 })], [0])).toEqual([]);
  });

  it('moves the keys around a hot key, but not the hot key', () => {
    const plan = planMoves([range('', null, 0, 1000, { h: 50, i: 950 })], two);
    expect(plan).toMatchObject([
      { lo: bytes(''), hi: bytes('h'), requests: 50 },
      { lo: bytes('i'), hi: null, requests: 50 },
    ]);
  });

  it('spreads several busy keys, though each has more than the mean', () => {
    expect(planMoves([range('', null, 0, 1000, { b: 500 })], three)).toMatchObject([{ requests: 500, from: 0 }]);
  });

  it('relieves the second busiest host if the busiest cannot be relieved', () => {
    const ranges = [range('', 'm', 0, 900), range('m', null, 1, 500, { t: 250 })];
    expect(planMoves(ranges, three)).toMatchObject([{ from: 1, to: 2, requests: 250, isPart: true }]);
  });

  it('ignores hosts without load data', () => {
    const ranges = [range('', 'm', 0, 900, { g: 450 }), range('m', null, 1, 500, { t: 250 })];
    expect(planMoves(ranges, [0, 2])).toMatchObject([{ from: 0, to: 2, requests: 450 }]);
  });

  it("averages a range's load and split points over the observations with the same bounds", () => {
    const observations = [
      [range('', null, 0, 900)],
      [range('', 'm', 0, 100, { g: 40 }), range('m', null, 1, 50)],
      [range('', 'm', 0, 200, { h: 90 }), range('m', null, 1, 50)],
    ];
    expect(averagedRanges(observations)).toEqual([range('', 'm', 0, 150, { h: 67.5 }), range('m', null, 1, 50)]);
  });

  it('shows the split point nearest to the middle', () => {
    expect(middleCut(100, range('', null, 0, 100, { a: 10, b: 45, c: 90 }).cuts)).toEqual({
      key: bytes('b'),
      below: 45,
    });
    expect(middleCut(100, [])).toBeUndefined();
  });
});

/** Plans and moves for `rounds` rounds; what each host really has to do at the start and after each of them. */
const rounds = (model: LoadModel, count: number): readonly { totals: readonly number[]; moves: number }[] => {
  const seen = [{ totals: model.totals(), moves: 0 }];
  for (let round = 0; round < count; round++) {
    const plan = planMoves(model.observed(), model.hosts);
    for (const move of plan) model.make(move);
    seen.push({ totals: model.totals(), moves: plan.length });
  }
  return seen;
};

/** Nobody gets busier than the busiest was. Estimates are off by a few hundredths. */
const neverWorse = (seen: readonly { totals: readonly number[]; moves: number }[]): void => {
  for (const [i, { totals }] of seen.entries()) {
    const before = seen[i - 1];
    if (before !== undefined) expect(Math.max(...totals)).toBeLessThanOrEqual(Math.max(...before.totals) * 1.02);
  }
};

/** And moves end. */
const settles = (seen: readonly { totals: readonly number[]; moves: number }[]): void => {
  neverWorse(seen);
  expect(seen.slice(-5).map(({ moves }) => moves)).toEqual([0, 0, 0, 0, 0]);
};

describe('repeated rebalancing under a steady load', () => {
  it.each([
    [0.9, 2],
    [0.9, 3],
    [0.6, 2],
    [0.6, 3],
    [0.55, 2],
    [0.34, 3],
    [0.3, 5],
  ])('does not move a key with %d of all requests, with %d hosts', (share, hosts) => {
    const model = new LoadModel(hotKey(share), hosts, 1500);
    const seen = rounds(model, 20);
    settles(seen);
    expect(model.ownerOf('k050')).toBe(0);
    // What lay around it is away, but for what fits beside it.
    const others = seen.at(-1)?.totals.slice(1) ?? [];
    expect(seen.at(-1)?.totals[0]).toBeLessThan(Math.max(share + 0.07, 1.25 / hosts));
    expect(Math.max(...others)).toBeLessThan(Math.max((1.3 * (1 - share)) / (hosts - 1), 1.25 / hosts));
  });

  it('gives a key with half of all requests a host of its own, once', () => {
    const model = new LoadModel(hotKey(0.5), 2, 1500);
    const seen = rounds(model, 20);
    settles(seen);
    for (const total of seen.at(-1)?.totals ?? []) expect(Math.abs(total - 0.5)).toBeLessThan(0.1);
  });

  it.each([3, ...campaignOnly(2, 5, 8)])(
    'brings a uniform load to within a quarter of the mean, with %d hosts',
    (hosts) => {
      const model = new LoadModel(uniform, hosts, 5000);
      const seen = rounds(model, 12);
      settles(seen);
      for (const total of seen.at(-1)?.totals ?? []) expect(Math.abs(total * hosts - 1)).toBeLessThan(0.25);
      expect(seen.reduce((sum, { moves }) => sum + moves, 0)).toBeLessThanOrEqual(2 * hosts);
    },
  );

  it('does not move for noise, however long it watches', () => {
    const model = new LoadModel(uniform, 3, 300);
    const first = rounds(model, 10).reduce((sum, { moves }) => sum + moves, 0);
    const later = rounds(model, 100).reduce((sum, { moves }) => sum + moves, 0);
    expect([first > 0, later]).toEqual([true, 0]);
  });

  it.each(['even', 'random'] as const)(
    'converges for any weights and initial placement, with requests %s',
    async (draw) => {
      const weights = fc.array(fc.oneof(fc.constant(0), fc.integer({ min: 1, max: 100 }), fc.constant(2000)), {
        minLength: 2,
        maxLength: 60,
      });
      const owned = fc.array(fc.nat(4), { maxLength: 8 });
      await fc.assert(
        fc.property(weights, fc.integer({ min: 2, max: 5 }), owned, (drawn, hosts, owners) => {
          fc.pre(drawn.some((weight) => weight > 0));
          const name = (n: number): string => `k${String(n).padStart(3, '0')}`;
          const model = new LoadModel(
            drawn.map((weight, n) => ({ key: name(n), weight })),
            ...([hosts, 2000, draw] as const),
          );
          for (const [n, owner] of owners.entries()) model.give(name(n * 7), null, owner % hosts);
          const seen = rounds(model, 20);
          if (draw === 'even') settles(seen);
          else {
            // Chance may show a host to be too busy late that was nearly so all the time.
            neverWorse(seen);
            expect(seen.slice(10).reduce((sum, { moves }) => sum + moves, 0)).toBeLessThanOrEqual(hosts);
          }
        }),
        { numRuns: sized(12, 60) },
      );
    },
  );
});
