/** How a new cluster begins from saved snapshots of Raft replicas (docs/backup.md). */
import { E, type SnapshotNode, type SnapshotParts } from '../../../src/index.js';
import { batchIn, type Machine, ran } from '../../../src/replication/protocol/index.js';
import { serviceSnapshots } from '../../../src/replication/refinement/index.js';
import type { Configuration } from '../../../src/replication/shared/index.js';
import { entriesToRecover } from '../protocol/recovery.js';
import type { Replica } from '../protocol/replica.js';
import { afterFirstEntry, withLog } from './saved-log.js';

const recovered = (
  voters: readonly SnapshotNode<Replica>[],
  c: Configuration,
  ahead: Replica,
): E.Either<string, Machine> => {
  const { applied } = ahead.raft;
  const entries = entriesToRecover(
    ahead.raft,
    voters.map(({ state }) => state.raft),
  );
  return E.right(
    entries.reduce(
      (machine, { data }, i) => ran(c, machine, applied + i, batchIn(data)).machine,
      ahead.executor.machine,
    ),
  );
};

export const replicaSnapshots: SnapshotParts<Replica> = serviceSnapshots<Replica>({
  recovered,
  withLog,
  afterFirstEntry,
  clockOf: ({ raft: { clock, lastBatch } }) => ({ ...clock, ...(lastBatch && { lastBatch }) }),
  withClock: (s, { lastBatch, ...clock }) => ({ ...s, raft: { ...s.raft, clock, ...(lastBatch && { lastBatch }) } }),
});
