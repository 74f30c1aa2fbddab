/**
 * The commands and replies of the key-value application: the single-key commands of `src/key-value`, transactions, and
 * commands on the whole key space. `kv.ts` implements them.
 */

import {
  type Command,
  type CommandError,
  commandSchemaOf,
  commandSchemas,
  type Expected,
  expectedSchemaOf,
  isRead,
  type Outcome,
  outcomeSchemaOf,
  outcomeSchemas,
  rangedGetSchema,
} from '../../../key-value/commands.js';
import { roomFor } from '../../../key-value/growing.js';
import { type ExpectedVersion, expectedVersionSchemaOf } from '../../../key-value/versions.js';
import { codecOf } from '../../../network/codec/message-codec.js';
import { type IronSchemable, type Schema, schema, withOptional } from '../../../network/codec/schema.js';
import { positions } from '../../../protocol/maps/persistent-map.js';
import type { E } from '../../../spec/prelude.js';

/** One operation on one key, and the answer to it. */
export type { Command as KvKeyCommand, Outcome as KvKeyReply } from '../../../key-value/commands.js';

/** The longest key, in bytes. */
export const keyBytesMax = 4096;

/** The longest value, in bytes; the cluster's `requestBytesMax` may set a lower bound. */
export const valueBytesMax = 1_048_576;

/** The maximum number of commands in one `all`. */
export const allCommandsMax = 65_536;

/** The maximum `count` of a `keys` command. */
export const keysMax = 1000;

/** The maximum total size of the values in the reply to one `all`. */
export const allValuesBytesMax = 8 * valueBytesMax;

/** A command of the key-value application. */
export type KvCommand =
  | Command
  /** Executes its commands atomically and in order if every expected value matches, and otherwise does nothing. */
  | { readonly tag: 'all'; readonly expected: readonly Expected[]; readonly commands: readonly Command[] }
  /** Counts the keys, including expired ones that have not been removed yet. */
  | { readonly tag: 'size' }
  /** Scans about `count` keys in the store's internal order, from the cursor `from`. A scan starts at 0. */
  | { readonly tag: 'keys'; readonly from: number; readonly count: number }
  /** Removes all keys. */
  | { readonly tag: 'clear' };

/** Whether a command only reads, whatever the keys hold. */
export const isReading = (command: KvOperation): boolean => {
  switch (command.tag) {
    case 'all':
    case 'allIf':
      return command.commands.every(isRead);
    case 'size':
    case 'keys':
      return true;
    case 'clear':
    case 'versions':
      return false;
    default:
      return isRead(command);
  }
};

/** The most that an operation's edits can spend of a request's budget, whatever the keys hold. */
export const editBytesMax = (operation: KvOperation): number => {
  if ('commands' in operation) return operation.commands.reduce((sum, command) => sum + editBytesMax(command), 0);
  return operation.tag === 'append' || operation.tag === 'overwrite' ? roomFor(valueBytesMax) : 0;
};

/** The request could not be decoded, or the values that an `all` reads exceed `allValuesBytesMax`. */
type KvRefusal = 'MALFORMED' | 'REPLY_TOO_LARGE';

/** Why a request changed nothing. */
export type KvError = CommandError | KvRefusal;

/** The reply to a `KvCommand`. */
export type KvReply =
  | Outcome
  /** For `all`: one reply per command, or null if an expected value did not match. */
  | { readonly tag: 'all'; readonly replies: readonly Outcome[] | null }
  /** For `keys`: the keys and the next cursor, which is null at the end of the scan. */
  | { readonly tag: 'keys'; readonly keys: readonly Uint8Array[]; readonly next: number | null }
  | { readonly tag: 'refused'; readonly error: KvRefusal };

const bounds = { keyBytes: keyBytesMax, valueBytes: valueBytesMax };

/**
 * The commands that protocol version 2 added. Until the cluster switches to that version, replicas refuse them as
 * `MALFORMED`, just as a build of version 1 does.
 */
export type KvVersionCommand =
  /** Gives each key a version, unless it has one. */
  | {
      readonly tag: 'versions';
      readonly keys: readonly Uint8Array[];
      /** From protocol version 4 on: a long key counts as several entries toward the version table's limit. */
      readonly weighted?: boolean;
    }
  /** An `all` that also requires each of `versions` to be current. */
  | {
      readonly tag: 'allIf';
      readonly versions: readonly ExpectedVersion[];
      readonly expected: readonly Expected[];
      readonly commands: readonly Command[];
    };

/** A `keys` command whose reply leaves out the scanned keys that do not begin with `prefix`. */
type KvScan = Extract<KvCommand, { tag: 'keys' }> & { readonly prefix?: Uint8Array };

