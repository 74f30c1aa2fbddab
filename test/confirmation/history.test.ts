/** The digest in a service's state tells different results apart, and equal replicas never. */
import * as fc from 'fast-check';
import { describe, expect, it, vi } from 'vitest';
import { OrderedMap, PersistentMap, S, service } from '../../src/index.js';
import { differenceDigest } from '../../src/protocol/maps/difference-digest.js';
import { MapValue } from '../../src/protocol/maps/map-value.js';
import { equalValues } from '../../src/refinement/values/index.js';
import { serviceApplication } from '../../src/replication/effects/application.js';
import { majorityVerdictOn } from '../../src/replication/host/verdict.js';
import { historyCommand, withReply } from '../../src/replication/service/history.js';

const key = fc.constantFrom('a', 'b', 'c', 'toString');
const { value } = fc.letrec((tie) => ({
  value: fc.oneof(
    { maxDepth: 3 },
    fc.constantFrom(0, 1, 1n, '1', 'map', 'true', true, Number.NaN, Uint8Array.of(1), Uint8Array.of()),
    fc.array(tie('value'), { maxLength: 5 }),
    fc.dictionary(key, tie('value'), { noNullPrototype: true }),
    fc.array(fc.tuple(key, tie('value')), { maxLength: 3 }).map((entries) => PersistentMap.of(entries)),
  ),
}));

/** What a checkpoint could give back: no shared structure, another order of fields, and another sign of zero. */
const reloaded = (one: unknown): unknown => {
  if (one instanceof MapValue) return PersistentMap.of([...one].map(([name, item]) => [name, reloaded(item)]));
  if (one instanceof Uint8Array) return one.slice();
  if (Array.isArray(one)) return one.map(reloaded);
  if (typeof one !== 'object') return one === 0 ? -0 : one;
  return Object.fromEntries([
    ['gone', undefined],
    ...Object.entries(one)
      .map(([name, item]) => [name, reloaded(item)])
      .reverse(),
  ]);
};

describe('the digest of a difference', () => {
  it('is equal exactly for equal results, whatever their identity', async () => {
    await fc.assert(
      fc.property(value, value, value, (before, one, other) => {
        const [was, is] = [
          [before, one, before],
          [one, before, other],
        ];
        expect(differenceDigest(reloaded(was), reloaded(is))).toBe(differenceDigest(was, is));
        expect(differenceDigest(before, one) === differenceDigest(before, other)).toBe(equalValues(one, other));
        expect(differenceDigest(before, reloaded(before))).toBe(0);
      }),
      { numRuns: 2000 },
    );
  });

  it('tells apart all small edits of a list', () => {
    const lists = (length: number) =>
      length === 0 ? [[]] : lists(length - 1).flatMap((l) => [0, 1, 2].map((n) => [...l, n]));
    const all = [0, 1, 2, 3, 4, 5].flatMap(lists);
    for (const before of [[], [0, 1, 2, 0], [1, 1, 2, 2, 0]])
      expect(new Set(all.map((after) => differenceDigest(before, after))).size).toBe(all.length);
  });

  it('does not read the entries that stay, or that only move', () => {
    let reads = 0;
    const item = (n: number) => Object.defineProperty({}, 'n', { enumerable: true, get: () => ++reads && n });
    const queue = Array.from({ length: 5000 }, (_, n) => item(n));
    const before = { queue, map: OrderedMap.of(queue.map((one, n) => [`k${n}`, one])) };
    differenceDigest(before, { queue: [...queue.slice(1), item(-1)], map: before.map.set('k7', item(-2)) });
    expect(reads).toBeLessThan(600);
  });

  it('takes the holes of a sparse array for the undefined that a checkpoint makes of them', () => {
    const digest = (row: () => unknown[]) => {
      const grid = [row(), ['o', undefined, undefined], row(), ['k', 'k', 'k'], row()];
      return differenceDigest(grid, [grid[0], ['x', undefined, undefined], ['y', 1, 1], grid[3], grid[4]]);
    };
    expect(digest(() => new Array(3))).toBe(digest(() => [undefined, undefined, undefined]));
  });

  it('compares an item that changed in place with none of its neighbors', () => {
    const seats = () => PersistentMap.of(Array.from({ length: 100 }, (_, seat) => [seat, 'free']));
    const shows = Array.from({ length: 50 }, seats);
    const equals = vi.spyOn(PersistentMap.prototype, 'equals');
    differenceDigest(shows, shows.with(25, shows[25].set(7, 'ann')));
    expect(equals).not.toHaveBeenCalled();
    equals.mockRestore();
  });

  it('never changes, because states store it', () => {
    const after = {
      n: 1.5,
      text: 'é',
      list: [null, true, 2n],
      bytes: Uint8Array.of(1),
      map: PersistentMap.of([[1, 2]]),
    };
    expect(differenceDigest({ n: 1, old: 2 }, after)).toMatchInlineSnapshot(`25512615427492`);
  });
});

