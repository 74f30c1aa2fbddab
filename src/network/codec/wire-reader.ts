/**
 * Decodes a schema's wire form (wire.ts) from MessagePack in one pass. It accepts only the canonical encoding: the
 * shortest token for each value, no maps, floats only for integers beyond 32 bits, and no trailing bytes. Messages are
 * therefore equal exactly if their bytes are. It is independent of msgpackr, the encoder, so round-trip tests check
 * each against the other (docs/adr/0007-one-pass-decoding.md).
 */
import { isUtf8 } from 'node:buffer';
import { type EndPoint, endPointLengthMax } from '../../spec/endpoint.js';
import { natMax } from '../../spec/nat.js';
import type { Literal } from '../../spec/prelude.js';
import { uint32At } from '../big-endian.js';
import { endPointInText, unpackEndPoint } from './packed-endpoint.js';
import { bigintIn, bigintLengthMax, type IronSchemable1, interpret } from './schema.js';

/** A reader's result for invalid bytes. A sentinel avoids the cost of an allocation or an exception. */
export const FAIL: unique symbol = Symbol('the bytes do not match the schema');

/** Reads one value at the cursor. Past the end it may return anything, because `readWhole` checks the final cursor. */
type Read<A> = () => A | typeof FAIL;

/** A compiled schema. */
export interface WireReader<A> {
  readonly read: Read<A>;
  /** A struct's fields, so that a sum can read them after the member's index. */
  readonly fields?: readonly Field[];
  /** The one value of a literal, so that a sum can check its members' tags. */
  readonly only?: Literal;
  /** The reader of a sum's member when it has its optional field. */
  readonly longer?: WireReader<A>;
  readonly isOptional?: true;
}

type Field = readonly [name: string, reader: WireReader<unknown>];

declare module 'fp-ts/HKT.js' {
  interface URItoKind<A> {
    readonly IronWireReader: WireReader<A>;
  }
}

// Decoding is synchronous and never nested, so all readers share one cursor.
let source: Uint8Array = new Uint8Array();
let at = 0;
/** Caches `source.buffer`, whose getter is a native call that costs as much as creating a view. */
let memory: ArrayBufferLike | undefined;

const double = new DataView(new ArrayBuffer(8));

const uint16 = (): number => {
  const value = ((source[at] as number) << 8) | (source[at + 1] as number);
  at += 2;
  return value;
};

const uint32 = (): number => {
  const value = uint32At(source, at);
  at += 4;
  return value;
};

const float64 = (): number => {
  for (let i = 0; i < 8; i++) double.setUint8(i, source[at++] as number);
  return double.getFloat64(0);
};

/** A whole number that needs the eight bytes of a double. */
const readDouble = (): number => {
  const value = float64();
  return Number.isSafeInteger(value) && (value > 0xffff_ffff || value < -0x8000_0000) ? value : Number.NaN;
};

/** NaN unless the token is the shortest possible for its value. */
const readLongNumber = (token: number): number => {
  switch (token) {
    case 0xcb:
      return readDouble();
    case 0xcc: {
      const value = source[at++] as number;
      return value >= 0x80 ? value : Number.NaN;
    }
    case 0xcd: {
      const value = uint16();
      return value >= 0x100 ? value : Number.NaN;
    }
    case 0xce: {
      const value = uint32();
      return value >= 0x1_0000 ? value : Number.NaN;
    }
    case 0xd0: {
      const value = source[at++] as number;
      return value >= 0x80 && value < 0xe0 ? value - 0x100 : Number.NaN;
    }
    case 0xd1: {
      const value = uint16();
      return value >= 0x8000 && value < 0xff80 ? value - 0x1_0000 : Number.NaN;
    }
    case 0xd2: {
      const value = uint32();
      return value >= 0x8000_0000 && value < 0xffff_8000 ? value - 0x1_0000_0000 : Number.NaN;
    }
    default:
      return Number.NaN;
  }
};

/** A whole number, or NaN. */
const readNumber = (): number => {
  const token = source[at++] as number;
  if (token < 0x80) return token;
  if (token >= 0xe0) return token - 0x100;
  return readLongNumber(token);
};

/** The length of the array that begins at the cursor, or -1. */
const readArrayLength = (): number => {
  const token = source[at++] as number;
  if (token >= 0x90 && token < 0xa0) return token - 0x90;
  if (token === 0xdc) {
    const count = uint16();
    return count >= 16 ? count : -1;
  }
  if (token !== 0xdd) return -1;
  const count = uint32();
  return count >= 0x1_0000 ? count : -1;
};

