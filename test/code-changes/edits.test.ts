/** Edits that keep a service's version, on one replica without nodes: changes of shape, invariants and NaN. */

import { describe, expect, it } from 'vitest';
import { OrderedMap, PersistentMap, service } from '../../src/index.js';
import { serviceApplication } from '../../src/replication/effects/application.js';
import { definitionOf } from '../../src/services/definition.js';
import { shapeMistake } from '../../src/services/edit-check.js';
import { lostNumberMistake } from '../../src/services/lost-numbers.js';
import { EvaluatingNode } from '../service/evaluating-node.js';

const mapOf = (fields: object) => PersistentMap.of(Object.entries(fields));

const wallet = (init: unknown, change = (s) => s, more = {}) =>
  service({
    name: 'wallet',
    init,
    requests: {
      change: { apply: (s) => [change(s), 'ok'] },
      later: { timed: true, apply: (s, _, { schedule }) => [s, schedule('t', 0, { tag: 'change' }) ?? 'ok'] },
    },
    ...more,
  });

/** A lone node that runs the first service. `start` deploys one by its number, from 1. */
const replica = (...apis) => {
  let deployments = 0;
  const self = {
    node: undefined,
    start: (id: number) => {
      const build = { id, sinceMs: ++deployments };
      self.node = new EvaluatingNode(apis[id - 1], { from: self.node, build }).advance(500);
      return self;
    },
    send: (line = 'change') => self.node.send(line),
    /** Why the deployed code does not serve, or does not switch to its latest version. */
    obstacle: () => self.node.service.status.obstacle,
  };
  return self.start(1);
};

it('the state says from protocol version 6 on that the exact rules hold', () => {
  const app = serviceApplication(wallet(0));
  const states = [3, 4, 5, 6].map((version) => app.upgraded(app.initial, version));
  expect(states.map((state) => app.serviceCode().activeIn(state).isExact)).toEqual([false, false, false, true]);
  expect(states[2]).toStrictEqual(states[1]);
});

describe('a change of shape', () => {
  const mistake = (was: unknown, now: unknown, live: unknown) =>
    shapeMistake({ init: was }, definitionOf(wallet(now)), live);

  it.each([
    ['a new field', { a: 0 }, { a: 0, b: 0 }, 'the field state.b, which the stored data lacks'],
    ['a new null field', { a: 0 }, { a: 0, b: null }, 'state.b, which the stored data lacks'],
    ['a field with an inherited name', {}, { valueOf: 0 }, 'state.valueOf, which'],
    ['a nested field', { a: { b: 0 } }, { a: { b: 0, c: 0 } }, 'state.a.c, which the stored data lacks'],
    ['a removed field', { a: 0, b: 0 }, { a: 0 }, 'no longer has the field state.b'],
    ['a renamed field', { a: 0 }, { b: 0 }, 'state.b, which the stored data lacks'],
    ['another type', { a: 0 }, { a: 0n }, 'state.a is a bigint in "init", but a number'],
    ['a value for null', { a: null }, { a: 0 }, 'state.a is a number in "init", but null'],
    ['another root', 0, { a: 0 }, 'state is an object in "init", but a number'],
    ['another map', mapOf({}), OrderedMap.empty(), 'an OrderedMap in "init", but a PersistentMap'],
    ['a field of a first entry', mapOf({ x: { a: 0 } }), mapOf({ x: { a: 0, b: 0 } }), 'state.x.b, which'],
    ['a field of a first item', [{ a: 0 }], [{ a: 0, b: 0 }], 'state[0].b, which'],
  ])('is named: %s', (_, was, now, words) => expect(mistake(was, now, was)).toContain(words));

  it.each([
    ['another value', { a: 0 }, { a: 1 }, { a: 5 }],
    ['other first entries', mapOf({ x: 1 }), mapOf({ y: 1 }), mapOf({ x: 1 })],
    ['a field that requests have dropped', { a: 0, b: 0 }, { a: 1, b: 0 }, { a: 0 }],
    ['a field that requests have retyped', { a: { b: 0 } }, { a: { b: 1 } }, { a: 'closed' }],
    ['a field that requests have added', { a: 0 }, { a: 0, b: 0 }, { a: 0, b: 3 }],
    ['the removal of a dropped field', { a: 0, b: 0 }, { a: 0 }, { a: 0 }],
    ['null as the first value', { a: 0 }, { a: null }, { a: 3 }],
  ])('is not %s', (_, was, now, live) => expect(mistake(was, now, live)).toBeUndefined());

  it('is refused, unless it has a version', () => {
    const first = wallet({ a: 0 });
    const versioned = wallet({ a: 0, b: 0 }, undefined, { upgrade: { from: first, migrate: (s) => ({ ...s, b: 0 }) } });
    const node = replica(first, wallet({ a: 0, b: 0 }), versioned);
    expect(node.start(2).obstacle()).toContain('state.b');
    expect([node.start(1).obstacle(), node.start(3).obstacle()]).toEqual([undefined, undefined]);
    expect(node.node.store.state).toEqual({ a: 0, b: 0 });
  });

  it('never prevents a rollback', () => {
    const lazy = wallet({ a: 0 }, (s) => ({ ...s, b: 1 }));
    const node = replica(lazy, wallet({ a: 0, b: 0 }), wallet({ a: 1 }));
    node.send();
    expect(node.start(2).obstacle()).toBeUndefined();
    expect(node.start(3).obstacle()).toContain('no longer has');
    expect(node.start(1).obstacle()).toBeUndefined();
  });
});