/** Everything that the application executes. Each `get` in it may be a `RangedGet`. */
export type KvOperation = Exclude<KvCommand, { tag: 'keys' }> | KvScan | KvVersionCommand;

/** The reply to a `KvOperation`. */
export type KvOperationReply = KvReply | { readonly tag: 'versions'; readonly versions: readonly number[] };

const keysFields = <S>(S: IronSchemable<S>) => ({
  tag: S.literal('keys'),
  from: S.int(0, positions - 1),
  count: S.int(1, keysMax),
});

/** The first protocol version in which a `get` may have a range, and a `keys` a prefix. */
export const selectionVersion = 8;

const rangedTransactionFields = <S>(S: IronSchemable<S>) => ({
  expected: S.list<Expected>(expectedSchemaOf(bounds)(S), allCommandsMax),
  commands: S.list<Command>(
    S.sum('tag')({ ...commandSchemas(S, bounds), get: rangedGetSchema(S, bounds) }),
    allCommandsMax,
  ),
});

// The commands of version 1. A kind is encoded by its index, so later versions add theirs after these.
const firstCommands = <S>(S: IronSchemable<S>) => ({
  ...commandSchemas(S, bounds),
  all: S.struct({
    tag: S.literal('all'),
    expected: S.list<Expected>(expectedSchemaOf(bounds)(S), allCommandsMax),
    commands: S.list<Command>(commandSchemaOf(bounds)(S), allCommandsMax),
  }),
  size: S.struct({ tag: S.literal('size') }),
  keys: S.struct(keysFields(S)),
  clear: S.struct({ tag: S.literal('clear') }),
});

const firstReplies = <S>(S: IronSchemable<S>) => ({
  ...outcomeSchemas(S, bounds),
  all: S.struct({
    tag: S.literal('all'),
    replies: S.nullable(S.list<Outcome>(outcomeSchemaOf(bounds)(S), allCommandsMax)),
  }),
  keys: S.struct({
    tag: S.literal('keys'),
    // A scan may return more keys than requested.
    keys: S.list<Uint8Array>(S.bytes(keyBytesMax), allCommandsMax),
    next: S.nullable(S.int(0, positions - 1)),
  }),
  refused: S.struct({ tag: S.literal('refused'), error: S.literal('MALFORMED', 'REPLY_TOO_LARGE') }),
});

/** The schema of commands. */
export const kvCommand: Schema<KvCommand> = schema((S) => S.sum('tag')(firstCommands(S)));

/** The schema of replies. */
const kvReply: Schema<KvReply> = schema((S) => S.sum('tag')(firstReplies(S)));

/** `kvCommand` with the commands on versions. */
export const kvOperation: Schema<KvOperation> = schema((S) =>
  S.sum('tag')({
    ...firstCommands(S),
    get: rangedGetSchema(S, bounds),
    all: S.struct({ tag: S.literal('all'), ...rangedTransactionFields(S) }),
    keys: withOptional(S, keysFields(S), 'prefix', S.bytes(keyBytesMax)),
    versions: withOptional(
      S,
      { tag: S.literal('versions'), keys: S.list<Uint8Array>(S.bytes(keyBytesMax), allCommandsMax) },
      'weighted',
      S.boolean,
    ),
    allIf: S.struct({
      tag: S.literal('allIf'),
      versions: S.list<ExpectedVersion>(expectedVersionSchemaOf(bounds)(S), allCommandsMax),
      ...rangedTransactionFields(S),
    }),
  }),
);

/** `kvReply` with the reply to `versions`. */
export const kvOperationReply: Schema<KvOperationReply> = schema((S) =>
  S.sum('tag')({
    ...firstReplies(S),
    versions: S.struct({ tag: S.literal('versions'), versions: S.list(S.nat, allCommandsMax) }),
  }),
);

/** The codec of operations. A `KvCommand` has the same bytes as with `commandCodec`. */
export const operationCodec = codecOf(kvOperation);

/** The codec of the replies to operations. */
export const operationReplyCodec = codecOf(kvOperationReply);

/** The codec of commands. An encoded command is one operation of a request. */
export const commandCodec = codecOf(kvCommand);

/** The codec of the replies to commands. */
const replyCodec = codecOf(kvReply);

/** Encodes a command into bytes that the caller owns. Throws if a key or value is too long. */
export const encodeCommand = (command: KvCommand): Uint8Array => commandCodec.encode(command);

/** Decodes a replica's reply. Returns `Left` with the reason if it is invalid, and never throws. */
export const decodeReply = (bytes: Uint8Array): E.Either<string, KvReply> => replyCodec.decode(bytes);
