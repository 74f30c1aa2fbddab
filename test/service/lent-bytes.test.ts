/** Bytes cannot be frozen. A service that keeps some and writes to them later must change only its own copy. */
import { createHash } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import { serialize } from 'node:v8';
import * as RA from 'fp-ts/lib/ReadonlyArray.js';
import * as RR from 'fp-ts/lib/ReadonlyRecord.js';
import { produce } from 'immer';
import * as t from 'io-ts';
import _ from 'lodash';
import { afterEach, describe, expect, it } from 'vitest';
import { S } from '../../src/network/codec/fields.js';
import { OrderedMap } from '../../src/protocol/maps/ordered-map.js';
import { PersistentMap } from '../../src/protocol/maps/persistent-map.js';
import { asReloaded, reloading } from '../../src/protocol/purity/reloaded.js';
import { forgetUserCode, noteUserCode } from '../../src/protocol/purity/user-code.js';
import { encodePatch } from '../../src/protocol/values/encoded-patch.js';
import { serviceApplication } from '../../src/replication/effects/application.js';
import { definitionOf, execute } from '../../src/services/definition.js';
import { machineOf } from '../../src/services/machine.js';
import { ReferenceService } from '../../src/services/reference.js';
import { service } from '../../src/services/service.js';
import { stepViolation } from '../../src/services/step-claims.js';
import { keptBytes } from '../kept-bytes.js';
import { EvaluatingNode } from './evaluating-node.js';

const bits = () => Uint8Array.of(2, 1);
const records = (count: number) => Array.from({ length: count }, (_, id) => ({ id, bits: bits() }));

/** `long` and `large` are too heavy to be copied at once. */
const initial = () => ({
  count: 0,
  bits: bits(),
  list: records(2),
  long: records(200),
  large: { bits: new Uint8Array(100_000).fill(1) },
  byId: PersistentMap.of([[1, { bits: bits() }]]),
  sorted: OrderedMap.of([['a', bits()]]),
  nested: PersistentMap.of([['a', OrderedMap.of([['b', bits()]])]]),
});

const bytesIn = (value): Uint8Array[] => {
  if (value instanceof Uint8Array) return [value];
  if (typeof value !== 'object' || value === null) return [];
  return [...(Symbol.iterator in value ? value : Object.values(value))].flatMap(bytesIn);
};

const sumOf = (value): number => bytesIn(value).reduce((sum, bytes) => bytes.reduce((a, b) => a + b, sum), 0);
const initialSum = sumOf(initial());

/** Keeps each value and the bytes in it. `scribble` overwrites the buffers of those, and of all that it can reach. */
const keeper = () => {
  const kept = [];
  const keep = (...values): true => kept.push(values, bytesIn(values)) > 0;
  const scribble = (): void => {
    const all = bytesIn(kept);
    expect(all.length).toBeGreaterThan(0);
    for (const bytes of all) new Uint8Array(bytes.buffer).fill(9);
  };
  return { keep, scribble };
};

const sum = { returns: S.nat, read: sumOf };
const declared = (requests, rest = {}) =>
  service({ name: 'kept', init: initial(), requests: { sum, ...requests }, ...rest });
const counted = (s) => [{ ...s, count: s.count + 1 }, 'ok'];

const expectIntact = (node, scribble, expected = initialSum): void => {
  scribble();
  expect([sumOf(node.store.state), node.read('sum'), node.send('sum')]).toEqual([expected, expected, expected]);
};

afterEach(forgetUserCode);