describe('an invariant of new code', () => {
  const counting = (invariants: object, more = {}) =>
    wallet({ n: 0 }, ({ n }) => ({ n: n + 1 }), { invariants, ...more });
  const obstacle = (...apis) => {
    const node = replica(...apis);
    node.send();
    return node.start(2).obstacle();
  };
  const isZero = { zero: ({ n }) => n === 0 };

  it('holds back an edit or a version if the stored data breaks it', () => {
    const first = counting({});
    expect(obstacle(first, counting(isZero))).toContain('invariant "zero" does not hold');
    expect(obstacle(first, counting({ deep: (s) => s.a.b }))).toContain('invariant "deep" throws a TypeError');
    expect(obstacle(first, counting({ shown: ({ n }) => ({ secret: n }) }))).not.toContain('secret');
    expect(obstacle(first, counting(isZero, { upgrade: { from: first } }))).toContain('"zero"');
    expect(obstacle(first, counting(isZero, { upgrade: { from: first, migrate: () => ({ n: 0 }) } }))).toBeUndefined();
  });

  it('is inherited by the next version, unless that drops it or declares it again', () => {
    const first = counting({ positive: ({ n }) => n >= 0 });
    const upgrade = { from: first, migrate: () => ({ n: -1 }) };
    expect(obstacle(first, counting({}, { upgrade }))).toContain('"positive" does not hold. It is inherited');
    expect(obstacle(first, counting({ positive: () => true }, { upgrade }))).toBeUndefined();
    const dropping = (...dropInvariants: string[]) => ({ upgrade: { ...upgrade, dropInvariants } });
    expect(obstacle(first, counting({}, dropping('positive')))).toBeUndefined();
    expect(() => counting({}, dropping('positiv'))).toThrow('choose from ["positive"]');
    expect(() => counting({ positive: () => true }, dropping('positive'))).toThrow('both drops and declares');
    const third = counting({}, { upgrade: { ...upgrade, from: counting({}, { upgrade: { from: first } }) } });
    expect(obstacle(first, third)).toContain('inherited from version 2');
  });

  it('holds back neither a repair nor a rollback', () => {
    expect(obstacle(counting(isZero), counting(isZero))).toBeUndefined();
    const node = replica(counting(isZero), counting({})).start(2);
    node.send();
    expect(node.start(1).obstacle()).toBeUndefined();
  });
});

describe('NaN', () => {
  it.each([
    ['a number', { a: 1 }, { a: NaN }, 'state.a'],
    ['the whole state', 1, NaN, 'state'],
    ['a map value', mapOf({ x: 1, y: 1 }), mapOf({ y: NaN, x: NaN }), 'state.x'],
    ['a new field of an old map value', mapOf({ x: { a: 1 } }), mapOf({ x: { a: 1, b: NaN } }), 'state.x.b'],
    ['an item', [1, NaN], [NaN, NaN], 'state[0]'],
    ['an item of a list that grows', [{ a: 1 }], [{ a: NaN }, { a: NaN }], 'state[0].a'],
  ])('is found in %s', (_, before, after, path) =>
    expect(lostNumberMistake('pay', before, after)).toContain(`pay would store NaN in ${path}. `),
  );

  it.each([
    ['was stored before', { a: NaN, b: 1 }, { a: NaN, b: 2 }],
    ['is in a new entry', mapOf({}), mapOf({ x: { mean: NaN } })],
    ['has moved', [1, NaN, 2], [NaN, 2]],
    ['is in an inserted item', [{ mean: 1 }], [{ mean: NaN }, { mean: 1 }]],
  ])('is allowed if it %s', (_, before, after) => expect(lostNumberMistake('pay', before, after)).toBeUndefined());

  const init = mapOf({ ann: { cents: 5 } });
  const visit = (s) => s.set('ann', { ...s.get('ann'), visits: s.get('ann').visits + 1 });
  const [plain, visiting] = [wallet(init), wallet(init, visit)];
  const refused = { error: expect.stringContaining('change would store NaN in state.ann.visits') };

  it('fails a request and a timer after an edit, until a version is declared', () => {
    const node = replica(plain, visiting, wallet(init, visit, { upgrade: { from: visiting } }));
    expect([node.start(2).send(), node.send('later')]).toEqual([refused, 'ok']);
    const { state, timers } = node.node.advance(100).store;
    expect([state, timers.queue.size]).toEqual([init, 1]);
    expect(node.start(3).send()).toBe('ok');
  });

  it('is stored by an unchanged service', () => {
    expect(replica(visiting).start(1).send()).toBe('ok');
  });
});
