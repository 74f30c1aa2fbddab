/**
 * The language of byte strings by key, that IronRSM's key-value application, IronKV and the gateway of the Redis
 * protocol share: what can be asked of one key and what is told, as shapes and on the wire. What a command does is said
 * by `applied.ts`.
 */
import { type IronSchemable, type Schema, schema } from '../network/codec/schema.js';
import { natMax } from '../spec/nat.js';

/** When a value is stored: always, only if the key is absent, only if it is present. */
export type When = 'always' | 'absent' | 'present';

/**
 * When a key gets another TTL: always, only if it has none that ends, only if it has one, only if the new one is
 * longer, or shorter. An missing TTL is longer than any other.
 */
export type TtlWhen = 'always' | 'endless' | 'ending' | 'longer' | 'shorter';

/** What reads. */
export type Read =
  /** The value. */
  | { readonly tag: 'get'; readonly key: Uint8Array }
  /** The length of the value, in bytes. */
  | { readonly tag: 'length'; readonly key: Uint8Array }
  /** What is left of the key's TTL. */
  | { readonly tag: 'ttl'; readonly key: Uint8Array };

/** What may change what is at a key. What stores a value anew gives it no TTL, unless it says otherwise. */
export type Write =
  | { readonly tag: 'set'; readonly key: Uint8Array; readonly value: Uint8Array; readonly when: When }
  /** A `set` for so many milliseconds; null: the key keeps the TTL that it has. */
  | {
      readonly tag: 'setWithTtl';
      readonly key: Uint8Array;
      readonly value: Uint8Array;
      readonly when: When;
      readonly ttlMs: number | null;
    }
  | { readonly tag: 'delete'; readonly key: Uint8Array }
  /** `old` null: the key must be absent. */
  | {
      readonly tag: 'compareAndSet';
      readonly key: Uint8Array;
      readonly old: Uint8Array | null;
      readonly value: Uint8Array;
    }
  /** `by` may be negative. The key keeps its TTL, as with all that follows. */
  | { readonly tag: 'increment'; readonly key: Uint8Array; readonly by: number }
  | { readonly tag: 'append'; readonly key: Uint8Array; readonly value: Uint8Array }
  /** Adds the number in `by`, written in decimal: an integer of 64 bits, or one with up to 17 places. */
  | { readonly tag: 'add'; readonly key: Uint8Array; readonly by: Uint8Array; readonly kind: 'integer' | 'decimal' }
  /** Writes over what is there from byte `at` on; zeros fill a gap. An empty `value` changes nothing. */
  | { readonly tag: 'overwrite'; readonly key: Uint8Array; readonly at: number; readonly value: Uint8Array }
  /** From now on the key lives for so many milliseconds; null: for ever. */
  | {
      readonly tag: 'expire';
      readonly key: Uint8Array;
      readonly ttlMs: number | null;
      readonly when: TtlWhen;
    };

/** One operation on one key. */
export type Command = Read | Write;

/** What a key must hold, so that something takes place; null: nothing. */
export interface Expected {
  readonly key: Uint8Array;
  readonly value: Uint8Array | null;
}

/**
 * Why an executed command changed nothing: the value is no decimal integer, or no number; the sum leaves its range; the
 * result would be too long; the keys of several commands live apart.
 */
export type CommandError = 'NOT_AN_INTEGER' | 'OUT_OF_RANGE' | 'VALUE_TOO_LARGE' | 'NOT_A_NUMBER' | 'KEYS_APART';

/** The outcome of a write. Small whatever the values: hosts keep it to answer retries. */
export type WriteOutcome =
  /** Of set, setWithTtl, delete, compareAndSet and expire: whether it took place. */
  | { readonly tag: 'done'; readonly done: boolean }
  /** Of increment: the sum. Of append and overwrite: the length of the result, in bytes. */
  | { readonly tag: 'number'; readonly number: number }
  /** Of add: the sum, in decimal. */
  | { readonly tag: 'sum'; readonly sum: string }
  | { readonly tag: 'failed'; readonly error: CommandError };

/** The outcome of a read; null where the key is absent. */
export type ReadOutcome =
  | { readonly tag: 'value'; readonly value: Uint8Array | null }
  | { readonly tag: 'length'; readonly length: number | null }
  /** `endsInMs` null: the key is absent, or lives for ever. */
  | { readonly tag: 'ttl'; readonly present: boolean; readonly endsInMs: number | null };

/** What a command did or found. */
export type Outcome = WriteOutcome | ReadOutcome;

/** Whether a command changes nothing, whatever the key holds. */
export const isRead = (command: Command): command is Read =>
  command.tag === 'get' || command.tag === 'length' || command.tag === 'ttl';

/** Bounds of the wire form. */
export interface WireBounds {
  readonly keyBytes: number;
  readonly valueBytes: number;
}

/** The longest time to live, in milliseconds: a sum with a time is safe. */
export const ttlMsMax = 2 ** 52;

/** Digits and signs of a number that is added, or of a sum. */
export const numberBytesMax = 128;

