/** What the service test does with callers, events, error codes and internal requests. */
import { expect, it } from 'vitest';
import { workloadOf } from '../../src/define/clients/service-clients.js';
import { S, service } from '../../src/index.js';
import { Random } from '../../src/platform/random.js';
import { definitionOf } from '../../src/services/definition.js';
import { seededService } from '../../src/services/readings.js';
import { searchDoubt, searchService, upTo } from '../../src/services/search.js';
import { trialOf } from '../../src/services/trial.js';

const onEngine = (requests, rest = {}) =>
  seededService(definitionOf(service({ name: 's', init: 0, requests, invariants: { zero: (n) => n === 0 }, ...rest })));

const findings = (definition) =>
  [trialOf(definition).verdict.left, searchService(definition, 1, upTo(1000)).finding?.violation].map(
    (violation) => violation?.evidence,
  );

it.each([
  ['go', (n, _, { caller }) => [caller === null ? 1 : n, 'ok']],
  ['go (by treasurer)', (n, _, { caller }) => [caller === 'treasurer' ? 1 : n, 'ok']],
  ['go', (_n, _, _context) => [1, 'ok']],
])('a bug is found with the caller that it needs: %s', (requests, apply) => {
  expect(findings(onEngine({ go: { apply } }))).toMatchObject([{ requests }, { requests }]);
});

it('a bug that needs two callers is found', () => {
  const go = { apply: (names, _, { caller }) => [caller === null ? names : [...new Set([...names, caller])], 'ok'] };
  const definition = onEngine({ go }, { init: [], invariants: { single: (names) => names.length < 2 } });
  for (const { requests } of findings(definition)) expect(requests).toMatch(/^go \(by (\w+)\); go \(by (?!\1\))\w+\)$/);
});

it('outside an engine, the caller is always null', () => {
  const go = { apply: (n, _, { caller }) => [caller === null ? n : 1, 'ok'] };
  const plain = definitionOf(service({ name: 's', init: 0, requests: { go }, invariants: { zero: (n) => n === 0 } }));
  expect(findings(plain)).toEqual([undefined, undefined]);
});

const args = { n: S.int(1, 5) };
const events = { seen: S.int(1, 2) };

it.each([
  ['the event "seen" must be', (state, { n }, { emit }) => [state, emit('seen', n) ?? 'ok']],
  ['the details of "high" of go must be', (_, { n }) => ({ error: 'no', code: 'high', details: { n } })],
])('a value beyond its type is found: %s', (words, apply) => {
  const definition = onEngine({ go: { args, errors: { high: { n: events.seen } }, apply } }, { events });
  for (const { error } of findings(definition)) expect(error).toContain(words);
});

it('a request that only emits has taken effect', () => {
  const definition = onEngine({ go: { args, apply: (n, _, { emit }) => [n, emit('seen', 1) ?? 'ok'] } }, { events });
  expect(searchDoubt(definition, searchService(definition, 1, upTo(100)))).toBeUndefined();
});

const expiring = (expire) =>
  onEngine({
    hold: { timed: true, apply: (n, _, { schedule }) => [n, schedule('k', 5, { tag: 'expire', n: 4 }) ?? 'ok'] },
    expire: { internal: true, args, apply: expire },
  });

it('an internal request is reached only by timers, which have no caller', () => {
  const definition = expiring((state, { n }, { caller }) => [n === 4 && caller === null ? state : 1, 'ok']);
  expect(findings(definition)).toEqual([undefined, undefined]);
  const random = new Random(1);
  const workload = workloadOf(definition)(random, true);
  expect(new Set(Array.from({ length: 50 }, () => workload.next(random)))).toEqual(new Set(['hold']));
  for (const { requests } of findings(expiring(() => [1, 'ok']))) expect(requests).toMatch(/; expire 4 \(timer at/);
});
