/** The monitor of a replica of the system `raft`. This file is trusted. */
import type { MonitorLink, Transition } from '../../../src/refinement/index.js';
import { serviceMonitoring } from '../../../src/replication/refinement/index.js';
import { raftMonitor } from '../proof/monitor.js';
import { raftProtocol } from '../protocol/engine.js';
import type { Entry } from '../shared/messages.js';
import type { ReplicaTypes } from './replica-types.js';

const { checkReplies, executedBatch, isStateOf } = serviceMonitoring;

const answered = (transition: Transition<ReplicaTypes>): number => {
  checkReplies(transition);
  const { queue } = transition.before.reads;
  let count = 0;
  for (const { target, message: m } of transition.sends) {
    if (m.tag !== 'answer') continue;
    const read = queue.items.get(queue.first + count++);
    if (read?.client !== target || read.reader !== m.reader || read.number !== m.number)
      throw new Error('an answer is not for the oldest waiting read');
  }
  return count;
};

/** Raft's monitor, with the replicated service as its front. */
export const replicaMonitor: MonitorLink<ReplicaTypes> = raftMonitor<ReplicaTypes>(raftProtocol, {
  machine: (s) => s.executor.machine,
  applied: ({ before: { executor, raft }, after }) => {
    const { term, stamp, members } = raft.log.entries.get(executor.opsComplete + 1) as Entry;
    return { term, stamp, data: executedBatch(executor, after.executor), members };
  },
  answered,
  reads: (s) => s.reads.queue,
  isCaptured: (s, snapshot) => isStateOf(s, snapshot, snapshot.app),
});
