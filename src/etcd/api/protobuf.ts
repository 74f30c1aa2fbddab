/**
 * Typed message definitions, each compiled to a codec of its own. Messages decode straight into the store's own
 * representation, and the decoder bounds their nesting.
 */

import protobuf, { type Long, type Reader } from 'protobufjs/minimal.js';
import { latin1Of } from '../../platform/byte-text.js';
import { EtcdError, errors } from './errors.js';
import { intSize, natSize, writeInt, writeNat } from './varint.js';

const varint = 0;
const delimited = 2;

/** Each level of a transaction takes two messages, and etcd's limit on operations allows 128 levels. */
const depthMax = 260;

interface Input {
  readonly reader: Reader;
  depth: number;
  messagesLeft: number;
}

/** A field of a message. */
export interface Field {
  readonly name: string;
  readonly number: number;
  readonly kind: Kind<unknown>;
  /** Its name in etcd's own definitions, and in JSON. */
  readonly protoName: string;
}

/** Describes a type for the JSON gateway. */
export type Shape =
  | { readonly type: 'int64' | 'uint64' | 'bool' | 'text' | 'bytes' | 'key' }
  | { readonly type: 'enum'; readonly names: readonly string[] }
  | { readonly type: 'list'; readonly item: Shape }
  | { readonly type: 'message'; readonly fields: () => readonly Field[] };

/** The type of a field. A field that has the value `absent` is not sent. */
export interface Kind<A> {
  readonly shape: Shape;
  readonly wireType: number;
  readonly absent: A;
  read(input: Input, wireType: number, before: A): A;
  /** The bytes that `write` takes. */
  size(tag: number, value: A): number;
  /** Returns the position after the field. */
  write(into: Buffer, at: number, tag: number, value: A): number;
}

const writeBytes = (into: Buffer, at: number, value: Uint8Array): number => {
  into.set(value, at);
  return at + value.length;
};

const delimitedSize = (tag: number, length: number): number => natSize(tag) + natSize(length) + length;

const writeHead = (into: Buffer, at: number, tag: number, length: number): number =>
  writeNat(into, writeNat(into, at, tag), length);

const scalar = <A>(
  shape: Shape,
  wireType: number,
  absent: A,
  read: (reader: Reader) => A,
  size: Kind<A>['size'],
  write: Kind<A>['write'],
): Kind<A> => ({
  shape,
  wireType,
  absent,
  read: ({ reader }, found) => {
    if (found !== wireType) throw errors.malformed;
    return read(reader);
  },
  size,
  write,
});

/** A view of `array`. */
export const asBuffer = (array: Uint8Array): Buffer =>
  Buffer.isBuffer(array) ? array : Buffer.from(array.buffer, array.byteOffset, array.length);

const numberOf = ({ low, high }: Long): number => high * 2 ** 32 + (low >>> 0);

/** A number below 2^28 is read without the two objects that `int64` allocates. */
const readInt = (reader: Reader): number => {
  const { buf, pos, len } = reader;
  for (let i = 0, value = 0; i < 4 && pos + i < len; i++) {
    const byte = buf[pos + i] as number;
    value |= (byte & 127) << (7 * i);
    if (byte >= 128) continue;
    reader.pos += i + 1;
    return value;
  }
  return numberOf(reader.int64());
};

const readKey = (reader: Reader): string => {
  const length = reader.uint32();
  // This throws if the input ends earlier.
  reader.skip(length);
  return latin1Of(reader.buf, reader.pos - length, reader.pos);
};

/** A 64-bit integer as a decimal. */
export const decimalOf = ({ low, high, unsigned }: Long): string =>
  String(high === 0 ? low >>> 0 : (BigInt(unsigned ? high >>> 0 : high) << 32n) + BigInt(low >>> 0));

/** An int64. Beyond 2^53 it is rounded, which keeps its order relative to every revision and count. */
export const int: Kind<number> = scalar(
  { type: 'int64' },
  varint,
  0,
  readInt,
  (tag, value) => natSize(tag) + intSize(value),
  (into, at, tag, value) => writeInt(into, writeNat(into, at, tag), value),
);

/** A 64-bit identifier, as a signed decimal. */
export const id: Kind<string> = scalar(
  { type: 'int64' },
  varint,
  '0',
  (r) => decimalOf(r.int64()),
  (tag, value) => natSize(tag) + intSize(value),
  (into, at, tag, value) => writeInt(into, writeNat(into, at, tag), value),
);

