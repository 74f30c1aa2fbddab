/**
 * How a new cluster begins from snapshots of an old one's replicas (docs/guides/backup-and-restore.md). What one
 * replica had executed is a state that the service was in. A majority of replicas know more: every batch that was ever
 * chosen (Lamport, Paxos Made Simple, phase 1b), and so all that clients were told.
 */
import { E } from '../../../src/spec/prelude.js';
import type { ClockAtSave, NodeThen, SnapshotParts } from '../../../src/system/snapshots/snapshot-parts.js';
import { batchIn, type Machine, ran } from '../protocol/machine.js';
import { quorumSize, type Replica, type Vote } from '../protocol/protocol.js';
import { type Configuration, defaultParameters } from '../shared/configuration.js';
import { applicationTime, batchGapMsMax, versionOf } from '../shared/messages.js';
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

/**
 * The log's time stands still between batches, so a key can expire after the last one. The acceptor's clock therefore
 * records the application's time at which the snapshot is saved.
 */
const rebased = (s: Replica, { lastMs, elapsedMs }: ClockAtSave): Replica => {
  const { stamp, atMs } = s.acceptor.clock;
  const { machine } = s.executor;
  const gapMs = stamp + (lastMs - atMs) - machine.time;
  const isSkipped = gapMs > batchGapMsMax && versionOf(machine.membership) >= 2;
  const savedAtMs = applicationTime(machine) + (isSkipped ? 0 : Math.max(0, gapMs)) + elapsedMs;
  return { ...s, acceptor: { ...s.acceptor, clock: { stamp: savedAtMs, atMs: 0 } } };
};

/** The application's state goes on, and the log's time with it; sessions, votes and views were the old cluster's. */
const begunFrom = (initial: Replica, { app }: Machine, time: number): Replica => ({
  ...initial,
  // The application may hold times of the log, which never goes back.
  acceptor: { ...initial.acceptor, clock: { stamp: time, atMs: 0 } },
  executor: { ...initial.executor, machine: { ...initial.executor.machine, app, time } },
});

/** What a majority of the old replicas, or only one of them, say to a new one. */
export const ironrsmSnapshots: SnapshotParts<Replica> = {
  holds: ({ executor: { opsComplete } }) => `${opsComplete} ${opsComplete === 1 ? 'batch' : 'batches'} executed`,
  rebased,
  restored: (initial, then, { nodes, parameters }, lost) => {
    if (lost.length > 0)
      return E.left(
        `--lose does not apply, because the snapshots of a majority of replicas are enough. Remove ${lost.join(', ')}`,
      );
    const ahead = then.reduce((a, b) => (b.state.executor.opsComplete > a.state.executor.opsComplete ? b : a));
    const { configuration } = initial.constants;
    const was = { ...configuration, parameters: { ...defaultParameters, ...parameters } };
    const { members } = ahead.state.executor.machine.membership;
    // Those that were removed, or had not caught up yet, have no votes that count.
    const voters = then.filter(({ index, state: { life } }) =>
      members.some((member) => member.address === nodes[index]?.address && member.life === life),
    );
    const quorum = quorumSize(members.length);
    const isQuorum = voters.length >= quorum;
    const machine = isQuorum ? chosen(voters, was, ahead.state) : E.right(ahead.state.executor.machine);
    const lacks = `whatever replica ${nodes[ahead.index]?.id} had not yet executed when it was saved. To recover every acknowledged write, pass snapshots of ${quorum} of the ${members.length} replicas${voters.length < then.length ? '. Snapshots of nodes that were not members at the time do not count' : ''}`;
    if (E.isLeft(machine)) return machine;
    const time = Math.max(applicationTime(machine.right), ...then.map(({ state }) => state.acceptor.clock.stamp));
    return E.right({ state: begunFrom(initial, machine.right, time), ...(!isQuorum && { lacks }) });
  },
};
