/** Small random services over a map `m`, an array `l` and a number `c`, with an exhaustive search as their oracle. */
import type { Random } from '../../src/platform/random.js';
import { definitionOf } from '../../src/services/definition.js';
import { serviceOf } from './small-services.js';

const values = '[...s.m.values()]';

const changes = [
  'm: s.m.set(k, n)',
  'm: s.m.delete(k)',
  'm: s.m.set(k, n), c: s.c + n',
  'm: s.m.set(k, n), c: s.c + n - (s.m.get(k) ?? 0)',
  'm: s.m.delete(k), c: s.c - (s.m.get(k) ?? 0)',
  'm: s.m.set(k, (s.m.get(k) ?? 0) + 1), c: s.c + 1',
  'm: s.m.set(k, n), l: [...s.l, n]',
  'm: s.m.delete(k), l: s.l.filter((x) => x !== s.m.get(k))',
  'm: s.m.set(k, n), c: Math.max(s.c, n)',
  'm: PersistentMap.of([...s.m.set(k, n)].filter(([, v]) => v >= n))',
  'm: PersistentMap.mapValues(s.m.set(k, n), (v) => Math.min(v, n))',
  'm: s.l.reduce((m, x) => m.set(String(x), n), s.m), l: [...s.l, n]',
  'm: [...s.m].reduce((m, [key, v]) => (v < n ? m.delete(key) : m), s.m.set(k, n))',
  'l: [...s.l, n]',
  'l: [n, ...s.l]',
  'l: s.l.slice(1)',
  'l: s.l.slice(1), c: s.c - (s.l[0] ?? 0)',
  'l: [...s.l, n], c: s.c + n',
  'l: [...s.l, n].slice(-2)',
  'l: [...s.l, n].sort((a, b) => b - a).slice(0, 2)',
  'l: [...s.l, n].reverse()',
  'l: s.l.slice(0, -1)',
  'l: s.l.map((x) => (x === n ? 0 : x))',
  'l: s.l.filter((x) => x > n)',
  'l: [...s.l, n].filter((x, i, all) => all.indexOf(x) === i)',
  `l: ${values}`,
  'c: s.l.find((x) => x > n) ?? 0',
  'c: Math.max(n, ...s.l)',
  'c: total(s.m)',
];

const guards = [
  'true',
  'true',
  '!s.m.has(k)',
  's.m.has(k)',
  `!${values}.includes(n)`,
  '!s.l.includes(n)',
  's.l.every((x) => x < n)',
  's.l.length < 2',
  's.m.size < 2',
  'n > 0',
  'n <= s.c',
  'total(s.m) + n <= 3',
];

const claims = [
  'total(s.m) === s.c',
  'total(s.m) <= s.c',
  'total(s.m) <= 3',
  'sum(s.l) === s.c',
  'sum(s.l) <= s.c',
  'sum(s.l) >= total(s.m)',
  's.c >= 0',
  `new Set(${values}).size === s.m.size`,
  'new Set(s.l).size === s.l.length',
  `${values}.every((v) => v <= s.c)`,
  `${values}.every((v) => s.l.includes(v))`,
  `s.l.every((v) => ${values}.includes(v))`,
  's.l.length <= 2',
  's.m.size <= 2',
  's.m.size <= s.l.length',
  's.l.every((x, i) => i === 0 || s.l[i - 1] < x)',
  `${values}.filter((v) => v === 0).length <= 1`,
  `${values}.every((v) => v > 0) || ${values}.every((v) => v === 0)`,
  `${values}.every((a, i, all) => all.every((b, j) => i === j || a !== b))`,
  `Math.max(0, ...${values}) <= s.c`,
  's.c === 0 || s.l.some((x) => x >= s.c)',
  's.l.length === 0 || s.l.at(-1) >= s.l[0]',
];

export const generatedService = (random: Random): string => {
  const claim = random.pick(claims);
  // A request that touches nothing in the claim would make it trivial.
  const fitting = changes.filter((change) =>
    change.match(/\b[mlc](?=:)/g)?.some((name) => claim.includes(`s.${name}`)),
  );
  const requestOf = (): string =>
    `{ args: { k: S.text(1), n: S.int(0, 3) }, apply: (s, { k, n }) => (${random.pick(guards)} ? [{ ...s, ${random.pick(fitting)} }, 'ok'] : { error: 'no' }) }`;
  const requests = `{ first: ${requestOf()}, second: ${requestOf()} }`;
  return `service({ name: 'small', init: { m: empty, l: [], c: 0 }, requests: ${requests}, invariants: { claim: (s) => ${claim} } })`;
};

interface State {
  readonly m: Iterable<unknown>;
  readonly l: readonly number[];
  readonly c: number;
}

/** Whether some sequence of up to five requests breaks the claim. It stops early if there are many states. */
export const isRefuted = (code: string): boolean => {
  const { init, requests, invariants } = definitionOf(serviceOf(code));
  const calls = [...'abc'].flatMap((k) => [0, 1, 2, 3].map((n) => ({ k, n })));
  const seen = new Set<string>();
  const isNew = ({ m, l, c }: State): boolean => seen.size < seen.add(JSON.stringify([[...m], l, c])).size;
  let level = [init as State];
  for (let depth = 0; depth < 5 && seen.size < 3000; depth++) {
    const results = level.flatMap((s) =>
      [...requests.values()].flatMap(({ apply }) => calls.map((args) => apply(s, args))),
    );
    level = results.flatMap((result) => (Array.isArray(result) ? [result[0] as State] : [])).filter(isNew);
    if (!level.every(invariants.claim)) return true;
  }
  return false;
};
