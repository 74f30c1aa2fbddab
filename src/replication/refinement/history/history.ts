/**
 * The ghost history that every engine keeps for the checks: the committed log, and the service's state after each
 * prefix of that log. Such a state is called a fold.
 */

import { PersistentMap } from '../../../protocol/maps/persistent-map.js';
import type { Change, Cluster, Tagged } from '../../../refinement/cluster/cluster.js';
import type { EndPoint } from '../../../spec/endpoint.js';
import type { ServiceReplica } from '../../protocol/state.js';
import { budgetVersion, touchedChargesVersion } from '../../shared/budgets.js';
import type { Configuration } from '../../shared/configuration.js';
import type { Membership, Message, ServiceMessage } from '../../shared/messages.js';
import { type Executed, type RsmSpec, readName, requestName, type SpecSession } from '../../spec.js';
import { type Fold, folded, foldOfNothing, sessionsBytes, type Taken } from './fold.js';

/** The length of the committed prefix, and the number of executions, ticks and upgrades in it. */
export interface Asked {
  readonly opn: number;
  readonly executions: number;
}

/** An engine extends this class with its own ghost state, and calls `append` for each newly committed position. */
export class ServiceHistory {
  readonly configuration: Configuration;
  /** The committed batch of each folded position, as chosen in that position's own configuration. */
  readonly chosen = new Map<number, Uint8Array>();
  /** The membership of each configuration so far, from configuration 1 on. */
  readonly memberships: Membership[];
  /** The most operations that each replica has ever executed, even if it has since lost its state. */
  readonly reached = new Map<EndPoint, number>();
  /** `folds[k]` is the state after the operations 0 to k - 1. It covers the committed prefix. */
  readonly folds: Fold[];
  /** The steps of the service that operation k takes. */
  readonly steps: (readonly Taken[])[] = [];
  /** The committed prefix at the time when each read was first sent, by `readName`. */
  readonly reads = new Map<string, Asked>();
  /** By `requestName`, the values of executed requests. An audit may drop those that no replica still caches. */
  readonly executed = new Map<string, Uint8Array>();
  /** The number of batches that the cluster's last step committed. */
  appended = 0;
  /** The most bytes of a streamed state that any receiver has acknowledged. It bounds the retained log. */
  streamedBytesMax = 0;
  #executions = 0;
  readonly #sessionsBytes = new Map<number, Uint8Array>();

  constructor(configuration: Configuration) {
    this.configuration = configuration;
    const first = foldOfNothing(configuration);
    this.folds = [first];
    this.memberships = [first.membership];
  }

  /** Records the reads and the replica's position from one change. Call it before `append`. */
  observe({ host, after, sends }: Change<ServiceReplica, Tagged>): void {
    this.appended = 0;
    for (const { source, message } of sends) if (message.tag === 'read') this.ask(source, message as Message<'read'>);
    if (host !== undefined && after !== undefined) this.rememberPosition(host, after);
  }

