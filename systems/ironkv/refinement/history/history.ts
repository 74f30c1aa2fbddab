/**
 * The ghost history of an IronKV cluster: executions, stream bodies, opened sessions and admin commands. It is derived
 * from packets and state changes, without calling the protocol. Outcomes come from the spec, which shares
 * `src/key-value` with the protocol. The history holds immutable values, so a shallow copy is enough.
 */

import { overBudget } from '../../../../src/key-value/budget.js';
import { outOfMemory } from '../../../../src/key-value/quota.js';
import { PersistentMap } from '../../../../src/protocol/maps/persistent-map.js';
import type { Change, Cluster, Evidence } from '../../../../src/refinement/cluster/cluster.js';
import { equalValues } from '../../../../src/refinement/values/index.js';
import type { EndPoint } from '../../../../src/spec/endpoint.js';
import type { Packet } from '../../../../src/spec/packet.js';
import type { HostState } from '../../protocol/protocol.js';
import { budgetVersion, chargesAt, partsOf, textOfKey, type WriteOutcome } from '../../shared/commands.js';
import type { Configuration } from '../../shared/configuration.js';
import { type Body, type KvMessage, type Message, type Roster, textOfSession } from '../../shared/messages.js';
import { bytesAfter, bytesBefore, exceedsBudget, executedOn, isWrite } from '../../spec.js';
import { type Order, orderDefect, withExecuted } from './order.js';

/** An executed write. `session` and `key` are in text form. */
export interface Execution {
  readonly session: string;
  readonly number: number;
  readonly seqno: number;
  readonly key: string;
  readonly outcome: WriteOutcome;
}

/** Everything executed and sent so far. `remember` extends it in place. */
export interface KvHistory {
  /** The newest list of hosts that any host has. */
  roster: Roster;
  /** The index of each host in `roster`. */
  places: PersistentMap<EndPoint, number>;
  /** Two different rosters with the same version. */
  rosterConflict: Evidence | null;
  /** The lists of hosts by version. */
  rosters: PersistentMap<number, Roster>;
  /** Executed writes by session and seqno. Each list has one element, unless a faulty client reused the seqno. */
  executions: PersistentMap<string, PersistentMap<number, readonly Execution[]>>;
  /** The same writes, indexed by key and then by `executionName`. */
  executionsOf: PersistentMap<string, PersistentMap<string, Execution>>;
  /** The ordered executions, by session. */
  orders: PersistentMap<string, Order>;
  /** An ordered request that was executed out of order. */
  orderConflict: Evidence | null;
  /** The first body sent under each seqno of each stream, by `bodyKey`. */
  bodies: PersistentMap<string, Body>;
  /** The delegates that their senders took back, by `bodyKey`. */
  takenBack: PersistentMap<string, true>;
  /** Two bodies under one seqno. */
  bodyConflict: Evidence | null;
  /** The highest time that each host has reported. */
  times: PersistentMap<EndPoint, number>;
  /** A request that a host executed although it had reported a time at or past the request's `until`. */
  lateConflict: Evidence | null;
  /** The highest floor of the requests of each session. */
  floors: PersistentMap<string, number>;
  /** The numbers that each host gave to sessions, by host and number. */
  opened: PersistentMap<string, true>;
  /** A session number that was issued twice. */
  openedConflict: Evidence | null;
  /** The admin commands sent, by `shardKey`. */
  shards: PersistentMap<string, readonly (Message<'shard'> | Message<'takeBack'>)[]>;
}

/** An IronKV cluster with its history. */
export type KvCluster = Cluster<HostState, KvMessage, KvHistory>;

/** A change of such a cluster. */
export type KvChange = Change<HostState, KvMessage>;

/** Identifies a body by the indices of its sender and receiver, and its seqno. */
export const bodyKey = (from: number, to: number, seqno: number): string => `${from}>${to}#${seqno}`;

/** Names an execution among those of its key. */
export const executionName = ({ session, seqno }: Execution): string => `${session}#${seqno}`;

/** Identifies an admin command by its sender, target and seqno. */
export const shardKey = (source: string, target: string, seqno: number): string => `${source}>${target}#${seqno}`;

const withNewest = (roster: Roster) => ({ roster, places: placesIn(roster) });

const placesIn = ({ hosts }: Roster): PersistentMap<EndPoint, number> =>
  PersistentMap.of(hosts.map(({ address }, index): [EndPoint, number] => [address, index]));

/** The newest roster in `states`, or else the initial one. */
const newestRoster = ({ hosts }: Configuration, states: Iterable<HostState>): Roster => {
  let newest: Roster = { version: 0, hosts: hosts.map((address) => ({ address, key: '', standing: 'member' })) };
  for (const { roster } of states) if (roster.version > newest.version) newest = roster;
  return newest;
};

