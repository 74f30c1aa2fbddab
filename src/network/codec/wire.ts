/**
 * The wire form of a schema: positional arrays of whole numbers, booleans, nulls and byte strings. A sum is
 * `[member's index, ...its other fields]`, a struct the array of its fields, both in declared order; a literal is its
 * index, text its UTF-8 bytes, an IPv4 endpoint one number and any other its text. A float is its eight bytes, a
 * bigint its decimal text, an optional field `[]` or `[value]`, and a union `[member's index, value]`. wire-reader.ts
 * reads this form.
 */
import type { EndPoint } from '../../spec/endpoint.js';
import { natMax } from '../../spec/nat.js';
import type { Literal } from '../../spec/prelude.js';
import { Bin } from './bin.js';
import { endPointText, packEndPoint } from './packed-endpoint.js';
import { type IronSchemable1, interpret, isBigint, isInt, isText } from './schema.js';

/** Thrown on an attempt to encode a value that its schema does not allow. */
export class WireError extends Error {
  override readonly name = 'WireError';
}

/** Converts values to their wire form. Different values have different wire forms. */
export interface Wire<A> {
  /** Shares byte strings with `value`. Throws `WireError` on a value that the schema does not allow. */
  readonly toWire: (value: unknown) => unknown;
  /** A struct is compiled on first use, because a process needs few of its schemas. Returns the final `toWire`. */
  readonly compile?: () => (value: unknown) => unknown;
  /** A phantom field that carries the type. Absent at run time. */
  readonly _A?: A;
  /** A struct's fields, so that a sum can write them after the member's index. */
  readonly fields?: readonly Field[];
  /** The one value of a literal, so that a sum can check its members' tags. */
  readonly only?: Literal;
  /** The optional field of a sum's member, and the member's forms with and without it. */
  readonly extension?: readonly [field: string, longer: Wire<unknown>, shorter: Wire<unknown>];
  readonly isOptional?: true;
}

type Field = readonly [name: string, wire: Wire<unknown>];

declare module 'fp-ts/HKT.js' {
  interface URItoKind<A> {
    readonly IronWire: Wire<A>;
  }
}

const refuse = (what: string): never => {
  throw new WireError(`not ${what}`);
};

const int = (min: number, max: number): Wire<number> => {
  if (!Number.isSafeInteger(min) || !Number.isSafeInteger(max)) throw new Error('bounds must be safe integers');
  return {
    toWire: (value) => (isInt(value, min, max) ? value : refuse(`a whole number from ${min} to ${max}`)),
  };
};

/** A float is written as a byte string, because msgpackr would choose a different encoding for whole numbers. */
const float: Wire<number> = {
  toWire: (value) => {
    if (!Number.isFinite(value)) return refuse('a finite number');
    const encoded = Buffer.allocUnsafe(8);
    encoded.writeDoubleBE(value === 0 ? 0 : (value as number));
    return new Bin(encoded);
  },
};

const bytes = (lengthMax: number): Wire<Uint8Array> => {
  const allowed = (u: unknown): u is Uint8Array => u instanceof Uint8Array && u.length <= lengthMax;
  return {
    toWire: (value) => (allowed(value) ? new Bin(value) : refuse(`at most ${lengthMax} bytes`)),
  };
};

const text = (lengthMax: number): Wire<string> => ({
  toWire: (value) =>
    isText(value, lengthMax)
      ? new Bin(new TextEncoder().encode(value))
      : refuse(`well-formed text of at most ${lengthMax} UTF-16 units`),
});

const endPoint: Wire<EndPoint> = {
  toWire: (value) => packEndPoint(value) ?? new Bin(endPointText(value) ?? refuse('an endpoint')),
};

const literal = <A extends Literal>(values: readonly A[]): Wire<A> => ({
  toWire: (value) => {
    const index = (values as readonly unknown[]).indexOf(value);
    return index >= 0 ? index : refuse(`one of ${values.join(', ')}`);
  },
  ...(values.length === 1 ? { only: values[0] as A } : {}),
});

/** Null has one meaning: nullable(nullable(a)) is nullable(a). */
const nullable = <A>(or: Wire<A>): Wire<A | null> => ({
  toWire: (value) => (value === null ? null : or.toWire(value)),
});

const list = <A>(item: Wire<A>, lengthMax: number): Wire<readonly A[]> => ({
  toWire: (value) => {
    if (!Array.isArray(value) || value.length > lengthMax) return refuse(`a list of at most ${lengthMax} items`);
    const wire: unknown[] = [];
    for (let i = 0; i < value.length; i++) wire.push(item.toWire(value[i]));
    return wire;
  },
});

/** A compiled struct encoder. It accepts only an object with the declared fields. */
type ToArray = (value: unknown) => unknown[];