describe.each([false, true])('a later write to kept bytes changes nothing (extra run: %s)', (hasExtraRun) => {
  const started = (requests) => {
    if (hasExtraRun) noteUserCode({ commonJs: 'a library' });
    return new EvaluatingNode(declared(requests)).advance();
  };

  it('after a request', () => {
    const { keep, scribble } = keeper();
    const node = started({ add: { apply: (s) => keep(s) && counted(s) } });
    expect([node.send('add'), node.send('add'), node.store.state.count]).toEqual(['ok', 'ok', 2]);
    expectIntact(node, scribble);
  });

  it('after a read', () => {
    const { keep, scribble } = keeper();
    const node = started({ look: { returns: S.boolean, read: (s) => keep(s) } });
    expect(node.read('look')).toBe(true);
    expectIntact(node, scribble);
  });

  it('after a claim', () => {
    const { keep, scribble } = keeper();
    const node = started({ add: { apply: (s) => [{ ...s, added: bits() }, 'ok'], ensures: { kept: keep } } });
    expect(node.send('add')).toBe('ok');
    expectIntact(node, scribble, initialSum + 3);
  });

  it('after a timer that stores its argument', () => {
    const { keep, scribble } = keeper();
    const node = started({
      start: {
        timed: true,
        apply: (s, _, { schedule }) => [s, schedule('t', 5, { tag: 'fire', added: bits() }) ?? 'ok'],
      },
      fire: { args: { added: S.bytes(2) }, apply: (s, args) => keep(s, args) && [{ ...s, ...args }, 'ok'] },
    });
    node.send('start');
    expectIntact(node.advance(200), scribble, initialSum + 3);
  });

  it('after a migration', () => {
    const { keep, scribble } = keeper();
    const from = declared({});
    const upgrade = { from, migrate: (s) => keep(s) && { ...s, count: 1 } };
    const old = started({}).advance(100);
    const next = declared({}, { upgrade, invariants: { kept: keep } });
    const node = new EvaluatingNode(next, { from: old, build: { id: 2, sinceMs: 2 } }).advance(500);
    expect([node.store.version, node.store.state.count]).toEqual([2, 1]);
    expectIntact(node, scribble);
  });
});

it('a request that writes to the bytes of an earlier one succeeds, and changes nothing', () => {
  let kept = bits();
  const swap = (s) => {
    kept.fill(9);
    kept = s.bits;
    return counted(s);
  };
  const node = new EvaluatingNode(declared({ swap: { apply: swap } })).advance();
  expect([node.send('swap'), node.send('swap'), node.read('sum')]).toEqual(['ok', 'ok', initialSum]);
});

it('a kept state gives only copies of the bytes that the call did not read', () => {
  const kept = [];
  const node = new EvaluatingNode(declared({ keep: { apply: (s) => [s, kept.push(s) && 'ok'] } })).advance();
  node.send('keep');
  expectIntact(node, () => {
    for (const bytes of bytesIn(kept)) bytes.fill(9);
  });
});

it('a watched read keeps only copies, and still depends only on what it has read', () => {
  const { keep, scribble } = keeper();
  const api = declared({
    look: { returns: S.boolean, read: (s) => keep(s.bits, s.long, s.byId.get(1), [...s.sorted]) },
    add: { apply: counted },
    drop: { apply: (s) => [{ ...s, byId: s.byId.delete(1) }, 'ok'] },
  });
  const node = new EvaluatingNode(api).advance();
  const [app, look] = [serviceApplication(api), Buffer.from('look')];
  const holds = app.dependenciesOf(node.store, look, app.limitedRead(node.store, look));
  expectIntact(node, scribble);
  expect(['add', 'drop'].map((line) => node.send(line) && holds(node.store))).toEqual([true, false]);
});

it('the checkers give requests, claims and invariants only copies', () => {
  const { keep, scribble } = keeper();
  const add = { apply: (s) => keep(s) && counted(s), ensures: { kept: keep } };
  const api = declared({ add }, { invariants: { kept: keep }, transitions: { step: keep } });
  const reference = new ReferenceService(definitionOf(api));
  const before = reference.state;
  const executed = reference.execute({ tag: 'add' }, 0);
  const machine = machineOf(api);
  const { state } = reloading(() => machine.apply(executed.state, Buffer.from('add')));
  expect(stepViolation(definitionOf(api), before, { tag: 'add' }, executed)).toBeUndefined();
  expect(machine.invariants.kept(state)).toBeUndefined();
  scribble();
  expect([state.count, sumOf(before), sumOf(state)]).toEqual([2, initialSum, initialSum]);
});

const drafted = (map, read) => {
  const results = [];
  map.withMutations((draft) => results.push(read(draft)));
  return results;
};

const passedTo = (call) => {
  const values = [];
  call((...given) => values.push(...given) && given[0]);
  return values;
};

const other = { byId: PersistentMap.of([[1, 0]]), sorted: OrderedMap.of([['a', 0]]) };

