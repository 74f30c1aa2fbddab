/** The temporary modes of a server. Their bounds hold under every fault, because none needs an answer from a peer. */

import type { TemporaryMode } from '../../../../src/checks/index.js';
import { votersIn } from '../../refinement/history.js';
import { lagTimeoutsMax, snapshotIdleTimeouts, stretchFactors } from '../../shared/core.js';
import { hearsLeader, type RaftStep, sentOf } from './journal.js';

/** A host extends its timeouts for large entries, slow syncs and slow peers (README.md, "What the host adds"). */
const timeoutMs = ({ parameters, after, peerDelayMs }: RaftStep, slowestSyncMs: number): number => {
  const { electionTimeoutMs } = parameters;
  const counted = (ms: number): number => Math.min(ms, lagTimeoutsMax * electionTimeoutMs);
  const ofDisk = stretchFactors.electing * counted(slowestSyncMs);
  return Math.max(electionTimeoutMs, ofDisk, stretchFactors.lag * counted(peerDelayMs)) + (after.log.bytes >> 11);
};

const heartbeatMs = ({ parameters }: RaftStep): number => parameters.heartbeatPeriodMs;

const leads = ({ after }: RaftStep): boolean => after.role === 'leader';

const reachesMembers = ({ me, after, sent }: RaftStep): boolean => {
  const { voters = [], learners = [] } = after.configs.at(-1)?.members ?? {};
  const waiting = after.outbound === null ? (after.lead?.peers.filter(({ mode }) => mode === 'snapshot') ?? []) : [];
  const reached = [me.address, ...sent.map(({ target }) => target), ...waiting.map(({ address }) => address)];
  return [...voters, ...learners].every(({ address }) => reached.includes(address));
};

const sendsSnapshot = ({ after }: RaftStep): boolean =>
  after.outbound !== null || after.lead?.peers.some(({ mode }) => mode === 'snapshot') === true;

const hearsReceiver = ({ source, after }: RaftStep): boolean =>
  after.lead?.peers.some(({ address, mode }) => address === source && mode === 'snapshot') === true;

export const raftModes: readonly TemporaryMode<RaftStep>[] = [
  {
    name: 'a leadership transfer ends within an election timeout and a heartbeat',
    isActiveAfter: ({ after }) => Boolean(after.lead?.handover),
    periodMs: (step) => step.parameters.electionTimeoutMs + heartbeatMs(step),
  },
  {
    name: 'a candidacy ends within two election timeouts',
    isActiveAfter: ({ after }) => after.role === 'candidate',
    isRenewedBy: ({ before, after }) => before.term !== after.term,
    periodMs: (step, slowestSyncMs) => 2 * timeoutMs(step, slowestSyncMs),
  },
  {
    name: 'a server that hears no leader and grants no vote times out within two election timeouts',
    isActiveAfter: ({ after }) => after.role === 'follower' || after.role === 'preCandidate',
    isRenewedBy: (step) =>
      step.action === 'timeout' || step.action === 'reboot' || hearsLeader(step) || sentOf(step, 'voted') !== undefined,
    periodMs: (step, slowestSyncMs) => 2 * timeoutMs(step, slowestSyncMs),
  },
  {
    name: 'a leader that hears no majority steps down within two election timeouts',
    isActiveAfter: leads,
    isRenewedBy: ({ hearsMajority }) => hearsMajority,
    periodMs: timeoutMs,
    periods: () => 2,
  },
  {
    name: 'a leader leaves no member without a heartbeat',
    isActiveAfter: leads,
    isRenewedBy: (step) => step.action === 'heartbeat' && reachesMembers(step),
    periodMs: heartbeatMs,
  },
  {
    name: 'a leader steps down once it has applied its own removal',
    isActiveAfter: ({ me, after }) =>
      after.role === 'leader' &&
      after.configs.every(({ index }) => index <= after.applied) &&
      votersIn(after).every(({ address }) => address !== me.address),
    periodMs: heartbeatMs,
  },
  {
    name: 'a leader gives up a snapshot transfer to silent followers within two election timeouts',
    isActiveAfter: sendsSnapshot,
    // The next mode bounds the wait that a leader chooses.
    isRenewedBy: (step) => hearsReceiver(step) || (step.action === 'checkQuorum' && step.witness !== undefined),
    periodMs: timeoutMs,
    periods: () => 2,
  },
  {
    name: 'a leader waits only a bounded time for a follower that has a part of a snapshot',
    isActiveAfter: sendsSnapshot,
    isRenewedBy: hearsReceiver,
    periodMs: timeoutMs,
    periods: () => snapshotIdleTimeouts + 2,
  },
  {
    name: 'a leader takes a snapshot that its log continues when a follower needs one',
    isActiveAfter: ({ after: { lead, outbound, log } }) =>
      lead?.peers.some(({ mode }) => mode === 'snapshot') === true && (outbound === null || outbound.index < log.base),
    periodMs: heartbeatMs,
  },
  {
    name: 'a follower installs or drops a snapshot that is complete or obsolete',
    isActiveAfter: ({ after: { inbound, applied } }) =>
      inbound !== null && (inbound.at === null || inbound.index <= applied),
    periodMs: heartbeatMs,
  },
  {
    name: 'a deposed leader releases its waiting reads',
    isActiveAfter: (step) => step.waitingReads > 0 && !leads(step),
    periodMs: heartbeatMs,
  },
];
