/**
 * The key-value application: byte strings by key, whose TTLs end by the log's time, and several commands at one
 * moment.
 */
import { type Applied as AppliedToKey, applied, isOver } from '../../../key-value/applied.js';
import { textOfKey } from '../../../key-value/commands.js';
import { BytePool } from '../../../network/codec/byte-pool.js';
import { codecOf } from '../../../network/codec/message-codec.js';
import { type Schema, schema } from '../../../network/codec/schema.js';
import { PersistentMap } from '../../../protocol/maps/persistent-map.js';
import { equalBytes } from '../../../spec/bytes.js';
import { E } from '../../../spec/prelude.js';
import type { Application, Applied, AppliedMany, Piece } from '../application.js';
import {
  allValuesBytesMax,
  commandCodec,
  isReading,
  type KvCommand,
  type KvKeyCommand,
  type KvKeyReply,
  type KvReply,
  keyBytesMax,
  replyCodec,
  valueBytesMax,
} from './kv-commands.js';

export * from './kv-commands.js';

/**
 * The values by key, and of keys that do not live for ever the time at which they end. `swept` is the position from
 * which on the next write looks for keys that ended. A key's bytes are the code units of its string (latin1), so that
 * equal keys are equal strings.
 */
export interface KvState {
  readonly values: PersistentMap<string, Uint8Array>;
  readonly ends: PersistentMap<string, number>;
  readonly swept: number;
}

/** The key under which the state holds `key`. */
export const stateKey = textOfKey;

/** Values that the state keeps. */
const pool = new BytePool();

/** Bytes of a value that is nearly always a view of its batch, and so is copied without asking for its buffer. */
const shortBytesMax = 256;

/** `value` for the state: a copy where it may be a view of a much larger buffer, which the state would keep alive. */
const kept = (value: Uint8Array): Uint8Array =>
  value.length <= shortBytesMax || value.buffer.byteLength > 2 * value.length ? pool.copy(value) : value;

/** A draft keeps up to 1,024 replaced values in memory, so longer values are written at once. */
const draftedBytesMax = 1024;

/** The reply to every `set` that took place, encoded once. */
const stored = replyCodec.encode({ tag: 'done', done: true });

/** What an operation leaves and tells, and whether it would tell the same at any other time. */
interface Told {
  readonly state: KvState;
  readonly reply: KvReply;
  readonly timeless: boolean;
}

const bytesOf = (reply: KvReply): Uint8Array =>
  reply.tag === 'done' && reply.done ? stored : replyCodec.encode(reply);

const answer = ({ state, reply, timeless }: Told): Applied<KvState> => ({ state, reply: bytesOf(reply), timeless });

const storedAt = (state: KvState, key: string, endsBefore: number, made: AppliedToKey): KvState => {
  const { value, endsAtMs } = made;
  const values = value === undefined ? state.values.delete(key) : state.values.set(key, kept(value));
  if (endsAtMs === endsBefore) return { values, ends: state.ends, swept: state.swept };
  return { ...state, values, ends: endsAtMs === Infinity ? state.ends.delete(key) : state.ends.set(key, endsAtMs) };
};

/** Whether a command does and tells the same whatever its key holds, which then need not be looked up. */
const isBlind = (command: KvCommand): boolean => command.tag === 'set' && command.when === 'always';

/**
 * The state after an unconditional Set of a short value while no key has a TTL; `undefined` in any other case.
 * Consecutive Sets share one draft of the map.
 */
const afterPlainSet = ({ values, ends, swept }: KvState, command: KvCommand): KvState | undefined =>
  command.tag === 'set' && isBlind(command) && ends.size === 0 && command.value.length <= draftedBytesMax
    ? { values: values.put(stateKey(command.key), kept(command.value)), ends, swept }
    : undefined;

const applyToKey = (state: KvState, command: KvKeyCommand, timeMs: number): Told & { readonly reply: KvKeyReply } => {
  const key = stateKey(command.key);
  const value = isBlind(command) ? undefined : state.values.get(key);
  const endsAtMs = state.ends.size === 0 ? Infinity : (state.ends.get(key) ?? Infinity);
  const made = applied({ value, endsAtMs }, command, { timeMs, valueBytesMax });
  // `===` would look into the value of before, which lies cold in memory.
  const isSame = isReading(command) || (Object.is(made.value, value) && made.endsAtMs === endsAtMs);
  return {
    state: isSame ? state : storedAt(state, key, endsAtMs, made),
    reply: made.outcome,
    timeless: endsAtMs === Infinity,
  };
};

