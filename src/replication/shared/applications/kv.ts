/** The key-value application: binary keys and values, with TTLs and atomic transactions. */

import { type Applied as AppliedToKey, appliedWithin, isOver } from '../../../key-value/applied.js';
import { Budget, overBudget, positionsByKey, requestBudgetBytes } from '../../../key-value/budget.js';
import { rangeIn, textOfKey } from '../../../key-value/commands.js';
import { outOfMemory, packedChargesVersion, type Quota, withLimit } from '../../../key-value/quota.js';
import { isChange, versionsKept, versionWeight } from '../../../key-value/versions.js';
import { BytePool } from '../../../network/codec/byte-pool.js';
import { codecOf } from '../../../network/codec/message-codec.js';
import { type Schema, schema } from '../../../network/codec/schema.js';
import { BytesMap, stringBytesMax } from '../../../protocol/maps/bytes-map.js';
import { mayHaveFullBucket, PersistentMap } from '../../../protocol/maps/persistent-map.js';
import { equalBytes } from '../../../spec/bytes.js';
import { E } from '../../../spec/prelude.js';
import type { AnyApplication, Application, Applied, AppliedMany, Piece } from '../application.js';
import {
  allValuesBytesMax,
  isReading,
  type KvKeyCommand,
  type KvKeyReply,
  type KvOperation,
  type KvOperationReply,
  keyBytesMax,
  operationCodec,
  operationReplyCodec,
  valueBytesMax,
} from './kv-commands.js';
import { kvExpiry } from './kv-expiry.js';
import { charged, emptied, exceeds, type KvQuota, quotaIn, quotaPiece, withPackedCharges } from './kv-quota.js';
import { scanOf } from './kv-scan.js';
import {
  isVersionsPiece,
  joinVersions,
  nothingWatched,
  versionsPiece,
  type Watched,
  withoutVersion,
  withVersion,
} from './kv-versions.js';

export * from './kv-commands.js';

/**
 * The values by key. `ends` has the expiry time of each key with a TTL, and `swept` is the cursor from which the next
 * write scans for expired keys. Keys are stored as latin1 strings, so that equal bytes make equal keys.
 */
export interface KvState {
  readonly values: PersistentMap<string, Uint8Array>;
  readonly ends: PersistentMap<string, number>;
  readonly swept: number;
  /**
   * The key versions. The field is absent until protocol version 2, so that the state has the same digest as on a
   * replica of an older build.
   */
  readonly watched?: Watched;
  /** Absent until the log sets one, from protocol version 3 on. From version 6 on, it is always present. */
  readonly quota?: KvQuota;
}

/** Builds a state field by field, because each Set needs one and a spread costs several times as much. */
const stateOf = (
  values: KvState['values'],
  ends: KvState['ends'],
  swept: number,
  watched: Watched | undefined,
  quota: KvQuota | undefined,
): KvState => {
  if (watched === undefined) return { values, ends, swept };
  return quota === undefined ? { values, ends, swept, watched } : { values, ends, swept, watched, quota };
};

/** The key under which the state holds `key`. */
export const stateKey = textOfKey;

/** Allocates the copies of values that are stored in the state. */
const pool = new BytePool();

/**
 * `value`, or a copy if it may be a view of a much larger buffer, which the state would keep alive. A `BytesMap` copies
 * short values itself. A state from a trace or from a user's code can have an ordinary map.
 */
const kept = (value: Uint8Array, values: KvState['values']): Uint8Array => {
  if (value.length <= stringBytesMax) return values instanceof BytesMap ? value : pool.copy(value);
  // In a pooled block, one value that stays would keep a dozen overwritten ones alive, which the quota does not count.
  return value.buffer.byteLength > 2 * value.length ? new Uint8Array(value) : value;
};

/**
 * The longest value that is stored with `put`. That method defers its writes, and keeps up to 1,024 replaced values in
 * memory meanwhile. Longer values are therefore written at once.
 */
const draftedBytesMax = 1024;

