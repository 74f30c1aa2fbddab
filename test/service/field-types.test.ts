/** `S.optional`, `S.float` and `S.union` in every form that a schema takes. */
import * as fc from 'fast-check';
import { describe, expect, expectTypeOf, it } from 'vitest';
import { arbitraryOf } from '../../src/checks/simulator/arbitrary.js';
import { codecOf, E, messagesOf, S, service, type TypeOf } from '../../src/index.js';
import { normalizerOf } from '../../src/network/codec/conversion.js';
import { eqOf, guardOf, type Schema } from '../../src/network/codec/schema.js';
import { definitionOf, languageOf } from '../../src/services/definition.js';
import { trialOf } from '../../src/services/trial.js';

const point = S.struct({ x: S.float, y: S.optional(S.float, 0), label: S.optional(S.nullable(S.text(4))) });
const anything = S.union(S.nat, S.float, S.text(16), point, S.list(point, 2), S.bytes(2), S.literal(null, true));
const args = { value: anything, note: S.optional(S.text(8)), weight: S.optional(S.float, 1) };
const messages = messagesOf({ put: args });

const api = service({
  name: 'scale',
  init: 0,
  requests: { put: { args, returns: anything, apply: (total, { value, weight }) => [total + weight, value] } },
});
const language = languageOf(api);

const returning = (returns: Schema<unknown>): unknown =>
  service({ name: 'reader', init: 0, requests: { get: { returns, read: () => 0 } } });

const lookalikes = ['_', '"_"', '7', 'null', '[]', '{"x":1}', '"', ''];
const samples = [
  ...(await fc.sample(arbitraryOf(messages), { seed: 1, numRuns: 200 })),
  ...lookalikes.map((text) => ({ tag: 'put' as const, value: text, note: text, weight: 0.1 })),
];

describe('optional fields, floats and unions', () => {
  it('have their TypeScript types', () => {
    expectTypeOf<TypeOf<typeof point>>().toEqualTypeOf<{
      readonly x: number;
      readonly y: number;
      readonly label?: string | null | undefined;
    }>();
    expect(api.apply(0, { tag: 'put', value: [{ x: 1 }] })).toEqual([1, [{ x: 1, y: 0 }]]);
    // @ts-expect-error: the value is required
    expect(() => api.apply(0, { tag: 'put', note: 'a' })).toThrow('"value" of put must be');
  });

  it('survive the codec, a line and a history', () => {
    const [codec, guard, eq] = [codecOf(messages), guardOf(messages), eqOf(messages)];
    expect(new Set(samples.map((message) => 'note' in message)).size).toBe(2);
    for (const message of samples) {
      expect(guard.is(message)).toBe(true);
      expect(eq.equals(message, structuredClone(message))).toBe(true);
      expect(eq.equals(message, { ...message, note: 'other' })).toBe(false);
      expect(eq.equals(message, { ...message, value: 'other' })).toBe(false);
      expect(codec.decode(codec.encode(message))).toStrictEqual(E.right(message));
      expect(language.parse(language.lineOf(message))).toStrictEqual(message);
      expect(language.requestOf(language.callOf(message))).toEqual(message);
      expect(language.valueOf('put', language.resultOf('put', message.value))).toEqual(message.value);
    }
  });

  it('have only one encoding', () => {
    const { encode, decode } = codecOf(anything);
    expect(encode({ x: -0, y: 1, label: undefined })).toEqual(encode({ x: 0, y: 1 }));
    const asFloat = (bits: string): Uint8Array => Buffer.from(`9201c408${bits.padEnd(16, '0')}`, 'hex');
    expect(decode(asFloat('3fe'))).toEqual(E.right(0.5));
    // 1, which belongs to the first member; -0; Infinity; NaN.
    for (const bits of ['3ff', '8', '7ff', '7ff8']) expect(E.isLeft(decode(asFloat(bits)))).toBe(true);
  });

  it.each([{ x: Number.NaN, y: 0 }, { x: 1, y: 0, lable: 'a' }, { y: 0 }, { x: 1, y: 0, label: 1 }])(
    'refuse %o',
    (value) => {
      expect(guardOf(point).is(value)).toBe(false);
      expect(() => codecOf(point as Schema<unknown>).encode(value)).toThrow('not ');
    },
  );

  it('get their defaults at any depth, but not before the node parses the line', () => {
    expect(language.lineOf({ tag: 'put', value: [{ x: 1 }] })).toBe('put [{"x":1}]');
    expect(language.parse('put [{"x":1}]')).toStrictEqual({ tag: 'put', value: [{ x: 1, y: 0 }], weight: 1 });
    expect(language.parse('put a _ 2.5')).toStrictEqual({ tag: 'put', value: 'a', weight: 2.5 });
    expect(() => language.parse('put')).toThrow('use put VALUE [NOTE] [WEIGHT]');
    expect(() => language.parse('put a b heavy')).toThrow('"weight" of put must be a finite number');
  });

  it('get the defaults of their own member of a union, in any order of the members', () => {
    const defaults = { a: 1, b: 2, c: 3 };
    const members = Object.entries(defaults).map(([kind, n]) =>
      S.struct({ kind: S.literal(kind), n: S.optional(S.nat, n) }),
    );
    // This member has no default, and accepts what the others complete.
    const all = [...members, S.struct({ kind: S.literal('a', 'b', 'c'), n: S.nat })];
    fc.assert(
      fc.property(fc.shuffledSubarray(all, { minLength: all.length }), (shuffled) => {
        const normalize = normalizerOf(S.union(...shuffled));
        for (const [kind, n] of Object.entries(defaults)) expect(normalize({ kind })).toEqual({ kind, n });
      }),
    );
  });

  it('are generated for simulated clients', () => {
    const { verdict, sequences } = trialOf(definitionOf(api));
    expect(E.isRight(verdict)).toBe(true);
    expect(sequences.flat().map(({ weight }) => weight)).toEqual(expect.arrayContaining([undefined, 1, 1.5]));
  });

  it.each<[string, () => unknown]>([
    ['use S.nullable', () => S.list(S.optional(S.nat), 2)],
    ['cannot be S.optional', () => returning(S.optional(S.nat))],
    ['looks like a refusal', () => returning(S.struct({ error: S.text(9), code: S.optional(S.nat) }))],
    ['does not fit its type', () => S.optional(S.nat, -1)],
    ['argument 1 of S.union is not a schema', () => S.union([S.nat] as never)],
  ])('are refused with: %s', (words, declare) => expect(declare).toThrow(words));
});
