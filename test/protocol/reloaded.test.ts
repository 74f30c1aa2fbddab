/** A user's code sees only what a reload would give it, in each form in which it runs. */
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { PersistentMap, S, service } from '../../src/index.js';
import { reportingWrites } from '../../src/protocol/purity/in-place.js';
import { inMode } from '../../src/protocol/purity/mode.js';
import { asReloaded, storedAfter } from '../../src/protocol/purity/reloaded.js';
import { joinPiece, pieceOf } from '../../src/protocol/values/pieces.js';
import { fromPlain, plainText, toPlain } from '../../src/protocol/values/plain.js';
import { withResultHistory } from '../../src/replication/confirmed-application.js';
import { serviceApplication } from '../../src/replication/effects/application.js';
import { historyCommand } from '../../src/replication/service/history.js';
import { heldToContract } from '../../src/replication/shared/contract.js';
import { definitionOf, execute } from '../../src/services/definition.js';
import { fromJson } from '../../src/services/language.js';
import { executeMigration } from '../../src/services/migration.js';
import { trialOf } from '../../src/services/trial.js';
import { observe } from './observe.js';
import { formsOf } from './user-code.js';

beforeEach(() => void vi.spyOn(process, 'emitWarning').mockImplementation(() => undefined));
afterEach(() => void vi.restoreAllMocks());

const recovered = <S>(state: S): S => fromPlain(toPlain(state)).right;
const none = { id: 0 };
const initial = () => ({ seen: '', words: Object.create(null), seats: new Array(3), first: none, stored: {} });

const change = (s) => {
  const job = { id: 1 };
  const block = new Uint8Array(8);
  const stored = { job, queue: [job], none, zero: -0, low: block.subarray(0, 4), high: block.subarray(4) };
  return { ...s, seen: observe({ ...s, seen: '' }, new Set([none])).join(), stored };
};