/** The reply to every successful `set`, encoded once. */
const stored = operationReplyCodec.encode({ tag: 'done', done: true });

/** An operation's next state and reply, and whether the reply is independent of the time. */
interface Executed {
  readonly state: KvState;
  readonly reply: KvOperationReply;
  readonly timeless: boolean;
  readonly isOverQuota?: true;
}

const bytesOf = (reply: KvOperationReply): Uint8Array =>
  reply.tag === 'done' && reply.done ? stored : operationReplyCodec.encode(reply);

const answer = ({ state, reply, timeless, isOverQuota }: Executed): Applied<KvState> =>
  isOverQuota ? { state, reply: bytesOf(reply), timeless, isOverQuota } : { state, reply: bytesOf(reply), timeless };

const storedAt = (state: KvState, key: string, endsBefore: number, made: AppliedToKey): KvState => {
  const { value, endsAtMs } = made;
  const values = value === undefined ? state.values.delete(key) : state.values.set(key, kept(value, state.values));
  let { ends } = state;
  if (endsAtMs !== endsBefore) ends = endsAtMs === Infinity ? ends.delete(key) : ends.set(key, endsAtMs);
  const addedTtls = Number(endsAtMs !== Infinity) - Number(endsBefore !== Infinity);
  const quota = state.quota && charged(state.quota, key, BytesMap.sizeAt(state.values, key), value, addedTtls);
  return stateOf(values, ends, state.swept, withoutVersion(state.watched, key), quota);
};

/** Whether a command's effect and reply are independent of the current value, so the lookup can be skipped. */
const isBlind = (command: KvOperation): boolean => command.tag === 'set' && command.when === 'always';

/**
 * The fast path for an unconditional `set` of a short value. Returns `undefined` for any other command, if any key has
 * a TTL, or if the quota would be exceeded. `put` lets the map apply consecutive writes in one batch.
 */
const afterPlainSet = ({ values, ends, swept, watched, quota }: KvState, command: KvOperation): KvState | undefined => {
  if (command.tag !== 'set' || !isBlind(command) || ends.size > 0 || command.value.length > draftedBytesMax)
    return undefined;
  if (mayHaveFullBucket()) return undefined;
  const key = stateKey(command.key);
  const after = quota && charged(quota, key, BytesMap.sizeAt(values, key), command.value);
  if (exceeds(quota, after)) return undefined;
  return stateOf(values.put(key, kept(command.value, values)), ends, swept, withoutVersion(watched, key), after);
};

/** The state after a write that left the value and TTL of `key` as they were. */
const rewritten = (state: KvState, key: string): KvState => {
  const watched = withoutVersion(state.watched, key);
  return watched === state.watched ? state : stateOf(state.values, state.ends, state.swept, watched, state.quota);
};

const beyondBudget = (state: KvState) => ({ state, reply: overBudget, timeless: false });

/** Whether `map` may get `key`. One key too many with the same hash exceeds any budget, but not an old log's. */
const admits = (map: PersistentMap<string, unknown>, key: string, budget: Budget): boolean =>
  !BytesMap.hasNoRoomFor(map, key) || budget.spend(requestBudgetBytes + 1);

const applyToKey = (
  state: KvState,
  command: KvKeyCommand,
  timeMs: number,
  budget: Budget,
): Executed & { readonly reply: KvKeyReply } => {
  const key = stateKey(command.key);
  const value = isBlind(command) ? undefined : BytesMap.borrowed(state.values).get(key);
  const endsAtMs = state.ends.size === 0 ? Infinity : (state.ends.get(key) ?? Infinity);
  const made = appliedWithin(budget, key, { value, endsAtMs }, command, { timeMs, valueBytesMax });
  if (made === undefined || (made.value !== undefined && !admits(state.values, key, budget)))
    return beyondBudget(state);
  // `===` would dereference the old value, which is probably not in the CPU cache.
  const isSame = isReading(command) || (Object.is(made.value, value) && made.endsAtMs === endsAtMs);
  let after = state;
  if (!isSame) after = storedAt(state, key, endsAtMs, made);
  else if (isChange(command, made.outcome)) after = rewritten(state, key);
  return { state: after, reply: made.outcome, timeless: endsAtMs === Infinity };
};

