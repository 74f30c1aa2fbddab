/**
 * What each table of a replica may hold, by the parameters: a table that only grows is a bug that no other invariant
 * sees (README.md, "A replica's state"). Of the sessions, `live` bounds what stands beside it.
 */

import type { PersistentMap } from '../../../../src/protocol/maps/persistent-map.js';
import { type ClusterInvariant, everyHost, everyStep } from '../../../../src/refinement/cluster/cluster.js';
import { type Bound, excessIn, ofExecution } from '../../../../src/replication/refinement/invariants/bounds.js';
import type { Replica } from '../../protocol/protocol.js';
import type { Request, RsmMessage } from '../../shared/messages.js';
import type { RsmCluster, RsmHistory } from '../history/history.js';

/** A table of requests, or of reads. */
interface Asked {
  readonly size: number;
  values(): Iterable<Request | { readonly value: Uint8Array }>;
}

const ofConsensus = (
  { constants, executor, acceptor, learner, proposer, reads, election }: Replica,
  { hosts }: RsmCluster,
): readonly Bound[] => {
  const { logLengthMax, requestsHeldMax } = constants.configuration.parameters;
  const members = executor.machine.membership.members.length;
  return [
    ['acceptor.votes', acceptor.votes.size, logLengthMax],
    ['acceptor.checkpoints', acceptor.checkpoints.length, members],
    ['learner.slots', learner.slots.size, logLengthMax],
    // A ballot of an earlier configuration, which had more members, may still stand there.
    ['proposer.promises', proposer.promises.size, hosts.size],
    ['proposer.queue', proposer.queue.items.size, requestsHeldMax],
    ['election.fresh and waiting', election.fresh.size + election.waiting.size, requestsHeldMax],
    ['election.suspectors', election.suspectors.length, members],
    ['reads.confirmed', reads.confirmed.length, members],
    ['reads.queue', reads.queue.items.size, requestsHeldMax],
  ];
};

/** The bytes of long values, in each table of what clients asked. */
const ofAsked = ({ constants, proposer, reads, election }: Replica): readonly Bound[] => {
  const { requestsHeldMax, heldBytesMax, requestBytesMax } = constants.configuration.parameters;
  const most = heldBytesMax + requestBytesMax;
  const bound = (name: string, ...tables: readonly Asked[]): Bound => {
    let bytes = 0;
    // So few cannot be too much, and need not be read.
    if (tables.reduce((count, { size }) => count + size, 0) * requestBytesMax <= most) return [name, bytes, most];
    for (const table of tables)
      for (const asked of table.values())
        if ('value' in asked && asked.value.length * requestsHeldMax > heldBytesMax) bytes += asked.value.length;
    return [name, bytes, most];
  };
  return [
    bound('bytes of proposer.queue', proposer.queue.items),
    bound('bytes of election.fresh and waiting', election.fresh, election.waiting),
    bound('bytes of reads.queue', reads.queue.items),
  ];
};

/** Every table of a replica is bounded, whatever clients and other replicas do. */
export const tablesAreBounded: ClusterInvariant<Replica, RsmMessage, RsmHistory> = everyHost(
  'each table of a replica holds no more than the parameters allow',
  'README.md, "A replica\'s state"',
  (s, _host, cluster: RsmCluster) =>
    excessIn(ofConsensus(s, cluster)) ?? excessIn(ofAsked(s)) ?? excessIn(ofExecution(s, cluster)),
);

/** A pause that only doubles makes a short fault a long one. */
export const pausesAreBounded: ClusterInvariant<Replica, RsmMessage, RsmHistory> = everyHost(
  'epochs and pauses are no longer than the parameters allow',
  'README.md, "checkSuspicions" and "checkProgress"',
  ({ constants, election: { epochLengthMs }, timers: { retransmitMs } }) => {
    const p = constants.configuration.parameters;
    if (epochLengthMs > Math.max(p.viewTimeoutMs, p.viewTimeoutMsMax)) return { epochLengthMs };
    return retransmitMs > Math.max(p.retransmitPeriodMs, p.retransmitPeriodMsMax) ? { retransmitMs } : undefined;
  },
);

/** By how many bytes the entries of a table grew. */
const growth = <V>(
  was: PersistentMap<number, V>,
  is: PersistentMap<number, V>,
  bytesIn: (entry: V) => Uint8Array,
): number => {
  const lengthAt = (table: PersistentMap<number, V>, key: number): number => {
    const entry = table.get(key);
    return entry === undefined ? 0 : bytesIn(entry).length;
  };
  let bytes = 0;
  if (was !== is) for (const key of is.diff(was)) bytes += lengthAt(is, key) - lengthAt(was, key);
  return bytes;
};

/** Sums that are kept, so that no step counts: one that drifts stops a leader, or lets a log grow. */
export const sumsAreTrue: ClusterInvariant<Replica, RsmMessage, RsmHistory> = everyStep(
  'the bytes of votes and of the log are counted as they come and go',
  'README.md, "A replica\'s state"',
  ({ acceptor: a, executor: e }, { acceptor, executor }) => {
    const votes = growth(a.votes, acceptor.votes, ({ batch }) => batch);
    const log = growth(e.log, executor.log, (batch) => batch);
    if (acceptor.voteBytes - a.voteBytes !== votes) return { voteBytes: [a.voteBytes, acceptor.voteBytes], votes };
    return executor.logBytes - e.logBytes === log ? undefined : { logBytes: [e.logBytes, executor.logBytes], log };
  },
);
