/** The service test gives an engine's application a virtual clock and seeded randomness. */
import crypto, { randomBytes, randomInt, randomUUID } from 'node:crypto';
import { runInThisContext } from 'node:vm';
import { expect, it } from 'vitest';
import { service } from '../../src/index.js';
import { definitionOf } from '../../src/services/definition.js';
import { Readings, seededService } from '../../src/services/readings.js';
import { searchService, upTo } from '../../src/services/search.js';
import { assertExercised, trialOf } from '../../src/services/trial.js';
import tickets from './tickets.mjs';

const onEngine = (apply, invariants = {}) =>
  seededService(definitionOf(service({ name: 's', init: 0, requests: { go: { apply } }, invariants })));

it('clocks and random sources pass on an engine, and are impure elsewhere', () => {
  const seeded = seededService(definitionOf(tickets));
  expect(trialOf(seeded).verdict).toMatchObject({ _tag: 'Right' });
  expect(searchService(seeded, 1, upTo(300)).finding).toBeUndefined();
  expect(trialOf(definitionOf(tickets)).verdict.left.evidence.message).toContain('is not deterministic');
});

it('a generated request can name a random ID that an earlier one has returned', () => {
  const seeded = seededService(definitionOf(tickets));
  expect(() => assertExercised(seeded)).not.toThrow();
  expect(trialOf(seeded).writers).toContain('close');
});

it('a bug that needs a rare random value is found, and shrinks to its request', () => {
  const rare = onEngine(() => [randomInt(100), 'ok'], { 'never 7': (n) => n !== 7 });
  expect(trialOf(rare).verdict.left).toMatchObject({ rule: 'never 7', evidence: { requests: 'go' } });
});

it('a variable of the module is reported', () => {
  let calls = 0;
  expect(trialOf(onEngine(() => [++calls, 'ok'])).verdict.left.rule).toBe(
    'go depends only on the state, its arguments, the clock and random values',
  );
});

it.each([
  [
    'replaces',
    'if (!pool || at + 16 > pool.length) { pool = Buffer.alloc(256); crypto.randomFillSync(pool); at = 0; }',
  ],
  ['refills', 'pool ??= Buffer.alloc(256); if (at > pool.length - 16) { crypto.getRandomValues(pool); at = 0; }'],
])('a package that %s a pool of random bytes passes, and its IDs differ', (_, fill) => {
  const source = `(crypto) => { let pool, at = 256; return () => { ${fill} return pool.toString('hex', at, at += 16); }; }`;
  const id = runInThisContext(source, { filename: '/app/node_modules/ids/index.js' })(crypto);
  const distinct = { distinct: (ids) => ids === 0 || new Set(ids).size === ids.length };
  const pooled = onEngine((ids) => [[...(ids || []).slice(-4), id(), id()], 'ok'], distinct);
  expect(trialOf(pooled).verdict).toMatchObject({ _tag: 'Right' });
});

it('equal seeds give equal values, and each call others', () => {
  const draw = () => [Date.now(), Math.random(), randomUUID(), randomInt(5, 1e9), randomBytes(8).toString('hex')];
  const readings = new Readings(1, 250);
  const [first, second] = [readings.call(draw), readings.call(draw)];
  expect(readings.again().call(draw)).toEqual(first);
  expect(first[0]).toBe(Date.UTC(2026, 0, 1) + 250);
  expect(first[2]).toMatch(/^[\da-f]{8}-[\da-f]{4}-4[\da-f]{3}-8[\da-f]{3}-[\da-f]{12}$/);
  expect(first.filter((value) => second.includes(value))).toEqual([first[0]]);
});
