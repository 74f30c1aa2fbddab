/** The progress check: a replica that has executed nothing since the last check retransmits (README.md, "Actions"). */

import type { Executor } from '../../../src/replication/host/executor.js';
import type { Transfer } from '../../../src/replication/host/transfer.js';
import { streamingVersion } from '../../../src/replication/shared/streaming.js';
import type { EndPoint } from '../../../src/spec/endpoint.js';
import { add } from '../../../src/spec/nat.js';
import type { Acceptor } from './acceptor.js';
import type { Learner } from './learner.js';
import type { Proposer } from './proposer.js';
import type { Cluster, StepScope } from './service.js';
import type { Timers } from './timers.js';

/** The roles of the replica whose progress is checked. */
export interface Roles {
  readonly proposer: Proposer;
  readonly acceptor: Acceptor;
  readonly learner: Learner;
  readonly executor: Executor;
  readonly transfer: Transfer;
}

/** The progress checks for which a stalled replica keeps asking the peer that it was catching up from. */
const sourceTriesMax = 4;

/** Checks the progress of a replica. */
export class ProgressCheck {
  // The peers asked last. Peers are asked in turn, so that a slow or faulty peer cannot block this replica.
  #fetchedFrom: number;
  #askedFrom: number;
  /** The checks in a row that found no progress. */
  #stalls = 0;
  readonly #cluster: Cluster;
  readonly #scope: StepScope;
  readonly #timers: Timers;
  readonly #roles: Roles;

  constructor(cluster: Cluster, scope: StepScope, timers: Timers, roles: Roles) {
    this.#fetchedFrom = cluster.myIndex;
    this.#askedFrom = cluster.myIndex;
    this.#cluster = cluster;
    this.#scope = scope;
    this.#timers = timers;
    this.#roles = roles;
  }

  /** Action: retransmit if nothing was executed since the last check. */
  run(): boolean {
    const { now } = this.#scope;
    if (now < this.#timers.nextProgressCheckMs) return false;
    const { opsComplete } = this.#roles.executor;
    const isStalled = opsComplete === this.#timers.opsAtLastCheck;
    // Do not back off during a state transfer, or a dead supplier would block this replica for a long time.
    const isPatient = this.#roles.transfer.inbound === undefined;
    this.#stalls = isStalled ? this.#stalls + 1 : 0;
    const fetchFrom = isStalled && isPatient ? this.#fetchFrom() : null;
    const askFrom = isStalled && isPatient ? this.#askFrom() : null;
    this.#scope.record({ action: 'checkProgress', witness: { fetchFrom, askFrom } });
    const hasSent = isStalled && this.#sendAgain(fetchFrom, askFrom);
    const { retransmitPeriodMs, retransmitPeriodMsMax } = this.#cluster.parameters;
    const { retransmitMs } = this.#timers;
    this.#timers.retransmitMs =
      hasSent && isPatient ? Math.min(add(retransmitMs, retransmitMs), retransmitPeriodMsMax) : retransmitPeriodMs;
    this.#timers.opsAtLastCheck = opsComplete;
    this.#timers.nextProgressCheckMs = add(now, this.#timers.retransmitMs);
    this.#scope.touch('timers');
    return true;
  }

  #sendAgain(fetchFrom: number | null, askFrom: number | null): boolean {
    const { proposer, learner, executor, transfer } = this.#roles;
    const hasResent = proposer.resend();
    const hasRetried = transfer.retry();
    if (fetchFrom !== null) {
      this.#fetchedFrom = fetchFrom;
      const target = this.#cluster.replicas[fetchFrom] as EndPoint;
      this.#scope.send(target, { tag: 'batchRequest', ballot: learner.maxBal, opn: executor.opsComplete });
    }
    if (askFrom !== null) {
      this.#askedFrom = askFrom;
      transfer.ask(this.#cluster.replicas[askFrom] as EndPoint);
    }
    return hasResent || hasRetried || fetchFrom !== null || askFrom !== null;
  }

  // The peer to ask for a chosen batch that this replica lacks, or null.
  #fetchFrom(): number | null {
    const { executor, learner } = this.#roles;
    // Not simulated: rare; the stall timer must fire between a decision and its execution.
    if (executor.decided !== undefined) return null;
    const slot = learner.chosen(executor.opsComplete);
    if (slot === undefined || learner.batchOf(executor.opsComplete) !== undefined) return null;
    return this.#nextAfter(this.#fetchedFrom, (index) => slot.senders.includes(index));
  }

  // Peers that are ahead may have truncated their votes, so this replica has to ask for the decided batches.
  #askFrom(): number | null {
    const { acceptor, executor } = this.#roles;
    if (acceptor.highestCheckpoint <= executor.opsComplete) return null;
    // Only the supplier of a state has retained the log after it. Another peer would begin a new transfer.
    const source = this.#cluster.replicas.indexOf(this.#roles.transfer.source as EndPoint);
    const staysWithSource = executor.members.version >= streamingVersion && this.#stalls <= sourceTriesMax;
    const isAhead = source !== this.#cluster.myIndex && (acceptor.checkpoints[source] ?? 0) > executor.opsComplete;
    if (staysWithSource && isAhead) return source;
    return this.#nextAfter(this.#askedFrom, (index) => (acceptor.checkpoints[index] as number) > executor.opsComplete);
  }

  /** The next allowed peer after `last`, wrapping around, or null. */
  #nextAfter(last: number, isAllowed: (index: number) => boolean): number | null {
    const { replicas, myIndex } = this.#cluster;
    for (let i = 1; i <= replicas.length; i++) {
      const index = (last + i) % replicas.length;
      if (index !== myIndex && isAllowed(index)) return index;
    }
    // Not simulated: rare; no other member may have the missing operation.
    return null;
  }
}
