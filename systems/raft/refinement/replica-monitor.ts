/** The monitor of a replica of the system `raft`. This file is trusted. */
import type { MonitorLink } from '../../../src/refinement/index.js';
import type { Read } from '../../../src/replication/protocol/index.js';
import { serviceMonitoring } from '../../../src/replication/refinement/index.js';
import { raftMonitor } from '../proof/monitor.js';
import { raftProtocol } from '../protocol/engine.js';
import type { Entry } from '../shared/messages.js';
import type { ReplicaTypes } from './replica-types.js';

const { checkAnswers, executedBatch, isReceivedRead, isStateOf } = serviceMonitoring;

/** Raft's monitor, with the replicated service as its front. */
export const replicaMonitor: MonitorLink<ReplicaTypes> = raftMonitor<ReplicaTypes>(raftProtocol, {
  machine: (s) => s.executor.machine,
  isContact: ({ constants: { configuration } }, node) =>
    configuration.replicas.includes(node) || configuration.joined?.includes(node) === true,
  applied: ({ before: { executor, raft }, after }) => {
    const { term, stamp, members } = raft.log.entries.get(executor.opsComplete + 1) as Entry;
    return { term, stamp, data: executedBatch(executor, after.executor), members };
  },
  answered: checkAnswers,
  reads: { of: (s) => s.reads.queue, isReceived: (read, transition) => isReceivedRead(read as Read, transition) },
  isCaptured: (s, snapshot) => isStateOf(s, snapshot, snapshot.app),
});
