/** Health reporting that needs no host code. */

import type { NodeHealth } from '../../../src/refinement/health.js';
import { healthFrom } from '../../../src/replication/refinement/health.js';
import { isLeading, membershipOf, type Replica } from '../protocol/protocol.js';

/** A replica's health, derived from its protocol state. */
export const replicaHealth = (s: Replica): NodeHealth => {
  const { executor, proposer, acceptor, transfer, reads } = s;
  const { sessions } = executor.machine;
  const queued = proposer.queue.next - proposer.queue.first + reads.queue.next - reads.queue.first;
  return healthFrom({
    membership: membershipOf(s),
    life: s.life,
    view: s.election.view,
    leadsInTurn: true,
    owed: isLeading(s) ? queued + Math.max(0, proposer.nextOpn - executor.opsComplete) : 0,
    ...{ opsComplete: executor.opsComplete, logStart: executor.logStart },
    highestCheckpoint: Math.max(...acceptor.checkpoints),
    application: s.constants.configuration.app,
    app: executor.machine.app,
    truncationPoint: acceptor.truncationPoint,
    isAsking: transfer.source !== null || transfer.inbound !== null,
    inboundOpn: transfer.inbound?.opn,
    outbound: transfer.outbound,
    ...{ uses: sessions.uses, sessions: sessions.live.size },
  });
};