const malformed = (state: KvState): Executed => ({
  state,
  reply: { tag: 'refused', error: 'MALFORMED' },
  timeless: true,
});

/**
 * Issues a version for each key. An expired key is removed first. Otherwise its later removal, which no client can see,
 * would invalidate the new version.
 */
const applyVersions = (
  before: KvState,
  { keys, weighted }: KvOperation & { tag: 'versions' },
  timeMs: number,
  budget: Budget,
): Executed => {
  let { values, ends, quota, watched = nothingWatched } = before;
  const versions: number[] = [];
  let timeless = true;
  for (const key of keys.map(stateKey)) {
    const endsAtMs = ends.get(key) ?? Infinity;
    timeless &&= endsAtMs === Infinity;
    if (isOver({ endsAtMs }, timeMs)) {
      quota = charged(quota, key, BytesMap.sizeAt(values, key), undefined, -1);
      values = values.delete(key);
      ends = ends.delete(key);
      // Not simulated: `withoutVersion` returns a table whenever it gets one.
      watched = withoutVersion(watched, key) ?? watched;
    }
    if (!admits(watched.versions, key, budget)) return beyondBudget(before);
    const found = withVersion(watched, key, weighted === true ? versionWeight(key) : 1);
    watched = found.watched;
    versions.push(found.version);
  }
  const state = watched === before.watched ? before : stateOf(values, ends, before.swept, watched, quota);
  return { state, reply: { tag: 'versions', versions }, timeless };
};

/** Runs a transaction if its key versions are current. An expired key counts as changed, even if it is still stored. */
const applyAllIf = (
  before: KvState,
  command: Extract<KvOperation, { tag: 'allIf' }>,
  timeMs: number,
  budget: Budget,
): Executed => {
  const { watched = nothingWatched, ends } = before;
  let timeless = true;
  for (const { key: bytes, version } of command.versions) {
    const key = stateKey(bytes);
    const endsAtMs = ends.get(key) ?? Infinity;
    timeless &&= endsAtMs === Infinity;
    if (watched.versions.get(key) !== version || isOver({ endsAtMs }, timeMs))
      return { state: before, reply: { tag: 'all', replies: null }, timeless };
  }
  const told = applyAll(before, command, timeMs, budget);
  return { ...told, timeless: timeless && told.timeless };
};

/** Removes all keys. As in Redis, a watched key that was already absent has not changed, so it keeps its version. */
const cleared = ({ values, watched, quota }: KvState): KvState => {
  // Not simulated: rare; a Redis client must flush before the switch to version 2.
  if (watched === undefined) return initial;
  const versions = watched.versions.withMutations((draft) => {
    for (const key of watched.versions.keys()) if (values.has(key)) draft.delete(key);
  });
  return { ...initial, watched: { ...watched, versions }, ...(quota && { quota: emptied(quota) }) };
};

type Transaction = Extract<KvOperation, { tag: 'all' | 'allIf' }>;

/** The result of some commands of a transaction. */
interface Part {
  readonly state: KvState;
  readonly replies: KvKeyReply[];
  /** The size of the values in `replies`. */
  readonly valuesBytes: number;
  readonly timeless: boolean;
}

/** Applies the commands in order, until they exceed `budget` or their values exceed a reply. */
const applyEach = (before: KvState, commands: readonly KvKeyCommand[], timeMs: number, budget: Budget): Part => {
  const replies: KvKeyReply[] = [];
  let state = before;
  let valuesBytes = 0;
  let timeless = true;
  for (const command of commands) {
    const one = applyToKey(state, command, timeMs, budget);
    if (one.reply.tag === 'value') valuesBytes += one.reply.value?.length ?? 0;
    if (budget.isExceeded || valuesBytes > allValuesBytesMax) break;
    state = one.state;
    timeless &&= one.timeless;
    replies.push(one.reply);
  }
  return { state, replies, valuesBytes, timeless };
};