/** An identifier that JSON shows without a sign. */
export const unsignedId: Kind<string> = { ...id, shape: { type: 'uint64' } };

/** An enum, by the names of its values from 0 on. */
export const enumOf = (...names: readonly string[]): Kind<number> => ({ ...int, shape: { type: 'enum', names } });

/** A boolean. */
export const bool: Kind<boolean> = scalar(
  { type: 'bool' },
  varint,
  false,
  (r) => r.bool(),
  (tag) => natSize(tag) + 1,
  (into, at, tag, value) => writeHead(into, at, tag, Number(value)),
);

/** A UTF-8 string. */
export const text: Kind<string> = scalar(
  { type: 'text' },
  delimited,
  '',
  (r) => r.string(),
  (tag, value) => delimitedSize(tag, Buffer.byteLength(value)),
  (into, at, tag, value) => writeBytes(into, writeHead(into, at, tag, Buffer.byteLength(value)), Buffer.from(value)),
);

/** Bytes, decoded as a view of the input. */
export const bytes: Kind<Uint8Array> = scalar<Uint8Array>(
  { type: 'bytes' },
  delimited,
  new Uint8Array(),
  (r) => r.bytes(),
  (tag, { length }) => (length === 0 ? 0 : delimitedSize(tag, length)),
  (into, at, tag, value) => (value.length === 0 ? at : writeBytes(into, writeHead(into, at, tag, value.length), value)),
);

/** Bytes as a Latin-1 string, so that string order is byte order. */
export const key: Kind<string> = scalar(
  { type: 'key' },
  delimited,
  '',
  readKey,
  (tag, { length }) => delimitedSize(tag, length),
  (into, from, tag, value) => {
    const at = writeHead(into, from, tag, value.length);
    // A native call pays only for a long key.
    if (value.length > 64) return at + into.write(value, at, 'latin1');
    for (let i = 0; i < value.length; i++) into[at + i] = value.charCodeAt(i);
    return at + value.length;
  },
);

/** A repeated field. Numbers may arrive packed. */
export const list = <A>(item: Kind<A>): Kind<readonly NonNullable<A>[]> => ({
  shape: { type: 'list', item: item.shape },
  wireType: item.wireType,
  absent: [],
  read: (input, wireType, before) => {
    const items = before.length === 0 ? [] : (before as NonNullable<A>[]);
    const { reader } = input;
    if (wireType === delimited && item.wireType === varint) {
      const end = reader.uint32() + reader.pos;
      while (reader.pos < end) items.push(item.read(input, varint, item.absent) as NonNullable<A>);
    } else items.push(item.read(input, wireType, item.absent) as NonNullable<A>);
    return items;
  },
  size: (tag, items) => items.reduce((sum, value) => sum + item.size(tag, value), 0),
  write: (into, from, tag, items) => items.reduce((at, value) => item.write(into, at, tag, value), from),
});

/** A message of which any field may be left out. */
export type Sparse<A> = A extends Uint8Array | string | number | boolean | undefined
  ? A
  : A extends readonly (infer Item)[]
    ? readonly Sparse<Item>[]
    : { readonly [Name in keyof A]?: Sparse<A[Name]> | undefined };

/** A message type, which is also the type of an optional field. */
export interface Message<A> extends Kind<A | undefined> {
  readonly fields: readonly Field[];
  encodedLength(value: Sparse<A>): number;
  encode(value: Sparse<A>): Uint8Array;
  /** Throws an `EtcdError` if the input is malformed, or holds more than `messagesMax` messages. */
  decode(encoded: Uint8Array, messagesMax?: number): A;
}

/** The decoded form of a message type. */
export type Decoded<M> = M extends Message<infer A> ? A : never;

/** A field whose message type is defined later, because it is recursive. */
export const later = <A>(get: () => Message<A>): Kind<A | undefined> => ({
  shape: { type: 'message', fields: () => get().fields },
  wireType: delimited,
  absent: undefined,
  read: (input, wireType, before) => get().read(input, wireType, before),
  size: (tag, value) => get().size(tag, value),
  write: (into, at, tag, value) => get().write(into, at, tag, value),
});

