/** Maps IronRSM's host code to its protocol, together with components.ts and restore.ts. */
import { hostedBy, type KnownMembers, type SystemDefinition } from '../../../src/refinement/definition.js';
import { activeVersion, counters, knownMembers } from '../../../src/replication/abstraction/hosted.js';
import { healthFrom } from '../../../src/replication/refinement/health.js';
import type { EndPoint } from '../../../src/spec/endpoint.js';
import { ReplicaHost } from '../host/host.js';
import { ironrsmNodes } from '../nodes.js';
import type { Configuration } from '../shared/configuration.js';
import { components } from './components.js';
import { restore } from './restore.js';
import type { RsmTypes } from './types.js';

export { components } from './components.js';
export { restore } from './restore.js';
export { activeVersion, counters };

export const createHost = (constants: Configuration, me: EndPoint): ReplicaHost => new ReplicaHost(constants, me);

/** A replica's health, derived from its host's state. */
export const health = ({
  executor,
  members: known,
  election,
  proposer,
  acceptor,
  transfer,
  reads,
  firstQuorum,
}: ReplicaHost) =>
  healthFrom({
    membership: known.current,
    life: known.life,
    view: election.view,
    leadsInTurn: true,
    owed: proposer.isMine()
      ? proposer.queue.length + Math.max(0, proposer.nextOpn - executor.opsComplete) + reads.queue.length
      : 0,
    ...{ opsComplete: executor.opsComplete, logStart: executor.logStart },
    highestCheckpoint: acceptor.highestCheckpoint,
    truncationPoint: acceptor.truncationPoint,
    isAsking: transfer.source !== null || transfer.inbound !== undefined,
    inboundOpn: transfer.inbound?.opn,
    outbound: transfer.outbound,
    discardedCopies: transfer.discarded.recent,
    isStarting: executor.opsComplete < (firstQuorum.checkpoint ?? Infinity),
    ...{ uses: executor.sessions.uses, sessions: executor.sessions.live.size },
    sessionsMissed: executor.endedAsked,
    quotaRefusals: executor.quotaRefusals,
    readsAnswered: executor.readsAnswered,
    application: executor.application,
    app: executor.app,
  });

/** A replica's view of the membership. */
export const members: KnownMembers<ReplicaHost> = knownMembers((host) => host.hasLeft);

/** Transfers leadership before a replica stops. */
export const handOver = (host: ReplicaHost, successors?: readonly EndPoint[]): boolean => host.handOver(successors);

/** Replicas that run the host code. */
export const ironrsmDefinition: SystemDefinition<RsmTypes> = hostedBy(ironrsmNodes, {
  createHost,
  components,
  counters,
  restore,
  members,
  health,
  handOver,
  activeVersion,
});
