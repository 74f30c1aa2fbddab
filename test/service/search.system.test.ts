/** The search of a service's own logic finds what the fixed trial misses. */

import { expect, it } from 'vitest';
import jobs from '../../examples/jobs/jobs-v2.js';
import { thrown } from '../../src/host/main-loop.js';
import { PersistentMap, S, service } from '../../src/index.js';
import type { AnyService } from '../../src/services/api.js';
import { definitionOf } from '../../src/services/definition.js';
import { searchService, upTo } from '../../src/services/search.js';
import { trialOf } from '../../src/services/trial.js';
import { E } from '../../src/spec/prelude.js';
import { BrokenRule } from '../../src/spec/stop-node.js';
import { violationHeadline } from '../../src/tools/status/violation-words.js';
import { serviceCase } from '../../src/vitest/service-case.js';
import { sized } from '../campaign-size.js';

const search = (api: AnyService, requests = 200_000, seed = 1) =>
  searchService(definitionOf(api), seed, upTo(requests));

const name = S.text(16);

const room = service({
  name: 'room',
  init: PersistentMap.empty<string, true>(),
  requests: {
    enter: { args: { name }, apply: (s, { name }) => (s.size > 40 ? { error: 'full' } : [s.set(name, true), 'ok']) },
    leave: { args: { name }, apply: (s, { name }) => [s.delete(name), 'ok'] },
  },
  invariants: { 'it holds 40': (s) => s.size <= 40 },
});

const meter = service({
  name: 'meter',
  init: 0,
  requests: { add: { args: { amount: S.nat }, apply: (sum, { amount }) => [sum + amount, 'ok'] } },
  invariants: { 'the sum is exact': (sum) => Number.isSafeInteger(sum) },
});

const seat = service({
  name: 'seat',
  init: { sold: 0, guest: null as string | null },
  requests: {
    book: {
      args: { name },
      apply: (s, { name }) => (s.guest ? { error: 'taken' } : [{ sold: s.sold + 1, guest: name }, 'ok']),
    },
  },
  invariants: { 'it is sold once': ({ sold }) => sold <= 1 },
});

const lease = service({
  name: 'lease',
  init: { untilMs: 0, isShared: false },
  requests: {
    take: {
      timed: true,
      apply: (s, _, { nowMs, schedule }) => {
        if (nowMs < s.untilMs) return { error: 'held' };
        schedule('lease', 77_777, { tag: 'expire' });
        return [{ untilMs: nowMs + 77_777, isShared: nowMs === s.untilMs }, 'ok'];
      },
    },
    expire: { apply: (s) => [s, 'ok'] },
  },
  invariants: { 'leases do not overlap': ({ isShared }) => !isShared },
});

it.each([
  ['it holds 40', room, 41],
  ['the sum is exact', meter, 2],
  ['it is sold once', seat, 2],
  ['leases do not overlap', lease, 2],
] as const)('the rule "%s" is broken by the shortest sequence, which its seed repeats', (rule, api, length) => {
  expect(E.isRight(trialOf(definitionOf(api)).verdict)).toBe(true);
  const { finding } = search(api);
  expect(finding?.violation.rule).toBe(rule);
  expect(String(finding?.violation.evidence.requests).split('; ')).toHaveLength(length);
  if (length === 2) expect(search(api, undefined, finding?.seed).finding?.seed).toBe(finding?.seed);
});

it('a service with timers and versions passes', () => {
  const { finding, doubt, accepted } = search(jobs, sized(3000, 500_000));
  expect([finding, doubt]).toEqual([undefined, undefined]);
  expect(accepted.size).toBeGreaterThan(3);
});

it('a state that explodes ends its sequence', () => {
  const big = service({ name: 'big', init: 'x', requests: { double: { apply: (text) => [text + text, 'ok'] } } });
  const { counts, finding } = search(big, 2000);
  expect([finding, counts.cutShort]).toEqual([undefined, 2]);
});

it('a request that does not end stops the search', () => {
  const apply = (sum: number, { times }: { readonly times: number }): [number, 'ok'] => {
    let next = sum;
    for (let i = 0; i < times; i++) next = (next + 1) % 7;
    return [next, 'ok'];
  };
  const slow = service({ name: 'slow', init: 0, requests: { turn: { args: { times: S.nat }, apply } } });
  expect(search(slow).doubt).toMatch(/stopped at "turn \d+"/);
});

it("the suite and the simulator lead with the user's rule", () => {
  expect(serviceCase(definitionOf(meter), 1, 20_000).run).toThrow(
    /^the rule "the sum is exact" is broken.*\n {2}requests: add/,
  );
  const broken = new BrokenRule({ code: 'INVARIANT', rule: 'small', evidence: {} });
  expect(violationHeadline(thrown(broken))).toMatch(/^the rule "small"/);
  expect(violationHeadline(thrown(new Error('a step failed', { cause: broken })))).toMatch(/^the rule "small"/);
  // A user's exception that only has the same words is no broken rule.
  expect(violationHeadline(thrown(new Error(broken.message)))).not.toMatch(/^the rule "small"/);
});
