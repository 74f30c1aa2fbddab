/** The learner's steps (README.md, "2b", "batchSupply", "decide"; IronFleet, SOSP 2015, section 5.1). */

import { PersistentMap } from '../../../src/protocol/maps/persistent-map.js';
import { withDecided } from '../../../src/replication/protocol/executor.js';
import { equalBytes } from '../../../src/spec/bytes.js';
import { Ord } from '../../../src/spec/prelude.js';
import { ballotOrd, digestOf, type Message } from '../shared/messages.js';
import { isCurrent } from './configurations.js';
import { type Decided, type Effect, indexOf, nothing, quorumOf, type Replica, type Slot, withRoles } from './state.js';

const lt = Ord.lt(ballotOrd);

const withSlot = (s: Replica, opn: number, slot: Slot): Replica =>
  withRoles(s, { learner: { maxBal: s.learner.maxBal, slots: s.learner.slots.set(opn, slot) } });

export const process2b = (s: Replica, sender: number, m: Message<'2b'>): Replica => {
  // Ignore votes from other configurations. An earlier one cannot decide positions after its end, and a later one
  // follows a part of the log that this replica lacks.
  if (!isCurrent(s, m.ballot)) return s;
  const { opsComplete, decided } = s.executor;
  const { logLengthMax } = s.constants.configuration.parameters;
  const learnable = m.opn > opsComplete || (m.opn === opsComplete && decided === null);
  const l = s.learner;
  if (!learnable || m.opn - opsComplete >= logLengthMax || lt(m.ballot, l.maxBal)) return s;
  const alone: Slot = { digest: m.digest, senders: [sender], batch: null };
  if (!ballotOrd.equals(m.ballot, l.maxBal)) {
    // Votes of different ballots never add up to a quorum.
    return withRoles(s, { learner: { maxBal: m.ballot, slots: PersistentMap.of([[m.opn, alone]]) } });
  }
  const slot = l.slots.get(m.opn);
  if (slot === undefined) return withSlot(s, m.opn, alone);
  if (slot.senders.includes(sender) || !equalBytes(slot.digest, m.digest)) return s;
  const senders = slot.senders.toSpliced(slot.senders.findLastIndex((other) => other < sender) + 1, 0, sender);
  return withSlot(s, m.opn, { digest: slot.digest, senders, batch: slot.batch });
};

export const processBatchSupply = (s: Replica, { ballot, opn, batch }: Message<'batchSupply'>): Replica => {
  const l = s.learner;
  const slot = l.slots.get(opn);
  if (slot === undefined || slot.batch !== null || !ballotOrd.equals(ballot, l.maxBal)) return s;
  // Not simulated: only a faulty peer fails this check.
  if (!equalBytes(slot.digest, digestOf(batch))) return s;
  return withSlot(s, opn, { ...slot, batch });
};

/** The slot of the next operation, if a quorum voted for it and nothing is decided. */
const chosenSlot = (s: Replica): Slot | undefined => {
  const slot = s.learner.slots.get(s.executor.opsComplete);
  if (s.executor.decided !== null || slot === undefined) return undefined;
  return slot.senders.length < quorumOf(s) ? undefined : slot;
};

/** The batch with the slot's digest, if this replica has it. */
const batchOf = (s: Replica, opn: number, slot: Slot): Uint8Array | null => {
  const vote = s.acceptor.votes.get(opn);
  const own = vote !== undefined && ballotOrd.equals(vote.ballot, s.learner.maxBal);
  return own && equalBytes(vote.digest, slot.digest) ? vote.batch : slot.batch;
};

const next = (s: Replica): Decided | undefined => {
  const { opsComplete } = s.executor;
  const slot = chosenSlot(s);
  const batch = slot === undefined ? null : batchOf(s, opsComplete, slot);
  if (batch !== null) return { ballot: s.learner.maxBal, batch };
  const supplied = s.transfer.supplied.get(opsComplete);
  return supplied === undefined ? undefined : { ballot: null, batch: supplied };
};

/** Decides the next operation. Returns `undefined` if it is already decided, or its chosen batch is not known yet. */
export const decided = (s: Replica): Effect | undefined => {
  const known = s.executor.decided === null ? next(s) : undefined;
  if (known === undefined) return undefined;
  return nothing(withRoles(s, { executor: withDecided(s.executor, known) }));
};

/** The peers that voted for the next operation's batch, if it is chosen and this replica lacks it. Otherwise empty. */
export const holdersOfMissing = (s: Replica): readonly number[] => {
  const slot = chosenSlot(s);
  if (slot === undefined || batchOf(s, s.executor.opsComplete, slot) !== null) return [];
  return slot.senders.filter((sender) => sender !== indexOf(s));
};
