/** The obligations of a replica's host beyond its protocol (README.md, "What the host adds"). */
import type { Conduct } from '../../../src/checks/index.js';
import { E, violated } from '../../../src/index.js';
import { admit, itemsOf, keyOf } from '../../../src/replication/protocol/index.js';
import { type AdmittedMessage, batchCodec, type Request } from '../../../src/replication/shared/index.js';
import type { Replica } from '../protocol/replica.js';
import type { ReplicaTypes } from '../refinement/replica-types.js';
import { commitsInTime } from './commits.js';

/** The requests in the queue and in the log entries that are not yet applied. */
const inFlight = ({ requests, raft }: Replica): readonly Request[] => [
  ...itemsOf(requests.queue),
  ...[...raft.log.entries].flatMap(([index, { data }]) => {
    if (index <= raft.applied) return [];
    const batch = batchCodec.decode(data);
    return E.isRight(batch) ? batch.right.requests : [];
  }),
];

/** A host takes `dropRetry` only for a request that is in flight, and commits in time. */
export const replicaObligations: Conduct<ReplicaTypes> = () => (passed) => {
  for (const { before, step } of passed.transitions) {
    if (step.tag !== 'dropRetry' || step.packet === undefined) continue;
    const { sessionWindow } = before.constants.configuration.parameters;
    const { request } = admit(before, step.packet.source, step.packet.message as AdmittedMessage);
    const key = request && keyOf(request, sessionWindow);
    if (!inFlight(before).some((other) => keyOf(other, sessionWindow) === key))
      return violated('POLICY_BROKEN', 'a replica drops only retries of requests that are in flight', { request });
  }
  return commitsInTime(passed);
};