/** The history of a new cluster, or of a cluster whose past before `states` is unknown. */
export const emptyHistory = (configuration: Configuration, states: Iterable<HostState> = []): KvHistory => ({
  ...withNewest(newestRoster(configuration, states)),
  rosters: PersistentMap.empty(),
  rosterConflict: null,
  executions: PersistentMap.empty(),
  executionsOf: PersistentMap.empty(),
  orders: PersistentMap.empty(),
  orderConflict: null,
  bodies: PersistentMap.empty(),
  takenBack: PersistentMap.empty(),
  bodyConflict: null,
  times: PersistentMap.empty(),
  lateConflict: null,
  floors: PersistentMap.empty(),
  opened: PersistentMap.empty(),
  openedConflict: null,
  shards: PersistentMap.empty(),
});

/**
 * The request that a change executes, if any. A request counts as executed if it changes the table or the sessions, or
 * if it gets a reply that does not come from an existing write record.
 */
export const executedIn = ({
  before,
  after,
  consumed,
  sends,
}: Omit<KvChange, 'host'>): Packet<Message<'request'>> | undefined => {
  if (before === undefined || after === undefined || consumed?.message.tag !== 'request') return undefined;
  const packet = consumed as Packet<Message<'request'>>;
  if (before.table !== after.table || before.sessions !== after.sessions) return packet;
  const { session, seqno, command } = packet.message;
  if (!sends.some(({ message }) => message.tag === 'reply')) return undefined;
  const records = before.sessions.get(textOfSession(session))?.records ?? [];
  return isWrite(command) && records.some((r) => r.seqno === seqno) ? undefined : packet;
};

/** The admin command with which a change adds a host, if any. */
export const joiningIn = ({ before, after, consumed }: KvChange): Packet<Message<'member'>> | undefined => {
  if (before === undefined || after === undefined || consumed?.message.tag !== 'member') return undefined;
  return after.roster.hosts.length > before.roster.hosts.length ? (consumed as Packet<Message<'member'>>) : undefined;
};

const appended = <K extends string | number, V>(
  lists: PersistentMap<K, readonly V[]>,
  key: K,
  value: V,
): PersistentMap<K, readonly V[]> => lists.set(key, [...(lists.get(key) ?? []), value]);

/** The reply in a change. A host sends one for each request that it executes. */
export const replyIn = ({ sends }: Pick<KvChange, 'sends'>): Message<'reply'> | undefined =>
  sends.map(({ message }) => message).find((m): m is Message<'reply'> => m.tag === 'reply');

/** A write's outcome according to the spec, or `KEYS_APART` if the host does not own all its keys. */
const outcomeOf = (before: HostState, { command }: Message<'request'>, change: KvChange): WriteOutcome => {
  const { map, constants, table, ends, quota } = before;
  const isMine = (key: string): boolean => map.findLast(({ lo }) => lo <= key)?.host === before.index;
  if (
    command.tag === 'keys' ||
    command.tag === 'version' ||
    !partsOf(command).every(({ key }) => isMine(textOfKey(key)))
  )
    return { tag: 'failed', error: 'KEYS_APART' };
  const { valueBytesMax } = constants.configuration.parameters;
  const heldAt = (key: string) => ({ value: table.get(key), endsAtMs: ends.get(key) ?? Infinity });
  const timeMs = (replyIn(change)?.time ?? 0) - (before.pausedMs ?? 0);
  const versionAt = (key: string) => (heldAt(key).endsAtMs > timeMs ? before.watched?.versions.get(key) : undefined);
  const execution = [heldAt, command, { timeMs, valueBytesMax }, versionAt] as const;
  const version = before.protocolVersion ?? 1;
  if (version >= budgetVersion && exceedsBudget(chargesAt(version), ...execution)) return overBudget;
  const after = bytesAfter(...execution);
  const isRefused =
    quota !== undefined &&
    quota.usedBytes + after - bytesBefore(command, (key) => table.get(key)) > quota.limitBytes &&
    after > bytesBefore(command, (key) => (heldAt(key).endsAtMs > timeMs ? table.get(key) : undefined));
  return isRefused ? outOfMemory(command) : (executedOn(...execution).outcome as WriteOutcome);
};

