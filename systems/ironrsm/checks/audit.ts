/** Audits IronRSM's journals, and prunes the ghost history as they are read to limit memory use. */

import type { AuditedSystem, Retained } from '../../../src/checks/audit/index.js';
import { PersistentMap } from '../../../src/protocol/maps/persistent-map.js';
import { serviceAudit } from '../../../src/replication/checks/audit.js';
import { type RsmSpec, readName, requestName } from '../../../src/replication/spec.js';
import type { EndPoint } from '../../../src/spec/endpoint.js';
import type { Packet } from '../../../src/spec/packet.js';
import type { Replica } from '../protocol/protocol.js';
import { ironrsmCluster } from '../refinement/cluster.js';
import { ballotOrder, ballotText, type Fold, type RsmHistory, type Taken } from '../refinement/history/history.js';
import { ironrsmDefinition } from '../refinement/host.js';
import type { RsmTypes } from '../refinement/types.js';
import { isOfClient, type Request, type RsmMessage } from '../shared/messages.js';

type RsmRetained = Retained<RsmTypes>;

/** Log positions below which the running replicas no longer hold or send certain data. */
interface Floors {
  /** Every running replica has executed the operations below this position. */
  readonly executed: number;
  /** They have also truncated those below this position, and will not propose, vote for or report them. */
  readonly voted: number;
  /** They have also dropped those below this position from their logs, and will not supply them. */
  readonly logged: number;
}

const floorsOf = (running: readonly Replica[]): Floors => {
  const lowest = (of: (s: Replica) => number): number => Math.min(...running.map(of));
  const executed = lowest((s) => s.executor.opsComplete);
  const voted = Math.min(
    executed,
    lowest((s) => s.acceptor.truncationPoint),
  );
  return {
    executed,
    voted,
    logged: Math.min(
      voted,
      lowest((s) => s.executor.logStart),
    ),
  };
};

/** The positions that must be kept, because a stopped replica's state or an outbound state transfer refers to them. */
const frozenIn = (ended: readonly Replica[], running: readonly Replica[]): ReadonlySet<number> => {
  const frozen = new Set<number>();
  for (const { acceptor, learner, executor, transfer } of ended) {
    frozen.add(executor.opsComplete);
    for (const table of [acceptor.votes, learner.slots, executor.log, transfer.supplied])
      for (const opn of table.keys()) frozen.add(opn);
  }
  for (const { transfer } of running) for (const { opn } of transfer.outbound.values()) frozen.add(opn);
  return frozen;
};

/**
 * The executed requests that are no longer in the reply cache at `fold`. The candidates are those cached at `before`,
 * and those executed in between.
 */
const settledBetween = (
  before: Fold,
  fold: Fold,
  between: readonly (readonly Taken[])[],
  window: number,
): readonly string[] => {
  const settled: string[] = [];
  const look = (session: number, seqno: number): void => {
    const kept = fold.done.get(session * window + (seqno % window));
    if (kept?.session !== session || kept.seqno !== seqno) settled.push(requestName(session, seqno));
  };
  for (const key of before.done.diff(fold.done)) {
    const entry = before.done.get(key);
    if (entry !== undefined) look(entry.session, entry.seqno);
  }
  for (const taken of between) for (const { step } of taken) if (step.tag === 'execute') look(step.session, step.seqno);
  return settled;
};

const openName = (client: EndPoint, token: number): string => `${client}#${token}`;

const closeName = (session: number): string => `close ${session}`;

/** The one name of all requests that no client has sent. */
const changeName = 'change';

const nameOf = (r: Request): string => {
  if (r.tag === 'execute') return requestName(r.session, r.seqno);
  if (!isOfClient(r)) return changeName;
  return r.tag === 'open' ? openName(r.client, r.token) : closeName(r.session);
};

/** The name of the request in a client's packet, or `undefined` if it carries none. */
const nameIn = ({ source, message: m }: Packet<RsmMessage>): string | undefined => {
  if (m.tag === 'request') return requestName(m.session, m.seqno);
  if (m.tag === 'open') return openName(source, m.token);
  if (m.tag === 'upgrade') return changeName;
  return m.tag === 'close' ? closeName(m.session) : undefined;
};

/** The requests that running replicas hold to propose them. */
const heldBy = (running: readonly Replica[]): ReadonlySet<string> => {
  const held = new Set<string>();
  for (const { proposer, election } of running)
    for (const table of [proposer.queue.items, election.fresh, election.waiting])
      for (const request of table.values()) held.add(nameOf(request));
  return held;
};

/** The reads that wait at running replicas. */
const readsAt = (running: readonly Replica[]): ReadonlySet<string> =>
  new Set(running.flatMap(({ reads }) => [...reads.queue.items.values()].map((read) => readName(read.client, read))));

/** Drops the reads that no replica has queued, and the application states older than all remaining reads. */
const forgetReads = (history: RsmHistory, spec: RsmSpec, waiting: ReadonlySet<string>): RsmSpec => {
  for (const name of history.reads.keys()) if (!waiting.has(name)) history.reads.delete(name);
  const reads = PersistentMap.of([...spec.reads].filter(([name]) => waiting.has(name)));
  const first = Math.min(spec.version, ...reads.values());
  const apps = PersistentMap.of([...spec.apps].filter(([version]) => version >= first));
  return { ...spec, reads, apps };
};

