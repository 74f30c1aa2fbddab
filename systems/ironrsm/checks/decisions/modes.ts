/**
 * The states that a replica must leave or act on within a time limit. The limits hold under every fault, because none
 * depends on an answer from a peer.
 */

import type { TemporaryMode } from '../../../../src/checks/simulator/checkers/decisions.js';
import { giveUpRound, idleEpochsMax } from '../../../../src/replication/shared/streaming.js';
import type { Replica } from '../../protocol/state.js';
import { isSuspected } from './ballots.js';
import { compare, isMajority, isVoting, membershipIn, type PaxosStep, sentOf } from './journal.js';

const parametersOf = ({ after }: PaxosStep) => after.constants.configuration.parameters;

/** A busy follower may defer its actions until its next heartbeat, so every period adds a heartbeat period. */
const heartbeatMs = (step: PaxosStep): number => parametersOf(step).heartbeatPeriodMs;

const progressCheckMs = (step: PaxosStep): number =>
  Math.max(parametersOf(step).retransmitPeriodMs, parametersOf(step).retransmitPeriodMsMax) + heartbeatMs(step);

const epochMs = (step: PaxosStep): number =>
  Math.max(parametersOf(step).viewTimeoutMs, parametersOf(step).viewTimeoutMsMax) + heartbeatMs(step);

const advances = ({ before, after }: PaxosStep): boolean => after.executor.opsComplete > before.executor.opsComplete;

const changesView = ({ before, after }: PaxosStep): boolean => compare(before.election.view, after.election.view) !== 0;

const isIn = ({ proposer, election }: Replica, phase: Replica['proposer']['phase']): boolean =>
  proposer.phase === phase && compare(proposer.ballot, election.view) === 0;

const heldBy = ({ election }: Replica): number => election.fresh.size + election.waiting.size;

const isSelf = (s: Replica, index: number): boolean => membershipIn(s).members[index]?.address === s.constants.me;

export const paxosModes: readonly TemporaryMode<PaxosStep>[] = [
  {
    name: 'a replica whose requests are not executed suspects its view within two epochs',
    isActiveAfter: ({ after }) =>
      heldBy(after) > 0 && isVoting(after) && !after.election.suspectors.some((i) => isSelf(after, i)),
    isRenewedBy: (step) => advances(step) || changesView(step) || heldBy(step.after) < heldBy(step.before),
    periodMs: epochMs,
    waitsForTransit: true,
    periods: () => 2,
  },
  {
    name: 'a replica leaves a view that a majority suspects',
    isActiveAfter: (step) => step.journal.suspected.size > 0 && !changesView(step) && isSuspected(step),
    periodMs: heartbeatMs,
  },
  {
    name: 'the proposer of a new view prepares it',
    isActiveAfter: ({ after, journal }) =>
      isSelf(after, after.election.view.proposer) &&
      compare(journal.led.ballot, after.election.view) < 0 &&
      isVoting(after),
    isRenewedBy: changesView,
    periodMs: heartbeatMs,
  },
  {
    name: 'phase 1 ends once a majority has promised',
    isActiveAfter: ({ after, journal }) =>
      isIn(after, 'phase1') && isMajority(after, (address) => journal.led.promises.has(address)),
    periodMs: heartbeatMs,
  },
  {
    name: 'a stalled proposer asks again for missing promises within two progress checks',
    isActiveAfter: ({ after, journal }) =>
      isIn(after, 'phase1') &&
      membershipIn(after).members.some(({ address }, i) => !isSelf(after, i) && !journal.led.promises.has(address)),
    isRenewedBy: (step) => advances(step) || sentOf(step, '1a') !== undefined,
    periodMs: progressCheckMs,
    waitsForTransit: true,
    periods: () => 2,
  },
  {
    name: 'a stalled replica that is behind asks to catch up within two progress checks',
    isActiveAfter: ({ after: { transfer, acceptor, executor } }) =>
      transfer.inbound === null && acceptor.checkpoints.some((opn) => opn > executor.opsComplete),
    isRenewedBy: (step) => advances(step) || sentOf(step, 'catchUpRequest') !== undefined,
    periodMs: progressCheckMs,
    waitsForTransit: true,
    periods: () => 2,
  },
  {
    name: 'a stalled replica gives up a state transfer from a silent supplier after its retries',
    isActiveAfter: ({ after }) => after.transfer.inbound !== null,
    isRenewedBy: (step) => advances(step) || step.before.transfer.inbound?.at !== step.after.transfer.inbound?.at,
    periodMs: progressCheckMs,
    waitsForTransit: true,
    // Besides the retries, one check notices the stall, one waits for the next piece, and one gives up.
    periods: (step) =>
      (step.after.transfer.inbound?.offset === undefined ? 1 : giveUpRound) * parametersOf(step).transferTriesMax + 3,
  },
  {
    name: 'a supplier releases a state that nobody requests within two epochs',
    isActiveAfter: ({ after }) => [...after.transfer.outbound.values()].some(({ stream }) => stream === undefined),
    isRenewedBy: (step) => changesView(step) || sentOf(step, 'statePiece') !== undefined,
    periodMs: epochMs,
    waitsForTransit: true,
    periods: () => 2,
  },
  {
    name: 'a supplier releases the state and the log of a stream that has stalled',
    isActiveAfter: ({ after }) => after.transfer.outbound.size > 0,
    isRenewedBy: (step) =>
      changesView(step) ||
      step.received?.tag === 'stateRequest' ||
      (sentOf(step, 'statePiece') ?? sentOf(step, 'catchUpSupply')) !== undefined,
    periodMs: epochMs,
    waitsForTransit: true,
    periods: () => idleEpochsMax.begun + 1,
  },
  {
    name: 'a deposed leader releases its waiting reads',
    isActiveAfter: ({ after }) => after.reads.queue.items.size > 0 && !isIn(after, 'phase2'),
    periodMs: heartbeatMs,
  },
  {
    name: 'a replica that is not a member keeps asking to join',
    isActiveAfter: ({ after }) => !isVoting(after) && membershipIn(after).members.some((_, i) => !isSelf(after, i)),
    isRenewedBy: (step) => sentOf(step, 'join') !== undefined,
    periodMs: heartbeatMs,
  },
];
