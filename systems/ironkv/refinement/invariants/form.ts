/** Helpers for stating IronKV's invariants. From the protocol, they use only the format of `unackedKey`. */

import type { ClusterInvariant, Evidence } from '../../../../src/refinement/cluster/cluster.js';
import type { Check } from '../../../../src/spec/check.js';
import { holds, violated } from '../../../../src/spec/check.js';
import type { Packet } from '../../../../src/spec/packet.js';
import { type HostState, placeOf, unackedKey } from '../../protocol/protocol.js';
import { textOfKey } from '../../shared/commands.js';
import type { Configuration } from '../../shared/configuration.js';
import type { Delegate } from '../../shared/delegate.js';
import { type Body, hostsMax, type Knowledge, type KvMessage } from '../../shared/messages.js';
import { bodyKey, type KvChange, type KvCluster, type KvHistory, takenBackIn } from '../history/history.js';

/** An invariant of an IronKV cluster. */
export type Invariant = ClusterInvariant<HostState, KvMessage, KvHistory>;

/** A host's step. */
export interface HostChange extends KvChange {
  readonly before: HostState;
  readonly after: HostState;
}

/** The first violation, if any. */
export const firstOf = (evidence: Iterable<Evidence>): Evidence => {
  for (const e of evidence) if (e !== undefined) return e;
  return undefined;
};

/** Builds an invariant from a full check, and an incremental check that runs only on host steps. */
export const invariant = (
  name: string,
  source: string,
  everywhere: (cluster: KvCluster) => Iterable<Evidence>,
  changed: (cluster: KvCluster, change: HostChange) => Iterable<Evidence>,
): Invariant => {
  const verdict = (evidence: Evidence): Check =>
    evidence === undefined ? holds : violated('INVARIANT', name, evidence);
  return {
    name,
    source,
    check: (cluster) => verdict(firstOf(everywhere(cluster))),
    checkChange: (cluster, { before, after, ...rest }) =>
      // The invariants do not cover hosts that have not joined.
      before === undefined || after === undefined || !cluster.history.places.has(after.constants.me)
        ? holds
        : verdict(firstOf(changed(cluster, { before, after, ...rest }))),
  };
};

/** The cluster's constants, which every host knows. */
export const configurationOf = (cluster: KvCluster): Configuration => {
  for (const state of cluster.hosts.values()) return state.constants.configuration;
  throw new Error('a cluster has hosts');
};

/** The hosts' states by index, including hosts that have left. */
export const statesOf = (cluster: KvCluster): readonly HostState[] =>
  cluster.history.roster.hosts.map(({ address }) => cluster.hosts.get(address) as HostState);

/** A host's index in the newest roster, which the host itself may not have received yet. */
export const indexOf = (cluster: KvCluster, { constants }: HostState): number =>
  cluster.history.places.get(constants.me) ?? -1;

/** Whether the roster in `state` shows this host as left, so that its streams are closed. */
export const isGoneFor = ({ roster }: HostState, index: number): boolean => roster.hosts[index]?.standing === 'left';

/** The index of a packet's sender, or `undefined` if it is not a host. */
export const senderOf = (packet: Packet<unknown>, cluster: KvCluster): number | undefined =>
  cluster.history.places.get(packet.source);

/** A body in a stream that its recipient has not accepted. */
export interface InFlight {
  readonly from: number;
  readonly to: number;
  readonly seqno: number;
  readonly body: Body;
}

/** The bodies of a stream with seqnos above `above` up to `upTo`, as they were sent. */
export function* bodiesBetween(
  cluster: KvCluster,
  from: number,
  to: number,
  above: number,
  upTo: number,
): IterableIterator<InFlight> {
  for (let seqno = above + 1; seqno <= upTo; seqno++) {
    const body = cluster.history.bodies.get(bodyKey(from, to, seqno));
    if (body !== undefined) yield { from, to, seqno, body };
  }
}

/** The bodies in flight from one host to another. */
export function* inFlightBetween(
  cluster: KvCluster,
  sender: HostState,
  recipient: HostState,
): IterableIterator<InFlight> {
  const [from, to] = [indexOf(cluster, sender), indexOf(cluster, recipient)];
  // The recipient has accepted the `farewell`, and thus every body before it.
  if (isGoneFor(recipient, from)) return;
  const received = recipient.peers.get(from)?.received ?? 0;
  yield* bodiesBetween(cluster, from, to, received, sender.peers.get(to)?.sent ?? 0);
}

/** All bodies in flight. */
export function* inFlight(cluster: KvCluster): IterableIterator<InFlight> {
  const states = statesOf(cluster);
  for (const sender of states)
    for (const recipient of states) if (sender !== recipient) yield* inFlightBetween(cluster, sender, recipient);
}

/** A piece without an owner: it was sent, was not taken back, and is not yet settled at its recipient. */
export interface InTransit extends InFlight {
  readonly body: Delegate;
}

