/**
 * IronKV's guarantees to clients: there is one hash table, each write executes at most once, and each reply comes from
 * an execution. This file is trusted, so review it together with `src/key-value/applied.ts`. It follows IronFleet (SOSP
 * 2015, section 5.2), and adds exactly-once semantics and key expiry to the spec.
 */

import { applied, appliedWithin, type Bounds, type Held } from '../../src/key-value/applied.js';
import { Budget, type Charges, overBudget, positionsByKey, requestBudgetBytes } from '../../src/key-value/budget.js';
import { hasOwnBuffer } from '../../src/key-value/growing.js';
import { entryBytes, outOfMemory } from '../../src/key-value/quota.js';
import { isChange } from '../../src/key-value/versions.js';
import { eqOf } from '../../src/network/codec/schema.js';
import { PersistentMap } from '../../src/protocol/maps/persistent-map.js';
import { holds, violated } from '../../src/spec/check.js';
import type { EndPoint } from '../../src/spec/endpoint.js';
import type { Packet } from '../../src/spec/packet.js';
import { O } from '../../src/spec/prelude.js';
import type { Service } from '../../src/spec/service.js';
import {
  bytesOfKey,
  type Command,
  isRead,
  isTogether,
  type KeyCommand,
  longestIn,
  type Outcome,
  outcomeSchema,
  partsOf,
  textOfKey,
  type ValueOutcome,
  type ValueRead,
  versionsIn,
  wireMax,
} from './shared/commands.js';
import type { Configuration, Parameters } from './shared/configuration.js';
import { hostsMax, type KvMessage, type Message, type Session, textOfSession } from './shared/messages.js';

/**
 * The spec's state: the hosts that may reply, the table, the keys with a TTL (`mortal`), the executed writes, and the
 * outcomes of all executions by session and seqno. The spec has no clock.
 */
export interface KvSpec {
  readonly hosts: PersistentMap<EndPoint, true>;
  readonly table: PersistentMap<string, Uint8Array>;
  readonly mortal: PersistentMap<string, true>;
  readonly executed: PersistentMap<string, true>;
  readonly outcomes: PersistentMap<string, readonly Outcome[]>;
  /** Absent until the first key version is issued. */
  readonly watched?: SpecVersions;
}

/**
 * Key versions, which let a client detect that a key has changed, as with Redis's WATCH. Versions with the same
 * remainder modulo `hostsMax` form a series, one per host. Each series is issued in ascending order, so no version
 * recurs.
 */
export interface SpecVersions {
  /** The current version of each key that has one. A key loses its version when it changes. */
  readonly current: PersistentMap<string, number>;
  /** The highest version of each series. */
  readonly highest: PersistentMap<number, number>;
}

/** One atomic step: execute the request in this packet. */
export interface ExecuteRequest {
  readonly packet: Packet<Message<'request'>>;
  /** The remaining TTL, in milliseconds, of each key of the command that has one. */
  readonly left?: ReadonlyMap<string, number>;
  /** For `together` and `readAll`: the keys have no common owner, so nothing changes. */
  readonly apart?: boolean;
  /** The write fails on the owner's memory quota, and changes nothing. Ignored unless it would grow the table. */
  readonly full?: boolean;
  /** The owner enforces the budget of a request by these rules. Ignored unless the transaction would exceed it. */
  readonly charges?: Charges;
  /** For `keys`: the exclusive end of the scan, or null for the end of the key space. */
  readonly next?: string | null;
  /** For `version`: the version to issue if the key has none. */
  readonly version?: number;
}

/** A step in which a key with a TTL expires. */
export interface EndKey {
  readonly ended: string;
}

/** A step in which an unchanged key loses its version. A client that holds it sees a conflict, and retries. */
export interface DropVersion {
  readonly unwatched: string;
}

/** A step in which an admin command adds a host that may reply. It is invisible to clients. */
export interface AdmitHost {
  readonly packet: Packet<Message<'member'>>;
}

/** Every step of the service. */
export type KvSpecStep = ExecuteRequest | AdmitHost | EndKey | DropVersion;

/** Identifies a request. A client uses each seqno of a session for only one request. */
export const requestKey = (session: Session, seqno: number): string => `${textOfSession(session)}#${seqno}`;