describe("a service's history", () => {
  /** The digests after each line, on a machine with these inputs. */
  const digests = (lines: readonly string[], { reply = 1, state = 1, fails = 'one', timer = 1, takes = 9 } = {}) => {
    const fail = () => {
      throw new Error(fails);
    };
    const requests = {
      put: { args: { n: S.int(0, takes) }, returns: S.nat, apply: (s) => [{ ...s, n: s.n + state }, reply] },
      fail: { apply: fail },
      later: { timed: true, apply: (s, _, { schedule }) => [s, schedule('key', 5, { tag: 'ring' }) ?? 'ok'] },
      ring: { apply: (s) => [{ ...s, n: timer }, 'ok'] },
      get: { returns: S.nat, read: () => reply },
    };
    const app = serviceApplication(service({ name: 'sample', init: { n: 0 }, requests }));
    let now = app.command(app.upgraded(app.initial, 7), historyCommand(true), 0);
    return lines.map((line) => {
      now = line === 'tick' ? app.expiry.sweep(now, 100) : app.apply(now, Buffer.from(line), 0).state;
      return app.historyOf(now).digest;
    });
  };
  const firstDifference = (lines: readonly string[], inputs: object) => {
    const [usual, other] = [digests(lines), digests(lines, inputs)];
    return lines.find((_, i) => usual[i] !== other[i]);
  };
  const lines = ['get', 'fail', 'put 5', 'later', 'tick'];

  it.each([
    ['another reply', { reply: 2 }, 'put 5'],
    ['another state', { state: 2 }, 'put 5'],
    ['a refusal of the arguments', { takes: 4 }, 'put 5'],
    ["another timer's result", { timer: 7 }, 'tick'],
    ["nothing for an exception's text", { fails: 'other' }, undefined],
  ])('shows %s', (_, inputs, line) => expect(firstDifference(lines, inputs)).toBe(line));

  it('never changes, because a WAL is replayed to the same states', () => {
    expect(digests(lines)).toMatchInlineSnapshot(`
      [
        3774539414743021,
        255554919694262,
        2303073200036636,
        26348114860778,
        4356466312306779,
      ]
    `);
  });

  it('covers every field that a request changes', () => {
    const later = {
      timed: true,
      apply: (s, _, { schedule }) => [`${s}!`, schedule('key', 5, { tag: 'later' }) ?? 'ok'],
    };
    const app = serviceApplication(service({ name: 'sample', init: '', requests: { later } }));
    const before = app.command(app.upgraded(app.initial, 7), historyCommand(true), 0);
    const after = app.apply(before, Buffer.from('later'), 0).state;
    const changed = Object.keys(after).filter((key) => key !== 'history' && after[key] !== before[key]);
    const digestWith = (key?: string) =>
      withReply(before, key === undefined ? before : { ...before, [key]: after[key] }, 'later', 'ok').history.digest;
    expect(changed.filter((key) => digestWith(key) !== digestWith())).toEqual(changed);
    expect(changed).toContain('timers');
  });

  it('starts from the whole state, unless that is too large to hash in one step', () => {
    const first = (fill: string, length: number) => {
      const app = serviceApplication(
        service({ name: 'sample', init: fill.repeat(length), requests: { get: { returns: S.nat, read: () => 1 } } }),
      );
      return app.historyOf(app.command(app.upgraded(app.initial, 7), historyCommand(true), 0)).digest;
    };
    expect([first('a', 1000) === first('b', 1000), first('a', 2 ** 25) === first('b', 2 ** 25)]).toEqual([false, true]);
  });

  it('keeps a difference after the states have become equal again', () => {
    const equalAtTheEnd = ['put 5', 'ring'];
    expect(digests(equalAtTheEnd).at(-1)).not.toBe(digests(equalAtTheEnd, { state: 2 }).at(-1));
  });
});

it('the periodic comparison stops a replica of such a cluster only for a majority that agrees', () => {
  const verdict = (...digests: readonly number[]) =>
    majorityVerdictOn(
      '0',
      { replicas: ['0', '1', '2'], quorum: 2 },
      new Map(digests.map((digest, i) => [`${i}`, digest])),
    );
  expect([verdict(1, 2, 2), verdict(1, 2, 3), verdict(1, 2), verdict(1, 1, 2)]).toEqual([
    2,
    undefined,
    undefined,
    undefined,
  ]);
});