/**
 * Generates a function that returns an object's fields as an array, after the source expression `first`, if any. The
 * object must have `keyCount` keys, counting omitted optional ones. As in wire-reader.ts, unrolled code avoids a loop
 * and allocates the result once.
 */
const compiled = (first: string, fields: readonly Field[], keyCount: number): ToArray => {
  const writers = fields.map((_, i) => `const w${i} = writers[${i}];`);
  const items = fields.map(([name], i) => `w${i}(value[${JSON.stringify(name)}])`);
  const missing = fields
    .filter(([, wire]) => wire.isOptional)
    .map(([name]) => `if (!(${JSON.stringify(name)} in value)) keys++;`);
  const body = `${writers.join('\n')}
return (value) => {
  if (typeof value !== 'object' || value === null || isArray(value)) return refuse();
  let keys = 0;
  for (const _ in value) keys++;
  ${missing.join('\n')}
  if (keys !== ${keyCount}) return refuse();
  return [${first === '' ? items.join(', ') : [first, ...items].join(', ')}];
};`;
  const make = new Function('writers', 'isArray', 'refuse', body);
  return make(
    fields.map(([, wire]) => wire.compile?.() ?? wire.toWire),
    Array.isArray,
    () => refuse(`an object of ${keyCount} fields`),
  ) as ToArray;
};

const struct = <A>(fieldsByName: { readonly [K in keyof A]: Wire<A[K]> }): Wire<{ readonly [K in keyof A]: A[K] }> => {
  const fields = Object.entries<Wire<unknown>>(fieldsByName);
  let toArray: ToArray | undefined;
  const compile = (): ToArray => {
    toArray ??= compiled('', fields, fields.length);
    wire.toWire = toArray;
    return toArray;
  };
  const wire = { toWire: (value: unknown): unknown[] => compile()(value), compile, fields };
  return wire;
};

/** Validates a member of a sum, and returns the function that compiles it. */
const memberOf = (tagName: string, tag: string, wire: Wire<unknown>, index: number): (() => ToArray) => {
  const tagged = wire.fields?.find(([name]) => name === tagName);
  if (wire.fields === undefined || tagged?.[1].only !== tag) {
    throw new Error(`member "${tag}" of a sum must be a struct whose ${tagName} is the literal "${tag}"`);
  }
  const fields = wire.fields.filter((field) => field !== tagged);
  const compileBase = (): ToArray => compiled(String(index), fields, fields.length + 1);
  if (wire.extension === undefined) return compileBase;
  const [optional, longerWire, shorterWire] = wire.extension;
  const compileShorter = memberOf(tagName, tag, shorterWire, index);
  const compileLonger = memberOf(tagName, tag, longerWire, index);
  return () => {
    const [base, longer] = [compileShorter(), compileLonger()];
    return (value) => (optional in (value as object) ? longer(value) : base(value));
  };
};

const sum =
  <T extends string>(tagName: T) =>
  <A>(membersByTag: { [K in keyof A]: Wire<A[K] & Record<T, K>> }): Wire<A[keyof A]> => {
    const members = Object.entries<Wire<unknown>>(membersByTag);
    const tags = members.map(([tag]) => tag);
    const byTag = new Map<unknown, ToArray>();
    members.forEach(([tag, wire], i) => {
      const compile = memberOf(tagName, tag, wire, i);
      byTag.set(tag, (value) => {
        const toArray = compile();
        byTag.set(tag, toArray);
        return toArray(value);
      });
    });
    const tagOf = new Function('value', `return value?.[${JSON.stringify(tagName)}];`) as (value: unknown) => unknown;
    return {
      toWire: (value) => byTag.get(tagOf(value))?.(value) ?? refuse(`one of ${tags.join(', ')}`),
    };
  };

const wireWords: IronSchemable1<'IronWire'> = {
  URI: 'IronWire',
  extended: (base, longer, field) => ({ ...base, extension: [field, longer, base] }),
  literal: (...values) => literal(values),
  boolean: {
    toWire: (value) => (typeof value === 'boolean' ? value : refuse('a boolean')),
  },
  nullable,
  float,
  bigint: (min, max) => ({
    toWire: (value) =>
      isBigint(value, min, max) ? new Bin(Buffer.from(String(value))) : refuse(`a bigint from ${min} to ${max}`),
  }),
  omittable: (present) => ({
    toWire: (value) => (value === undefined ? [] : [present.toWire(value)]),
    isOptional: true,
  }),
  firstOf: (members, indexOf) => ({
    toWire: (value) => {
      const index = indexOf(value);
      return [index, (members[index] ?? refuse('a member of the union')).toWire(value)];
    },
  }),
  sum,
  struct,
  int,
  nat: int(0, natMax),
  bytes,
  text,
  endPoint,
  list,
};

/** The wire form of a schema's values. Throws on a sum whose members do not carry their tags. */
export const wireOf = interpret(wireWords);