/** The length of the byte string that begins at the cursor, or -1. */
const readBytesLength = (): number => {
  const token = source[at++] as number;
  if (token === 0xc4) return source[at++] as number;
  if (token === 0xc5) {
    const length = uint16();
    return length >= 0x100 ? length : -1;
  }
  if (token !== 0xc6) return -1;
  const length = uint32();
  return length >= 0x1_0000 ? length : -1;
};

/** A view of the byte string at the cursor, or `undefined` if it is invalid or longer than `lengthMax`. */
const readBytes = (lengthMax: number): Uint8Array | undefined => {
  const length = readBytesLength();
  // The condition is negated so that it also rejects NaN and undefined, which a read past the end can yield.
  if (!(length >= 0 && length <= lengthMax && at + length <= source.length)) return undefined;
  memory ??= source.buffer;
  const view = new Uint8Array(memory, source.byteOffset + at, length);
  at += length;
  return view;
};

const int = (min: number, max: number): WireReader<number> => ({
  read: () => {
    const value = readNumber();
    return value >= min && value <= max ? value : FAIL;
  },
});

const bytes = (lengthMax: number): WireReader<Uint8Array> => ({ read: () => readBytes(lengthMax) ?? FAIL });

const text = (lengthMax: number): WireReader<string> => ({
  read: () => {
    // A UTF-16 unit takes at most three bytes. Checked first: a decoder would turn invalid bytes into U+FFFD.
    const encoded = readBytes(3 * lengthMax);
    if (encoded === undefined || !isUtf8(encoded)) return FAIL;
    const value = Buffer.from(encoded.buffer, encoded.byteOffset, encoded.byteLength).toString('utf8');
    return value.length <= lengthMax ? value : FAIL;
  },
});

const bigint = (min: bigint, max: bigint): WireReader<bigint> => {
  const digits = text(bigintLengthMax);
  return { read: () => bigintIn(digits.read(), min, max) ?? FAIL };
};

const endPoint: WireReader<EndPoint> = {
  read: () => {
    const isText = source[at] === 0xc4 || source[at] === 0xc5;
    if (!isText) return unpackEndPoint(readNumber()) ?? FAIL;
    const encoded = readBytes(endPointLengthMax);
    return (encoded && endPointInText(encoded)) ?? FAIL;
  },
};

const literal = <A extends Literal>(values: readonly A[]): WireReader<A> => ({
  read: () => {
    const value = values[readNumber()];
    return value === undefined ? FAIL : value;
  },
  ...(values.length === 1 ? { only: values[0] as A } : {}),
});

const nullable = <A>(or: WireReader<A>): WireReader<A | null> => ({
  read: () => {
    if (source[at] !== 0xc0) return or.read();
    at++;
    return null;
  },
});

const float: WireReader<number> = {
  read: () => {
    if (readBytesLength() !== 8) return FAIL;
    const value = float64();
    return Number.isFinite(value) && !Object.is(value, -0) ? value : FAIL;
  },
};

const omittable = <A>(present: WireReader<A>): WireReader<A | undefined> => ({
  read: () => {
    const length = readArrayLength();
    if (length === 0) return undefined;
    return length === 1 ? present.read() : FAIL;
  },
  isOptional: true,
});

const firstOf = <A>(members: readonly WireReader<A>[], indexOf: (value: unknown) => number): WireReader<A> => ({
  read: () => {
    const index = readArrayLength() === 2 ? readNumber() : -1;
    const member = members[index];
    const value = member === undefined ? FAIL : member.read();
    // Members may overlap, and a value must have only one encoding.
    return value !== FAIL && indexOf(value) === index ? value : FAIL;
  },
});

const boolean: WireReader<boolean> = {
  read: () => {
    const token = source[at++];
    return token === 0xc3 ? true : token === 0xc2 ? false : FAIL;
  },
};

const list = <A>(item: WireReader<A>, lengthMax: number): WireReader<readonly A[]> => ({
  read: () => {
    const length = readArrayLength();
    // Each item takes at least one byte, so reject an impossible length before doing any work.
    if (length < 0 || length > lengthMax || length > source.length - at) return FAIL;
    const value: A[] = [];
    for (let i = 0; i < length; i++) {
      const one = item.read();
      if (one === FAIL) return FAIL;
      value.push(one);
    }
    return value;
  },
});

/**
 * Generates a function that reads `fields` into an object, after the properties in the source text `constant`. The
 * unrolled code gives all objects one V8 shape, and is five times faster than a loop. Field names are safe to embed:
 * they come from the program's schemas, and `fieldsOf` checks that they are identifiers.
 */