/** The schemas of all commands, by tag. */
export const commandSchemas = <S>(S: IronSchemable<S>, bounds: WireBounds) => {
  const key = S.bytes(bounds.keyBytes);
  const value = S.bytes(bounds.valueBytes);
  const when = S.literal('always', 'absent', 'present');
  const ttlMs = S.nullable(S.int(0, ttlMsMax));
  return {
    get: S.struct({ tag: S.literal('get'), key }),
    length: S.struct({ tag: S.literal('length'), key }),
    set: S.struct({ tag: S.literal('set'), key, value, when }),
    delete: S.struct({ tag: S.literal('delete'), key }),
    compareAndSet: S.struct({ tag: S.literal('compareAndSet'), key, old: S.nullable(value), value }),
    increment: S.struct({ tag: S.literal('increment'), key, by: S.int(-natMax, natMax) }),
    append: S.struct({ tag: S.literal('append'), key, value }),
    ttl: S.struct({ tag: S.literal('ttl'), key }),
    setWithTtl: S.struct({ tag: S.literal('setWithTtl'), key, value, when, ttlMs }),
    add: S.struct({
      ...{ tag: S.literal('add'), key, by: S.bytes(numberBytesMax) },
      kind: S.literal('integer', 'decimal'),
    }),
    overwrite: S.struct({ tag: S.literal('overwrite'), key, at: S.nat, value }),
    expire: S.struct({
      ...{ tag: S.literal('expire'), key, ttlMs },
      when: S.literal('always', 'endless', 'ending', 'longer', 'shorter'),
    }),
  };
};

/** The schema of what is expected of a key. */
export const expectedSchemaOf = ({ keyBytes, valueBytes }: WireBounds): Schema<Expected> =>
  schema((S) => S.struct<Expected>({ key: S.bytes(keyBytes), value: S.nullable(S.bytes(valueBytes)) }));

/** The schema of commands within bounds. */
export const commandSchemaOf = (bounds: WireBounds): Schema<Command> =>
  schema((S) => S.sum('tag')(commandSchemas(S, bounds)));

const writeOutcomes = <S>(S: IronSchemable<S>) => ({
  done: S.struct({ tag: S.literal('done'), done: S.boolean }),
  number: S.struct({ tag: S.literal('number'), number: S.int(-natMax, natMax) }),
  failed: S.struct({
    tag: S.literal('failed'),
    error: S.literal('NOT_AN_INTEGER', 'OUT_OF_RANGE', 'VALUE_TOO_LARGE', 'NOT_A_NUMBER', 'KEYS_APART'),
  }),
  sum: S.struct({ tag: S.literal('sum'), sum: S.text(numberBytesMax) }),
});

/** The schema of the outcomes of writes. */
export const writeOutcomeSchema: Schema<WriteOutcome> = schema((S) => S.sum('tag')(writeOutcomes(S)));

/** The schemas of all outcomes, by tag. */
export const outcomeSchemas = <S>(S: IronSchemable<S>, { valueBytes }: Pick<WireBounds, 'valueBytes'>) => ({
  value: S.struct({ tag: S.literal('value'), value: S.nullable(S.bytes(valueBytes)) }),
  length: S.struct({ tag: S.literal('length'), length: S.nullable(S.nat) }),
  ...writeOutcomes(S),
  ttl: S.struct({ tag: S.literal('ttl'), present: S.boolean, endsInMs: S.nullable(S.int(0, ttlMsMax)) }),
});

/** The schema of outcomes with values of at most so many bytes. */
export const outcomeSchemaOf = (bounds: Pick<WireBounds, 'valueBytes'>): Schema<Outcome> =>
  schema((S) => S.sum('tag')(outcomeSchemas(S, bounds)));

/**
 * What `toString('latin1')` of a Buffer calls. It takes any byte string: with a Buffer made for each key its text costs
 * more than twice as much.
 */
const { latin1Slice } = Buffer.prototype as unknown as {
  latin1Slice(this: Uint8Array, start: number, end: number): string;
};

type ShortText = (bytes: Uint8Array, from: number) => string;

/** By its length, the text of a short key: with its arguments spelt out `fromCharCode` is no call into the engine. */
const shortTexts = Array.from({ length: 33 }, (_, length) => {
  const units = Array.from({ length }, (_, i) => `bytes[from + ${i}]`);
  return new Function('bytes', 'from', `return String.fromCharCode(${units.join()});`) as ShortText;
});

/** `textOfKey` of the `length` bytes that stand at `from`, without a view of them. */
const textOfKeyAt = (bytes: Uint8Array, from: number, length: number): string =>
  shortTexts[length]?.(bytes, from) ?? latin1Slice.call(bytes, from, from + length);

/** A key as text, by which states know it: its bytes are the code units (latin1), so that text order is byte order. */
export const textOfKey = (key: Uint8Array): string => textOfKeyAt(key, 0, key.length);

/** The inverse of `textOfKey`; the caller owns the bytes. */
export const bytesOfKey = (text: string): Uint8Array => Buffer.from(text, 'latin1');