/** One command after the other; nothing where something expected is not so, or the reply would be too large. */
const applyAll = (
  before: KvState,
  { expected, commands }: Extract<KvCommand, { tag: 'all' }>,
  timeMs: number,
): Told => {
  let timeless = true;
  for (const { key, value } of expected) {
    const told = applyToKey(before, { tag: 'get', key }, timeMs);
    timeless &&= told.timeless;
    const now = told.reply.tag === 'value' ? told.reply.value : null;
    const isSo = value === null || now === null ? value === now : equalBytes(value, now);
    if (!isSo) return { state: before, reply: { tag: 'all', replies: null }, timeless };
  }
  const replies: KvKeyReply[] = [];
  let state = before;
  let valuesBytes = 0;
  for (const command of commands) {
    const one = applyToKey(state, command, timeMs);
    if (one.reply.tag === 'value') valuesBytes += one.reply.value?.length ?? 0;
    if (valuesBytes > allValuesBytesMax)
      return { state: before, reply: { tag: 'refused', error: 'REPLY_TOO_LARGE' }, timeless };
    state = one.state;
    timeless &&= one.timeless;
    replies.push(one.reply);
  }
  return { state, reply: { tag: 'all', replies }, timeless };
};

const keysAt = (state: KvState, from: number, count: number, timeMs: number): Told => {
  const { entries, next } = state.values.partFrom(from, count);
  const keys: Uint8Array[] = [];
  for (const [key] of entries) {
    if (!isOver({ endsAtMs: state.ends.get(key) ?? Infinity }, timeMs)) keys.push(keyBytesOf(key));
  }
  return { state, reply: { tag: 'keys', keys, next }, timeless: state.ends.size === 0 };
};

/** Keys that a write looks at for those that ended. */
const sweptAtOnce = 8;

/**
 * The state without the keys that ended by now among the next few that do not live for ever: what is never asked for
 * again must not stay for ever, and every replica removes it with the same request.
 */
const swept = (state: KvState, timeMs: number): KvState => {
  if (state.ends.size === 0) return state;
  const { entries, next } = state.ends.partFrom(state.swept, sweptAtOnce);
  let { values, ends } = state;
  for (const [key, endsAtMs] of entries) {
    if (!isOver({ endsAtMs }, timeMs)) continue;
    values = values.delete(key);
    ends = ends.delete(key);
  }
  return { values, ends, swept: next ?? 0 };
};

const applyCommand = (state: KvState, command: KvCommand, timeMs: number): Told => {
  switch (command.tag) {
    case 'all':
      return applyAll(state, command, timeMs);
    case 'size':
      return { state, reply: { tag: 'number', number: state.values.size }, timeless: true };
    case 'keys':
      return keysAt(state, command.from, command.count, timeMs);
    case 'clear':
      return { state: initial, reply: { tag: 'done', done: true }, timeless: true };
    default:
      return applyToKey(state, command, timeMs);
  }
};

/** Commands on single keys, on one draft, as long as no key has a TTL and the replies are short. */
const applyMany = (before: KvState, requests: readonly Uint8Array[], timeMs: number): AppliedMany<KvState> => {
  const replies: Uint8Array[] = [];
  let state = before;
  // These share their draft with those of other requests too.
  for (const request of requests) {
    const command = commandCodec.decode(request);
    const after = E.isRight(command) ? afterPlainSet(state, command.right) : undefined;
    if (after === undefined) break;
    state = after;
    replies.push(stored);
  }
  if (state.ends.size > 0 || replies.length === requests.length) return { state, replies };
  const bounds = { timeMs, valueBytesMax };
  const values = state.values.withMutations((draft) => {
    for (let bytes = 0; replies.length < requests.length && bytes < valueBytesMax; ) {
      const command = commandCodec.decode(requests[replies.length] as Uint8Array);
      if (E.isLeft(command) || !('key' in command.right)) return;
      const key = stateKey(command.right.key);
      const value = isBlind(command.right) ? undefined : draft.get(key);
      const made = applied({ value, endsAtMs: Infinity }, command.right, bounds);
      if (made.endsAtMs !== Infinity) return;
      if (made.value === undefined) draft.delete(key);
      else if (!Object.is(made.value, value)) draft.set(key, kept(made.value));
      const reply = bytesOf(made.outcome);
      replies.push(reply);
      bytes += reply.length;
    }
  });
  return { state: values === state.values ? state : { values, ends: state.ends, swept: state.swept }, replies };
};

