/** A node's first phase: it recovers its data directory. The result is its storage for the rest of its life. */

import type { LoopTime } from '../../host/main-loop.js';
import type { Problem } from '../../platform/problem.js';
import type { HostTypes } from '../../refinement/system-types.js';
import type { EndPoint } from '../../spec/endpoint.js';
import { E } from '../../spec/prelude.js';
import type { BootstrapRecord } from '../bootstrap/messages.js';
import { type RollbackEvidence, Witness } from '../bootstrap/rollback-witness.js';
import { DurableClock } from '../durable-clock.js';
import type { NodeStorage, Recovered } from '../environment.js';
import { Recovery } from '../recovery.js';
import { isNewAmong } from '../rejoin-rules.js';
import type { DurableNode } from '../storage/durable-node.js';
import { isMarkedJoining } from '../storage/joining-mark.js';
import { restoredFrom } from '../storage/origin.js';
import type { NodeContext, NodeStart } from './context.js';

/** What the storage reads of the later phases. */
interface RecoveringParts<T extends HostTypes> {
  readonly members: () => readonly EndPoint[];
  /** Whether the recovered state knows that this node has left the cluster. */
  readonly hasLeft: (peer: EndPoint) => boolean;
  /** The state for a checkpoint. */
  readonly currentState: () => T['state'] | undefined;
}

/** Called unless the node has stopped. `state` is absent if the node has none yet. */
type OnRecovered<T extends HostTypes> = (start: NodeStart<T>, state: T['state'] | undefined) => void;

export class Recovering<T extends HostTypes> {
  readonly #context: NodeContext<T>;
  readonly #parts: RecoveringParts<T>;
  readonly #witness: Witness;
  #recovery: Recovery<T> | undefined;
  #durable: DurableNode<T> | undefined;
  #clock: DurableClock | undefined;

  constructor(context: NodeContext<T>, parts: RecoveringParts<T>) {
    const { transport, timers, askPeriodMs, shortStart, control } = context.environment;
    this.#context = context;
    this.#parts = parts;
    const witness = new Witness({ transport, contacts: context.contacts, time: timers, periodMs: askPeriodMs });
    this.#witness = control.set('witness', witness);
    if (shortStart === undefined) witness.members = parts.members;
    witness.onLateEvidence = (evidence) => this.#rolledBack(evidence);
  }

  /** Absent for a node in memory. */
  get recovery(): Recovery<T> | undefined {
    return this.#recovery;
  }

  /** Absent for a node in memory, and until the recovery has ended. */
  get durable(): DurableNode<T> | undefined {
    return this.#durable;
  }

  start(start: NodeStart<T>, onRecovered: OnRecovered<T>): void {
    const { environment, judge, listener, diskFailed, writing } = this.#context;
    const { storage, joins } = start;
    if (storage === undefined) {
      this.#witness.start(new Map());
      onRecovered(start, environment.shortStart?.state);
      return;
    }
    this.#recovery = new Recovery({
      storage,
      environment,
      witness: this.#witness,
      checkOfCopy: {
        needs: (peer) => !this.#parts.hasLeft(peer),
        onSilent: (peers) => listener.onAwaitingWitnesses?.(peers.map((peer) => this.#nameOf(peer))),
      },
      joins,
      nameOf: (peer) => this.#nameOf(peer),
      currentState: this.#parts.currentState,
      monitor: judge.monitor,
      onSetAside: (setAside) => listener.onStorageSetAside?.(setAside),
      onTakenBack: (subdirectory) => listener.onStorageTakenBack?.(subdirectory),
      onFailure: diskFailed,
    });
    this.#recovery.run((recovered) => writing(() => this.#recovered(start, storage, recovered, onRecovered)));
  }