/**
 * Identifies a write. If a faulty client uses one seqno for two keys, that counts as two writes, because the keys may
 * have different owners, and neither need see the other's write.
 */
export const writeKey = (session: Session, seqno: number, key: string): string =>
  `${requestKey(session, seqno)} ${key}`;

/** Whether a command may change the table. */
export const isWrite = (command: Command): boolean => !isRead(command);

/** Whether the keys and values are within the cluster's size limits. Otherwise the command never executes. */
export const withinLimits = (command: Command, { keyBytesMax, valueBytesMax }: Parameters): boolean => {
  const { keyBytes, valueBytes } = longestIn(command);
  return keyBytes <= keyBytesMax && valueBytes <= valueBytesMax;
};

const sameOutcome = eqOf(outcomeSchema);

/** The entries of a command's keys after it executed, and its outcome. */
export interface Executed {
  readonly held: ReadonlyMap<string, Held>;
  /** The keys that the command wrote, even if their values stayed the same. */
  readonly changed?: ReadonlySet<string>;
  readonly outcome: Outcome;
}

type OnKeys = Exclude<Command, { tag: 'keys' | 'version' }>;
type HeldAt = (key: string) => Held;
type VersionAt = (key: string) => number | undefined;

const liveAt = (heldAt: HeldAt, key: Uint8Array, bounds: Bounds) =>
  applied(heldAt(textOfKey(key)), { tag: 'get', key }, bounds);

const conditionsHold = (heldAt: HeldAt, command: OnKeys, bounds: Bounds, versionAt: VersionAt): boolean =>
  !isTogether(command) ||
  (command.expected.every(({ key, value }) =>
    sameOutcome.equals(liveAt(heldAt, key, bounds).outcome, { tag: 'value', value }),
  ) &&
    versionsIn(command).every(({ key, version }) => versionAt(textOfKey(key)) === version));

/**
 * Executes a command one key at a time, and yields each key's final entry. Its expired keys are removed, whatever the
 * outcome. It ends early once `budget` is exceeded.
 */
function* entriesAfter(heldAt: HeldAt, command: OnKeys, bounds: Bounds, versionAt: VersionAt, budget: Budget) {
  const named = partsOf(command).map(({ key }): KeyCommand => ({ tag: 'length', key }));
  const writes = isTogether(command) ? command.commands : partsOf(command);
  const parts = conditionsHold(heldAt, command, bounds, versionAt) ? [...named, ...writes] : named;
  for (const [key, positions] of positionsByKey(parts)) {
    let held = heldAt(key);
    let isChanged = false;
    let outcome: Outcome | undefined;
    let doneCount = 0;
    for (const part of positions.map((i) => parts[i] as KeyCommand)) {
      const made = appliedWithin(budget, key, held, part, bounds);
      if (made === undefined) return;
      held = { value: made.value, endsAtMs: made.endsAtMs };
      outcome = made.outcome;
      isChanged ||= isChange(part, outcome);
      if (outcome.tag === 'done' && outcome.done) doneCount++;
    }
    yield { key, held, isChanged, outcome, doneCount };
  }
}

const outcomeOfReads = (heldAt: HeldAt, reads: readonly ValueRead[], bounds: Bounds): Outcome => {
  const outcomes = reads.map((read) => applied(heldAt(textOfKey(read.key)), read, bounds).outcome as ValueOutcome);
  const bytes = outcomes.reduce((sum, one) => sum + (one.tag === 'value' ? (one.value?.length ?? 0) : 0), 0);
  return bytes <= wireMax.readAllBytes ? { tag: 'all', outcomes } : { tag: 'failed', error: 'OUT_OF_RANGE' };
};

/** Executes any command except `keys` and `version`, without a limit. */
export const executedOn = (heldAt: HeldAt, command: OnKeys, bounds: Bounds, versionAt: VersionAt): Executed => {
  const entries = [...entriesAfter(heldAt, command, bounds, versionAt, new Budget(Infinity))];
  const outcomeOf = (): Outcome => {
    if (command.tag === 'readAll') return outcomeOfReads(heldAt, command.reads, bounds);
    if (!isTogether(command)) return entries[0]?.outcome as Outcome;
    const done = conditionsHold(heldAt, command, bounds, versionAt);
    if (!done || command.tag !== 'togetherCounted') return { tag: 'done', done };
    return { tag: 'number', number: entries.reduce((sum, { doneCount }) => sum + doneCount, 0) };
  };
  return {
    held: new Map(entries.map(({ key, held }) => [key, held])),
    changed: new Set(entries.filter(({ isChanged }) => isChanged).map(({ key }) => key)),
    outcome: outcomeOf(),
  };
};

