/** Derives fast-check generators from schemas. They generate only messages that the codec can encode. */
import * as fc from 'fast-check';
import { type IronSchemable1, interpret, isText, type Schema } from '../../network/codec/schema.js';
import { type EndPoint, endPoint } from '../../spec/endpoint.js';
import { natMax } from '../../spec/nat.js';

declare module 'fp-ts/HKT.js' {
  interface URItoKind<A> {
    readonly IronArbitrary: fc.Arbitrary<A>;
  }
}

/** Caps the length of generated lists and strings, even if the schema allows longer ones. */
const generatedMax = 64;

const int = (min: number, max: number): fc.Arbitrary<number> => {
  // Values on both sides of each boundary at which the encoding changes its width.
  const edges = [0, -1, -32, -33, -128, -129, -32_768, -32_769, 127, 128, 255, 256, 65_535, 65_536]
    .concat([-(2 ** 31), -(2 ** 31) - 1, 2 ** 32 - 1, 2 ** 32, min, max])
    .filter((n) => n >= min && n <= max);
  return fc.oneof(fc.integer({ min, max }), fc.constantFrom(...edges));
};

const endPoints: fc.Arbitrary<EndPoint> = fc
  .tuple(fc.ipV4(), fc.integer({ min: 1, max: 65_535 }))
  .map(([address, port]) => endPoint(`${address}:${port}`));

const surrogates = { first: 0xd800, count: 0x800 };

/**
 * Any code point except a surrogate. fast-check's 'binary' unit generates the same values, but spends seconds per
 * process building a table of them.
 */
export const codePoints: fc.Arbitrary<string> = fc.nat({ max: 0x10_ffff - surrogates.count }).map(
  (index) => String.fromCodePoint(index < surrogates.first ? index : index + surrogates.count),
  // The inverse mapping lets fast-check mix in its known troublesome strings, such as __proto__.
  (text) => {
    if (typeof text !== 'string' || !/^\P{Surrogate}$/u.test(text)) throw new Error('not one code point');
    const point = text.codePointAt(0) as number;
    return point < surrogates.first ? point : point - surrogates.count;
  },
);

const optionalFields = new WeakSet<object>();

const arbitraryWords: IronSchemable1<'IronArbitrary'> = {
  URI: 'IronArbitrary',
  literal: (...values) => fc.constantFrom(...values),
  boolean: fc.boolean(),
  nullable: (or) => fc.option(or, { nil: null }),
  sum: () => (members) => {
    type Member = fc.Arbitrary<never>;
    return fc.oneof(...(Object.values(members) as Member[]));
  },
  struct: (fields) => {
    const all: Readonly<Record<string, fc.Arbitrary<unknown>>> = fields;
    const requiredKeys = Object.entries(all).flatMap(([name, field]) => (optionalFields.has(field) ? [] : [name]));
    const hasOptional = requiredKeys.length < Object.keys(all).length;
    return fc.record(all, { noNullPrototype: true, ...(hasOptional && { requiredKeys }) }) as fc.Arbitrary<never>;
  },
  omittable: (present) => {
    // A copy, because required fields may share the generator.
    const field = present.map((value) => value);
    optionalFields.add(field);
    return field;
  },
  firstOf: (members) => fc.oneof(...members),
  // A float has no declared bounds, and sums of the largest ones would overflow in any service.
  float: fc.double({ min: -natMax, max: natMax, noNaN: true }).map((value) => (value === 0 ? 0 : value)),
  bigint: (min, max) => fc.bigInt({ min, max }),
  int,
  nat: int(0, natMax),
  bytes: (lengthMax) => fc.uint8Array({ maxLength: Math.min(lengthMax, generatedMax) }),
  text: (lengthMax) =>
    fc.string({ unit: codePoints, maxLength: Math.min(lengthMax, generatedMax) }).filter((s) => isText(s, lengthMax)),
  endPoint: endPoints,
  list: (item, lengthMax) => fc.array(item, { maxLength: Math.min(lengthMax, generatedMax) }),
};

/** The generator of a schema's values. */
export const arbitraryOf: <A>(schema: Schema<A>) => fc.Arbitrary<A> = interpret(arbitraryWords);
