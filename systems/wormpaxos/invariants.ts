/** The ghost history and invariants of WormPaxos. A position is committed once a write to it has returned a value. */
import {
  type Change,
  type ClusterInvariant,
  type ClusterModel,
  equalBytes,
  everyEntry,
  everyHost,
  everyPacket,
  ofHistory,
} from '../../src/refinement/index.js';
import {
  excessIn,
  type RsmSpec,
  type RsmStep,
  reachedBy,
  ServiceHistory,
  serviceInvariants,
  serviceRefinement,
} from '../../src/replication/refinement/index.js';
import { segmentOf, segmentSize } from '../wormspace/public/shared.js';
import type { Replica } from './protocol.js';
import type { Configuration, PaxosMessage } from './shared.js';

/** The position that the register at `address` holds. */
export const positionAt = (address: number, segmentBatches: number): number =>
  segmentOf(address) * segmentBatches + (address % segmentSize);

/** It reads calls and returns alone, and nothing of what a replica makes of them. */
export class PaxosHistory extends ServiceHistory {
  /** The addresses of open writes, by caller and ID. */
  readonly writes = new Map<string, number>();
  /** What a write returned, by position. */
  readonly written = new Map<number, Uint8Array>();
  conflict: { readonly opn: number } | undefined;

  remember(change: Change<Replica, PaxosMessage>, segmentBatches: number): void {
    this.observe(change);
    const { host, consumed, sends } = change;
    if (consumed?.message.tag === 'registerReturn' && consumed.source === host) {
      const { id, result } = consumed.message;
      const address = this.writes.get(`${host} ${id}`);
      this.writes.delete(`${host} ${id}`);
      if (address !== undefined && result.is === 'written')
        this.#commit(positionAt(address, segmentBatches), result.value);
    }
    for (const { source, message: m } of host === undefined ? [] : sends)
      if (m.tag === 'registerCall' && m.call.op === 'write') this.writes.set(`${source} ${m.id}`, m.call.address);
  }

  #commit(opn: number, batch: Uint8Array): void {
    const before = this.written.get(opn);
    if (before === undefined) this.written.set(opn, batch);
    else if (!equalBytes(before, batch)) this.conflict ??= { opn };
    while (this.written.has(this.chosen.size)) this.append(this.written.get(this.chosen.size) as Uint8Array);
  }
}

type Invariant = ClusterInvariant<Replica, PaxosMessage, PaxosHistory>;

const source = 'README.md, "Invariants"';

const onePerPosition: Invariant = ofHistory(
  'all writes to a position return one batch',
  source,
  (c) => c.history.conflict,
);

const learnedWasWritten: Invariant = everyEntry(
  'a replica treats a batch as written only if a write to its position returned it',
  source,
  (s: Replica) => s.slots,
  ({ status, batch }, opn, _s, _host, c) => {
    const written = c.history.written.get(opn);
    const isTrue =
      status === 'writing' || status === 'waiting' || (written !== undefined && equalBytes(written, batch));
    return isTrue ? undefined : { opn, status, written: written === undefined ? 'nothing' : 'another batch' };
  },
);

const trimmedWasStored: Invariant = everyPacket(
  'a majority has executed every position that is trimmed',
  source,
  'registerCall',
  ({ source: caller, message: { call } }, c) => {
    const s = c.hosts.get(caller);
    if (s === undefined || call.op !== 'trim') return undefined;
    const { replicas, parameters } = s.constants.configuration;
    const end = (call.segment + 1) * parameters.segmentBatches;
    const past = replicas.filter((replica) => reachedBy(replica, c) >= end).length;
    return 2 * past > replicas.length ? undefined : { end, past };
  },
);

const tablesAreBounded: Invariant = everyHost(
  "a replica's queue and slots hold no more than the parameters allow",
  source,
  (s) => {
    const { requestsHeldMax, logLengthMax } = s.constants.configuration.parameters;
    return excessIn([
      ['queue', s.queue.items.size, requestsHeldMax],
      ['queued', s.queued.size, s.queue.items.size],
      ['slots', s.slots.size, logLengthMax],
    ]);
  },
);

/** WormPaxos's own invariants, the weakest first. */
const paxosInvariants: readonly Invariant[] = [onePerPosition, learnedWasWritten, trimmedWasStored, tablesAreBounded];

/** The model of a cluster, for its judge. */
export const paxosCluster = (
  configuration: Configuration,
): ClusterModel<Replica, PaxosMessage, PaxosHistory, RsmSpec, RsmStep> => ({
  history: () => new PaxosHistory(configuration),
  remember: (history, change) => history.remember(change, configuration.parameters.segmentBatches),
  invariants: [...paxosInvariants, ...serviceInvariants<Replica, PaxosMessage, PaxosHistory>()],
  refinement: serviceRefinement(configuration),
});