const noSteps: readonly Taken[] = [];

/** Drops the positions below a rising floor, once nothing refers to them. */
class Sweep {
  #floor = 0;
  /** Positions below the floor that were still frozen at the last sweep. */
  readonly #kept = new Set<number>();

  to(floor: number, frozen: ReadonlySet<number>, drop: (opn: number) => void): void {
    for (; this.#floor < floor; this.#floor++) this.#kept.add(this.#floor);
    for (const opn of this.#kept) {
      if (frozen.has(opn)) continue;
      this.#kept.delete(opn);
      drop(opn);
    }
  }
}

/**
 * Prunes the history that no running replica can refer to again. An operation still costs 16 bytes, for its place in
 * the order. A session keeps its ID and token.
 */
class Forgetting {
  /** The service steps below this position have been pruned. */
  #executed = 0;
  readonly #folds = new Sweep();
  readonly #votes = new Sweep();
  readonly #chosen = new Sweep();
  /**
   * Client packets that no replica holds, each with the position that all replicas must reach before it can be dropped.
   */
  #unheld = new Map<Packet<RsmMessage>, number>();

  forget(retained: RsmRetained): RsmSpec {
    const { hosts, ended } = retained;
    const running = [...hosts].filter(([host]) => !ended.has(host)).map(([, s]) => s);
    if (running.length === 0) return retained.spec;
    const floors = floorsOf(running);
    const spec = this.#forgetSteps(retained, floors.executed);
    const gone = [...hosts].filter(([host]) => ended.has(host)).map(([, s]) => s);
    this.#forgetOperations(retained.history, floors, frozenIn(gone, running));
    this.#forgetPromises(retained, running);
    this.#executed = floors.executed;
    const reads = readsAt(running);
    this.#forgetPackets(retained, running, reads);
    return forgetReads(retained.history, spec, reads);
  }

  /**
   * Drops executed requests from the history and the spec once their replies are no longer cached. Only cached replies
   * are resent, and the sessions' floors keep older requests from executing again.
   */
  #forgetSteps({ history, spec }: RsmRetained, floor: number): RsmSpec {
    const from = this.#executed;
    const [before, fold] = [history.folds[from], history.folds[floor]];
    if (floor <= from || before === undefined || fold === undefined) return spec;
    const between = history.steps.slice(from, floor);
    const settled = settledBetween(before, fold, between, history.configuration.parameters.sessionWindow);
    history.steps.fill(noSteps, from, floor);
    for (const name of settled) history.executed.delete(name);
    const executed = spec.executed.withMutations((draft) => {
      for (const name of settled) draft.delete(name);
    });
    return { ...spec, executed };
  }

  #forgetOperations(history: RsmHistory, floors: Floors, frozen: ReadonlySet<number>): void {
    const folds = history.folds as unknown[];
    this.#folds.to(floors.executed, frozen, (opn) => {
      folds[opn] = undefined;
    });
    this.#votes.to(floors.voted, frozen, (opn) => {
      for (const table of [history.proposals, history.votes, history.chosenDigests]) table.delete(opn);
    });
    this.#chosen.to(floors.logged, frozen, (opn) => {
      history.chosen.delete(opn);
    });
  }

  /** Once all running replicas have promised a higher ballot, an old ballot gets no more promises or votes. */
  #forgetPromises({ history, hosts }: RsmRetained, running: readonly Replica[]): void {
    const counted = new Set([...hosts.values()].map(({ proposer }) => ballotText(proposer.ballot)));
    for (const [text, [first]] of history.promises) {
      const promised = first?.message.ballot;
      const isOld = promised !== undefined && running.every((s) => ballotOrder(promised, s.acceptor.maxBal) < 0);
      if (isOld && !counted.has(text)) history.promises.delete(text);
    }
  }

  /**
   * Keeps a client's packet while any replica holds its request. After that, the request may still be in a proposal, so
   * the packet stays until all running replicas have executed everything proposed by then. A packet that is received
   * again is recorded again.
   */
  #forgetPackets(
    { history, keepFromOutside }: RsmRetained,
    running: readonly Replica[],
    reads: ReadonlySet<string>,
  ): void {
    const held = heldBy(running);
    let proposed = this.#executed;
    for (const opn of history.proposals.keys()) proposed = Math.max(proposed, opn + 1);
    const unheld = new Map<Packet<RsmMessage>, number>();
    keepFromOutside((packet) => {
      const { source, message } = packet;
      // These are rare, and are needed to justify the cluster's limits and version. A service's effects are not rare.
      if (message.tag === 'change' || (message.tag === 'upgrade' && message.bytes === undefined)) return true;
      if (message.tag === 'read') return reads.has(readName(source, message));
      const name = nameIn(packet);
      if (name === undefined) return false;
      if (held.has(name)) return true;
      const until = this.#unheld.get(packet) ?? proposed;
      if (until <= this.#executed) return false;
      unheld.set(packet, until);
      return true;
    });
    this.#unheld = unheld;
  }
}

/** IronRSM's part of `ironkeel audit`. `forget` is stateful, so call this once per audit. */
export const ironrsmAudit = (): AuditedSystem<RsmTypes> => {
  const forgetting = new Forgetting();
  return {
    definition: ironrsmDefinition,
    model: ironrsmCluster,
    ...serviceAudit<RsmTypes>(),
    forget: (retained) => forgetting.forget(retained),
  };
};