it.each([
  (s) => [...s.byId.values()],
  (s) => [...s.byId.entriesAfter(undefined)],
  (s) => [...s.byId.part(0, 10)],
  (s) => [...s.byId.partFrom(0, 10).entries],
  (s) => s.byId.set(2, 0).put(3, 0).delete(2).get(1),
  (s) => s.byId.withMutations((draft) => draft.set(2, 0)).get(1),
  (s) => drafted(s.byId, (draft) => draft.get(1)),
  (s) => drafted(s.byId, (draft) => draft.entries()),
  (s) => passedTo((see) => PersistentMap.mapValues(s.byId, see)),
  (s) => passedTo((see) => s.byId.equals(other.byId, see)),
  (s) => passedTo((see) => other.byId.equals(s.byId, see)),
  (s) => [...s.sorted.values()],
  (s) => [...s.sorted.entriesBefore()],
  (s) =>
    s.sorted
      .set('b', 0)
      .delete('b')
      .update('c', () => 0)
      .get('a'),
  (s) => passedTo((see) => s.sorted.update('a', see)),
  (s) => passedTo((see) => s.sorted.withMutations((draft) => draft.update('a', see))),
  (s) => passedTo((see) => s.sorted.equals(other.sorted, see)),
  (s) => passedTo((see) => other.sorted.equals(s.sorted, see)),
])('a map hands out only copies: %s', (reach) => {
  const { keep, scribble } = keeper();
  const node = new EvaluatingNode(declared({ look: { returns: S.boolean, read: (s) => keep(reach(s)) } })).advance();
  expect(node.send('look')).toBe(true);
  expectIntact(node, scribble);
});

describe('the copies', () => {
  const nodeWith = (requests) => new EvaluatingNode(declared(requests)).advance();

  it.each([
    (s) => s.byId.get(1) === [...s.byId.values()][0] && s.long.includes(s.long[7]),
    (s) => s.byId.set(1, s.byId.get(1)) === s.byId && s.sorted.update('a', (value) => value) === s.sorted,
    (s) => [bits(), { bits: bits() }].every((own) => s.byId.set(2, own).get(2) === own),
    (s) => PersistentMap.of(s.byId).diff(s.byId).length + s.byId.diff(PersistentMap.of(s.byId)).length === 0,
    (s) => s.byId.set(2, 0).diff(s.byId).join() === '2' && !s.byId.equals(s.byId.set(1, 0), Object.is),
    (s) => isDeepStrictEqual(s, initial()) && !isDeepStrictEqual(s.byId, s.byId.set(1, 0)),
    (s) => isDeepStrictEqual(structuredClone(s.long), records(200)) && serialize(s).length > 100_000,
    (s) => [s, s.list, s.long, s.long[0], s.byId.get(1)].every(Object.isFrozen),
  ])('behave like the stored values: %s', (read) => {
    expect([read(declared({}).init), nodeWith({ look: { returns: S.boolean, read } }).read('look')]).toEqual([
      true,
      true,
    ]);
  });

  it.each([
    (s) => s.long[150].bits.fill(0),
    (s) => s.large.bits.subarray(5, 6).fill(0),
    (s) => s.nested.get('a').get('b').buffer.transfer(),
    (s) => s.long.reverse(),
    (s) => Object.assign(s.large, { bits: null }),
  ])('fail a request that changes them: %s', (write) => {
    const node = nodeWith({ write: { apply: (s) => write(s) && counted(s) } });
    expect([node.send('write').error, node.read('sum')]).toEqual([expect.stringContaining('in place'), initialSum]);
  });

  it('leave no trace in the next state, which shares all unchanged parts', () => {
    const change = (s) => ({
      ...s,
      long: [...s.long.slice(1), { id: 200, bits: s.bits }],
      byId: s.byId.delete(1).set(2, s.byId.get(1)),
      nested: s.nested.set('a', s.nested.get('a').set('c', s.bits)),
      bare: Object.assign(Object.create(null), { bits: s.bits }),
    });
    const definition = definitionOf(declared({ change: { apply: (s) => [change(s), 'ok'] } }));
    const after = execute(definition, definition.init, { tag: 'change' }, { reloads: true }).state;
    expect(isDeepStrictEqual(after, change(initial()))).toBe(true);
    expect(Object.getPrototypeOf(after.nested.get('a'))).toBe(OrderedMap.prototype);
    const node = nodeWith({ change: { apply: (s) => [change(s), 'ok'] } });
    const was = node.store.state;
    node.send('change');
    const now = node.store.state;
    expect(isDeepStrictEqual(now, change(initial()))).toBe(true);
    const shared = (s, first) => [s.large, s.sorted, s.long[first], s.nested.get('a').get('b')];
    expect(shared(now, 0).map((part, i) => part === shared(was, 1)[i])).toEqual([true, true, true, true]);
  });

  it('keep the identities that a claim compares', () => {
    const ensures = { same: (before, _, reply, after) => reply === before.bits && after.long === before.long };
    const node = nodeWith({ get: { returns: S.bytes(2), apply: (s) => [counted(s)[0], s.bits], ensures } });
    expect([node.send('get').error, node.store.state.count]).toEqual([undefined, 1]);
  });

  it('are made only of the bytes that a request reads, in its only run', () => {
    const blob = () => new Uint8Array(2 ** 20);
    const init = { n: 0, list: [blob(), blob(), blob()], byId: PersistentMap.of([0, 1, 2].map((id) => [id, blob()])) };
    const allocated = [];
    const touch = (s) => {
      const length = s.list[1].length + s.byId.get(1).length;
      allocated.push(keptBytes() - start);
      return [{ ...s, n: length }, 'ok'];
    };
    const node = new EvaluatingNode(service({ name: 'kept', init, requests: { touch: { apply: touch } } })).advance();
    const start = keptBytes();
    expect(node.send('touch')).toBe('ok');
    expect(allocated.map((bytes) => Math.round(bytes / 2 ** 20))).toEqual([2]);
  });
});

