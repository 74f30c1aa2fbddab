import { describe, expect, it } from 'vitest';
import { S, service } from '../../src/index.js';
import type { AnyService } from '../../src/services/api.js';
import { definitionOf, execute } from '../../src/services/definition.js';
import { brokenEnsures } from '../../src/services/ensures.js';
import { failureOf } from '../../src/services/script.js';
import { trialOf } from '../../src/services/trial.js';
import type { Violation } from '../../src/spec/check.js';
import { E } from '../../src/spec/prelude.js';

type Counter = { readonly count: number };

const counter = (ensures: unknown = {}, transitions: unknown = {}) =>
  service({
    name: 'counter',
    init: { count: 0 },
    requests: {
      add: {
        args: { step: S.optional(S.int(-3, 3), 1) },
        returns: S.nat,
        apply: ({ count }, { step }) => (count + step < 0 ? { error: 'negative' } : [{ count: count + step }, count]),
        ensures: ensures as never,
      },
    },
    transitions: transitions as never,
  });

const violationOf = (api: AnyService): Violation | undefined => {
  const { verdict } = trialOf(definitionOf(api));
  return E.isLeft(verdict) ? verdict.left : undefined;
};

const broken = (ensures: unknown, step?: number, before: unknown = { count: 0 }): string | undefined => {
  const definition = definitionOf(counter(ensures));
  const request = { tag: 'add', step };
  return brokenEnsures(definition, before, request, execute(definition, before, request));
};

describe('ensures', () => {
  it('may compare a part of the initial state by its identity', () => {
    const api = service({
      name: 'rows',
      init: { row: { count: 0 } },
      requests: {
        get: {
          returns: S.struct({ count: S.nat }),
          read: ({ row }) => row,
          ensures: { same: (before, _, reply, after) => reply === before.row && after === before },
        },
      },
    });
    expect(violationOf(api)).toBeUndefined();
  });

  it('gets both states, the arguments with their defaults, and the reply', () => {
    const calls: unknown[] = [];
    const ensures = { seen: (...args: unknown[]) => calls.push(args) > 0 };
    expect([broken(ensures), broken(ensures, -1)]).toEqual([undefined, undefined]);
    expect(calls).toEqual([
      [{ count: 0 }, { step: 1 }, 0, { count: 1 }],
      [{ count: 0 }, { step: -1 }, { error: 'negative' }, { count: 0 }],
    ]);
  });

  it.each([
    ['returns false', () => false, undefined],
    ['returns nothing', () => undefined, 'the claim returned undefined'],
    ['is asynchronous', () => Promise.reject(new Error('late')), 'the claim returned a promise'],
    ['throws', () => JSON.parse('{'), 'the claim threw SyntaxError'],
    ['writes to the state', (...args: { count: number }[]) => ++args[3].count > 0, 'the claim threw TypeError'],
  ])('is broken if it %s', (_, claim, error) => {
    const ensures = { first: () => true, second: claim };
    expect(broken(ensures)).toBe('second');
    const violation = violationOf(counter(ensures));
    expect(violation?.rule).toBe('add ensures: second');
    expect(violation?.evidence?.error).toEqual(error && expect.stringContaining(error));
  });

  it('does not judge an internal error', () => {
    expect(broken({ never: () => false }, 1, null)).toBeUndefined();
  });

  it('finds a wrong refusal, which no invariant can see', () => {
    const ensures = { 'it never refuses': (_: Counter, __: unknown, reply: unknown) => typeof reply === 'number' };
    expect(violationOf(counter(ensures))).toMatchObject({
      rule: 'add ensures: it never refuses',
      evidence: { requests: expect.stringMatching(/^add -\d$/), reply: expect.stringContaining('negative') },
    });
  });

  it('judges a timer too', () => {
    const definition = definitionOf(
      service({
        name: 'alarm',
        init: 0,
        requests: {
          set: {
            timed: true,
            apply: (rings, _, { schedule }) => {
              schedule('alarm', 5, { tag: 'ring' });
              return [rings, 'ok'];
            },
          },
          ring: {
            apply: (rings) => [rings + 2, 'ok'],
            ensures: { once: (before, _, __, after) => after === before + 1 },
          },
        },
      }),
    );
    const failure = failureOf({ start: definition, latest: definition, steps: [{ request: { tag: 'set' } }, 'timer'] });
    expect(failure?.violation.rule).toBe('ring ensures: once');
  });
});

describe('transitions', () => {
  const rising = { 'the count never falls': (before: Counter, after: Counter) => after.count >= before.count };
  const next = (dropInvariants: readonly string[]) =>
    service({
      name: 'counter',
      init: { count: 0 },
      requests: {},
      upgrade: { from: counter({}, rising), keep: ['add'], dropInvariants, migrate: () => ({ count: 0 }) },
    });

  it('are reported by name, with both states', () => {
    expect(violationOf(counter({}, rising))).toMatchObject({
      rule: 'the count never falls',
      evidence: { before: expect.stringContaining('count'), after: expect.stringContaining('count') },
    });
  });

  it('allow a step that leaves the state equal', () => {
    const changing = { changes: (before: Counter, after: Counter) => after.count !== before.count };
    expect(violationOf(counter({}, changing))).toBeUndefined();
  });

  it('are inherited until a version drops them', () => {
    expect(violationOf(next([]))?.evidence?.advice).toContain('inherited from version 1');
    expect(violationOf(next(['the count never falls']))).toBeUndefined();
  });

  it('do not judge a migration', () => {
    const latest = definitionOf(next([]));
    const steps = [{ request: { tag: 'add', step: 3 } }, { version: latest }];
    expect(failureOf({ start: latest.previous ?? latest, latest, steps })).toBeUndefined();
  });
});

it.each([[() => true], [[() => true]], [{ rule: true }], [null]])('a service refuses %o as its claims', (claims) => {
  expect(() => counter(claims)).toThrow('"ensures" of the request "add" must be an object of named functions');
  expect(() => counter({}, claims)).toThrow('"transitions" of counter must be an object of named functions');
});
