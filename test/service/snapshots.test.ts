/** Schemas and services keep what they were given, whatever the module does with its objects afterwards. */
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { arbitraryOf } from '../../src/checks/simulator/arbitrary.js';
import { codecOf, messagesOf, S, service } from '../../src/index.js';
import { normalizerOf } from '../../src/network/codec/conversion.js';
import { guardOf, type Schema, withOptional } from '../../src/network/codec/schema.js';
import { snapshotOf } from '../../src/network/codec/snapshot.js';
import { definitionOf } from '../../src/services/definition.js';
import { signaturesOf } from '../../src/services/retired.js';
import { typeOf } from '../../src/services/shape.js';

const filled = (schema: Schema<unknown>): unknown => normalizerOf(schema)(undefined);

it('a struct and a default ignore later changes to their sources', () => {
  const fields: Record<string, Schema<number>> = { a: S.nat };
  const items = [{ a: 1 }];
  const list = S.optional(S.list(S.struct(fields), 2), items);
  fields.b = S.nat;
  items.push({ a: -1 });
  expect(filled(list)).toStrictEqual([{ a: 1 }]);
  expect(guardOf(list).is([{ a: 1 }])).toBe(true);
});

it('a default becomes plain data', () => {
  const bare = Object.assign(Object.create(null), { b: Buffer.of(1), [Symbol()]: 1 });
  const copy = filled(S.optional(S.struct({ b: S.bytes(1) }), bare)) as { readonly b: Uint8Array };
  expect(Reflect.ownKeys(copy)).toEqual(['b']);
  expect(Object.getPrototypeOf(copy)).toBe(Object.prototype);
  expect(Buffer.isBuffer(copy.b)).toBe(false);
  expect(Object.keys(filled(S.optional(S.list(S.text(1), 1), 'ab'.match(/a/) ?? [])) as object)).toEqual(['0']);
});

it('each use of a default gets its own copy', () => {
  const normalize = normalizerOf(S.optional(S.list(S.bytes(1), 1), [Uint8Array.of(1)]));
  (normalize(undefined) as [Uint8Array])[0].fill(2);
  expect(normalize(undefined)).toEqual([Uint8Array.of(1)]);
});

it('a stored signature has the fields of a default in their given order', () => {
  const { shape } = typeOf(snapshotOf('it', S.optional(S.struct({ a: S.nat, b: S.nat }), { b: 2, a: 1 })));
  expect(JSON.stringify(shape)).toContain('"fallback":{"b":2,"a":1}');
});

it('a snapshot has the shape and the wire form of its schema', () => {
  const extended: Schema<unknown> = (w) =>
    w.sum('tag')({ a: withOptional(w, { tag: w.literal('a'), to: w.endPoint }, 'more', w.boolean) });
  const value = S.union(S.int(-1, 1), S.float, S.bigint(0n, 9n), S.nullable(S.text(2)), S.list(S.bytes(2), 2));
  const schema = messagesOf({ put: { value, extended, n: S.optional(S.nat, 1), flag: S.optional(S.literal(1, 'a')) } });
  const snapshot = snapshotOf('it', schema);
  expect(JSON.stringify(typeOf(snapshot).shape)).toBe(JSON.stringify(typeOf(schema).shape));
  const original = codecOf(schema);
  const rebuilt = codecOf(snapshot);
  fc.assert(
    fc.property(arbitraryOf(schema), (message) => {
      expect(rebuilt.encode(message)).toEqual(original.encode(message));
    }),
  );
});

it('a version can keep a request whose type is an extended struct', () => {
  const returns: Schema<unknown> = (w) => withOptional(w, { a: w.int(0, 9) }, 'more', w.text(2));
  const from = service({ name: 'kept', init: 0, requests: { get: { returns, read: () => ({ a: 1 }) } } });
  const next = service({ name: 'kept', init: 0, requests: {}, upgrade: { from, keep: ['get'] } });
  expect(definitionOf(next).requests.get('get')?.returns.shape).toEqual(typeOf(returns).shape);
});

it('a service runs a schema once, so that its guard and its shape agree', () => {
  let max = 0;
  const growing: Schema<number> = (w) => w.int(0, ++max);
  const api = service({ name: 'once', init: 0, requests: { get: { returns: growing, read: () => 0 } } });
  const returns = definitionOf(api).requests.get('get')?.returns;
  expect(returns?.shape).toEqual({ kind: 'int', min: 0, max: 1 });
  expect([1, 2].map((n) => returns?.fits(n))).toEqual([true, false]);
});

it('a service, and a version that keeps its request, ignore later changes to the declaration', () => {
  const claims: Record<string, () => boolean> = { holds: () => true };
  const fields: Record<string, Schema<number>> = { a: S.nat };
  const aborts = ['aborted'];
  const apply = (n: number): readonly [number, 'ok'] => [n, 'ok'];
  const go = { args: fields, errors: { low: fields }, aborts, ensures: claims, apply };
  const from = service({ name: 'kept', init: 0, requests: { go }, invariants: claims, transitions: claims });
  const signatures = signaturesOf([{ ...definitionOf(from), version: 2 }]);
  fields.b = S.nat;
  claims.late = () => false;
  aborts.push('late');
  go.apply = () => [-1, 'ok'];
  const next = definitionOf(service({ name: 'kept', init: 0, requests: {}, upgrade: { from, keep: ['go'] } }));
  expect(signaturesOf([next])).toBe(signatures);
  for (const { requests, invariants, transitions } of [definitionOf(from), next]) {
    expect(requests.get('go')).toMatchObject({ apply, aborts: ['aborted'] });
    for (const table of [requests.get('go')?.ensures, invariants, transitions])
      expect(Object.keys(table ?? {})).toEqual(['holds']);
  }
});

it.each<[string, () => unknown]>([
  ['S.literal has no values', () => S.literal(...([] as unknown as [string]))],
  ['use S.optional for a field that may be omitted', () => S.literal(undefined as never, 1)],
  ['a number other than NaN', () => S.literal(Number.NaN)],
  ['use S.struct or S.list for an object', () => S.literal({} as never)],
  ['S.struct needs an object of fields', () => S.struct(S.nat as never)],
  ['does not fit its type', () => S.optional(S.struct({}), new Map())],
  ['a part of it is not a schema', () => snapshotOf('it', (w) => w.struct({ a: S.nat as never }))],
  ['the member "a" in it cannot be', () => snapshotOf('it', (w) => w.sum('t')({ a: S.optional(S.nat)(w) as never }))],
  ['use withOptional', () => snapshotOf('it', (w) => withOptional(w, { a: w.nat }, 'a', w.boolean))],
])('a schema that makes no sense is rejected with: %s', (words, declare) => expect(declare).toThrow(words));
