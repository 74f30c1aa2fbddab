/** Edits that keep a service's version, on one replica without nodes: changes of shape, invariants and NaN. */

import { describe, expect, it } from 'vitest';
import { E, OrderedMap, PersistentMap, S, service } from '../../src/index.js';
import { serviceApplication } from '../../src/replication/service/application.js';
import { controlOf } from '../../src/replication/service/control.js';
import { definitionOf } from '../../src/services/definition.js';
import { shapeMistake } from '../../src/services/edit-check.js';
import { lostNumberMistake } from '../../src/services/lost-numbers.js';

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

/**
 * A replica at `protocolVersion`. The builds have the IDs 1, 2 and so on, and it has yet to log the first.
 * A service that is listed twice is unchanged code with a new ID.
 */
const replica = (protocolVersion: number, ...apis) => {
  const builds = apis.map((api, i) => ({ id: i + 1, latest: definitionOf(api), isSloppy: false }));
  const self = {
    app: serviceApplication(apis[0]),
    value: undefined,
    start: (id: number) => {
      const { record } = self.app.serviceCode().deployment;
      self.app = serviceApplication(apis[id - 1], builds[id - 1]);
      self.value ??= self.app.upgraded(self.app.initial, protocolVersion);
      const code = self.app.serviceCode();
      code.stored = new Map(builds.map((build) => [build.id, E.right(build)]));
      code.store = {
        formerIds: new Set(
          builds.filter(({ id: other }) => other < id && apis[other - 1] === apis[id - 1]).map((build) => build.id),
        ),
      };
      Object.assign(code.deployment, { record, own: id }).start(code.activeIn(self.value), false);
      return self;
    },
    send: (line = 'change') => {
      const { state, reply } = self.app.apply(self.value, Buffer.from(line), 0);
      self.value = state;
      return JSON.parse(Buffer.from(reply).toString());
    },
    control: () => controlOf(self.app, self.value, 0),
    /** The reasons to refuse the start, and to hold back the switch. */
    objections: () => [self.app.editObjection(self.value), self.control().switchMistake()],
    switch: () => {
      self.value = self.app.command(self.value, self.control().switchInput(), 0);
      return self;
    },
    upgrade: () => {
      self.value = self.app.upgraded(self.value, 6);
      return self;
    },
  };
  return self.start(1);
};

const none = [undefined, undefined];

it('the state says from protocol version 6 on that the exact rules hold', () => {
  const app = serviceApplication(wallet(0));
  const states = [3, 4, 5, 6].map((version) => app.upgraded(app.initial, version));
  expect(states.map((state) => app.serviceCode().activeIn(state).isExact)).toEqual([false, false, false, true]);
  expect(states[2]).toStrictEqual(states[1]);
});

describe('a change of shape', () => {
  const mistake = (was: unknown, now: unknown, live: unknown) =>
    shapeMistake(definitionOf(wallet(was)), definitionOf(wallet(now)), live);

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

  it.each([5, 6])('is refused at the start and at the switch under protocol %i, unless it has a version', (version) => {
    const first = wallet({ a: 0 });
    const versioned = wallet({ a: 0, b: 0 }, undefined, { upgrade: { from: first, migrate: (s) => ({ ...s, b: 0 }) } });
    const node = replica(version, first, wallet({ a: 0, b: 0 }), versioned).switch();
    expect(node.start(2).objections()).toEqual(Array(2).fill(expect.stringContaining('state.b')));
    expect([node.start(1).objections(), node.start(3).objections()]).toEqual([none, none]);
  });

  it('never prevents a rollback', () => {
    const lazy = wallet({ a: 0 }, (s) => ({ ...s, b: 1 }));
    const node = replica(6, lazy, wallet({ a: 0, b: 0 }), wallet({ a: 1 })).switch();
    node.send();
    expect(node.start(2).objections()).toEqual(none);
    expect(node.switch().start(3).objections()[0]).toContain('no longer has');
    expect(node.start(1).objections()).toEqual(none);
  });
});

describe('an invariant of new code', () => {
  const counting = (invariants: object, more = {}) =>
    wallet({ n: 0 }, ({ n }) => ({ n: n + 1 }), { invariants, ...more });
  const obstacle = (...apis) => {
    const node = replica(6, ...apis).switch();
    node.send();
    return node.start(2).control().switchMistake();
  };
  const isZero = { zero: ({ n }) => n === 0 };

  it('holds back the switch if the stored data breaks it', () => {
    const first = counting({ zero: () => true });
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
    const node = replica(6, counting(isZero), counting({})).switch().start(2).switch();
    node.send();
    expect(node.start(1).objections()).toEqual(none);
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
    const node = replica(6, plain, visiting, wallet(init, visit, { upgrade: { from: visiting } })).switch();
    expect([node.start(2).switch().send(), node.send('later')]).toEqual([refused, 'ok']);
    const swept = node.app.expiry.sweep(node.value, 9);
    expect([swept.state, swept.timers.queue.size]).toEqual([init, 0]);
    expect(node.start(3).switch().send()).toBe('ok');
  });

  it('fails after an edit that overtakes the first switch, and after a restore with other code', () => {
    expect(replica(6, plain, visiting).start(2).switch().send()).toEqual(refused);
    const node = replica(6, plain, visiting).switch();
    const restored = replica(6, plain, visiting).start(2);
    restored.value = node.app.restoredService(node.value).right;
    expect(restored.switch().send()).toEqual(refused);
  });

  it('fails after an edit that comes with the upgrade from protocol 5', () => {
    const apply = (s) => [visit(s), 'ok'];
    const node = replica(
      5,
      plain,
      service({ name: 'wallet', init, requests: { change: { apply }, n: { returns: S.nat, read: () => 0 } } }),
    );
    expect(node.switch().upgrade().start(2).switch().send()).toEqual(refused);
  });

  it('is stored by an unchanged service, also under a new ID, and by a log of protocol 5', () => {
    expect(replica(6, visiting).switch().start(1).send()).toBe('ok');
    expect(replica(5, visiting, visiting).switch().upgrade().start(2).switch().send()).toBe('ok');
    expect(replica(5, plain, visiting).switch().start(2).switch().upgrade().switch().send()).toBe('ok');
  });

  it('fails after the first edit since an upgrade, which logs the build once more', () => {
    const node = replica(5, plain, visiting).switch();
    const isLogged = () => node.control().builds.isLogged;
    expect([isLogged(), node.upgrade() && isLogged(), node.switch() && isLogged()]).toEqual([true, false, true]);
    expect(node.start(2).switch().send()).toEqual(refused);
  });
});