describe('a state with a long array', () => {
  const init = () => ({ ...initial(), long: records(300) });
  const declaredWith = (change) =>
    service({ name: 'kept', init: init(), requests: { change: { apply: (s) => [change(s), 'ok'] } } });
  const codec = t.exact(t.type({ long: t.array(t.type({ id: t.number })), large: t.UnknownRecord }));

  it.each([
    (s) => ({ ...s, long: [...s.long, { id: 300, bits: bits() }] }),
    (s) => ({ ...s, long: s.long.toSorted((a, b) => b.id - a.id), byId: s.byId.set(2, s.long[0]) }),
    (s) => ({ ...s, long: RA.filter(({ id }) => id !== 7)(s.long), large: RR.upsertAt('more', s.bits)(s.large) }),
    (s) => ({ ...s, ...codec.decode(s).right, count: 1 }),
    (s) => produce(s, (draft) => void draft.long.splice(5, 1, { id: 300, bits: draft.bits })),
    (s) => _.set(_.cloneDeep(s), 'long[5].id', 0),
    (s) => ({ ...s, long: structuredClone(s.long), count: JSON.stringify([s.long, s.byId]).length }),
    (s) => ({ ...s, bits: new Uint8Array(createHash('sha256').update(Buffer.from(s.large.bits)).digest()) }),
    (s) => ({ ...s, byId: s.nested, nested: s.byId, sorted: OrderedMap.of([...s.sorted, ['b', s.long]]) }),
  ])('gets the same effect with copies as without, also from a repeated call: %s', (change) => {
    const definition = definitionOf(declaredWith(change));
    const before = asReloaded(definition.init);
    const effectOf = (sharesBytes: boolean): Uint8Array => {
      const { state, reply } = execute(definition, before, { tag: 'change' }, { reloads: true, sharesBytes });
      expect(reply).toBe('ok');
      return encodePatch(before, state);
    };
    const shared = effectOf(true);
    expect([effectOf(false), effectOf(false)]).toEqual([shared, shared]);
    expect(new EvaluatingNode(declaredWith(change)).advance().send('change')).toBe('ok');
  });

  it('never stores an item that the code has kept from an earlier call on it', () => {
    const kept = [];
    const definition = definitionOf(declaredWith((s) => kept.push(s.long[0]) && { ...s, long: [kept[0]] }));
    const before = asReloaded(definition.init);
    const [, after] = [1, 2].map(() => execute(definition, before, { tag: 'change' }, { reloads: true }).state);
    kept[0].bits.fill(9);
    expect(after.long).toEqual(records(1));
  });
});
