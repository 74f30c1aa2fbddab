/** Invariants of the reliable streams (README.md, "A host's state"; IronFleet's SHT proof, SingleDelivery files). */
import { type Evidence, everyPacket, everyStep, ofHistory } from '../../../../src/refinement/cluster/cluster.js';
import { equalValues } from '../../../../src/refinement/values/index.js';
import { type HostState, type Peer, placeOf, unackedKey } from '../../protocol/protocol.js';
import type { Body, KvMessage } from '../../shared/messages.js';
import { bodyKey, type KvCluster, type KvHistory } from '../history/history.js';
import { type Invariant, indexOf, invariant, isGoneFor, knowledgeIn, senderOf, statesOf } from './form.js';

const bodyDefect = (cluster: KvCluster, state: HostState, to: number, seqno: number): Evidence => {
  const body = state.unacked.get(unackedKey(to, seqno));
  const sent = cluster.history.bodies.get(bodyKey(indexOf(cluster, state), to, seqno));
  if (body !== undefined && sent !== undefined && equalValues(body, sent)) return undefined;
  return { host: state.index, to, seqno, kept: body !== undefined, sent: sent !== undefined };
};

function* streamDefects(cluster: KvCluster, state: HostState, to: number, peer: Peer): Iterable<Evidence> {
  const { deliveriesMax } = state.constants.configuration.parameters;
  const count = peer.sent - peer.acked;
  if (count < 0 || count > deliveriesMax) {
    yield { host: state.index, to, acked: peer.acked, sent: peer.sent, deliveriesMax };
    return;
  }
  for (let seqno = peer.acked + 1; seqno <= peer.sent; seqno++) yield bodyDefect(cluster, state, to, seqno);
}

const sizeDefect = (state: HostState): Evidence => {
  let counted = 0;
  for (const { sent, acked } of state.peers.values()) counted += sent - acked;
  return counted === state.unacked.size ? undefined : { host: state.index, counted, kept: state.unacked.size };
};

export const unackedIsSequential: Invariant = invariant(
  'UnackedIsSequential',
  'IronFleet SHT, UnAckedListSequential and UnAckedListInNetwork',
  function* (cluster) {
    for (const state of statesOf(cluster)) {
      for (const [to, peer] of state.peers) yield* streamDefects(cluster, state, to, peer);
      yield sizeDefect(state);
    }
  },
  function* (cluster, { before, after }) {
    if (before.peers === after.peers && before.unacked === after.unacked) return;
    for (const to of after.peers.diff(before.peers)) {
      const peer = after.peers.get(to);
      if (peer !== undefined) yield* streamDefects(cluster, after, to, peer);
    }
    yield sizeDefect(after);
  },
);

/** A body's size for flow control, as defined in README.md, "Messages". */
const sizeOf = (body: Body): number => {
  const told = knowledgeIn(body).map(({ records }) => 16 * (records.length + 1));
  const pairs = body.tag === 'delegate' ? body.pairs.map(({ key, value }) => 16 + key.length + value.length) : [];
  return [...told, ...pairs].reduce((sum, size) => sum + size, 0);
};

const bytesDefect = (state: HostState, to: number, { acked, sent, unackedBytes }: Peer): Evidence => {
  const { deliveryBytesMax } = state.constants.configuration.parameters;
  const sizes: number[] = [];
  for (let seqno = acked + 1; seqno <= sent; seqno++) {
    const body = state.unacked.get(unackedKey(to, seqno));
    if (body !== undefined) sizes.push(sizeOf(body));
  }
  const sum = sizes.reduce((total, size) => total + size, 0);
  const last = sizes.findLast((size) => size > 0);
  // The last non-empty body was sent while the unacked bytes were below the limit.
  return unackedBytes === sum && (last === undefined || sum - last < deliveryBytesMax)
    ? undefined
    : { host: state.index, to, unackedBytes, sum, last, deliveryBytesMax };
};

export const unackedBytesAreBounded: Invariant = invariant(
  'UnackedBytesAreBounded',
  'README.md, "delegate"',
  function* (cluster) {
    for (const state of statesOf(cluster)) for (const [to, peer] of state.peers) yield bytesDefect(state, to, peer);
  },
  function* (_, { before, after }) {
    if (before.peers === after.peers && before.unacked === after.unacked) return;
    const changed = [...after.unacked.diff(before.unacked)].map((key) => placeOf(key).peer);
    for (const to of new Set([...after.peers.diff(before.peers), ...changed])) {
      const peer = after.peers.get(to);
      if (peer === undefined && isGoneFor(after, to)) continue;
      yield peer === undefined ? { host: after.index, noPeer: to } : bytesDefect(after, to, peer);
    }
  },
);

