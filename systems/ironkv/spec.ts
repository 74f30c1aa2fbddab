/**
 * What clients of IronKV may rely on: one hash table, each write executed at most once, each reply that of an
 * execution. Trusted: read it, with what `src/key-value/applied.ts` says of a command on one key. (IronFleet, SOSP
 * 2015, section 5.2.1; unlike there, exactly-once is part of the spec, and keys may end.)
 */
import { applied, type Held } from '../../src/key-value/applied.js';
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
  versionsIn,
} from './shared/commands.js';
import type { Configuration, Parameters } from './shared/configuration.js';
import { hostsMax, type KvMessage, type Message, type Session, textOfSession } from './shared/messages.js';

/**
 * Who may answer; the table; which of its keys do not live for ever; which writes were executed; and the outcomes of
 * every execution, by session and seqno. The spec knows no clock.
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

/** Key versions. They are issued in ascending series, by their remainder modulo `hostsMax`, so that none recurs. */
export interface SpecVersions {
  /** The version of each key that has not changed since it got one. */
  readonly current: PersistentMap<string, number>;
  /** The highest version of each series. */
  readonly highest: PersistentMap<number, number>;
}

/** One atomic step: execute the request in this packet. */
export interface ExecuteRequest {
  readonly packet: Packet<Message<'request'>>;
  /** What is left of the TTLs of the keys that do not live for ever, in milliseconds, for those that it concerns. */
  readonly left?: ReadonlyMap<string, number>;
  /** Of `together`: the keys have no common owner, so that nothing is changed. */
  readonly apart?: boolean;
  /** The owner lacks memory, so that nothing is changed. Only a write that would grow the table may fail this way. */
  readonly full?: boolean;
  /** Of `keys`: up to where it looked; null: to the end. */
  readonly next?: string | null;
  /** Of `version`: the one that the key gets if it has none. */
  readonly version?: number;
}

/** The other step: a key that does not live for ever is gone. */
export interface EndKey {
  readonly ended: string;
}

/** Another: a key loses its version without a change. A client that holds the version sees a conflict, and retries. */
export interface DropVersion {
  readonly unwatched: string;
}

/** Another: from now on one more host may answer, as this order says. Clients see nothing of it. */
export interface AdmitHost {
  readonly packet: Packet<Message<'member'>>;
}

/** Every step of the service. */
export type KvSpecStep = ExecuteRequest | AdmitHost | EndKey | DropVersion;

/** Which request this is: a client uses a seqno of a session for one request only. */
export const requestKey = (session: Session, seqno: number): string => `${textOfSession(session)}#${seqno}`;

/**
 * Which write this is. A client that breaks the rule, and uses a seqno for two keys, has asked for two writes: the
 * owners of the keys need not know of each other.
 */
export const writeKey = (session: Session, seqno: number, key: string): string =>
  `${requestKey(session, seqno)} ${key}`;

/** Whether a command may change the table. */
export const isWrite = (command: Command): boolean => !isRead(command);

/** Whether key and values keep the cluster's limits; what does not is never executed. */
export const withinLimits = (command: Command, { keyBytesMax, valueBytesMax }: Parameters): boolean => {
  const { keyBytes, valueBytes } = longestIn(command);
  return keyBytes <= keyBytesMax && valueBytes <= valueBytesMax;
};

const sameOutcome = eqOf(outcomeSchema);

/** What a command leaves at the keys that it concerns, and tells. */
export interface Executed {
  readonly held: ReadonlyMap<string, Held>;
  /** The keys that it wrote, even with what they held before. */
  readonly changed?: ReadonlySet<string>;
  readonly outcome: Outcome;
}

/**
 * Executes a command, but for `keys` and `version`, on what its keys hold at a time. What ended is gone in any case.
 */
export const executedOn = (
  heldAt: (key: string) => Held,
  command: Exclude<Command, { tag: 'keys' | 'version' }>,
  bounds: { readonly timeMs: number; readonly valueBytesMax: number },
  versionAt: (key: string) => number | undefined = () => undefined,
): Executed => {
  const held = new Map<string, Held>();
  const changed = new Set<string>();
  const on = (part: KeyCommand): Outcome => {
    const key = textOfKey(part.key);
    const { value, endsAtMs, outcome } = applied(held.get(key) ?? heldAt(key), part, bounds);
    held.set(key, { value, endsAtMs });
    if (isChange(part, outcome)) changed.add(key);
    return outcome;
  };
  if (!isTogether(command)) {
    const outcome = on(command);
    return { held, changed, outcome };
  }
  for (const { key } of partsOf(command)) on({ tag: 'get', key });
  const isSo =
    command.expected.every(({ key, value }) => sameOutcome.equals(on({ tag: 'get', key }), { tag: 'value', value })) &&
    versionsIn(command).every(({ key, version }) => versionAt(textOfKey(key)) === version);
  if (isSo) command.commands.forEach(on);
  return { held, changed, outcome: { tag: 'done', done: isSo } };
};

/** By how much an execution grows the table, in the bytes of the memory quota. */
export const growthOf = ({ held }: Executed, valueAt: (key: string) => Uint8Array | undefined): number =>
  [...held].reduce((sum, [key, { value }]) => sum + entryBytes(key, value) - entryBytes(key, valueAt(key)), 0);

const withOutcome = (known: readonly Outcome[], outcome: Outcome): readonly Outcome[] =>
  known.some((o) => sameOutcome.equals(o, outcome)) ? known : [...known, outcome];

const keysUpTo = (state: KvSpec, from: string, next: string | null): Outcome => {
  const keys = [...state.table.keys()].filter((key) => key >= from && (next === null || key < next)).sort();
  return { tag: 'keys', keys: keys.map(bytesOfKey), next: next === null ? null : bytesOfKey(next) };
};

/** What the request does to the table, if this is how long its keys live. */
const resultOf = (state: KvSpec, step: ExecuteRequest, valueBytesMax: number): O.Option<Executed> => {
  const { left = new Map<string, number>(), next = null, apart = false } = step;
  const { command } = step.packet.message;
  if (command.tag === 'keys')
    return O.some({ held: new Map(), outcome: keysUpTo(state, textOfKey(command.key), next) });
  if (apart && isTogether(command)) return O.some({ held: new Map(), outcome: { tag: 'failed', error: 'KEYS_APART' } });
  const concerned = partsOf(command).map((part) => textOfKey(part.key));
  if (!concerned.every((key) => state.mortal.has(key) === (left.get(key) ?? 0) > 0)) return O.none;
  const versionAt = (key: string): number | undefined => state.watched?.current.get(key);
  if (command.tag === 'version') {
    const number = versionAt(textOfKey(command.key));
    return number === undefined ? O.none : O.some({ held: new Map(), outcome: { tag: 'number', number } });
  }
  const heldAt = (key: string): Held => ({ value: state.table.get(key), endsAtMs: left.get(key) ?? Infinity });
  const result = executedOn(heldAt, command, { timeMs: 0, valueBytesMax }, versionAt);
  const isRefused = step.full === true && growthOf(result, (key) => state.table.get(key)) > 0;
  return O.some(isRefused ? { held: new Map(), outcome: outOfMemory(command) } : result);
};

/** The state in which the key of a `version` command has one, unless the step's version was issued before. */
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
    // A copy: a view would keep all of the packet that it came with.
    if (value === undefined) table = table.delete(key);
    else if (value !== table.get(key)) table = table.set(key, new Uint8Array(value));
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