interface Compiled<A> {
  sizeAll(value: unknown): number;
  writeAll(into: Buffer, at: number, value: unknown): number;
  readAll(input: Input, end: number): A;
}

/** Generates the functions of one message type. Shared loops would look up every field by its name. */
const compiled = <A>(fields: readonly Field[]): Compiled<A> => {
  const each = (line: (name: string, k: string, tag: number) => string): string =>
    fields.map(({ name, number, kind }) => line(name, `k${number}`, (number << 3) | kind.wireType)).join('\n');
  const ifSet = (name: string, k: string): string => `if (v.${name} !== undefined && v.${name} !== ${k}.absent)`;
  const source = `const [${each((_, k) => `${k},`)}] = kinds;
    return {
      sizeAll(v) {
        let n = 0;
        ${each((name, k, tag) => `${ifSet(name, k)} n += ${k}.size(${tag}, v.${name});`)}
        return n;
      },
      writeAll(b, at, v) {
        ${each((name, k, tag) => `${ifSet(name, k)} at = ${k}.write(b, at, ${tag}, v.${name});`)}
        return at;
      },
      readAll(input, end) {
        const v = { ${each((name, k) => `${name}: ${k}.absent,`)} };
        for (const { reader } = input; reader.pos < end; ) {
          const tag = reader.uint32();
          switch (tag >>> 3) {
            ${each((name, k, tag) => `case ${tag >>> 3}: v.${name} = ${k}.read(input, tag & 7, v.${name}); break;`)}
            case 0: throw malformed;
            default: reader.skipType(tag & 7);
          }
        }
        return v;
      },
    };`;
  return new Function('kinds', 'malformed', source)(
    fields.map(({ kind }) => kind),
    errors.malformed,
  );
};

/** `protoName` defaults to the field's name in snake case. */
type Row<A> = readonly [number: number, kind: Kind<A>, protoName?: string];

/** Defines a message by each field's number and type. Unknown fields are skipped. */
export const message = <A>(table: { readonly [Name in keyof A]: Row<A[Name]> }): Message<Readonly<A>> => {
  const fields = Object.entries<Row<unknown>>(table).map(([name, [number, kind, protoName]]) => ({
    name,
    number,
    kind,
    protoName: protoName ?? name.replace(/[A-Z]/g, '_$&').toLowerCase(),
  }));
  const { sizeAll, writeAll, readAll } = compiled<A>(fields);
  const readUntil = (input: Input, end: number): A => {
    if (++input.depth > depthMax || --input.messagesLeft < 0) throw errors.tooManyOperations;
    const { reader } = input;
    const value = readAll(input, end);
    if (reader.pos !== end) throw errors.malformed;
    input.depth--;
    return value;
  };
  return {
    fields,
    shape: { type: 'message', fields: () => fields },
    wireType: delimited,
    absent: undefined,
    read: (input, wireType) => {
      if (wireType !== delimited) throw errors.malformed;
      return readUntil(input, input.reader.uint32() + input.reader.pos);
    },
    size: (tag, value) => delimitedSize(tag, sizeAll(value)),
    write: (into, at, tag, value) => writeAll(into, writeHead(into, at, tag, sizeAll(value)), value),
    encodedLength: sizeAll,
    encode: (value) => {
      const into = Buffer.allocUnsafe(sizeAll(value));
      writeAll(into, 0, value);
      return into;
    },
    decode: (encoded, messagesLeft = Infinity) => {
      try {
        return readUntil({ reader: protobuf.Reader.create(asBuffer(encoded)), depth: 0, messagesLeft }, encoded.length);
      } catch (error) {
        throw error instanceof EtcdError ? error : errors.malformed;
      }
    },
  };
};

/** An encoded message in parts. Each part of a long reply is encoded in a turn of its own. */
export type Chunks = readonly Uint8Array[];

interface Sized {
  readonly length: number;
}

/** The total length. */
export const lengthOf = (chunks: readonly Sized[]): number => chunks.reduce((sum, { length }) => sum + length, 0);

/** An encoded message as the field `number` of another. */
export const nested = <A extends Sized>(number: number, chunks: readonly A[]): readonly (A | Uint8Array)[] => {
  const tag = (number << 3) | delimited;
  const length = lengthOf(chunks);
  const head = Buffer.allocUnsafe(natSize(tag) + natSize(length));
  writeHead(head, 0, tag, length);
  return [head, ...chunks];
};
