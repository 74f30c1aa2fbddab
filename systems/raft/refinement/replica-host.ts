/** Ties the host code of the system `raft` to its protocol. */
import type { EndPoint } from '../../../src/protocol/index.js';
import type { Component, KnownMembers, NodeHealth } from '../../../src/refinement/index.js';
import {
  knownMembers,
  positions,
  restoreService,
  serviceComponents,
} from '../../../src/replication/abstraction/index.js';
import { itemsOf } from '../../../src/replication/protocol/index.js';
import { ReplicaHost } from '../host/replica-host.js';
import type { Replica } from '../protocol/replica.js';
import type { RaftConfiguration } from '../shared/replica.js';
import { coreComponents, restoreCore } from './components.js';
import { isStarting } from './health.js';
import { keyedPeers, replicaHealth } from './replica-reports.js';

export { activeVersion, counters } from '../../../src/replication/abstraction/index.js';

export const createHost = (constants: RaftConfiguration, me: EndPoint): ReplicaHost => new ReplicaHost(constants, me);

export const components: readonly Component<ReplicaHost, Replica>[] = [
  ...coreComponents<ReplicaHost, Replica>({
    kind: 'persistent',
    name: 'executor.app',
    host: (h) => h.executor.app,
    protocol: (s) => s.executor.machine.app,
  }),
  {
    kind: 'whole',
    name: 'queues',
    host: ({ requests: { queue: q }, reads: { queue: r } }) => [q.first, q.next, q.bytes, r.first, r.next, r.bytes],
    protocol: ({ requests: q, reads: r }) => [
      q.queue.first,
      q.queue.next,
      q.bytes,
      r.queue.first,
      r.queue.next,
      r.bytes,
    ],
  },
  positions(
    'requests.queue',
    (h: ReplicaHost) => h.requests.queue,
    (s: Replica) => s.requests.queue.items,
  ),
  positions(
    'reads.queue',
    (h: ReplicaHost) => h.reads.queue,
    (s: Replica) => s.reads.queue.items,
  ),
  ...serviceComponents,
];

/** `host` has taken no step yet, and owns what is in `s`. */
export const restore = (host: ReplicaHost, s: Replica): void => {
  const { requests, reads } = host;
  restoreService(host, s);
  restoreCore(host, s.raft);
  requests.queue = requests.queue.emptyAt(s.requests.queue.first);
  for (const request of itemsOf(s.requests.queue)) requests.queue.push(request);
  reads.queue = reads.queue.emptyAt(s.reads.queue.first);
  for (const read of itemsOf(s.reads.queue)) reads.queue.push(read);
};

export const members: KnownMembers<ReplicaHost> = {
  ...knownMembers((host: ReplicaHost) => host.members.excludeMe && host.consensus.server.lead === null),
  newcomers: ({ members: own, consensus: { server } }) => keyedPeers(own.current, server.log.config, server.introduced),
};

export const health = ({
  consensus: { server, transfers, discardedCopies },
  executor,
  requests,
  reads,
  readyIndex,
}: ReplicaHost): NodeHealth => ({
  ...(transfers.length > 0 && { transfers }),
  ...(discardedCopies.length > 0 && { discardedCopies }),
  ...replicaHealth(server, server.lead === null ? server.reportedCommit : 0, {
    membership: executor.members.current,
    life: server.life,
    uses: executor.sessions.uses,
    sessions: executor.sessions.live.size,
    sessionsMissed: executor.endedAsked,
    quotaRefusals: executor.quotaRefusals,
    readsAnswered: executor.readsAnswered,
    application: executor.application,
    app: executor.app,
    isStarting: isStarting(server, readyIndex),
    queued: requests.queue.length + reads.queue.length,
  }),
});

/** A leader that is about to stop transfers its leadership. */
export const handOver = (host: ReplicaHost, successors?: readonly EndPoint[]): boolean =>
  host.consensus.handOver(successors);
