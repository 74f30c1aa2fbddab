/**
 * Size bounds for each of a replica's tables (README.md, "A replica's state"). No other invariant would notice a table
 * that only grows. The auxiliary session tables are bounded by `live`.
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
    // The promises may be left over from an earlier configuration with more members.
    ['proposer.promises', proposer.promises.size, hosts.size],
    ['proposer.queue', proposer.queue.items.size, requestsHeldMax],
    ['election.fresh and waiting', election.fresh.size + election.waiting.size, requestsHeldMax],
    ['election.suspectors', election.suspectors.length, members],
    ['reads.confirmed', reads.confirmed.length, members],
    ['reads.queue', reads.queue.items.size, requestsHeldMax],
  ];
};

const stampBytesMax = 64;

/** Bounds the bytes of large values in each table of requests or reads. */
const ofAsked = ({ constants, proposer, reads, election }: Replica): readonly Bound[] => {
  const { app, parameters } = constants.configuration;
  const { requestsHeldMax, heldBytesMax, requestBytesMax, batchBytesMax } = parameters;
  // An effect may be longer than its request. It has half a batch of payload at most, and a stamp.
  const longest = Math.max(requestBytesMax, app.effects === undefined ? 0 : batchBytesMax / 2 + stampBytesMax);
  const most = heldBytesMax + longest;
  const bound = (name: string, ...tables: readonly Asked[]): Bound => {
    let bytes = 0;
    // Skip the scan if there are too few entries to exceed the bound.
    if (tables.reduce((count, { size }) => count + size, 0) * longest <= most) return [name, bytes, most];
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

/** Unbounded backoff would turn a short fault into a long outage. */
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

/** Checks the cached byte totals. A total that drifts would stall the leader or let the log grow. */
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