export const seqnosAreUnique: Invariant = ofHistory<HostState, KvMessage, KvHistory>(
  'SeqnosAreUnique',
  'IronFleet SHT, packets of a sender have unique seqnos',
  (cluster) => cluster.history.bodyConflict ?? undefined,
);

/** Checks that both ends of a stream agree: `acked <= received <= sent`. */
const agreementDefect = (cluster: KvCluster, sender: HostState, recipient: HostState): Evidence => {
  const [from, to] = [indexOf(cluster, sender), indexOf(cluster, recipient)];
  if (isGoneFor(sender, to) || isGoneFor(recipient, from)) return undefined;
  const { acked = 0, sent = 0 } = sender.peers.get(to) ?? {};
  const received = recipient.peers.get(from)?.received ?? 0;
  return acked <= received && received <= sent ? undefined : { from, to, acked, received, sent };
};

export const onlySentIsReceived: Invariant = invariant(
  'OnlySentIsReceived',
  'IronFleet SHT, no acked or received packet was unsent',
  function* (cluster) {
    const states = statesOf(cluster);
    for (const sender of states)
      for (const recipient of states) if (sender !== recipient) yield agreementDefect(cluster, sender, recipient);
  },
  function* (cluster, { before, after }) {
    if (before.peers === after.peers) return;
    const states = statesOf(cluster);
    for (const index of after.peers.diff(before.peers)) {
      const peer = states[index] as HostState;
      yield agreementDefect(cluster, after, peer);
      yield agreementDefect(cluster, peer, after);
    }
  },
);

export const acksAreOfReceived: Invariant = everyPacket(
  'OnlyReceivedIsAcked',
  'README.md, "deliver"',
  'ack',
  (p, c: KvCluster) => {
    if (senderOf(p, c) === undefined) return undefined;
    const target = senderOf({ ...p, source: p.target }, c);
    const state = c.hosts.get(p.source);
    if (target !== undefined && state !== undefined && isGoneFor(state, target)) return undefined;
    const received = target === undefined ? undefined : state?.peers.get(target)?.received;
    return received !== undefined && p.message.seqno <= received
      ? undefined
      : { from: p.source, to: p.target, acks: p.message.seqno, received };
  },
);

const decreased = (was: object, is: object, names: readonly string[]): string | undefined => {
  const [a, b] = [was, is] as [Readonly<Record<string, number>>, Readonly<Record<string, number>>];
  return names.find((name) => (b[name] as number) < (a[name] as number));
};

export const knowledgeGrows: Invariant = everyStep<HostState, KvMessage, KvHistory>(
  'KnowledgeGrows',
  'README.md, "Why this is safe": the knowledge of a host only grows',
  (before, after) => {
    const count = decreased(before.counts, after.counts, ['stamp', 'opened']);
    if (count !== undefined) return { decreased: count };
    const horizon = after.horizons.findIndex((h, i) => h < (before.horizons[i] ?? 0));
    if (horizon >= 0 || after.horizons.length < before.horizons.length) return { horizonOf: horizon };
    const bound = after.bounds.findIndex((b, i) => b < (before.bounds[i] ?? 0));
    if (bound >= 0 || after.bounds.length < before.bounds.length) return { boundOf: bound };
    for (const index of after.peers.diff(before.peers)) {
      const [was, is] = [before.peers.get(index), after.peers.get(index)];
      if (is === undefined ? isGoneFor(after, index) : was === undefined && index >= before.roster.hosts.length)
        continue;
      if (was === undefined || is === undefined) return { peer: index };
      const name = decreased(was, is, [
        ...['received', 'sent', 'acked', 'told'],
        ...['announced', 'warned', 'introduced', 'knows'],
      ]);
      if (name !== undefined) return { peer: index, decreased: name };
    }
    for (const session of after.sessions.diff(before.sessions)) {
      const [was, is] = [before.sessions.get(session), after.sessions.get(session)];
      const name = was && is && decreased(was, is, ['floor', 'next']);
      if (name !== undefined) return { session, decreased: name };
    }
    return undefined;
  },
);
