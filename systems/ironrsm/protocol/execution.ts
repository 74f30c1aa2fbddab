/** Applies a batch's execution to the Multi-Paxos roles (README.md, "execute"). */
import { execute } from '../../../src/replication/protocol/executor.js';
import { inConfiguration } from './configurations.js';
import { forgetting } from './election.js';
import { type Effect, packetTo, type Replica, withRoles } from './state.js';

/** Executes the next batch. Returns `undefined` if it is not decided yet. */
export const executed = (s: Replica, skipped?: readonly number[]): Effect | undefined => {
  const { decided, opsComplete } = s.executor;
  const execution = decided === null ? undefined : execute(s, Math.min(...s.acceptor.checkpoints), skipped);
  if (execution === undefined) return undefined;
  const { executor, transfer, requests, answers } = execution;
  const state = withRoles(s, {
    executor,
    learner: { maxBal: s.learner.maxBal, slots: s.learner.slots.delete(opsComplete) },
    transfer,
    election: forgetting(s.election, requests, s.constants.configuration.parameters.sessionWindow),
  });
  return {
    state: inConfiguration(s, state),
    sends: answers.map(({ client, message }) => packetTo(s, client, message)),
  };
};
