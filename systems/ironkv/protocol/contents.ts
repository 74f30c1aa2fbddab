/** Executes commands on a host's stored keys (README.md, "Commands"). */

import { appliedWithin, type Bounds, isOver } from '../../../src/key-value/applied.js';
import { Budget, overBudget, positionsByKey, requestBudgetBytes } from '../../../src/key-value/budget.js';
import { partOf } from '../../../src/key-value/byte-range.js';
import type { Outcome as KeyOutcome } from '../../../src/key-value/commands.js';
import { hasOwnBuffer } from '../../../src/key-value/growing.js';
import { charged, exceeds, outOfMemory, type Quota } from '../../../src/key-value/quota.js';
import { isChange } from '../../../src/key-value/versions.js';
import { commandWorkBytes, countWork } from '../../../src/platform/work.js';
import type { OrderedDraft } from '../../../src/protocol/maps/ordered-map.js';
import { equalBytes } from '../../../src/spec/bytes.js';
import {
  budgetVersion,
  bytesOfKey,
  type Command,
  chargesAt,
  type KeyCommand,
  type Outcome,
  partsOf,
  type Together,
  textOfKey,
  type ValueOutcome,
  type ValueRead,
  versionsIn,
  wireMax,
} from '../shared/commands.js';
import { isAbove, type KeyRange, ownerOf } from './delegation-map.js';
import { type HostState, ttlTime, versionOf } from './state.js';
import { ownCopy } from './values.js';
import { watchedIn, withoutVersions, withVersion } from './versions.js';

/** The values, their expiry times, and their total size. */
export type Contents = Pick<HostState, 'table' | 'ends' | 'quota'>;

const contentsOf = (table: Contents['table'], ends: Contents['ends'], quota: Quota | undefined): Contents =>
  quota === undefined ? { table, ends } : { table, ends, quota };

/** The state and contents after a command, and its outcome. */
export interface Result {
  /** The state with only its key versions updated. The caller must merge `contents` into it. */
  readonly state: HostState;
  readonly contents: Contents;
  readonly outcome: Outcome;
}

/** A key's expiry time, or `Infinity` if it has no TTL. */
export const endOf = ({ ends }: Pick<Contents, 'ends'>, key: string): number =>
  ends.size === 0 ? Infinity : (ends.get(key) ?? Infinity);

const withEnd = ({ ends }: Pick<Contents, 'ends'>, key: string, endsAtMs: number): Contents['ends'] =>
  endsAtMs === Infinity ? ends.delete(key) : ends.set(key, endsAtMs);

/** Removes these keys, which must be distinct. */
export const withoutKeys = ({ table, ends, quota }: Contents, keys: readonly string[]): Contents => ({
  // Not simulated: `charged` returns a quota whenever it gets one.
  ...(quota && { quota: keys.reduce((left, key) => charged(left, key, table.get(key), undefined) ?? left, quota) }),
  table: table.withMutations((draft) => {
    for (const key of keys) draft.delete(key);
  }),
  ends: ends.withMutations((draft) => {
    for (const key of keys) draft.delete(key);
  }),
});

// The value to store: a copy of `made`, unless that is absent or already stored. `Object.is` compares without reading
// the old value, which is unlikely to be in the CPU cache.
const kept = (made: Uint8Array | undefined, before: Uint8Array | undefined): Uint8Array | undefined =>
  // A value from a message is a view, which would keep the whole message alive.
  made === undefined || Object.is(made, before) || hasOwnBuffer(made) ? made : ownCopy(made);

/** A mutable table: the draft that `withMutations` provides, or an adapter with the same `update`. */
type Table = Pick<OrderedDraft<Uint8Array>, 'update'>;

/** Executes a sequence of single-key commands at one clock reading. */
class Moment {
  ends: Contents['ends'];
  quota: Quota | undefined;
  /** The keys that changed or expired. Not collected while no key has a version. */
  readonly changed: string[] | undefined;
  readonly #table: Table;
  readonly #bounds: Bounds;
  readonly #budget: Budget;

  constructor({ ends, quota, constants, watched }: HostState, table: Table, timeMs: number, budget: Budget) {
    this.#budget = budget;
    this.ends = ends;
    this.quota = quota;
    this.changed = watched === undefined || watched.versions.size === 0 ? undefined : [];
    this.#table = table;
    this.#bounds = { timeMs, valueBytesMax: constants.configuration.parameters.valueBytesMax };
  }