const tooLarge = (state: KvState, timeless: boolean): Executed => ({
  state,
  reply: { tag: 'refused', error: 'REPLY_TOO_LARGE' },
  timeless,
});

/**
 * Executes a costly transaction from before `budgetVersion`, with the result that it had then. A trial that keeps one
 * value at a time finds out whether it is refused, because building all values could take many times the quota.
 */
const applyKeyByKey = (before: KvState, command: Transaction, timeMs: number): Executed => {
  const groups = [...positionsByKey(command.commands).values()];
  const applyGroup = (state: KvState, positions: readonly number[]): Part =>
    applyEach(
      state,
      positions.map((i) => command.commands[i] as KvKeyCommand),
      timeMs,
      new Budget(Infinity),
    );
  let { quota } = before;
  let valuesBytes = 0;
  for (const positions of groups) {
    const tried = applyGroup(stateOf(before.values, before.ends, before.swept, before.watched, quota), positions);
    quota = tried.state.quota;
    valuesBytes += tried.valuesBytes;
    if (valuesBytes > allValuesBytesMax) return tooLarge(before, false);
  }
  if (exceeds(before.quota, quota))
    return { state: before, reply: outOfMemory(command), timeless: false, isOverQuota: true };
  const replies = new Array<KvKeyReply>(command.commands.length);
  let state = before;
  for (const positions of groups) {
    const part = applyGroup(state, positions);
    state = part.state;
    for (const [i, position] of positions.entries()) replies[position] = part.replies[i] as KvKeyReply;
  }
  return { state, reply: { tag: 'all', replies }, timeless: false };
};

/** Applies the commands in order. Has no effect if an expected value differs, or if they exceed a limit. */
const applyAll = (before: KvState, command: Transaction, timeMs: number, budget: Budget): Executed => {
  let timeless = true;
  for (const { key: bytes, value } of command.expected) {
    const key = stateKey(bytes);
    const endsAtMs = before.ends.get(key) ?? Infinity;
    timeless &&= endsAtMs === Infinity;
    const now = isOver({ endsAtMs }, timeMs) ? undefined : BytesMap.borrowed(before.values).get(key);
    const isSo = now === undefined ? value === null : value !== null && equalBytes(value, now);
    if (!isSo) return { state: before, reply: { tag: 'all', replies: null }, timeless };
  }
  // A budget of its own lets the transaction overwrite only values that it has built, so that it can be undone.
  const own = budget.part();
  const part = applyEach(before, command.commands, timeMs, own);
  budget.endRuns();
  if (!budget.include(own)) return beyondBudget(before);
  if (own.isExceeded) return applyKeyByKey(before, command, timeMs);
  timeless &&= part.timeless;
  if (part.valuesBytes > allValuesBytesMax) return tooLarge(before, timeless);
  return { state: part.state, reply: { tag: 'all', replies: part.replies }, timeless };
};

const keysAt = (state: KvState, command: KvOperation & { tag: 'keys' }, timeMs: number, budget: Budget): Executed => {
  const { keys: scanned, next } = scanOf(state.values, command);
  const start = command.prefix === undefined ? '' : stateKey(command.prefix);
  const keys: Uint8Array[] = [];
  for (const key of scanned) {
    if (!budget.spend(key.length)) return beyondBudget(state);
    if (!key.startsWith(start)) continue;
    if (!isOver({ endsAtMs: state.ends.get(key) ?? Infinity }, timeMs)) keys.push(keyBytesOf(key));
  }
  return { state, reply: { tag: 'keys', keys, next }, timeless: state.ends.size === 0 };
};

/** The number of keys that each write checks for expiry. */
const sweptAtOnce = 8;

/**
 * Checks the next few keys with a TTL and removes the expired ones, since a read does not remove an expired key. Every
 * replica removes the same keys at the same request.
 */