const isInTransit = (cluster: KvCluster, flight: InFlight): flight is InTransit =>
  flight.body.tag === 'delegate' && !cluster.history.takenBack.has(bodyKey(flight.from, flight.to, flight.seqno));

/** The unsettled pieces that a host holds. */
function* heldBy({ held }: HostState, to: number): IterableIterator<InFlight> {
  for (const [key, body] of held) {
    const { peer: from, seqno } = placeOf(key);
    yield { from, to, seqno, body };
  }
}

/** All pieces that currently have no owner. */
export function* inTransit(cluster: KvCluster): IterableIterator<InTransit> {
  for (const flight of inFlight(cluster)) if (isInTransit(cluster, flight)) yield flight;
  for (const [to, state] of statesOf(cluster).entries())
    for (const flight of heldBy(state, to)) if (isInTransit(cluster, flight)) yield flight;
}

/** The pieces that a host takes in during a step, because they were settled or taken back. */
export function* newlyOwned(cluster: KvCluster, change: HostChange): IterableIterator<Delegate> {
  const { before, after } = change;
  for (const flight of before.held === after.held ? [] : heldBy(before, indexOf(cluster, after)))
    if (!after.held.has(unackedKey(flight.from, flight.seqno)) && isInTransit(cluster, flight)) yield flight.body;
  for (const key of takenBackIn(cluster.history, change)) {
    const body = cluster.history.bodies.get(key);
    if (body?.tag === 'delegate') yield body;
  }
}

/** The bodies that a step sends for the first time. */
export function* newlySent(cluster: KvCluster, { before, after }: HostChange): IterableIterator<InFlight> {
  if (before.peers === after.peers) return;
  for (const [to, peer] of after.peers) {
    yield* bodiesBetween(cluster, indexOf(cluster, after), to, before.peers.get(to)?.sent ?? 0, peer.sent);
  }
}

/** The bodies that a step accepts. */
export function* newlyAccepted(cluster: KvCluster, { before, after }: HostChange): IterableIterator<InFlight> {
  if (before.peers === after.peers) return;
  for (const [from, peer] of after.peers) {
    yield* bodiesBetween(cluster, from, indexOf(cluster, after), before.peers.get(from)?.received ?? 0, peer.received);
  }
}

/** The session data in a body. */
export const knowledgeIn = (body: Body): readonly Knowledge[] => ('sessions' in body ? body.sessions : []);

/** Whether a session with this number is expired by these horizons. */
export const expiredBy = (horizons: readonly number[], number: number): boolean =>
  number < (horizons[number % hostsMax] ?? 0);

/** A range of key texts, unbounded if `hi` is null. */
export interface Range {
  readonly lo: string;
  readonly hi: string | null;
}

/** A delegate's range; `undefined` for other bodies. */
export const rangeOf = (body: Body): Range | undefined =>
  body.tag === 'delegate' ? { lo: textOfKey(body.lo), hi: body.hi === null ? null : textOfKey(body.hi) } : undefined;

/** Whether `key` lies in the range. */
export const inRange = (key: string, { lo, hi }: Range): boolean => key >= lo && (hi === null || key < hi);

/** The ranges that a host's own map gives to it. */
export const ownRanges = ({ map, index }: HostState): readonly Range[] => {
  const ranges: Range[] = [];
  for (const [i, { lo, host }] of map.entries()) if (host === index) ranges.push({ lo, hi: map[i + 1]?.lo ?? null });
  return ranges;
};

/** Whether a host's own map assigns it the key. A linear scan, so that it also works on a malformed map. */
export const owns = ({ map, index }: HostState, key: string): boolean => {
  let owner: number | undefined;
  for (const { lo, host } of map) if (lo <= key) owner = host;
  return owner === index;
};

/** Sorts ranges and merges adjacent ones. Returns `undefined` if two overlap. */
export const united = (ranges: readonly Range[]): readonly Range[] | undefined => {
  const sorted = [...ranges].sort((a, b) => (a.lo < b.lo ? -1 : a.lo > b.lo ? 1 : 0));
  const result: Range[] = [];
  for (const range of sorted) {
    const last = result.at(-1);
    if (last === undefined) {
      result.push(range);
      continue;
    }
    if (last.hi === null || range.lo < last.hi) return undefined;
    if (range.lo === last.hi) result[result.length - 1] = { lo: last.lo, hi: range.hi };
    else result.push(range);
  }
  return result;
};

/** The parts of `ranges` that lie in none of `others`. */
export const without = (ranges: readonly Range[], others: readonly Range[]): readonly Range[] => {
  let left = ranges;
  for (const { lo, hi } of others) {
    left = left.flatMap((range): readonly Range[] => {
      const meet = (hi === null || range.lo < hi) && (range.hi === null || lo < range.hi);
      if (!meet) return [range];
      const below = range.lo < lo ? [{ lo: range.lo, hi: lo }] : [];
      const above = hi !== null && (range.hi === null || hi < range.hi) ? [{ lo: hi, hi: range.hi }] : [];
      return [...below, ...above];
    });
  }
  return left;
};