  /** Looks up and replaces the value in one traversal, if the budget allows. `key` is the command's key as text. */
  execute(command: KeyCommand, key: string): Outcome {
    const endsBefore = endOf(this, key);
    let outcome: KeyOutcome = overBudget;
    this.#table.update(key, (value) => {
      const made = appliedWithin(this.#budget, key, { value, endsAtMs: endsBefore }, command, this.#bounds);
      if (made === undefined) return value;
      outcome = made.outcome;
      if (made.endsAtMs !== endsBefore) this.ends = withEnd(this, key, made.endsAtMs);
      this.quota = charged(this.quota, key, value, made.value);
      return kept(made.value, value);
    });
    const told = outcome as KeyOutcome;
    if (this.changed !== undefined && (isChange(command, told) || endsBefore <= this.#bounds.timeMs))
      this.changed.push(key);
    return told;
  }
}

const afterChanges = (s: HostState, changed: readonly string[] | undefined): HostState =>
  changed === undefined ? s : withoutVersions(s, changed);

const onKey = (s: HostState, command: KeyCommand, timeMs: number): Result => {
  let { table } = s;
  // For a single change, creating a draft would cost more than the change itself.
  const update: Table['update'] = (key, change) => {
    table = table.update(key, change);
  };
  // No single command can exceed the budget of a request.
  const budget = new Budget(Infinity);
  const moment = new Moment(s, { update }, timeMs, budget);
  const outcome = moment.execute(command, textOfKey(command.key));
  countWork(budget.spentBytes);
  return { state: afterChanges(s, moment.changed), contents: contentsOf(table, moment.ends, moment.quota), outcome };
};

/**
 * Executes `version`. If the key has expired, it is removed before it gets a version. Removing it later would
 * invalidate that version, although clients saw the key as absent all along.
 */
const versionAt = (s: HostState, key: Uint8Array, timeMs: number): Result => {
  const read = onKey(s, { tag: 'length', key }, timeMs);
  const { state, version } = withVersion(read.state, textOfKey(key));
  return { state, contents: read.contents, outcome: { tag: 'number', number: version } };
};

/** Executes commands in order, until they exceed `budget`. `number` counts those whose outcome is done. */
const onKeys = (
  s: HostState,
  commands: readonly KeyCommand[],
  timeMs: number,
  budget: Budget,
): Result & { readonly number: number } => {
  let { ends, quota } = s;
  let number = 0;
  let changed: readonly string[] | undefined;
  const table = s.table.withMutations((draft) => {
    const moment = new Moment(s, draft, timeMs, budget);
    for (const command of commands) {
      const part = budget.isExceeded ? undefined : moment.execute(command, textOfKey(command.key));
      if (part?.tag === 'done' && part.done) number++;
    }
    ({ ends, quota, changed } = moment);
  });
  countWork(budget.spentBytes + commands.length * commandWorkBytes);
  const outcome: Outcome = { tag: 'done', done: true };
  return { state: afterChanges(s, changed), contents: contentsOf(table, ends, quota), outcome, number };
};

/** The result of a command that changes nothing, except that its expired keys are removed. */
const withoutEffect = (s: HostState, command: Command, timeMs: number, outcome: Outcome): Result => {
  const named = new Set(partsOf(command).map(({ key }) => textOfKey(key)));
  const expired = [...named].filter((key) => endOf(s, key) <= timeMs);
  return { state: withoutVersions(s, expired), contents: withoutKeys(s, expired), outcome };
};

/**
 * Executes a costly transaction from before `budgetVersion`, with the result that it had then. A trial that keeps one
 * value at a time finds out whether the quota refuses it, because building all values could take many times the quota.
 */
const keyByKey = (s: HostState, command: Together, removals: readonly KeyCommand[], timeMs: number): Result => {
  const commands = [...removals, ...command.commands];
  const groups = [...positionsByKey(commands).values()].map((group) => group.map((i) => commands[i] as KeyCommand));
  let { quota } = s;
  for (const group of groups)
    if (quota !== undefined) quota = onKeys({ ...s, quota }, group, timeMs, new Budget(Infinity)).contents.quota;
  const refused = withoutEffect(s, command, timeMs, outOfMemory(command));
  return exceeds(refused.contents.quota, quota) ? refused : onKeys(s, groups.flat(), timeMs, new Budget(Infinity));
};

/** Executes all commands or none. If this host owns all the keys, the expired ones are removed either way. */
const together = (s: HostState, command: Together, timeMs: number): Result => {
  const { expected, commands } = command;
  const keys = commands.map(({ key }) => textOfKey(key));
  const versions = versionsIn(command);
  const read = [...expected, ...versions].map(({ key }) => textOfKey(key));
  const isMine = (key: string): boolean => ownerOf(s.map, key) === s.index;
  if (!keys.every(isMine) || !read.every(isMine))
    return { state: s, contents: s, outcome: { tag: 'failed', error: 'KEYS_APART' } };
  const hasEnded = (key: string): boolean => isOver({ endsAtMs: endOf(s, key) }, timeMs);
  const holds = (key: string, value: Uint8Array | null): boolean => {
    const held = hasEnded(key) ? undefined : s.table.get(key);
    return held === undefined ? value === null : value !== null && equalBytes(held, value);
  };
  const isCurrent = (key: string, version: number): boolean =>
    watchedIn(s).versions.get(key) === version && !hasEnded(key);
  const done =
    expected.every(({ value }, i) => holds(read[i] as string, value)) &&
    versions.every(({ key, version }) => isCurrent(textOfKey(key), version));
  if (!done) return withoutEffect(s, command, timeMs, { tag: 'done', done });
  const removals = read.filter(hasEnded).map((key): KeyCommand => ({ tag: 'length', key: bytesOfKey(key) }));
  const budget = new Budget(requestBudgetBytes, chargesAt(versionOf(s)));
  const result = onKeys(s, [...removals, ...commands], timeMs, budget);
  if (!budget.isExceeded)
    return command.tag === 'togetherCounted'
      ? { ...result, outcome: { tag: 'number', number: result.number } }
      : result;
  if (versionOf(s) < budgetVersion) return keyByKey(s, command, removals, timeMs);
  return withoutEffect(s, command, timeMs, overBudget);
};

/** Reads all keys or none. If this host owns them all, the expired ones are removed either way. */
const readAll = (s: HostState, reads: readonly ValueRead[], timeMs: number): Result => {
  const keys = reads.map(({ key }) => textOfKey(key));
  const apart: Outcome = { tag: 'failed', error: 'KEYS_APART' };
  if (keys.some((key) => ownerOf(s.map, key) !== s.index)) return { state: s, contents: s, outcome: apart };
  const over = [...new Set(keys.filter((key) => isOver({ endsAtMs: endOf(s, key) }, timeMs)))];
  const contents = over.length === 0 ? s : withoutKeys(s, over);
  let bytes = 0;
  const outcomes = reads.map((read, i): ValueOutcome => {
    const whole = contents.table.get(keys[i] as string) ?? null;
    if (read.tag === 'length') return { tag: 'length', length: whole?.length ?? null };
    const value = whole && partOf(whole, read.range);
    bytes += value?.length ?? 0;
    return { tag: 'value', value };
  });
  const outcome: Outcome =
    bytes > wireMax.readAllBytes ? { tag: 'failed', error: 'OUT_OF_RANGE' } : { tag: 'all', outcomes };
  return { state: withoutVersions(s, over), contents, outcome };
};

/** Lists the first `count` keys of a range, and removes the expired keys that it passes. */
const keysIn = (s: HostState, { lo, hi }: KeyRange, count: number, timeMs: number): Result => {
  const keys: string[] = [];
  const over: string[] = [];
  let next = hi;
  for (const key of s.table.keysFrom(lo)) {
    if (!isAbove(hi, key)) break;
    if (isOver({ endsAtMs: endOf(s, key) }, timeMs)) over.push(key);
    else if (keys.length < count) keys.push(key);
    else {
      next = key;
      break;
    }
  }
  for (const { length } of keys) countWork(length);
  const outcome: Outcome = { tag: 'keys', keys: keys.map(bytesOfKey), next: next === null ? null : bytesOfKey(next) };
  return { state: withoutVersions(s, over), contents: over.length === 0 ? s : withoutKeys(s, over), outcome };
};

/**
 * Returns `result`, or an out-of-memory failure if the command would exceed the quota. The command's expired keys are
 * removed in both cases.
 */
const withinQuota = (s: HostState, command: Command, timeMs: number, result: Result): Result => {
  const { quota } = result.contents;
  if (quota === undefined || quota.usedBytes <= quota.limitBytes || result.outcome.tag === 'failed') return result;
  const refused = withoutEffect(s, command, timeMs, outOfMemory(command));
  return exceeds(refused.contents.quota, quota) ? refused : result;
};

/** Executes a command whose key is in the owned `range`, when the host's clock reads `nowMs`. */
export const resultOf = (s: HostState, command: Command, range: KeyRange, nowMs: number): Result => {
  const timeMs = ttlTime(s, nowMs);
  switch (command.tag) {
    case 'keys':
      return keysIn(s, { lo: textOfKey(command.key), hi: range.hi }, command.count, timeMs);
    case 'version':
      return versionAt(s, command.key, timeMs);
    case 'readAll':
      return readAll(s, command.reads, timeMs);
    case 'togetherCounted':
    case 'together':
    case 'togetherIf':
      return withinQuota(s, command, timeMs, together(s, command, timeMs));
    default:
      return withinQuota(s, command, timeMs, onKey(s, command, timeMs));
  }
};

/** Removes an expired key. Returns `undefined` if the key has not expired. */
export const buried = (s: HostState, now: number, key: string) =>
  isOver({ endsAtMs: endOf(s, key) }, ttlTime(s, now))
    ? { state: { ...withoutVersions(s, [key]), ...withoutKeys(s, [key]) }, sends: [] }
    : undefined;

/**
 * The candidates for `bury` on a node without host code: the expired keys in a small sample of those with a TTL. The
 * sample changes with each write, each removal and each second, so removal continues as long as it finds expired keys.
 */
export const perhapsOver = (s: HostState, _: unknown, nowMs: number): readonly string[] => {
  const { ends, counts } = s;
  if (ends.size === 0) return [];
  const turn = counts.stamp + ends.size + Math.floor(nowMs / 1000);
  return [...ends.part(turn, 32)].flatMap(([key, endsAtMs]) => (isOver({ endsAtMs }, ttlTime(s, nowMs)) ? [key] : []));
};