const swept = (state: KvState, timeMs: number): KvState => {
  if (state.ends.size === 0) return state;
  const { entries, next } = state.ends.partFrom(state.swept, sweptAtOnce);
  let { values, ends, watched, quota } = state;
  for (const [key, endsAtMs] of entries) {
    if (!isOver({ endsAtMs }, timeMs)) continue;
    quota = charged(quota, key, BytesMap.sizeAt(values, key), undefined, -1);
    values = values.delete(key);
    ends = ends.delete(key);
    watched = withoutVersion(watched, key);
  }
  return stateOf(values, ends, next ?? 0, watched, quota);
};

/** What visiting one entry of a map is charged. */
const visitBytes = 256;

/** What each command, condition or key of a list is charged, so that long lists end a step too. */
const partBytes = 128;

const partsIn = (command: KvOperation): number => {
  if (command.tag === 'versions') return command.keys.length;
  if (command.tag === 'all') return command.commands.length + command.expected.length;
  return command.tag === 'allIf' ? command.commands.length + command.expected.length + command.versions.length : 0;
};

const applyCommand = (state: KvState, command: KvOperation, timeMs: number, budget: Budget): Executed => {
  const parts = partsIn(command);
  if (parts > 0 && !budget.spend(parts * partBytes)) return beyondBudget(state);
  switch (command.tag) {
    case 'all':
      return applyAll(state, command, timeMs, budget);
    case 'allIf':
      return applyAllIf(state, command, timeMs, budget);
    case 'versions':
      return applyVersions(state, command, timeMs, budget);
    case 'size':
      return { state, reply: { tag: 'number', number: state.values.size }, timeless: true };
    case 'keys':
      return budget.spend(command.count * visitBytes) ? keysAt(state, command, timeMs, budget) : beyondBudget(state);
    case 'clear':
      budget.endRuns();
      // The table of versions is bounded, so a lone `clear` always executes.
      if (!budget.spend(Math.min(state.watched?.versions.size ?? 0, versionsKept) * visitBytes))
        return beyondBudget(state);
      return { state: cleared(state), reply: { tag: 'done', done: true }, timeless: true };
    default:
      return applyToKey(state, command, timeMs, budget);
  }
};

const readsRanges = (command: KvOperation): boolean =>
  'commands' in command && command.commands.some((one) => one.tag === 'get' && rangeIn(one) !== undefined);

/** Refuses a command that would exceed the quota. For a transaction, only the net growth of all its commands counts. */
const applyWithinQuota = (state: KvState, command: KvOperation, timeMs: number, budget: Budget): Executed => {
  const told = applyCommand(state, command, timeMs, budget);
  if (!exceeds(state.quota, told.state.quota)) return told;
  budget.endRuns();
  return { state, reply: outOfMemory(command), timeless: false, isOverQuota: true };
};

/** Applies single-key commands on one draft, while no key has a TTL, the replies are short and no value is edited. */
const applyMany = (
  before: KvState,
  requests: readonly Uint8Array[],
  timeMs: number,
  budget = new Budget(Infinity),
): AppliedMany<KvState> => {
  const replies: Uint8Array[] = [];
  let state = before;
  // Try the `set` fast path first, because it also batches writes across calls. The draft below lasts for one call.
  for (const request of requests) {
    const command = operationCodec.decode(request);
    // Not simulated: the clients of a cluster send no malformed command.
    const after = E.isRight(command) ? afterPlainSet(state, command.right) : undefined;
    if (after === undefined) break;
    state = after;
    replies.push(stored);
  }
  if (state.ends.size > 0 || replies.length === requests.length) return { state, replies };
  const bounds = { timeMs, valueBytesMax };
  let { watched, quota } = state;
  const values = BytesMap.borrowed(state.values).withMutations((draft) => {
    for (let bytes = 0; replies.length < requests.length && bytes < valueBytesMax;) {
      const command = operationCodec.decode(requests[replies.length] as Uint8Array);
      if (E.isLeft(command) || !('key' in command.right)) return;
      // `apply` repeats a command that the quota refuses here, and would charge an edit a second time.
      if (command.right.tag === 'append' || command.right.tag === 'overwrite') return;
      if (mayHaveFullBucket()) return;
      const key = stateKey(command.right.key);
      const value = isBlind(command.right) && quota === undefined ? undefined : draft.get(key);
      const made = appliedWithin(budget, key, { value, endsAtMs: Infinity }, command.right, bounds);
      if (made === undefined || made.endsAtMs !== Infinity) return;
      const after = charged(quota, key, value, made.value);
      if (exceeds(quota, after)) return;
      quota = after;
      if (made.value === undefined) draft.delete(key);
      else if (!Object.is(made.value, value)) draft.set(key, kept(made.value, state.values));
      if (isChange(command.right, made.outcome)) watched = withoutVersion(watched, key);
      const reply = bytesOf(made.outcome);
      replies.push(reply);
      bytes += reply.length;
    }
  });
  const isSame = values === state.values && watched === state.watched;
  return { state: isSame ? state : stateOf(values, state.ends, state.swept, watched, quota), replies };
};

