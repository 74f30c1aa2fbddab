/**
 * Checks that the invariants of IronRSM's acceptors and ballots are inductive, for one operation. They imply that at
 * most one batch is chosen (Lamport, Paxos Made Simple; the induction over ballots in IronFleet's RSL). The check takes
 * one protocol step from every state of a small domain that satisfies them, reachable or not. A proposer is represented
 * by its sent messages, and collects promises and proposes in one step (README.md, "Models").
 */
import { type InductionResult, judgeInduction } from '../../../../../src/checks/explorer/index.js';
import { conjuncts, viewOf } from './conjuncts.js';
import { acceptorDomain, Steps } from './domain.js';
import type { AcceptorsState } from './state.js';

/** Checks all conjuncts except `without`, for two batches and the given numbers of acceptors and ballots. */
export const acceptorInduction = (acceptors: number, ballots: number, without?: string): InductionResult => {
  const kept = conjuncts(acceptors).filter(({ name }) => name !== without);
  const steps = new Steps(acceptors, ballots);
  const view = viewOf(steps.replicas, steps.ballots);
  return judgeInduction<AcceptorsState, string>({
    model: {
      name: `acceptors of ironrsm (${acceptors}, ${ballots} ballots)`,
      init: () => [steps.initial()],
      successors: (state, emit) => steps.from(state, emit),
      properties: [],
      show: (state) => view(state),
    },
    invariants: kept.map(({ name, holds }) => ({ kind: 'always', name, holds: (state) => holds(view(state)) })),
    states: acceptorDomain(steps, view, kept),
  });
};

export const conjunctNames = (acceptors: number): readonly string[] => conjuncts(acceptors).map(({ name }) => name);
