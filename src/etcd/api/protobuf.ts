/**
 * Typed message definitions on the wire primitives of protobufjs. Messages decode straight into the store's own
 * representation, and the decoder bounds their nesting.
 */
import protobuf, { type Long, type Reader, type Writer } from 'protobufjs/minimal.js';
import { EtcdError, errors } from './errors.js';

const varint = 0;
const delimited = 2;

/** Each level of a transaction takes two messages, and etcd's limit on operations allows 128 levels. */
const depthMax = 260;

interface Input {
  readonly reader: Reader;
  depth: number;
  messagesLeft: number;
}

/** The type of a field. A field that has the value `absent` is not sent. */
export interface Kind<A> {
  readonly wireType: number;
  readonly absent: A;
  read(input: Input, wireType: number, before: A): A;
  write(writer: Writer, tag: number, value: A): void;
}

const scalar = <A>(
  wireType: number,
  absent: A,
  read: (reader: Reader) => A,
  write: (writer: Writer, value: A) => unknown,
): Kind<A> => ({
  wireType,
  absent,
  read: ({ reader }, found) => {
    if (found !== wireType) throw errors.malformed;
    return read(reader);
  },
  write: (writer, tag, value) => write(writer.uint32(tag), value),
});

/** A view of `array`. */
export const asBuffer = (array: Uint8Array): Buffer =>
  Buffer.isBuffer(array) ? array : Buffer.from(array.buffer, array.byteOffset, array.length);

const numberOf = ({ low, high }: Long): number => high * 2 ** 32 + (low >>> 0);

const idOf = ({ low, high }: Long): string => String((BigInt(high) << 32n) + BigInt(low >>> 0));

/** An int64 or an enum. Beyond 2^53 it is rounded, which keeps its order relative to every revision and count. */
export const int: Kind<number> = scalar(
  varint,
  0,
  (r) => numberOf(r.int64()),
  (w, value) => w.int64(value),
);

/** A 64-bit identifier, as a signed decimal. */
export const id: Kind<string> = scalar(
  varint,
  '0',
  (r) => idOf(r.int64()),
  (w, value) => w.int64(value),
);

/** A boolean. */
export const bool: Kind<boolean> = scalar(
  varint,
  false,
  (r) => r.bool(),
  (w, value) => w.bool(value),
);

/** A UTF-8 string. */
export const text: Kind<string> = scalar(
  delimited,
  '',
  (r) => r.string(),
  (w, value) => w.string(value),
);

/** Bytes, decoded as a view of the input. */
export const bytes: Kind<Uint8Array> = {
  ...scalar<Uint8Array>(
    delimited,
    new Uint8Array(),
    (r) => r.bytes(),
    (w, value) => w.bytes(value),
  ),
  write: (writer, tag, value) => value.length > 0 && writer.uint32(tag).bytes(value),
};

/** Bytes as a Latin-1 string, so that string order is byte order. */
export const key: Kind<string> = scalar(
  delimited,
  '',
  (r) => asBuffer(r.bytes()).toString('latin1'),
  (w, value) => w.bytes(Buffer.from(value, 'latin1')),
);

/** A repeated field. Numbers may arrive packed. */
export const list = <A>(item: Kind<A>): Kind<readonly NonNullable<A>[]> => ({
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
  write: (writer, tag, items) => {
    for (const value of items) item.write(writer, tag, value);
  },
});

/** A message of which any field may be left out. */
export type Sparse<A> = A extends Uint8Array | string | number | boolean | undefined
  ? A
  : A extends readonly (infer Item)[]
    ? readonly Sparse<Item>[]
    : { readonly [Name in keyof A]?: Sparse<A[Name]> | undefined };

/** A message type, which is also the type of an optional field. */
export interface Message<A> extends Kind<A | undefined> {
  encode(value: Sparse<A>): Uint8Array;
  /** Throws an `EtcdError` if the input is malformed, or holds more than `messagesMax` messages. */
  decode(encoded: Uint8Array, messagesMax?: number): A;
}

/** The decoded form of a message type. */
export type Decoded<M> = M extends Message<infer A> ? A : never;

/** A field whose message type is defined later, because it is recursive. */
export const later = <A>(get: () => Message<A>): Kind<A | undefined> => ({
  wireType: delimited,
  absent: undefined,
  read: (input, wireType, before) => get().read(input, wireType, before),
  write: (writer, tag, value) => get().write(writer, tag, value),
});

type Fields = Record<string, unknown>;

/** Defines a message by each field's number and type. Unknown fields are skipped. */
export const message = <A>(
  table: { readonly [Name in keyof A]: readonly [number, Kind<A[Name]>] },
): Message<Readonly<A>> => {
  const fields = Object.entries<readonly [number, Kind<unknown>]>(table).map(([name, [number, kind]]) => ({
    name,
    number,
    kind,
  }));
  const byNumber = new Map(fields.map((field) => [field.number, field]));
  const defaults: Fields = Object.fromEntries(fields.map(({ name, kind }) => [name, kind.absent]));
  const readUntil = (input: Input, end: number): A => {
    if (++input.depth > depthMax || --input.messagesLeft < 0) throw errors.tooManyOperations;
    const { reader } = input;
    const value = { ...defaults };
    while (reader.pos < end) {
      const tag = reader.uint32();
      const field = byNumber.get(tag >>> 3);
      if (field !== undefined) value[field.name] = field.kind.read(input, tag & 7, value[field.name]);
      else if (tag >>> 3 === 0) throw errors.malformed;
      else reader.skipType(tag & 7);
    }
    if (reader.pos !== end) throw errors.malformed;
    input.depth--;
    return value as A;
  };
  const writeAll = (writer: Writer, value: unknown): Writer => {
    for (const { name, number, kind } of fields) {
      const part = (value as Fields)[name];
      if (part !== undefined && part !== kind.absent) kind.write(writer, (number << 3) | kind.wireType, part);
    }
    return writer;
  };
  return {
    wireType: delimited,
    absent: undefined,
    read: (input, wireType) => {
      if (wireType !== delimited) throw errors.malformed;
      return readUntil(input, input.reader.uint32() + input.reader.pos);
    },
    write: (writer, tag, value) => writeAll(writer.uint32(tag).fork(), value).ldelim(),
    encode: (value) => writeAll(protobuf.Writer.create(), value).finish(),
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

/** The total length. */
export const lengthOf = (chunks: Chunks): number => chunks.reduce((sum, { length }) => sum + length, 0);

/** An encoded message as the field `number` of another. */
export const nested = (number: number, chunks: Chunks): Chunks => [
  protobuf.Writer.create()
    .uint32((number << 3) | delimited)
    .uint32(lengthOf(chunks))
    .finish(),
  ...chunks,
];