const keyBytesOf = (key: string): Uint8Array => Buffer.from(key, 'latin1');

// The bound of a list in a piece: more entries than any message holds.
const entriesMax = 0xffff_ffff;

/** The maximum overhead of an entry in a piece, beyond its key and value. */
const entryHeaderBytes = 20;

interface KvEntry {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
  /** Null if the key has no TTL. */
  readonly endsAtMs: number | null;
}

/** Some entries, and the cursor of the expiry sweep. */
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

/** The entries that follow the key `after` in map order: as many as fit, but at least one. */
const valuesPiece = (
  { values, ends, swept: sweptTo }: KvState,
  after: Uint8Array | null,
  bytesMax: number,
): Piece | undefined => {
  const walk = BytesMap.borrowed(values).entriesAfter(after === null ? undefined : stateKey(after));
  // Not simulated: only a faulty peer fails this check.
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

/** The first byte of a cursor from protocol version 2 on. A key follows it, except for `firstVersion` and `quota`. */
const cursorKinds = { afterValue: 0, firstVersion: 1, afterVersion: 2, quota: 3 } as const;

const cursorOf = (kind: number, key: Uint8Array): Uint8Array =>
  new Uint8Array(Buffer.concat([Uint8Array.of(kind), key]));

/**
 * Returns the state transfer piece at the cursor `after`. The values come first. If the state has key versions, they
 * follow in at least one piece. If it also has a quota, that is the last piece.
 */
const piece = (state: KvState, after: Uint8Array | null, bytesMax: number): Piece | undefined => {
  if (state.watched === undefined) return valuesPiece(state, after, bytesMax);
  const kind = after === null ? cursorKinds.afterValue : after[0];
  const key = after?.subarray(1) ?? null;
  if (kind === cursorKinds.afterValue) {
    const part = valuesPiece(state, key, bytesMax);
    // Not simulated: only a faulty peer fails this check.
    if (part === undefined) return undefined;
    const next = part.next === null ? Uint8Array.of(cursorKinds.firstVersion) : cursorOf(kind, part.next);
    return { bytes: part.bytes, next };
  }
  if (kind === cursorKinds.quota && key?.length === 0) return state.quota && quotaPiece(state.quota);
  const isFirst = kind === cursorKinds.firstVersion && key?.length === 0;
  // Not simulated: only a faulty peer fails this check.
  if (!isFirst && kind !== cursorKinds.afterVersion) return undefined;
  const part = versionsPiece(state.watched, isFirst ? null : key, bytesMax);
  if (part?.next === null && state.quota !== undefined) return { ...part, next: Uint8Array.of(cursorKinds.quota) };
  return part && { bytes: part.bytes, next: part.next && cursorOf(cursorKinds.afterVersion, part.next) };
};

const withQuota = ({ values, ends, swept, watched }: KvState, quota: KvQuota): KvState =>
  stateOf(values, ends, swept, watched, quota);

const join = (state: KvState, bytes: Uint8Array): E.Either<string, KvState> => {
  const quota = quotaIn(bytes);
  // Not simulated: only a faulty peer fails this check.
  if (quota !== undefined) return E.isLeft(quota) ? quota : E.right(withQuota(state, quota.right));
  if (isVersionsPiece(bytes)) {
    const watched = joinVersions(state.watched ?? nothingWatched, bytes);
    // Not simulated: only a faulty peer fails this check.
    return E.isLeft(watched)
      ? watched
      : E.right(stateOf(state.values, state.ends, state.swept, watched.right, state.quota));
  }
  const decoded = pieceCodec.decode(bytes);
  // Not simulated: only a faulty peer fails this check.
  if (E.isLeft(decoded)) return decoded;
  const { entries, swept: sweptTo } = decoded.right;
  const values = state.values.withMutations((draft) => {
    // Copies: a value must not keep the whole piece alive.
    for (const { key, value } of entries)
      draft.set(stateKey(key), value.length > stringBytesMax ? pool.copy(value) : kept(value, state.values));
  });
  const ends = state.ends.withMutations((draft) => {
    for (const { key, endsAtMs } of entries) if (endsAtMs !== null) draft.set(stateKey(key), endsAtMs);
  });
  const isWhole = values.size === state.values.size + entries.length;
  return isWhole ? E.right(stateOf(values, ends, sweptTo, state.watched, state.quota)) : E.left('a key appears twice');
};

const initial: KvState = { values: new BytesMap(), ends: PersistentMap.empty(), swept: 0 };

/** The key-value application. A malformed request gets an error reply, and never causes an exception. */
export const kv = {
  name: 'kv',
  version: 2,
  initial,
  sizeOf: ({ values }) => ({ value: values.size, unit: 'keys' }),
  apply: (state: KvState, request: Uint8Array, timeMs = 0, budget: Budget = new Budget(Infinity)): Applied<KvState> => {
    const command = operationCodec.decode(request);
    if (E.isLeft(command)) return answer(malformed(state));
    const { right } = command;
    // Refuse these commands before sweeping expired keys. A build of version 1 cannot decode them and so does not
    // sweep, and all replicas must reach the same state.
    if (state.watched === undefined && (right.tag === 'versions' || right.tag === 'allIf'))
      return answer(malformed(state));
    // Likewise, a build from before these charges cannot decode a range in a transaction.
    if (budget.charges === 'whole' && readsRanges(right)) return answer(malformed(state));
    const after = afterPlainSet(state, right);
    if (after !== undefined) {
      if (budget.spentBytes > 0 && right.tag === 'set') budget.endRun(stateKey(right.key));
      return { state: after, reply: stored, timeless: true };
    }
    const told = applyWithinQuota(isReading(right) ? state : swept(state, timeMs), right, timeMs, budget);
    if (!budget.isExceeded) return answer(told);
    // Only a full bucket makes a single write exceed a whole budget, and its client knows no such error.
    const isWrite = 'key' in right && !isReading(right);
    return answer(isWrite ? { state, reply: outOfMemory(right), timeless: false } : beyondBudget(state));
  },
  applyMany,
  piece,
  join,
  upgraded: (state: KvState, protocolVersion: number = 2): KvState => {
    const { values, ends } = state;
    const quota = protocolVersion < packedChargesVersion ? state.quota : withPackedCharges(state.quota, values, ends);
    return stateOf(values, ends, state.swept, state.watched ?? nothingWatched, quota);
  },
  expiry: kvExpiry,
  quota: {
    isShared: true,
    marksRefusals: true,
    of: ({ quota }: KvState): Quota | undefined =>
      quota && { limitBytes: quota.limitBytes, usedBytes: quota.usedBytes },
    set: (state: KvState, limitBytes: number): KvState =>
      withQuota(state, { ...state.quota, ...withLimit(state.quota, limitBytes, BytesMap.borrowed(state.values)) }),
  },
} satisfies Application<KvState> & Pick<AnyApplication, 'upgraded' | 'expiry' | 'quota'>;
