/** Execution (README.md, "execute"; IronFleet, SOSP 2015, section 5.1). */
import { successor } from '../../../src/spec/nat.js';
import { expectsNewcomer, inConfiguration } from './configurations.js';
import { forgetting } from './election.js';
import { batchIn, ran } from './machine.js';
import { type Effect, type Executor, indexOf, packetTo, type Replica, type Transfer, withRoles } from './state.js';

/** The first operation that somebody may still ask for. A newcomer reports no checkpoint. */
const firstNeeded = (s: Replica): number => (expectsNewcomer(s) ? 0 : Math.min(...s.acceptor.checkpoints));

/**
 * The log of executed batches with one more, and without those that are too old to be kept. Of those that nobody needs
 * it keeps what one supply holds, for a replica that has just been removed.
 */
const logged = (s: Replica, batch: Uint8Array): Pick<Executor, 'log' | 'logStart' | 'logBytes'> => {
  const e = s.executor;
  const { retainOpsMax, retainBytesMax, catchUpOpsMax, catchUpBytesMax } = s.constants.configuration.parameters;
  const needed = firstNeeded(s);
  let { logStart } = e;
  let logBytes = e.logBytes + batch.length;
  const log = e.log.withMutations((draft) => {
    draft.set(e.opsComplete, batch);
    const isSpare = (): boolean =>
      logStart < Math.min(needed, e.opsComplete) && (draft.size > catchUpOpsMax || logBytes > catchUpBytesMax);
    while (draft.size > retainOpsMax || (logBytes > retainBytesMax && draft.size > 0) || isSpare()) {
      logBytes -= (draft.get(logStart) as Uint8Array).length;
      draft.delete(logStart);
      logStart++;
    }
  });
  return { log, logStart, logBytes };
};

/** Without what is of no use once operation `opn` is executed. */
const transferAfter = (t: Transfer, opn: number): Transfer => {
  const supplied = t.supplied.delete(opn);
  const inbound = t.inbound !== null && t.inbound.opn <= successor(opn) ? null : t.inbound;
  return supplied === t.supplied && inbound === t.inbound ? t : { ...t, supplied, inbound };
};

/** `undefined` unless the next operation is decided. */
export const executed = (s: Replica): Effect | undefined => {
  const { decided, opsComplete, machine } = s.executor;
  if (decided === null) return undefined;
  const { configuration } = s.constants;
  const batch = batchIn(decided.batch);
  const { machine: after, answers } = ran(configuration, machine, opsComplete, batch);
  const next = successor(opsComplete);
  const { log, logStart, logBytes } = logged(s, decided.batch);
  const state = withRoles(s, {
    executor: { opsComplete: next, machine: after, decided: null, log, logStart, logBytes },
    learner: { maxBal: s.learner.maxBal, slots: s.learner.slots.delete(opsComplete) },
    transfer: transferAfter(s.transfer, opsComplete),
    election: forgetting(s.election, batch.requests, configuration.parameters.sessionWindow),
  });
  const mine = decided.ballot !== null && decided.ballot.proposer === indexOf(s);
  return {
    state: inConfiguration(s, state),
    sends: mine ? answers.map(({ client, message }) => packetTo(s, client, message)) : [],
  };
};
