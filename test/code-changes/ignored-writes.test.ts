/** Which ignored writes fail a request, and what finding them costs. */

import { createRequire } from 'node:module';
import { types } from 'node:util';
import { produce } from 'immer';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { OrderedMap, PersistentMap, S, service } from '../../src/index.js';
import { breaksWriteRule } from '../../src/protocol/purity/ignored-writes.js';
import { freeze } from '../../src/protocol/purity/storable.js';
import { serviceApplication } from '../../src/replication/effects/application.js';
import { definitionOf } from '../../src/services/definition.js';

const lodash = createRequire(import.meta.url)('lodash');

/** These are outside strict mode. */
const set = new Function('object', 'n', 'object.n = n; return object');
const total = new Function('items', 'return items.total ?? (items.total = items.reduce((a, b) => a + b, 0))');
const marking = new Function('object', 'object.seen = true; var n = object.n; delete object.seen; return n');

const quietly = () => {
  const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => undefined);
  onTestFinished(() => warn.mockRestore());
  return warn;
};

const frozen = <A>(value: A): A => {
  freeze(value);
  return value;
};

const fails = (state: unknown, run: (s) => unknown): boolean => breaksWriteRule('lost', 'run', [frozen(state)], run);

describe('an ignored write', () => {
  const entries = () => ['a', 'b', 'c'].map((key) => [key, { n: 0, items: [3, 4] }] as const);
  const state = { one: entries()[0][1], map: PersistentMap.of(entries()), sorted: OrderedMap.of(entries()) };

  it.each([
    ['a field', (s, use) => use(s.one)],
    ['a descriptor', (s, use) => use(Object.getOwnPropertyDescriptor(s, 'one').value)],
    ['a view that was frozen', (s, use) => use(Object.freeze(s).one)],
    ['a map', (s, use) => use(s.map.get('b'))],
    ['a derived map', (s, use) => use(s.map.delete('a').get('b'))],
    ['a range', (s, use) => use(s.sorted.entriesFrom('b').next().value[1])],
    ['the values', (s, use) => use([...s.map.values()][1])],
    ['a callback', (s, use) => s.sorted.update('b', (old) => ({ n: use(old) })).get('b').n],
    ['a draft', (s, use) => s.map.withMutations((draft) => draft.set('z', use(draft.get('b')))).get('z')],
    ['code that refuses proxies', (s, use) => use(refuseProxy(s).one)],
  ])('through %s fails only if it changes the result', (_, reach) => {
    quietly();
    const uses = [(item) => set(item, 1) && 0, (item) => total(item.items), marking, (item) => set({ ...item }, 1).n];
    expect(uses.map((use) => fails(state, (s) => [s, reach(s, use)]))).toEqual([true, false, false, false]);
    expect(fails(state, (s) => reach(s, (item) => set(item, 1).n))).toBe(true);
  });

  const refuseProxy = (value) => {
    if (types.isProxy(value)) throw new TypeError('a proxy');
    return value;
  };

  it('gets one verdict, whether or not the entries share an object', () => {
    quietly();
    const shared = { n: 0 };
    const transfer = (s) => [set(s.get('a'), s.get('a').n + 1) && set(s.get('b'), s.get('b').n - 1) && s];
    const drop = (s) => [set(s.get('a'), 1) && s.delete('a')];
    for (const values of [
      [shared, shared],
      [{ n: 0 }, { n: 0 }],
    ]) {
      const map = PersistentMap.of([
        ['a', values[0]],
        ['b', values[1]],
      ]);
      expect([fails(map, transfer), fails(map, drop)]).toEqual([true, false]);
    }
  });

  it("fails in lodash's set and merge, but not in its functions that only read", () => {
    const limits = { ann: { daily: 9, tags: ['a'] } };
    expect(fails(limits, (s) => lodash.set({ ...s }, 'ann.weekly', 5))).toBe(true);
    expect(fails(limits, (s) => lodash.merge(s, { ann: { daily: 5 } }))).toBe(true);
    expect(fails(limits, (s) => lodash.set(lodash.cloneDeep(s), 'ann.daily', 5))).toBe(false);
  });

  it('that is harmless fails only under protocol 5, and warns once', () => {
    const warn = quietly();
    const api = service({
      name: 'basket',
      init: { n: 0, items: [3, 4] },
      requests: {
        sum: { returns: S.nat, read: (s) => total(set(s, 1).items) },
        lose: { apply: (s) => [set(s, 1), 'ok'] },
        delay: {
          args: { n: S.nat },
          timed: true,
          apply: (s, args, { schedule }) => [s, schedule('t', set(args, 5).n, { tag: 'lose' }) ?? 'ok'],
        },
      },
    });
    const app = serviceApplication(api, { id: 1, latest: definitionOf(api), isSloppy: true });
    const replies = (line: string) =>
      [4, 5, 6].map((version) => {
        const value = { ...app.upgraded(app.initial, version), ...(version > 4 && { build: 1 }) };
        return `${Buffer.from(app.apply(value, Buffer.from(line), 0).reply)}`;
      });
    const inPlace = expect.stringContaining('in place');
    expect(replies('sum')).toEqual(['7', inPlace, '7']);
    expect([replies('lose'), replies('delay 1')]).toEqual(Array(2).fill(['"ok"', inPlace, inPlace]));
    expect(warn.mock.calls).toEqual([[expect.stringMatching(/^sum writes/), 'Warning', 'IRONKEEL_IGNORED_WRITE']]);
  });
});

describe('the search for ignored writes reads no other entry', () => {
  let reads = 0;
  const counted = () => ({
    get n() {
      return reads++ * 0;
    },
  });
  const order = { payments: 0, lines: [{ sku: 'a' }], items: [3, 4] };
  const others = ['x', 'y', 'z'].map((key) => [key, counted()] as const);
  const pay = (draft) => void draft.payments++;
  const readsOf = (rule: string, state: unknown, run: (s) => unknown): number => {
    freeze(state);
    reads = 0;
    expect(breaksWriteRule(rule, 'run', [state], run)).toBe(false);
    return reads;
  };
  const orders = PersistentMap.of([['a', order], ...others]);

  it('for immer, which freezes its results', () => {
    const run = (s) => s.set('a', produce(s.get('a'), pay));
    expect(readsOf('lost', orders, run)).toBe(0);
    expect(readsOf('any', orders, run)).toBeGreaterThan(0);
  });

  it('for a cache', () => {
    quietly();
    expect(readsOf('lost', orders, (s) => [s, total(s.get('a').items)])).toBe(0);
  });
});
