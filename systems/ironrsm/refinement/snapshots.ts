/**
 * Restores a new cluster from snapshots of an old cluster's replicas (docs/backup.md). One replica's
 * snapshot gives a state that the service once had. A majority's snapshots also hold every chosen batch (Lamport, Paxos
 * Made Simple, phase 1b), and therefore every acknowledged write.
 */

import type { NodeThen, SnapshotParts } from '../../../src/node/storage/snapshot-parts.js';
import { batchIn, type Machine, ran } from '../../../src/replication/protocol/machine.js';
import { below } from '../../../src/replication/protocol/transfer.js';
import { serviceSnapshots } from '../../../src/replication/refinement/snapshots.js';
import type { Configuration } from '../../../src/replication/shared/configuration.js';
import { E } from '../../../src/spec/prelude.js';
import type { Replica, Vote } from '../protocol/protocol.js';
import { ballotOrder, configurationIn } from './history/history.js';

type Then = readonly NodeThen<Replica>[];

/** The highest-ballot vote for an operation in the machine's configuration, or `undefined` if there is none. */
const highestVote = (then: Then, opn: number, { membership }: Machine): Vote | undefined => {
  const all = then.flatMap(({ state }) => state.acceptor.votes.get(opn) ?? []);
  // A configuration's votes are void once it has ended.
  const votes = all.filter(({ ballot }) => configurationIn(ballot) === membership.configuration);
  return votes.sort((a, b) => ballotOrder(b.ballot, a.ballot))[0];
};

const saveAgain = 'Let the replicas run, and save all of them again';

/** The machine after executing the votes found in a majority's snapshots. `c` is the old configuration. */
const chosen = (then: Then, c: Configuration, { executor }: Replica): E.Either<string, Machine> => {
  let { machine, opsComplete: opn } = executor;
  // An acceptor has dropped its votes below the truncation point, so a chosen batch could be missed there.
  if (then.some(({ state }) => state.acceptor.truncationPoint > opn))
    return E.left(`the replicas advanced too far between the first snapshot and the last. ${saveAgain}`);
  let before: Vote | undefined;
  for (let vote = highestVote(then, opn, machine); vote !== undefined; vote = highestVote(then, opn, machine)) {
    // The leader of the higher ballot may have proposed another batch for the previous position.
    if (before !== undefined && ballotOrder(vote.ballot, before.ballot) > 0)
      return E.left(`the leader changed between the snapshots. ${saveAgain}`);
    machine = ran(c, machine, opn, batchIn(vote.batch)).machine;
    before = vote;
    opn++;
  }
  return E.right(machine);
};

/** Restores from the snapshots of a majority of the old replicas, or of a single replica. */
export const ironrsmSnapshots: SnapshotParts<Replica> = serviceSnapshots<Replica>({
  recovered: chosen,
  withLog: (initial, { acceptor: { votes, truncationPoint }, executor }) => ({
    ...initial,
    acceptor: { ...initial.acceptor, truncationPoint, votes: below(votes, executor.opsComplete) },
  }),
  afterFirstEntry: (s) => ({ ...s, acceptor: { ...s.acceptor, truncationPoint: 1 } }),
  clockOf: ({ acceptor }) => acceptor.clock,
  withClock: (s, clock) => ({ ...s, acceptor: { ...s.acceptor, clock } }),
});