describe.each(Object.keys(formsOf(initial, change)))('%s', (form) => {
  it('computes the same with and without a restart', () => {
    const { first, next } = formsOf(initial, change)[form];
    for (const before of [first, next(first)])
      expect(next(before).own.seen).toBe(next({ state: recovered(before.state) }).own.seen);
  });

  it('keeps holes and missing prototypes across a restart', () => {
    const { first, next } = formsOf(
      () => ({}),
      (s) => (s.words ? { found: ['constructor' in s.words, 0 in s.seats] } : initial()),
    )[form];
    expect(next({ state: recovered(next(first).state) }).own.found).toEqual([false, false]);
  });

  it('keeps shared objects in the log of release 0.8.0, and writes only what that release reads', () => {
    const { first, next } = formsOf(
      () => ({}),
      (s) => ({ ...change(s), ...initial(), both: [none, none] }),
      '0.8.0',
    )[form];
    const { own, state } = inMode({ ignoresReloads: true }, () => next(next(first)));
    expect(own.both[0]).toBe(own.both[1]);
    expect(plainText(state)).not.toMatch(/#bare|#hole/);
  });

  it('keeps holes and missing prototypes in the simulator under any version', () => {
    const { first, next } = formsOf(() => ({}), initial, '0.8.0')[form];
    expect(plainText(reportingWrites(() => next(first)).own)).toMatch(/#bare.*#hole/);
  });

  it('fails a request that would lose a property, or drops the property if only the node could fail', () => {
    const { first, next } = formsOf(
      () => ({ all: [] }),
      () => ({ all: ['ab'.match(/a/)] }),
    )[form];
    const { own, reply } = next(first);
    if (form.startsWith('service')) expect(reply).toMatch(/state.all\[0\] has the extra .* property \\"index\\"/);
    expect(own.all.map(Object.keys)).toEqual(form.startsWith('service') ? [] : [['0']]);
  });
});

it.each(['service', 'service on an engine', 'state machine', 'application', 'handler', 'action'])(
  'a new %s gets the holes and the missing prototypes of its initial state',
  (form) => {
    const { first, next } = formsOf(initial, (s) => ({ found: ['constructor' in s.words, 0 in s.seats] }))[form];
    expect(next(first).own.found).toEqual([false, false]);
  },
);

it.each(['handler', 'action', 'state machine'])('a checker explains why a %s depends on identity', (form) => {
  const step = (s) =>
    s.current ? { queue: s.queue.filter((job) => job !== s.current) } : { ...s, current: s.queue[0] };
  const { first, next } = formsOf(() => ({ queue: [{ id: 1 }] }), step)[form];
  expect(next(next(first)).own.queue).toHaveLength(1);
  expect(() => reportingWrites(() => next(next(first)))).toThrow(
    /depends on state.current and state.queue\[0\] being the same object.*Compare IDs/,
  );
});

describe('the service test', () => {
  const verdictOf = (init, requests, more = {}) =>
    trialOf(definitionOf(service({ name: 's', init, requests, ...more }))).verdict.left?.evidence;
  const jobs = (isCurrent) => ({
    submit: { apply: (s) => [{ ...s, queue: [...s.queue, { id: s.queue.length }] }, 'ok'] },
    start: { apply: (s) => [{ ...s, current: s.queue[0] ?? null }, 'ok'] },
    finish: { apply: (s) => [{ current: null, queue: s.queue.filter((job) => !isCurrent(job, s.current)) }, 'ok'] },
  });

  it('names two paths of one object, and accepts a comparison of IDs', () => {
    const init = { queue: [], current: null };
    expect(verdictOf(init, jobs(Object.is))).toEqual({
      requests: 'submit; start; finish',
      message: expect.stringMatching(/of finish depends on state.current and state.queue\[0\] being the same object/),
    });
    expect(
      verdictOf(
        init,
        jobs((job, current) => job.id === current?.id),
      ),
    ).toBeUndefined();
  });

  it.each([
    [() => none, (x) => x === none, 'state.x being the same object as init or another constant'],
    [() => -0, (x) => 1 / x < 0, 'state.x being -0'],
    [() => new Uint8Array(4).subarray(1), (x) => x?.byteOffset === 1, 'the buffer around state.x'],
  ])('explains a dependence on what %s gives', (make, test, message) => {
    const requests = {
      put: { apply: () => [{ x: make() }, 'ok'] },
      get: { returns: S.boolean, read: ({ x }) => test(x) },
    };
    expect(verdictOf({}, requests).message).toContain(message);
  });

  it("explains a comparison with a timer's argument", () => {
    const start = (_, _args, { schedule }) => {
      const job = { id: 1 };
      schedule('t', 0, { tag: 'end', job });
      return [{ job }, 'ok'];
    };
    const end = { args: { job: S.struct({ id: S.nat }) }, apply: (s, { job }) => [s.job === job ? {} : s, 'ok'] };
    expect(verdictOf({}, { start: { timed: true, apply: start }, end }).message).toContain('state.job and args.job');
  });
});

describe('the stored form', () => {
  const records = (length: number) => Array.from({ length }, (_, id) => ({ id }));
  const stored = (before, next) => storedAfter(before, next, 'request');

  it('reuses the items that have moved within their array, their map or their object', () => {
    const state = asReloaded({ list: records(500), a: PersistentMap.of(records(50).entries()), b: null });
    const { list, a } = state;
    for (const moved of [list.toReversed(), [...list.slice(1), list[0]], list.filter(({ id }) => id % 3)])
      expect(stored(state, { ...state, list: moved }).list.every((item, i) => item === moved[i])).toBe(true);
    expect(stored(state, { list, a: PersistentMap.empty(), b: a }).b).toBe(a);
    expect(stored(state, { ...state, a: a.delete(1).set('one', a.get(1)) }).a.get('one')).toBe(a.get(1));
  });

  it('leaves the fixed fields alone, which may hold anything', () => {
    const fixed = { pick: () => 1, table: new Map() };
    const state = asReloaded({ ...fixed, both: [none, none] }, { fixedOf: () => fixed });
    expect(new Set(state.both).size).toBe(2);
    expect(storedAfter(state, { ...state, both: [] }, 'step')).toEqual({ ...fixed, both: [] });
  });

  it('needs no copy of a received state, and one of any other', () => {
    const received = joinPiece(undefined, pieceOf({ state: records(3) }, null, 1000).bytes).right.state;
    expect(asReloaded(received)).toBe(received);
    const other = records(3);
    const copy = asReloaded(other);
    expect(copy).not.toBe(other);
    expect(asReloaded(other)).toBe(copy);
  });

  it.each([
    ['one row 3,000 times', () => new Array(3000).fill(new Array(3000).fill(1))],
    ['a doubling', () => records(60).reduce((inner) => [inner, inner], [])],
    ['one block of bytes', () => new Array(3000).fill(new Uint8Array(1 << 20))],
    ['a huge index', () => Object.assign([], { 4000000000: 1 })],
  ])('refuses %s', (_, make) => {
    expect(() => stored({}, { grid: make() })).toThrow(/^state.grid.* expands to more than 2000000 values/);
  });

  it('finds an extra property of a long array', () => {
    expect(() => stored({}, Object.assign(records(100), { total: 1 }))).toThrow('property "total"');
  });

  it('holds for the result of migrate', () => {
    const requests = { go: { apply: (s) => [s, 'ok'] } };
    const from = service({ name: 's', init: { a: {} }, requests });
    const migrated = (migrate) =>
      executeMigration(
        definitionOf(service({ name: 's', init: {}, requests, upgrade: { from, migrate } })),
        from.init,
        0,
        true,
      );
    const { state } = migrated(({ a }) => ({ a, b: a, none }));
    expect([state.a === state.b, state.none === none]).toEqual([false, false]);
    expect(migrated(() => 'a'.match(/a/)).reply.error).toContain('state has the extra');
  });
});

describe('a timer whose arguments change after they were scheduled', () => {
  const start = (_, _args, { schedule }) => {
    const ids = [1];
    schedule('t', 0, { tag: 'end', ids });
    ids.push(2);
    return [{}, 'ok'];
  };
  const end = { args: { ids: S.list(S.nat, 2) }, apply: (_, { ids }) => [{ ids }, 'ok'] };
  const requests = { start: { timed: true, apply: start }, end };
  const api = service({ name: 's', init: {}, requests });

  it('has them as they were, which the service test accepts', () => {
    const { timerChanges } = execute(definitionOf(api), {}, { tag: 'start' }, { reloads: true });
    expect(timerChanges[0].timer.request).toEqual({ tag: 'end', ids: [1] });
    expect(trialOf(definitionOf(api)).verdict._tag).toBe('Right');
  });

  it('keeps the change in a log of requests', () => {
    const engine = serviceApplication(api);
    const { state } = engine.apply(engine.upgraded(engine.initial, 9), Buffer.from('start'), 0);
    expect(engine.expiry.sweep(state, 5).state).toEqual({ ids: [1, 2] });
  });
});

it('a timer from before the switch gets its arguments as after a restart', () => {
  const start = (_, _args, { schedule }) => {
    schedule('t', 0, { tag: 'end', job: none });
    return [{}, 'ok'];
  };
  const end = { args: { job: S.struct({ id: S.nat }) }, apply: (_, { job }) => [{ isSame: job === none }, 'ok'] };
  const engine = serviceApplication(
    service({ name: 's', init: {}, requests: { start: { timed: true, apply: start }, end } }),
  );
  const { state } = engine.apply(engine.upgraded(engine.initial, 8), Buffer.from('start'), 0);
  expect([8, 9].map((version) => engine.expiry.sweep(engine.upgraded(state, version), 5).state.isSame)).toEqual([
    true,
    false,
  ]);
});

it.each([true, false])('a transfer carries the rule of an application over bytes (history: %s)', (isOn) => {
  const apply = () => ({ state: [none, none], reply: new Uint8Array() });
  const app = withResultHistory(heldToContract({ name: 'a', initial: [], apply, piece: pieceOf, join: joinPiece }));
  const sent = app.command(app.upgraded(app.initial, 9), historyCommand(isOn), 0);
  const received = app.join(app.initial, app.piece(sent, null, 1000).bytes).right;
  expect(received).toEqual(sent);
  expect(new Set(app.apply(received, new Uint8Array(), 0).state.state).size).toBe(2);
});

it("a client's argument cannot use the tags that earlier releases refuse", () => {
  expect(['{"#bare":[]}', '[{"#hole":true}]'].map(fromJson)).toEqual([undefined, undefined]);
});
