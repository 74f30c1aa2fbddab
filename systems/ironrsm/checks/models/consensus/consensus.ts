/**
 * A bounded model of IronRSM: two proposers, a few acceptors, one learner and executor, and a few ballots and
 * operations. Each model step consists of real protocol steps over the set of sent packets. README.md,
 * "Models", explains the reductions and why they are sound.
 */
import type { SuccessorModel } from '../../../../../src/checks/explorer/index.js';
import { type BoundedState, boundedClaims } from './claims.js';
import { Moves } from './moves.js';

export type { BoundedState } from './claims.js';

/** The model's bounds. */
export interface Bounds {
  readonly acceptors: number;
  readonly ballots: number;
  readonly operations: number;
}

/** The model within `bounds`; at least three acceptors, so that the learner is at a replica that does not propose. */
export const boundedIronrsm = ({ acceptors, ballots, operations }: Bounds): SuccessorModel<BoundedState, string> => {
  const moves = new Moves(acceptors, ballots, operations);
  return {
    name: `ironrsm with ${acceptors} acceptors, ${ballots} ballots and ${operations} operations`,
    init: () => [moves.initial()],
    successors: (state, emit) => moves.from(state, emit),
    properties: boundedClaims(acceptors, ballots, operations),
    within: (state) => moves.isWithin(state),
    key: (state) => moves.keyOf(state),
    canonical: (state) => moves.canonical(state),
    finerThanKey: [],
    show: (state) => moves.shown(state),
  };
};
