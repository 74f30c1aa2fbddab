/** The service search tries the constants of a service's code. */
import { expect, it } from 'vitest';
import { PersistentMap, S, service } from '../../src/index.js';
import { constantsOf } from '../../src/services/code-constants.js';
import { definitionOf } from '../../src/services/definition.js';
import { errorLengthMax } from '../../src/services/language.js';
import { searchService, upTo } from '../../src/services/search.js';

const limits = { daily: 5 * 5_000, unused: 4242 };
const codes = new Set([429, 'teapot']);
const prices = PersistentMap.of([['gold', 77]]);
const isFree = (amount: number): boolean => amount >= limits.daily;

it('finds literals, captured values, tables, helpers and imports, by request', () => {
  const { byRequest, all } = constantsOf(
    definitionOf(
      service({
        name: 'shop',
        init: 0,
        requests: {
          pay: { apply: (sum) => (isFree(sum) ? { error: 'free' } : [sum - 24 * 60 + 0x10 + 2 ** 9, 'ok']) },
          look: {
            returns: S.boolean,
            read(sum) {
              return codes.has(sum) || prices.has(`tier-${sum}`) || sum === errorLengthMax || sum === -1.5;
            },
          },
        },
        invariants: { small: (sum) => sum < 31_337 },
      }),
    ),
  );
  expect(byRequest.get('pay')?.numbers).toEqual(expect.arrayContaining([25_000, 1440, 16, 512]));
  expect(byRequest.get('pay')?.numbers).not.toContain(429);
  expect(byRequest.get('look')?.numbers).toEqual(expect.arrayContaining([429, 77, 1024, -1.5]));
  expect(byRequest.get('look')?.texts).toEqual(expect.arrayContaining(['teapot', 'gold', 'tier-']));
  expect(all.numbers).toContain(31_337);
  expect(all.numbers).not.toContain(4242);
  expect(all.texts).not.toContain('free');
});

it('reads code that names the prototype of a map', () => {
  const read = (sum: number) => Object.getPrototypeOf(prices) === PersistentMap.prototype && sum === 4711;
  const api = service({ name: 'shop', init: 0, requests: { look: { returns: S.boolean, read } } });
  expect(constantsOf(definitionOf(api)).all.numbers).toContain(4711);
});

const threshold = 25_000;

it.each([
  ['a number', S.nat, (value: number) => value === threshold],
  ['the number above', S.nat, (value: number) => value > threshold && value - 2 < threshold],
  ['the number below', S.nat, (value: number) => value + 1 === threshold],
  ['a fraction', S.float, (value: number) => value === 0.075],
  ['a text', S.text(32), (value: string) => value === 'root@example'],
  ['a prefix', S.text(32), (value: string) => value.startsWith('tmp/') && value !== 'tmp/'],
  ['the length of a text', S.text(500), (value: string) => value.length === 141],
  ['the length of a list', S.list(S.boolean, 500), (value: boolean[]) => value.length === 101],
  ['a field', S.struct({ code: S.nat }), ({ code }: { code: number }) => code === 5031],
])('finds a bug that needs %s', (_, value, isBad) => {
  const api = service({
    name: 'trap',
    init: false,
    requests: { put: { args: { value }, apply: (_, args) => [isBad(args.value as never), 'ok'] } },
    invariants: { 'it is never bad': (bad) => !bad },
  });
  expect(searchService(definitionOf(api), 1, upTo(30_000)).finding?.violation.rule).toBe('it is never bad');
});

it('finds a bug that needs a time between two requests', () => {
  const api = service({
    name: 'window',
    init: { lastMs: 0, isBad: false },
    requests: {
      hit: {
        timed: true,
        apply: ({ lastMs }, _, { nowMs }) => [{ lastMs: nowMs, isBad: nowMs - lastMs === 45_000 }, 'ok'],
      },
    },
    invariants: { 'it is never bad': ({ isBad }) => !isBad },
  });
  expect(searchService(definitionOf(api), 1, upTo(30_000)).finding?.violation.rule).toBe('it is never bad');
});
