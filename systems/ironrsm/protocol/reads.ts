/**
 * Reads that the leader answers without the log (README.md, "Reads"; Ongaro, Consensus: Bridging Theory and Practice,
 * section 6.4).
 */
import { chargedAnswer } from '../../../src/replication/protocol/answers.js';
import { appended, dropped, itemsOf, type Queue } from '../../../src/replication/protocol/queue.js';
import type { EndPoint } from '../../../src/spec/endpoint.js';
import { successor } from '../../../src/spec/nat.js';
import type { Packet } from '../../../src/spec/packet.js';
import { ballotOrd, type Message, type RsmMessage } from '../shared/messages.js';
import { areReadsFull } from './capacity.js';
import { isLeading, nextProposal, votedMax } from './proposer.js';
import {
  type Effect,
  indexOf,
  membershipOf,
  noReads,
  nothing,
  packetTo,
  quorumOf,
  type Read,
  type Replica,
  toAll,
  withRoles,
} from './state.js';

const withReads = (s: Replica, queue: Queue<Read>, round = s.reads.round, confirmed = s.reads.confirmed): Replica =>
  withRoles(s, { reads: { round, confirmed, queue } });

export const processRead = (s: Replica, client: EndPoint, m: Message<'read'>): Effect => {
  const { view } = s.election;
  const { requestBytesMax } = s.constants.configuration.parameters;
  if (!isLeading(s)) {
    return { state: s, sends: view.proposer === indexOf(s) ? [] : [packetTo(s, client, { tag: 'redirect', view })] };
  }
  const { round, queue: q } = s.reads;
  if (m.value.length > requestBytesMax || areReadsFull(s, m.value)) return nothing(s);
  // The read needs a new round, because the current round may have been confirmed before it arrived. Every write
  // acknowledged in this or an earlier ballot lies below `opn`: it was truncated, proposed here, or reported in a 1b.
  const { reader, number, value } = m;
  const opn = Math.max(nextProposal(s), votedMax(s.proposer) + 1);
  const read: Read = { client, reader, number, value, round: successor(round), opn };
  return nothing(withReads(s, appended(q, read)));
};

/**
 * Asks all members to confirm the leader's ballot. Returns `undefined` unless this replica leads, and a read has
 * arrived since the last round began.
 */
export const roundBegun = (s: Replica): Effect | undefined => {
  const { round, queue } = s.reads;
  if (queue.items.size === 0 || !isLeading(s)) return undefined;
  const last = queue.items.get(queue.next - 1) as Read;
  if (last.round <= round) return undefined;
  const { ballot } = s.proposer;
  return {
    state: withReads(s, queue, last.round),
    sends: toAll(s, { tag: 'confirm', ballot, round: last.round }),
  };
};

export const processConfirm = (s: Replica, sender: number, source: EndPoint, m: Message<'confirm'>): Effect => {
  const { ballot, round } = m;
  if (ballot.proposer !== sender || !ballotOrd.equals(ballot, s.acceptor.maxBal)) return nothing(s);
  return { state: s, sends: [packetTo(s, source, { tag: 'confirmed', ballot, round })] };
};

export const processConfirmed = (s: Replica, sender: number, { ballot, round }: Message<'confirmed'>): Replica => {
  const { reads } = s;
  // Not simulated: the `??` fallback, because the sender is a member and every member has an entry.
  const isNews = round > (reads.confirmed[sender] ?? round) && round <= reads.round;
  if (!isNews || !ballotOrd.equals(ballot, s.proposer.ballot)) return s;
  return withReads(s, reads.queue, reads.round, reads.confirmed.with(sender, round));
};

/** The highest round that a quorum has confirmed, which covers all earlier rounds. */
const confirmedRound = (s: Replica): number => s.reads.confirmed.toSorted((a, b) => b - a)[quorumOf(s) - 1] ?? 0;

/**
 * Like `roundBegun`, but asks only a quorum (thrifty: Moraru, Andersen and Kaminsky, SOSP 2013). Enabled only if a
 * quorum has confirmed the last round, and a read of that round or an earlier one is still queued.
 */
export const thriftyRoundBegun = (s: Replica): Effect | undefined => {
  const { round, confirmed, queue } = s.reads;
  const first = queue.items.get(queue.first);
  const begun = first === undefined || first.round > round || confirmedRound(s) < round ? undefined : roundBegun(s);
  if (begun === undefined) return undefined;
  const me = indexOf(s);
  const toQuickest = begun.sends.filter((_, index) => index !== me && confirmed[index] === round);
  const toMe = begun.sends.filter((_, index) => index === me);
  return { state: begun.state, sends: toQuickest.slice(0, quorumOf(s) - 1).concat(toMe) };
};

/** Answers the ready reads in order, until the replies reach `batchBytesMax`. `undefined` if none is ready. */
export const answered = (s: Replica): Effect | undefined => {
  const { queue: q } = s.reads;
  const { opsComplete } = s.executor;
  if (q.items.size === 0 || !isLeading(s)) return undefined;
  const confirmed = confirmedRound(s);
  const sends: Packet<RsmMessage>[] = [];
  let room = s.constants.configuration.parameters.batchBytesMax;
  for (let at = q.first; at < q.next && room > 0; at++) {
    const read = q.items.get(at) as Read;
    if (read.round > confirmed || read.opn > opsComplete) break;
    const { answer, bytes } = chargedAnswer(s, read);
    sends.push(packetTo(s, read.client, answer));
    room -= bytes;
  }
  return sends.length === 0 ? undefined : { state: withReads(s, dropped(q, sends.length)), sends };
};

/** Redirects the reads queued at a replica that no longer leads. Returns `undefined` if it leads or has none. */
export const turnedAway = (s: Replica): Effect | undefined => {
  const { queue: q } = s.reads;
  if (q.items.size === 0 || isLeading(s)) return undefined;
  const { view } = s.election;
  const sends = itemsOf(q).map(({ client }) => packetTo(s, client, { tag: 'redirect', view }));
  return { state: withRoles(s, { reads: noReads(membershipOf(s), q.next) }), sends };
};