const keyBytesOf = (key: string): Uint8Array => Buffer.from(key, 'latin1');

// The bound of a list in a piece: more entries than any message holds.
const entriesMax = 0xffff_ffff;

/** What an entry takes in a piece besides its key and its value, at most. */
const entryHeaderBytes = 20;

interface KvEntry {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
  /** Null: never. */
  readonly endsAtMs: number | null;
}

/** Entries, and how far the sweep had come. */
interface KvPiece {
  readonly swept: number;
  readonly entries: readonly KvEntry[];
}

const kvPiece: Schema<KvPiece> = schema((S) =>
  S.struct<KvPiece>({
    swept: S.nat,
    entries: S.list<KvEntry>(
      S.struct<KvEntry>({ key: S.bytes(keyBytesMax), value: S.bytes(valueBytesMax), endsAtMs: S.nullable(S.nat) }),
      entriesMax,
    ),
  }),
);

const pieceCodec = codecOf(kvPiece);

/** The entries behind the key `after` in the order of the map, as many as fit but at least one. */
const piece = (
  { values, ends, swept: sweptTo }: KvState,
  after: Uint8Array | null,
  bytesMax: number,
): Piece | undefined => {
  const walk = values.entriesAfter(after === null ? undefined : stateKey(after));
  if (walk === undefined) return undefined;
  const entries: KvEntry[] = [];
  const encoded = (): Uint8Array => pieceCodec.encode({ swept: sweptTo, entries });
  let bytes = 0;
  for (const [key, value] of walk) {
    bytes += key.length + value.length + entryHeaderBytes;
    const last = entries.at(-1);
    if (last !== undefined && bytes > bytesMax) return { bytes: encoded(), next: new Uint8Array(last.key) };
    entries.push({ key: keyBytesOf(key), value, endsAtMs: ends.get(key) ?? null });
  }
  return { bytes: encoded(), next: null };
};

const join = (state: KvState, bytes: Uint8Array): E.Either<string, KvState> => {
  const decoded = pieceCodec.decode(bytes);
  if (E.isLeft(decoded)) return decoded;
  const { entries, swept: sweptTo } = decoded.right;
  const values = state.values.withMutations((draft) => {
    // Copies: a value must not keep the whole piece alive.
    for (const { key, value } of entries) draft.set(stateKey(key), pool.copy(value));
  });
  const ends = state.ends.withMutations((draft) => {
    for (const { key, endsAtMs } of entries) if (endsAtMs !== null) draft.set(stateKey(key), endsAtMs);
  });
  const isWhole = values.size === state.values.size + entries.length;
  return isWhole ? E.right({ values, ends, swept: sweptTo }) : E.left('a key stands there twice');
};

const initial: KvState = { values: PersistentMap.empty(), ends: PersistentMap.empty(), swept: 0 };

/** The key-value application. A request that is no command is answered with an error, never an exception. */
export const kv = {
  name: 'kv',
  version: 2,
  initial,
  apply: (state, request, timeMs = 0) => {
    const command = commandCodec.decode(request);
    if (E.isLeft(command)) return answer({ state, reply: { tag: 'refused', error: 'MALFORMED' }, timeless: true });
    const { right } = command;
    const after = afterPlainSet(state, right);
    if (after !== undefined) return { state: after, reply: stored, timeless: true };
    return answer(applyCommand(isReading(right) ? state : swept(state, timeMs), right, timeMs));
  },
  applyMany,
  piece,
  join,
} satisfies Application<KvState>;