  /** Records the committed prefix when a client first sends a read. Retries are ignored. */
  ask(client: EndPoint, m: Message<'read'>): void {
    const name = readName(client, m);
    if (!this.reads.has(name)) this.reads.set(name, { opn: this.folds.length - 1, executions: this.#executions });
  }

  /** Appends the committed batch `next` to the log, and executes it. */
  append(next: Uint8Array): void {
    const opn = this.folds.length - 1;
    const before = this.folds[opn] as Fold;
    const { configuration } = before.membership;
    this.appended++;
    const { fold, taken } = folded(this.configuration, before, opn, next);
    this.chosen.set(opn, next);
    this.folds.push(fold);
    this.steps.push(taken);
    for (const { step } of taken) {
      // Upgrades and ticks count too, because each adds an application state to the spec's `apps`.
      if (step.tag === 'upgrade' || step.tag === 'tick') this.#executions++;
      if (step.tag !== 'execute') continue;
      this.#executions++;
      this.executed.set(requestName(step.session, step.seqno), step.value);
    }
    if (fold.membership.configuration !== configuration) this.memberships.push(fold.membership);
  }

  /** Updates `reached` and `streamedBytesMax` from a replica's state. */
  rememberPosition(host: EndPoint, { executor: { opsComplete }, transfer }: ServiceReplica): void {
    for (const { stream } of transfer.outbound.size === 0 ? [] : transfer.outbound.values())
      this.streamedBytesMax = Math.max(this.streamedBytesMax, stream?.receivedBytes ?? 0);
    if (opsComplete > (this.reached.get(host) ?? 0)) this.reached.set(host, opsComplete);
  }

  /**
   * The encoded sessions after `opn` operations, if those are committed. Cached, because a transfer has many pieces.
   */
  sessionsAt(opn: number): Uint8Array | undefined {
    const fold = this.folds[opn];
    if (fold === undefined) return undefined;
    let bytes = this.#sessionsBytes.get(opn);
    if (bytes === undefined) {
      bytes = sessionsBytes(fold);
      if (this.#sessionsBytes.size >= statesKept) this.#sessionsBytes.clear();
      this.#sessionsBytes.set(opn, bytes);
    }
    return bytes;
  }
}

/** The number of positions that `sessionsAt` caches. */
const statesKept = 8;

/** Rebuilds the spec's ghost fields from its steps. */
const ghostsOf = (
  history: ServiceHistory,
): Pick<RsmSpec, 'opened' | 'highs' | 'executed' | 'apps' | 'version' | 'reads'> => {
  const apps: unknown[] = [history.configuration.app.initial];
  const opened: [number, number][] = [];
  const highs = new Map<number, number>();
  const reached = new Map<number, number>();
  const executed = new Map<string, Executed>();
  for (const { step, reply, app } of history.steps.flat()) {
    if (step.tag === 'execute' || step.tag === 'upgrade' || step.tag === 'tick') apps.push(app);
    if (step.tag === 'open') {
      opened.push([opened.length, step.token]);
      if (step.instead !== null) highs.set(step.instead, reached.get(step.instead) ?? 0);
    } else if (step.tag === 'execute' && reply !== undefined) {
      const { session, seqno, until, value } = step;
      executed.set(requestName(session, seqno), { until, value, reply, gone: false });
      reached.set(session, Math.max(seqno, reached.get(session) ?? 0));
    } else if (step.tag === 'forget') {
      for (const name of step.seqnos.map((seqno) => requestName(step.session, seqno)))
        executed.set(name, { ...(executed.get(name) as Executed), gone: true });
    }
  }
  return {
    opened: PersistentMap.of(opened),
    highs: PersistentMap.of(highs),
    executed: PersistentMap.of(executed),
    apps: PersistentMap.of(apps.entries()),
    version: apps.length - 1,
    reads: PersistentMap.of([...history.reads].map(([name, { executions }]): [string, number] => [name, executions])),
  };
};

/** The spec's state after the operations that a history knows to be chosen without a gap. */
export const specOf = (history: ServiceHistory): RsmSpec => {
  const {
    time,
    app,
    nextSession,
    sessions,
    tokens,
    done,
    replyBytes,
    membership,
    spentBytes = 0,
  } = history.folds.at(-1) as Fold;
  const ghosts = ghostsOf(history);
  const live = new Map<number, [number, Executed][]>([...sessions.keys()].map((id) => [id, []]));
  for (const { session, seqno } of done.values()) {
    const entry = ghosts.executed.get(requestName(session, seqno));
    if (entry !== undefined) live.get(session)?.push([seqno, entry]);
  }
  return {
    time,
    ...(membership.pausedMs !== undefined && { pausedMs: membership.pausedMs }),
    ...((membership.version ?? 1) >= budgetVersion && { spentBytes }),
    ...((membership.version ?? 1) >= touchedChargesVersion && { charges: 'touched' }),
    limits: membership.limits,
    app,
    nextSession,
    sessions: PersistentMap.of(
      [...sessions].map(([id, { token, floor, high, ordered, opener, usedAt }]): [number, SpecSession] => [
        id,
        { token, floor, high, ordered, opener, usedAt, done: PersistentMap.of(live.get(id) ?? []) },
      ]),
    ),
    tokens,
    replyBytes,
    ...ghosts,
  };
};

/** A cluster of any engine, as the library's invariants see it. */
export type ServiceCluster = Cluster<ServiceReplica, ServiceMessage, ServiceHistory>;

/** A change of such a cluster. */
export type ServiceChange = Change<ServiceReplica, ServiceMessage>;
