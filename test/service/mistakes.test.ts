/** Ordinary mistakes of a service's author, each of which costs only its request. */
import { randomUUID } from 'node:crypto';
import { afterEach, describe, expect, it } from 'vitest';
import { inputGuard } from '../../src/define/transformers/handlers/limits.js';
import { E, OrderedMap, PersistentMap, S, service } from '../../src/index.js';
import { wrapService } from '../../src/operations/builds/wrap-service.js';
import { reportingWrites } from '../../src/protocol/purity/in-place.js';
import { forgetUserCode, noteUserCode } from '../../src/protocol/purity/user-code.js';
import { serviceApplication } from '../../src/replication/effects/application.js';
import { historyCommand } from '../../src/replication/service/history.js';
import { failedTimers } from '../../src/replication/service/timers.js';
import { definitionOf } from '../../src/services/definition.js';
import { inheritanceAdvice } from '../../src/services/inherited-invariants.js';
import { executeMigration } from '../../src/services/migration.js';
import { findingsIn } from '../../src/services/modules/write-hiding.js';
import { formsOf } from '../protocol/user-code.js';

afterEach(forgetUserCode);

const services = ['service', 'service on an engine'];

const outcomeOf = (form: string, init: () => unknown, change, release?: '0.8.0') => {
  const { first, next } = formsOf(init, change, release)[form];
  const { own, reply } = next(first);
  return { own, reply: JSON.parse(reply) };
};

describe.each(services)('in a %s', (form) => {
  let counter = 0;
  const sticky = /a/g;

  it.each([
    ['the date', () => Date.now()],
    ['a random number', () => Math.random()],
    ['a UUID', () => randomUUID()],
    ['a counter', () => ({ [++counter]: true })],
    ['a global regular expression', () => sticky.test('a')],
  ])('a request that stores %s fails, and stops the node under the version of 0.8.0', (_, value) => {
    const run = (release?: '0.8.0') =>
      outcomeOf(
        form,
        () => ({ n: 0 }),
        () => ({ n: value() }),
        release,
      );
    const outcome = run();
    expect(outcome).toEqual({ own: { n: 0 }, reply: { error: expect.stringContaining('go is not deterministic') } });
    expect(run()).toEqual(outcome);
    expect(() => run('0.8.0')).toThrow('apply is not deterministic');
    expect(() => reportingWrites(run)).toThrow('apply is not deterministic');
  });

  it('the extra run for a catch does not hide a result that alternates', () => {
    noteUserCode({ catches: 'a.mjs:1 has a catch' });
    const { reply } = outcomeOf(
      form,
      () => ({ n: 0 }),
      () => ({ n: sticky.test('a') }),
    );
    expect(reply.error).toContain('go is not deterministic');
  });

  it.each(['__proto__', 'constructor'])('a write through the key %s fails, and is undone', (user) => {
    const add = (carts) => {
      const next = { ...carts };
      next[user] ??= {};
      next[user].apples = 3;
      return next;
    };
    expect(outcomeOf(form, () => ({}), add).reply.error).toContain('go wrote to a built-in object');
    expect(outcomeOf(form, () => ({}), add, '0.8.0').reply).toBe('ok');
    expect([Object.keys(Object.prototype), Object.keys(Object)]).toEqual([[], []]);
  });

  it.each([
    ['structuredClone', structuredClone],
    ['JSON', (s) => JSON.parse(JSON.stringify(s))],
    ['a spread', (s) => ({ users: { ...s.users } })],
  ])('a copy of a map by %s is refused', (_, copy) => {
    for (const kind of [PersistentMap, OrderedMap])
      for (const size of [0, 1, 100]) {
        const users = kind.of(Array.from({ length: size }, (_, i) => [`u${i}`, i]));
        const { own, reply } = outcomeOf(form, () => ({ users }), copy);
        expect(reply.error).toContain('state.users holds the private fields of a map');
        expect(own.users.size).toBe(size);
      }
    const plain = { tree: { owner: 'ann', keys: [] }, more: { trie: [{}, 'a'], count: 1 } };
    expect(
      outcomeOf(
        form,
        () => ({}),
        () => plain,
      ).own,
    ).toEqual(plain);
  });

  it.each([
    ['E.tryCatch(write, String)', (s) => E.tryCatch(() => s.list.push(1), String)],
    ['const { tryCatch: attempt } = E', (s) => E.tryCatch(() => s.list.push(1), String)],
    ['Reflect.set(s, "n", 1)', (s) => Reflect.set(s, 'n', 1)],
    ['list.forEach(async (x) => x)', (s) => (async () => s.list.push(1))().then(undefined, String)],
    ['Promise.try(write)', (s) => Promise.try(() => s.list.push(1)).then(undefined, String)],
  ])('a write that %s hides fails its request, unless the log is of 0.8.0', (source, write) => {
    noteUserCode(findingsIn([{ file: 'a.mjs', format: 'module', source }], undefined));
    const run = (release?: '0.8.0') =>
      outcomeOf(
        form,
        () => ({ list: [] }),
        (s) => [write(s), s][1],
        release,
      );
    expect(run().reply.error).toContain('go changed its state or an argument in place');
    expect(run('0.8.0').reply).toBe('ok');
  });
});

