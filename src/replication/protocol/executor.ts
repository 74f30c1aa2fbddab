/** Executes decided batches (README.md, "Executing a batch"; IronFleet, SOSP 2015, section 5.1). */

import { PersistentMap } from '../../protocol/maps/persistent-map.js';
import { successor } from '../../spec/nat.js';
import type { Request, View } from '../shared/messages.js';
import { switchesBuild, versionOf } from '../shared/requests.js';
import { logAllowance } from '../shared/streaming.js';
import { type Trail, withoutStages } from '../shared/trail.js';
import { hasVerdicts, nothingSkipped } from '../shared/verdicts.js';
import { reportExecution } from './execution-report.js';
import { type Answer, batchIn, type Machine, ran } from './machine.js';
import { expectsNewcomer } from './members.js';
import { type Decided, type Executor, indexOf, type ServiceReplica, type Transfer } from './state.js';
import { concluded } from './verdicts.js';

/**
 * Appends a batch to the executed log and trims the log. Batches that no member needs are kept while the log fits one
 * `catchUpSupply`, for a replica that has just been removed. The receiver of a stream pins the batches after its state.
 */
const logged = (
  s: ServiceReplica,
  batch: Uint8Array,
  firstNeeded: number,
): Pick<Executor, 'log' | 'logStart' | 'logBytes'> => {
  const e = s.executor;
  const { retainOpsMax, retainBytesMax, catchUpOpsMax, catchUpBytesMax } = s.constants.configuration.parameters;
  // A replica that has yet to join does not report its log position, and may need every batch.
  const needed = expectsNewcomer(s) ? 0 : firstNeeded;
  let { logStart } = e;
  let logBytes = e.logBytes + batch.length;
  const log = e.log.withMutations((draft) => {
    draft.set(e.opsComplete, batch);
    const isSpare = (): boolean =>
      logStart < Math.min(needed, e.opsComplete) && (draft.size > catchUpOpsMax || logBytes > catchUpBytesMax);
    const isPinned = (): boolean =>
      s.transfer.outbound.size > 0 &&
      [...s.transfer.outbound.values()].some(({ opn, stream }) => {
        if (stream === undefined || opn !== logStart) return false;
        const { ops, bytes } = logAllowance(stream.receivedBytes);
        return draft.size <= retainOpsMax + ops && logBytes <= retainBytesMax + bytes;
      });
    while ((draft.size > retainOpsMax || (logBytes > retainBytesMax && draft.size > 0) || isSpare()) && !isPinned()) {
      logBytes -= (draft.get(logStart) as Uint8Array).length;
      draft.delete(logStart);
      logStart++;
    }
  });
  return { log, logStart, logBytes };
};

// Not simulated: Raft has its own state transfer; IronRSM uses this one.
/** Drops the transfer state that is obsolete once operation `opn` has been executed. */
const transferAfter = (t: Transfer, opn: number): Transfer => {
  const supplied = t.supplied.delete(opn);
  const inbound = t.inbound !== null && t.inbound.opn <= successor(opn) ? null : t.inbound;
  return supplied === t.supplied && inbound === t.inbound ? t : { ...t, supplied, inbound };
};

/** Completes a new executor. Without a trail it lacks the field, as in the checkpoints of earlier releases. */
const withTrail = (
  made: { -readonly [Name in keyof Executor]: Executor[Name] },
  trail: Trail | undefined,
): Executor => {
  if (trail !== undefined) made.trail = trail;
  return made;
};

/** Copies `e` with `decided` as its next batch. Listing the fields keeps a single V8 object shape, unlike a spread. */
export const withDecided = (
  { opsComplete, machine, log, logStart, logBytes, trail }: Executor,
  decided: Decided,
): Executor => withTrail({ opsComplete, machine, decided, log, logStart, logBytes }, trail);

/** The executor that has copied `machine`, the state after `opn` batches. */
export const installedExecutor = ({ trail }: Executor, opn: number, machine: Machine): Executor =>
  withTrail(
    { opsComplete: opn, machine, decided: null, log: PersistentMap.empty(), logStart: opn, logBytes: 0 },
    trail && withoutStages(trail),
  );

// Not simulated: of the engines, only WormPaxos calls this.
/**
 * Records the next batch as committed. This replica will reply to the batch's clients only if it is the leader of
 * `view`, and never if `view` is null.
 */
export const decide = <S extends ServiceReplica>(s: S, view: View | null, batch: Uint8Array): S => ({
  ...s,
  executor: withDecided(s.executor, { ballot: view, batch }),
});

/** The result of executing one batch. */
export interface Execution {
  readonly executor: Executor;
  readonly transfer: Transfer;
  /** All requests of the batch, whether or not they had an effect. */
  readonly requests: readonly Request[];
  /** The replies that this replica must send. */
  readonly answers: readonly Answer[];
}

/**
 * Executes the decided batch; `undefined` if there is none. `firstNeeded` is the first position that another replica
 * may still ask for. `skipped` has the places of the batch that this replica cannot compute.
 */
export const execute = (s: ServiceReplica, firstNeeded: number, skipped = nothingSkipped): Execution | undefined => {
  const { decided, opsComplete, machine } = s.executor;
  if (decided === null) return undefined;
  const { configuration } = s.constants;
  const batch = batchIn(decided.batch);
  const skips = hasVerdicts(configuration.app, machine.app, versionOf(machine.membership)) ? skipped : undefined;
  const run = ran(configuration, machine, opsComplete, batch, skips);
  const { answers } = run;
  const { machine: after, trail } = concluded(s, decided.batch, batch, run, skips);
  const hasRolledBack = trail?.rolledBackAt === opsComplete + 1;
  const { log, logStart, logBytes } =
    hasRolledBack || batch.requests.some(switchesBuild)
      ? // Not simulated: only a user's service has builds.
        { log: PersistentMap.empty<number, Uint8Array>(), logStart: successor(opsComplete), logBytes: 0 }
      : logged(s, decided.batch, firstNeeded);
  const mine = decided.ballot !== null && decided.ballot.proposer === indexOf(s);
  const executor = withTrail(
    { opsComplete: successor(opsComplete), machine: after, decided: null, log, logStart, logBytes },
    trail,
  );
  const transfer = transferAfter(s.transfer, opsComplete);
  reportExecution(executor, { from: machine, batch: decided.batch, answers });
  return {
    executor,
    // A snapshot from before the rollback may hold a result that has failed.
    transfer: hasRolledBack
      ? { ...transfer, outbound: PersistentMap.empty(), outboundApps: PersistentMap.empty() }
      : transfer,
    requests: batch.requests,
    answers: mine ? answers : [],
  };
};