const rememberExecution = (h: KvHistory, change: KvChange, { message: m }: Packet<Message<'request'>>): void => {
  if (!isWrite(m.command)) return;
  const key = textOfKey(m.command.key);
  const outcome = outcomeOf(change.before as HostState, m, change);
  const session = textOfSession(m.session);
  const { number } = m.session;
  const execution: Execution = { session, number, seqno: m.seqno, key, outcome };
  const bySeqno = h.executions.get(session) ?? PersistentMap.empty<number, readonly Execution[]>();
  h.executions = h.executions.set(session, appended(bySeqno, m.seqno, execution));
  const byName = h.executionsOf.get(key) ?? PersistentMap.empty<string, Execution>();
  h.executionsOf = h.executionsOf.set(key, byName.set(executionName(execution), execution));
};

const rememberOrder = (h: KvHistory, { index }: HostState, { message: m }: Packet<Message<'request'>>): void => {
  if (!m.ordered) return;
  const session = textOfSession(m.session);
  const order = h.orders.get(session);
  h.orderConflict ??= orderDefect(order, index, m) ?? null;
  h.orders = h.orders.set(session, withExecuted(order, index, m));
};

/** Records the time that a host reports, and checks the executed request's deadline against it. */
const rememberTime = (
  h: KvHistory,
  { index, constants: { me } }: HostState,
  { sends }: KvChange,
  executed?: Message<'request'>,
) => {
  let time = h.times.get(me) ?? -1;
  for (const { message: m } of sends) if ('time' in m && m.time > time) time = m.time;
  if (time > (h.times.get(me) ?? -1)) h.times = h.times.set(me, time);
  // An unordered read changes no live value or session, so it has no deadline.
  if (executed === undefined || (!executed.ordered && !isWrite(executed.command)) || time < executed.until) return;
  const { session, seqno, until } = executed;
  h.lateConflict ??= { host: index, session, seqno, until, time };
};

/** Rosters change one at a time, so all rosters with the same version must be equal. */
const rememberRoster = (h: KvHistory, { roster }: HostState): void => {
  const known = h.rosters.get(roster.version);
  if (known === roster) return;
  if (known === undefined) h.rosters = h.rosters.set(roster.version, roster);
  else if (!equalValues(known, roster)) h.rosterConflict ??= { version: roster.version, one: known, other: roster };
  if (roster.version > h.roster.version) Object.assign(h, withNewest(roster));
};

const rememberFromHost = (h: KvHistory, from: number, { target, message: m }: Packet<KvMessage>) => {
  if (m.tag === 'deliver') {
    const key = bodyKey(from, h.places.get(target) ?? -1, m.seqno);
    const known = h.bodies.get(key);
    if (known === undefined) h.bodies = h.bodies.set(key, m.body);
    else if (!equalValues(known, m.body)) h.bodyConflict ??= { stream: key, one: known, other: m.body };
  }
  if (m.tag === 'opened') {
    const key = `${from}#${m.session.number}`;
    if (h.opened.has(key)) h.openedConflict ??= { host: from, number: m.session.number };
    h.opened = h.opened.set(key, true);
  }
};

/** The pieces that a step takes back, by `bodyKey`. */
export const takenBackIn = ({ places }: KvHistory, { before, after }: KvChange): readonly string[] => {
  if (before === undefined || after === undefined || before.peers === after.peers) return [];
  const from = places.get(after.constants.me) ?? -1;
  return [...after.peers.diff(before.peers)].flatMap((to) => {
    const was = before.peers.get(to)?.pieces ?? [];
    const isNew = (seqno: number): boolean => was.some((piece) => piece.seqno === seqno && !piece.takenBack);
    const pieces = after.peers.get(to)?.pieces ?? [];
    return pieces.flatMap(({ seqno, takenBack }) => (takenBack && isNew(seqno) ? [bodyKey(from, to, seqno)] : []));
  });
};

/** Extends the history by a change. */
export const remember = (h: KvHistory, change: KvChange): void => {
  if (change.after !== undefined) rememberRoster(h, change.after);
  for (const key of takenBackIn(h, change)) h.takenBack = h.takenBack.set(key, true);
  const executed = executedIn(change);
  if (executed !== undefined) {
    rememberExecution(h, change, executed);
    rememberOrder(h, change.before as HostState, executed);
  }
  if (change.after !== undefined) rememberTime(h, change.after, change, executed?.message);
  for (const packet of change.sends) {
    const { source, target, message: m } = packet;
    const from = h.places.get(source);
    if (from !== undefined) rememberFromHost(h, from, packet);
    if (m.tag === 'request') {
      const session = textOfSession(m.session);
      if (m.floor > (h.floors.get(session) ?? -1)) h.floors = h.floors.set(session, m.floor);
    }
    if (m.tag === 'shard' || (m.tag === 'takeBack' && !m.full)) {
      const key = shardKey(source, target, m.seqno);
      const known = h.shards.get(key) ?? [];
      if (!known.some((shard) => equalValues(shard, m))) h.shards = h.shards.set(key, [...known, m]);
    }
  }
};
