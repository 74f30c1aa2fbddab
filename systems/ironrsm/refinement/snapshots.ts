/**
 * How a new cluster begins from snapshots of an old one's replicas (docs/guides/backup-and-restore.md). What one
 * replica had executed is a state that the service was in. A majority of replicas know more: every batch that was ever
 * chosen (Lamport, Paxos Made Simple, phase 1b), and so all that clients were told.
 */

import { batchIn, type Machine, ran } from '../../../src/replication/protocol/machine.js';
import { serviceSnapshots } from '../../../src/replication/refinement/snapshots.js';
import type { Configuration } from '../../../src/replication/shared/configuration.js';
import { E } from '../../../src/spec/prelude.js';
import type { NodeThen, SnapshotParts } from '../../../src/storage/snapshot-parts.js';
import type { Replica, Vote } from '../protocol/protocol.js';
import { ballotOrder, configurationIn } from './history/history.js';

type Then = readonly NodeThen<Replica>[];

/** The vote of the highest ballot of a configuration for an operation; `undefined` where nobody voted. */
const highestVote = (then: Then, opn: number, { membership }: Machine): Vote | undefined => {
  const all = then.flatMap(({ state }) => state.acceptor.votes.get(opn) ?? []);
  // What an earlier configuration voted for is void once it has ended.
  const votes = all.filter(({ ballot }) => configurationIn(ballot) === membership.configuration);
  return votes.sort((a, b) => ballotOrder(b.ballot, a.ballot))[0];
};

const saveAgain = 'Let the replicas run, and save all of them again';

/** The machine after all that a majority of replicas voted for; `c` is their configuration. */
const chosen = (then: Then, c: Configuration, { executor }: Replica): E.Either<string, Machine> => {
  let { machine, opsComplete: opn } = executor;
  // Below its truncation point an acceptor has no votes: silence does not mean there that none was chosen.
  if (then.some(({ state }) => state.acceptor.truncationPoint > opn))
    return E.left(`the replicas advanced too far between the first snapshot and the last. ${saveAgain}`);
  let before: Vote | undefined;
  for (let vote = highestVote(then, opn, machine); vote !== undefined; vote = highestVote(then, opn, machine)) {
    // Whoever proposed it in a higher ballot had proposed the one before anew, perhaps with another batch.
    if (before !== undefined && ballotOrder(vote.ballot, before.ballot) > 0)
      return E.left(`the leader changed between the snapshots. ${saveAgain}`);
    machine = ran(c, machine, opn, batchIn(vote.batch)).machine;
    before = vote;
    opn++;
  }
  return E.right(machine);
};

/** What a majority of the old replicas, or only one of them, say to a new one. */
export const ironrsmSnapshots: SnapshotParts<Replica> = serviceSnapshots<Replica>({
  recovered: chosen,
  clockOf: ({ acceptor }) => acceptor.clock,
  withClock: (s, clock) => ({ ...s, acceptor: { ...s.acceptor, clock } }),
});