/** Whether a transaction would exceed the budget of a request. */
export const exceedsBudget = (
  charges: Charges,
  heldAt: HeldAt,
  command: OnKeys,
  bounds: Bounds,
  versionAt: VersionAt,
): boolean => {
  const budget = new Budget(requestBudgetBytes, charges);
  if (isTogether(command)) Array.from(entriesAfter(heldAt, command, bounds, versionAt, budget), () => undefined);
  return budget.isExceeded;
};

/** What a command's keys count toward the memory quota after it. */
export const bytesAfter = (heldAt: HeldAt, command: OnKeys, bounds: Bounds, versionAt: VersionAt): number => {
  let bytes = 0;
  for (const { key, held } of entriesAfter(heldAt, command, bounds, versionAt, new Budget(Infinity)))
    bytes += entryBytes(key, held.value);
  return bytes;
};

/** What a command's keys count toward the memory quota before it. */
export const bytesBefore = (command: OnKeys, valueAt: (key: string) => Uint8Array | undefined): number =>
  [...positionsByKey(partsOf(command)).keys()].reduce((sum, key) => sum + entryBytes(key, valueAt(key)), 0);

const withOutcome = (known: readonly Outcome[], outcome: Outcome): readonly Outcome[] =>
  known.some((o) => sameOutcome.equals(o, outcome)) ? known : [...known, outcome];

const keysUpTo = (state: KvSpec, from: string, next: string | null): Outcome => {
  const keys = [...state.table.keys()].filter((key) => key >= from && (next === null || key < next)).sort();
  return { tag: 'keys', keys: keys.map(bytesOfKey), next: next === null ? null : bytesOfKey(next) };
};

/** The request's effect on the table, given the remaining TTLs in `step`. */
const resultOf = (state: KvSpec, step: ExecuteRequest, valueBytesMax: number): O.Option<Executed> => {
  const { left = new Map<string, number>(), next = null, apart = false } = step;
  const { command } = step.packet.message;
  if (command.tag === 'keys')
    return O.some({ held: new Map(), outcome: keysUpTo(state, textOfKey(command.key), next) });
  if (apart && (isTogether(command) || command.tag === 'readAll'))
    return O.some({ held: new Map(), outcome: { tag: 'failed', error: 'KEYS_APART' } });
  const concerned = partsOf(command).map((part) => textOfKey(part.key));
  if (!concerned.every((key) => state.mortal.has(key) === (left.get(key) ?? 0) > 0)) return O.none;
  const versionAt = (key: string): number | undefined => state.watched?.current.get(key);
  if (command.tag === 'version') {
    const number = versionAt(textOfKey(command.key));
    return number === undefined ? O.none : O.some({ held: new Map(), outcome: { tag: 'number', number } });
  }
  const heldAt = (key: string): Held => ({ value: state.table.get(key), endsAtMs: left.get(key) ?? Infinity });
  const execution = [heldAt, command, { timeMs: 0, valueBytesMax }, versionAt] as const;
  if (step.charges !== undefined && exceedsBudget(step.charges, ...execution))
    return O.some({ held: new Map(), outcome: overBudget });
  const isRefused =
    step.full === true && bytesAfter(...execution) > bytesBefore(command, (key) => state.table.get(key));
  return O.some(isRefused ? { held: new Map(), outcome: outOfMemory(command) } : executedOn(...execution));
};

/** Issues the step's version to the key of a `version` command, unless the key has one or the number is too low. */
const withVersion = (state: KvSpec, { packet, version }: ExecuteRequest): KvSpec => {
  const { command } = packet.message;
  if (command.tag !== 'version' || version === undefined) return state;
  const key = textOfKey(command.key);
  const { current, highest }: SpecVersions = state.watched ?? {
    current: PersistentMap.empty(),
    highest: PersistentMap.empty(),
  };
  const series = version % hostsMax;
  if (current.has(key) || version <= (highest.get(series) ?? -1)) return state;
  return { ...state, watched: { current: current.set(key, version), highest: highest.set(series, version) } };
};

