/** The read barrier: linearizable reads that bypass the log (README.md, "Reads"; Ongaro, 2014, section 6.4). */
import { successor } from '../../../src/protocol/index.js';
import { quorumValue } from './quorum.js';
import { type Context, isLeader, type Leader, type Raft } from './state.js';

/** A read waits until a quorum has confirmed `round`, and the leader has applied `index`. */
export interface Barrier {
  readonly round: number;
  readonly index: number;
}

/**
 * The barrier of a read that arrives now. A round that was already sent may have been confirmed before the read began.
 * A new leader's commit index may lag, so the read waits for the whole log, which includes the leader's first entry.
 */
export const barrierFor = (r: Leader): { readonly raft: Raft; readonly barrier: Barrier } => {
  const raft = r.roundSent ? { ...r, round: successor(r.round), roundSent: false } : r;
  return { raft, barrier: { round: raft.round, index: r.log.last } };
};

/** The last round that a quorum has confirmed. */
export const confirmedRound = (c: Context, r: Leader): number => quorumValue(c, r, r.round, ({ round }) => round);

/** Whether a read of this round can never be answered here, because the term in which it arrived is over. */
export const isAbandoned = (r: Raft, round: number): boolean => !isLeader(r) || round < r.lead.firstRound;