const clocked = service({
  name: 'clocked',
  init: [],
  requests: {
    note: { args: { n: S.nat }, apply: (s, { n }) => [[...s, n === 2 ? Date.now() : n], 'ok'] },
    now: { returns: S.nat, read: () => Date.now() },
    plan: {
      timed: true,
      apply: (s, _, { schedule }) => {
        for (const n of [1, 2, 3]) schedule(`t${n}`, 0, { tag: 'note', n });
        return [s, 'ok'];
      },
    },
  },
});

const app = serviceApplication(clocked);
const confirmed = app.command(app.upgraded(app.initial, 9), historyCommand(true), 0);

it('a write that is not deterministic enters the history of results, and such a read does not', () => {
  expect(app.apply(confirmed, Buffer.from('now'), 0).state).toBe(confirmed);
  expect(app.apply(confirmed, Buffer.from('note 2'), 0).state.history.digest).not.toBe(confirmed.history.digest);
});

it('a timer that is not deterministic is kept, and the others of its tick fire', () => {
  const after = app.expiry.sweep(app.apply(confirmed, Buffer.from('plan'), 0).state, 10);
  expect(after.state).toEqual([1, 3]);
  expect(failedTimers(after.timers)).toMatchObject([
    { request: { tag: 'note' }, cause: 'nondeterministic', count: 1, dueMs: 60_010 },
  ]);
});

it("onInput fails if it writes to Object.prototype, and the handlers' state stays", () => {
  const node = { state: {}, usage: { version: 6 }, requests: PersistentMap.empty(), place: { me: 'a' } };
  const onInput = () =>
    Object.assign(Reflect.get({}, '__proto__'), { apples: 3 }) && { state: { ...node, state: 1 }, sends: [] };
  const next = inputGuard(definitionOf(clocked), undefined).request(
    node,
    { client: 'c', seqno: 0 },
    { tag: 'note' },
    onInput,
  );
  expect(next.sends[0].message.output).toContain('onInput wrote to a built-in object');
  expect([next.state.state, Object.keys(Object.prototype)]).toEqual([{}, []]);
});

it('an inherited invariant is named as such, also in the wrapped service of a node', () => {
  const declared = { name: 'n', init: 0, requests: { get: { returns: S.nat, read: (n) => n } } };
  const from = service({ ...declared, invariants: { small: (n) => n < 5, whole: Number.isInteger } });
  const next = service({ ...declared, upgrade: { from }, invariants: { whole: Number.isInteger } });
  const wrapped = definitionOf(wrapService(next, (call) => call()));
  expect(inheritanceAdvice(wrapped, 'small')).toContain('inherited from version 1');
  expect(inheritanceAdvice(wrapped, 'whole')).toBeUndefined();
});

it('a migration that writes to Object.prototype fails', () => {
  const migrate = (old) => Object.assign(Reflect.get({}, '__proto__'), { apples: 3 }) && old;
  const next = service({ name: 'clocked', init: [], upgrade: { from: clocked, migrate, keep: ['now'] }, requests: {} });
  expect(executeMigration(definitionOf(next), [], 0, true).reply.error).toContain('migrate wrote to a built-in object');
  expect(Object.keys(Object.prototype)).toEqual([]);
});