const withoutVersions = (state: KvSpec, keys: Iterable<string>): KvSpec => {
  if (state.watched === undefined) return state;
  let { current } = state.watched;
  for (const key of keys) current = current.delete(key);
  return { ...state, watched: { ...state.watched, current } };
};

const executed = (before: KvSpec, step: ExecuteRequest, p: Parameters): O.Option<KvSpec> => {
  const state = withVersion(before, step);
  const { session, seqno, command } = step.packet.message;
  if (!withinLimits(command, p)) return O.none;
  const write = writeKey(session, seqno, textOfKey(command.key));
  if (isWrite(command) && state.executed.has(write)) return O.none;
  const result = resultOf(state, step, p.valueBytesMax);
  if (O.isNone(result)) return O.none;
  const request = requestKey(session, seqno);
  const { held, changed = [], outcome } = result.value;
  let { table, mortal } = state;
  for (const [key, { value, endsAtMs }] of held) {
    // Copy the value, because a view would keep its whole packet alive.
    if (value === undefined) table = table.delete(key);
    else if (value !== table.get(key)) table = table.set(key, hasOwnBuffer(value) ? value : new Uint8Array(value));
    mortal = endsAtMs === Infinity ? mortal.delete(key) : mortal.set(key, true);
  }
  return O.some({
    ...withoutVersions(state, changed),
    ...{ table, mortal },
    executed: isWrite(command) ? state.executed.set(write, true) : state.executed,
    outcomes: state.outcomes.set(request, withOutcome(state.outcomes.get(request) ?? [], outcome)),
  });
};

const ended = (state: KvSpec, key: string): O.Option<KvSpec> =>
  state.mortal.has(key)
    ? O.some({ ...withoutVersions(state, [key]), table: state.table.delete(key), mortal: state.mortal.delete(key) })
    : O.none;

const admitted = (state: KvSpec, { host, change }: Message<'member'>): O.Option<KvSpec> =>
  change !== 'join' || state.hosts.has(host) ? O.none : O.some({ ...state, hosts: state.hosts.set(host, true) });

const isAdmission = (step: ExecuteRequest | AdmitHost): step is AdmitHost => step.packet.message.tag === 'member';

/** The service that a cluster with this configuration offers. */
export const kvService = ({
  hosts,
  administrators,
  parameters,
}: Configuration): Service<KvSpec, KvSpecStep, KvMessage> => ({
  name: 'ironkv',
  init: {
    hosts: PersistentMap.of(hosts.map((host): [EndPoint, true] => [host, true])),
    ...{ table: PersistentMap.empty(), mortal: PersistentMap.empty() },
    ...{ executed: PersistentMap.empty(), outcomes: PersistentMap.empty() },
  },
  next: (state, step) => {
    if ('ended' in step) return ended(state, step.ended);
    if ('unwatched' in step) return O.some(withoutVersions(state, [step.unwatched]));
    if (isAdmission(step)) return admitted(state, step.packet.message);
    return state.hosts.has(step.packet.target) ? executed(state, step, parameters) : O.none;
  },
  justifies: (state, { source, target, message }) => {
    if (message.tag !== 'reply' || !state.hosts.has(source)) return holds;
    const outcomes = state.outcomes.get(requestKey(message.session, message.seqno)) ?? [];
    if (outcomes.some((o) => sameOutcome.equals(o, message.outcome))) return holds;
    const why = outcomes.length === 0 ? 'the request was not executed' : 'the request was answered otherwise';
    return violated('REPLY_UNJUSTIFIED', 'every reply is that of an execution of its request', {
      host: source,
      client: target,
      session: message.session,
      seqno: message.seqno,
      why,
    });
  },
  asked: (step, sent) => {
    if ('ended' in step || 'unwatched' in step) return holds;
    const { packet } = step;
    const { source, message } = packet;
    if (message.tag === 'member') {
      if (sent.has(packet) && administrators.includes(source)) return holds;
      return violated('EXECUTED_UNASKED', 'only hosts that an administrator names join', { host: message.host });
    }
    if (sent.has(packet)) return holds;
    const { session, seqno } = message;
    return violated('EXECUTED_UNASKED', 'only requests that clients sent are executed', { session, seqno });
  },
});