  beginWal(): void {
    const { listener, environment, passed } = this.#context;
    const kept = this.#durable;
    if (kept === undefined || !passed(this.#recovery?.guard?.begin(kept) ?? kept.begin())) return;
    if (this.#recovery?.guard?.hasOverriddenRefusal === true) listener.onRefusalOverridden?.();
    environment.probes.onWalBegun?.(kept);
    const { recoveredVersion: from, writtenVersion: to, versions } = kept.store;
    // Even a new cluster's first WAL begins under version 1. A switch that the members agreed on is not a migration.
    if (from !== undefined && from < to && versions.pinned < to) listener.onMigrated?.({ from, to });
    this.#witness.report();
  }

  /** `Left`: why the node cannot start. */
  startClock(): E.Either<Problem, LoopTime> {
    return this.#clock?.start() ?? E.right(this.#context.environment.machine.timeAt(0));
  }

  /** Call it after each step. */
  stepped(): void {
    this.#clock?.stepped();
  }

  close(): void {
    this.#witness.stop();
    this.#durable?.close();
    this.#recovery?.guard?.close();
  }

  #recovered(start: NodeStart<T>, storage: NodeStorage<T>, recovered: Recovered<T>, next: OnRecovered<T>): void {
    const { environment, passed, cannotStart, isStopped } = this.#context;
    const { machine, probes, shortStart } = environment;
    probes.onRecovered?.(recovered);
    if (!passed(recovered.kept)) return;
    const kept = recovered.kept.right;
    const { store, gate, recoveredClock } = kept;
    const missingCode = this.#missingCode(recovered.state);
    const mayJoin = store.birth === null && (start.hasLostState || start.autoJoins === true);
    if (missingCode !== undefined && !mayJoin && !passed(E.left(missingCode))) return;
    const { disk, directory } = storage.parts;
    this.#durable = kept;
    // A directory with data stays unchanged for now, because the peers may turn out to be another cluster.
    if (store.birth === null && restoredFrom(store) === undefined && !passed(kept.begin())) return;
    if (shortStart === undefined) {
      const problem = this.#storageProblem(start, storage, store.birth);
      if (problem !== undefined) cannotStart(problem);
      const holdCount = () => gate.holdCount;
      const { life } = store;
      this.#clock = new DurableClock({ machine, disk, directory, life, recovered: recoveredClock, gate, holdCount });
    } else {
      if (store.birth === null && shortStart.guardedAs !== undefined) store.take(shortStart.guardedAs);
      this.beginWal();
    }
    if (isStopped()) return;
    const wasJoining = start.autoJoins === true && store.birth === null && isMarkedJoining(storage.parts);
    next(
      { ...start, hasLostState: start.hasLostState || wasJoining, obstacleToFounding: missingCode },
      recovered.state,
    );
  }

  /**
   * Why the service's code does not fit `state`. A node that has no vote yet is somewhere between the start of the log
   * and the cluster's present data, and needs no code to catch up.
   */
  #missingCode(state: T['state'] | undefined): string | undefined {
    const { definition, me } = this.#context;
    const view = state === undefined ? undefined : definition.versions?.switchover?.service?.inState(state);
    if (view === undefined) return undefined;
    const known = definition.health?.state?.(state).incarnations;
    const votes = known?.voters.some(({ address, life }) => address === me && life === known.life) ?? true;
    return votes ? view.problem() : undefined;
  }

  #storageProblem(start: NodeStart<T>, storage: NodeStorage<T>, birth: BootstrapRecord | null): Problem | undefined {
    const { cluster, me } = this.#context;
    const joins = start.joins || start.autoJoins === true;
    if (birth !== null || joins || !isNewAmong(cluster.nodes, me)) return storage.writeProblem?.();
    return 'it is not one of the initial nodes, and has no state. Start it with --join, and then run ironkeel member add unless it is already a member';
  }

  /** The host has resumed the old state and may have clients, so the new incarnation needs a new process. */
  #rolledBack({ mark, witness }: RollbackEvidence): void {
    const damage = this.#recovery?.guard?.rolledBack(mark, this.#nameOf(witness));
    if (damage === undefined) return;
    const { listener, diskFailed, stop } = this.#context;
    const { onStorageRolledBack } = listener;
    if (onStorageRolledBack === undefined) diskFailed({ message: damage.finding });
    else {
      stop('its storage was rolled back');
      onStorageRolledBack(damage.finding);
    }
  }

  #nameOf(peer: EndPoint): string {
    return this.#context.cluster.nodes.find(({ address }) => address === peer)?.id ?? peer;
  }
}
