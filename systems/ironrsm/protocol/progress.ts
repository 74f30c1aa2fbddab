/** The steps of a replica that sees no progress, and its heartbeats (README.md, "heartbeat", "checkProgress"). */
import { explicitJoinVersion } from '../../../src/replication/shared/streaming.js';
import { add } from '../../../src/spec/nat.js';
import type { Packet } from '../../../src/spec/packet.js';
import { ballotOrd, type RsmMessage, versionOf } from '../shared/messages.js';
import { askedAhead, inboundChecked } from './catch-up.js';
import { askingToJoin, isMember } from './configurations.js';
import { holdersOfMissing } from './learner.js';
import { isLeading, isMine } from './proposer.js';
import {
  addressOf,
  type Effect,
  indexIn,
  indexOf,
  membershipOf,
  packetTo,
  quorumOf,
  type Replica,
  timersWith,
  toAll,
  toOthers,
  withRoles,
} from './state.js';

/** The indices of the peers that a progress check asks for a missing batch and for catch-up, or null. */
export interface Asked {
  readonly fetchFrom: number | null;
  readonly askFrom: number | null;
}

/** A heartbeat with the replica's view, suspicion and log position. */
export const heartbeatOf = (s: Replica): RsmMessage => {
  const { view, suspectors } = s.election;
  const suspicious = suspectors.includes(indexOf(s));
  return { tag: 'heartbeat', view, suspicious, opsComplete: s.executor.opsComplete };
};

/**
 * Whether a non-member is far from the end of the log. As a voter, it would enlarge the quorum without helping to
 * reach it. A new configuration resets the members' positions to 0, which means unknown.
 */
const isBehind = ({ transfer, acceptor: { checkpoints }, executor }: Replica): boolean =>
  transfer.inbound !== null ||
  (transfer.source !== null &&
    (checkpoints.every((n) => n === 0) || checkpoints.some((n) => n > executor.opsComplete)));

/**
 * Whether a non-member has yet to hear from a quorum of its configuration. Without one, the leader could only vote for
 * the `replace`. That vote would outlive this incarnation, and depose the voter whose return restores the quorum.
 */
const awaitsQuorum = (s: Replica): boolean =>
  versionOf(membershipOf(s)) >= explicitJoinVersion &&
  s.acceptor.checkpoints.filter((opsComplete) => opsComplete > 0).length < quorumOf(s);

export const heartbeat = (s: Replica, now: number): Effect => {
  const nextHeartbeatMs = add(now, s.constants.configuration.parameters.heartbeatPeriodMs);
  return {
    state: withRoles(s, { timers: timersWith(s.timers, { nextHeartbeatMs }) }),
    sends: isMember(s) ? toAll(s, heartbeatOf(s)) : askingToJoin(s, isBehind(s) || awaitsQuorum(s)),
  };
};

const resends2a = (s: Replica): readonly Packet<RsmMessage>[] => {
  const { ballot, nextOpn } = s.proposer;
  if (!isLeading(s)) return [];
  const from = Math.max(s.executor.opsComplete, s.acceptor.truncationPoint);
  const sends: Packet<RsmMessage>[] = [];
  let left = s.constants.configuration.parameters.resendOpsMax;
  for (let opn = from; opn < nextOpn && left > 0; opn++) {
    const vote = s.acceptor.votes.get(opn);
    // Not simulated: rare; a leader must resend a proposal for which it lacks its own vote.
    if (vote === undefined || !ballotOrd.equals(vote.ballot, ballot)) continue;
    sends.push(...toOthers(s, { tag: '2a', ballot, opn, batch: vote.batch }));
    left--;
  }
  return sends;
};

const resends1a = (s: Replica, sentMs: number): readonly Packet<RsmMessage>[] => {
  const { ballot, promises, phase } = s.proposer;
  if (phase !== 'phase1' || !isMine(s)) return [];
  return toOthers(s, { tag: '1a', ballot, sentMs }).filter((p) => !promises.has(indexIn(s, p.target)));
};

/**
 * Requests a chosen batch that this replica lacks. Not enabled if `index` did not vote for it, or is null although a
 * peer did.
 */
const fetched = (s: Replica, index: number | null): readonly Packet<RsmMessage>[] | undefined => {
  const holders = holdersOfMissing(s);
  if (index === null) return holders.length === 0 ? [] : undefined;
  if (!holders.includes(index)) return undefined;
  return [
    packetTo(s, addressOf(s, index), { tag: 'batchRequest', ballot: s.learner.maxBal, opn: s.executor.opsComplete }),
  ];
};

const stalled = (s: Replica, now: number, { fetchFrom, askFrom }: Asked): Effect | undefined => {
  const again = [...resends1a(s, now), ...resends2a(s)];
  const { inbound } = s.transfer;
  if (inbound !== null) {
    if (fetchFrom !== null || askFrom !== null) return undefined;
    const { state, sends } = inboundChecked(s, inbound);
    return { state, sends: [...again, ...sends] };
  }
  const fetches = fetched(s, fetchFrom);
  const asks = askedAhead(s, askFrom);
  return fetches && asks && { state: asks.state, sends: [...again, ...fetches, ...asks.sends] };
};

/**
 * Retransmits and asks peers for batches, if nothing was executed since the last check. Returns `undefined` if `asked`
 * is not a valid choice of peers.
 */
export const checkProgress = (s: Replica, now: number, asked: Asked): Effect | undefined => {
  const { opsComplete } = s.executor;
  const isStalled = opsComplete === s.timers.opsAtLastCheck;
  if (!isStalled && (asked.fetchFrom !== null || asked.askFrom !== null)) return undefined;
  const acted = isStalled ? stalled(s, now, asked) : { state: s, sends: [] };
  if (acted === undefined) return undefined;
  const { retransmitPeriodMs, retransmitPeriodMsMax } = s.constants.configuration.parameters;
  const backsOff = acted.sends.length > 0 && s.transfer.inbound === null;
  const retransmitMs = backsOff ? Math.min(2 * s.timers.retransmitMs, retransmitPeriodMsMax) : retransmitPeriodMs;
  const nextProgressCheckMs = add(now, retransmitMs);
  return {
    state: withRoles(acted.state, {
      timers: timersWith(s.timers, { retransmitMs, nextProgressCheckMs, opsAtLastCheck: opsComplete }),
    }),
    sends: acted.sends,
  };
};