const compiled = (constant: string, fields: readonly Field[]): Read<unknown> => {
  const lines = fields.map((_, i) => `const v${i} = r${i}(); if (v${i} === FAIL) return FAIL;`);
  const readers = fields.map((_, i) => `const r${i} = readers[${i}];`);
  const entries = fields.map(([name, { isOptional }], i) =>
    isOptional ? `...(v${i} !== undefined && { ${name}: v${i} })` : `${name}: v${i}`,
  );
  const object = `{ ${constant}${entries.join(', ')} }`;
  const body = `${readers.join('\n')}\nreturn () => {\n${lines.join('\n')}\nreturn ${object};\n};`;
  const make = new Function('readers', 'FAIL', body);
  return make(
    fields.map(([, reader]) => reader.read),
    FAIL,
  ) as Read<unknown>;
};

const fieldsOf = (fieldsByName: Readonly<Record<string, WireReader<unknown>>>): readonly Field[] => {
  const fields = Object.entries<WireReader<unknown>>(fieldsByName);
  // Numeric names would not keep their declared order, and __proto__ cannot be assigned.
  const odd = fields.find(([name]) => !/^[a-zA-Z]\w*$/.test(name));
  if (odd !== undefined) throw new Error(`"${odd[0]}" cannot name a field`);
  return fields;
};

const struct = <A>(
  fieldsByName: { readonly [K in keyof A]: WireReader<A[K]> },
): WireReader<{
  readonly [K in keyof A]: A[K];
}> => {
  const fields = fieldsOf(fieldsByName);
  // Compiled on first use, because a process needs few of its schemas.
  let readFields: Read<A> = () => {
    readFields = compiled('', fields) as Read<A>;
    return readFields();
  };
  return { read: () => (readArrayLength() === fields.length ? readFields() : FAIL), fields };
};

interface Member {
  readonly fieldCount: number;
  readonly longer: Member | undefined;
  read: Read<unknown>;
}

const memberOf = (tagName: string, tag: string, reader: WireReader<unknown>): Member => {
  const tagged = reader.fields?.find(([name]) => name === tagName);
  if (reader.fields === undefined || tagged?.[1].only !== tag) {
    throw new Error(`member "${tag}" of a sum must be a struct whose ${tagName} is the literal "${tag}"`);
  }
  const fields = reader.fields.filter((field) => field !== tagged);
  const longer = reader.longer && memberOf(tagName, tag, reader.longer);
  const member: Member = {
    fieldCount: fields.length,
    longer,
    read: () => {
      member.read = compiled(`${tagName}: ${JSON.stringify(tag)}, `, fields);
      return member.read();
    },
  };
  return member;
};

const sum =
  <T extends string>(tagName: T) =>
  <A>(membersByTag: { [K in keyof A]: WireReader<A[K] & Record<T, K>> }): WireReader<A[keyof A]> => {
    const members = Object.entries<WireReader<unknown>>(membersByTag).map(([tag, reader]) =>
      memberOf(tagName, tag, reader),
    );
    return {
      read: () => {
        const length = readArrayLength();
        let member = length < 1 ? undefined : members[readNumber()];
        while (member !== undefined && length > member.fieldCount + 1) member = member.longer;
        if (member === undefined || length !== member.fieldCount + 1) return FAIL;
        return member.read() as A[keyof A] | typeof FAIL;
      },
    };
  };

const extended = <A>(base: WireReader<A>, longer: WireReader<A>): WireReader<A> => ({
  ...base,
  longer: base.longer === undefined ? longer : extended(base.longer, longer),
});

const readerWords: IronSchemable1<'IronWireReader'> = {
  URI: 'IronWireReader',
  extended,
  literal: (...values) => literal(values),
  boolean,
  nullable,
  float,
  bigint,
  omittable,
  firstOf,
  sum,
  struct,
  int,
  nat: int(0, natMax),
  bytes,
  text,
  endPoint,
  list,
};

/** The reader of a schema's values. Throws on a sum whose members do not carry their tags. */
export const readerOf = interpret(readerWords);

/** Decodes all of `encoded` as one value, or returns `FAIL`. Byte strings in the result are views of `encoded`. */
export const readWhole = <A>(reader: WireReader<A>, encoded: Uint8Array): A | typeof FAIL => {
  source = encoded;
  memory = undefined;
  at = 0;
  const value = reader.read();
  return at === encoded.length ? value : FAIL;
};
