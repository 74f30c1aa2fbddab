/** How a new cluster begins from saved snapshots of Raft replicas (docs/guides/backup-and-restore.md). */
import { E, type SnapshotNode, type SnapshotParts } from '../../../src/index.js';
import { batchIn, type Machine, ran } from '../../../src/replication/protocol/index.js';
import { serviceSnapshots } from '../../../src/replication/refinement/index.js';
import type { Configuration } from '../../../src/replication/shared/index.js';
import { hasEntry } from '../protocol/follower.js';
import { entriesFrom, lastTermOf, termAt } from '../protocol/log.js';
import type { Replica } from '../protocol/replica.js';

/** The most up-to-date log of a majority has every committed entry, which is why it could win an election. */
const recovered = (
  voters: readonly SnapshotNode<Replica>[],
  c: Configuration,
  ahead: Replica,
): E.Either<string, Machine> => {
  const [best = ahead.raft] = voters
    .map(({ state }) => state.raft)
    .sort((a, b) => lastTermOf(b.log) - lastTermOf(a.log) || b.log.last - a.log.last);
  const { applied, log } = ahead.raft;
  // If `ahead` was saved so much later that this log does not continue its state, then that state has everything.
  const continues = hasEntry(best, applied, termAt(log, applied) as number);
  const entries = continues ? entriesFrom(best.log, applied + 1, best.log.last - applied) : [];
  return E.right(
    entries.reduce(
      (machine, { data }, i) => ran(c, machine, applied + i, batchIn(data)).machine,
      ahead.executor.machine,
    ),
  );
};

export const replicaSnapshots: SnapshotParts<Replica> = serviceSnapshots<Replica>({
  recovered,
  clockOf: ({ raft }) => raft.clock,
  withClock: (s, clock) => ({ ...s, raft: { ...s.raft, clock } }),
});
