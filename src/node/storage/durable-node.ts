/**
 * A durable node: each step is synced to the WAL before its packets are sent. The exception is a reply that the host
 * marks as `settled`, because it stays true even if this node loses the step in a crash.
 */

import { refusalWords } from '../../host/directories.js';
import { type JournalIdentity, JournalWriteError, JournalWriter } from '../../host/journal/index.js';
import { nextIncarnation } from '../../host/journal/writer.js';
import type { StepRecord } from '../../host/step/step-io.js';
import { type Problem, problemText, thrownProblem } from '../../platform/problem.js';
import { actionText } from '../../refinement/host/action-text.js';
import { type StoredMonitor, toAdopt, unstarted } from '../../refinement/monitor/history.js';
import type { HostTypes } from '../../refinement/system-types.js';
import { versionField } from '../../refinement/versions.js';
import { E } from '../../spec/prelude.js';
import { GroupCommit, type Syncing } from './group-commit.js';
import type { Identity } from './identity.js';
import type { StoredClock } from './node-clock.js';
import { NodeStore, type StoreParts } from './node-store.js';
import { restoredFrom } from './origin.js';
import type { Replay } from './replay.js';
import { stepDigests } from './state-digests.js';
import type { StorageProblem } from './storage-problem.js';

/** The steps that may wait in memory for the next WAL file. */
const rotationBytesMax = 4 * 2 ** 20;

/** Holds the protocol state while the node runs. */
export interface StateKeeper<S> {
  /** Resumes from the recovered `state`. */
  resume(state: S): void;
  /** The state after the last step, or `undefined` if it is not tracked. */
  readonly state: S | undefined;
}

/** The dependencies of a durable node. */
export interface DurableParts<T extends HostTypes> extends StoreParts<T> {
  readonly keeper: StateKeeper<T['state']>;
  readonly identity: Omit<JournalIdentity, 'incarnation'>;
  /** The user's part of the state after the last step. With it, each step in the WAL gets a digest. */
  readonly userState?: (() => unknown) | undefined;
  /** Whether a user's steps follow the rule of reloaded.ts without a protocol version. The WAL's header says so. */
  readonly hasUnversionedSteps?: boolean;
  /** Calls back after the current step. */
  readonly afterStep: (callback: () => void) => void;
  /** Whether to sync on the main thread while the disk is fast. */
  readonly waits: boolean;
  /** See `GateTime`. */
  readonly busyMs?: () => number;
  /** The limit on steps awaiting a sync. `heldBytesMax` limits the WAL bytes buffered before a write. */
  readonly heldMax?: number;
  readonly heldBytesMax?: number;
  /** See `JournalWriterOptions`. */
  readonly preallocatedBytes?: number;
  /** Called once if the disk fails. The packets that wait for a sync are never sent. */
  readonly onFailure: (error: Error) => void;
  /** Called when the steps up to `step` are durable, before their packets are sent. May throw `JournalWriteError`. */
  readonly onDurable?: (step: number) => void;
  /** Reports a failed checkpoint. No data is lost, but the WAL grows until a checkpoint succeeds. */
  readonly onStateNotWritten: (message: string) => void;
}

/** A node's durable storage, from the start of a process to its exit. */
export class DurableNode<T extends HostTypes> {
  readonly store: NodeStore<T>;
  /** Holds back packets until their steps are durable. */
  readonly gate: GroupCommit;
  /** Whether the node resumes from a recovered state instead of the protocol's initial state. */
  readonly cameBack: boolean;
  /** What recovery found out about the node's clock. */
  readonly recoveredClock: Omit<StoredClock, 'anchor'>;
  readonly #parts: DurableParts<T>;
  /** The recovered state, held until `begin` has made it durable. */
  #first: T['state'] | undefined;
  #records: JournalWriter<T['action']> | undefined;
  #lastStep = 0;
  #digestOf = stepDigests(undefined);

  private constructor(parts: DurableParts<T>, store: NodeStore<T>, recovered: T['state'] | undefined) {
    this.store = store;
    this.cameBack = recovered !== undefined;
    const mayLeap = recovered !== undefined && parts.definition.toleratesClockLeap?.(recovered) === true;
    this.recoveredClock = { ...store.clock, mayLeap };
    const { afterStep, wallMs: nowMs, waits, heldMax, busyMs, onFailure } = parts;
    const syncing: Syncing = { sync: (done, waiting) => this.#sync(done, waiting) };
    this.gate = new GroupCommit(syncing, { afterStep, nowMs, waits, heldMax, busyMs }, onFailure);
    this.#parts = parts;
    this.#first = recovered;
    if (recovered !== undefined) this.#digestFrom(recovered);
  }

  /**
   * Recovers the state from `store`, without writing. No other process may write to the directory. For `replay`, see
   * `NodeStore.recover`.
   */
  static resume<T extends HostTypes>(
    store: NodeStore<T>,
    parts: DurableParts<T>,
    replay: Replay,
  ): E.Either<StorageProblem, DurableNode<T>> {
    const recovered = store.recover(replay);
    if (E.isLeft(recovered)) return recovered;
    if (recovered.right !== undefined) parts.keeper.resume(recovered.right);
    return E.right(new DurableNode(parts, store, recovered.right));
  }

  /**
   * Durably writes the first WAL file and checkpoint of the incarnation `identity`, in a directory that has none.
   * Throws a `JournalWriteError`.
   */
  static seed<T extends HostTypes>(parts: DurableParts<T>, identity: Identity, state: T['state']): void {
    const node = new DurableNode(parts, new NodeStore(parts, identity), undefined);
    const begun = node.begin();
    if (E.isLeft(begun)) throw new JournalWriteError(problemText(begun.left), { cause: begun.left });
    const link = parts.monitor?.link;
    const { life } = identity;
    const isRestored = restoredFrom(identity) !== undefined;
    node.beginIn(state, link && (isRestored ? toAdopt('restored', life) : unstarted(link, life)));
    node.end('the incarnation was created');
  }

  /**
   * Opens this process's WAL, after the recovered one or after a new checkpoint. Idempotent. Call it before the
   * node stores a bootstrap record or takes a step. A `Left` is the rest of an error sentence; no data is lost.
   */
  begin(): E.Either<Problem, DurableNode<T>> {
    if (this.#records !== undefined) return E.right(this);
    const { disk, directory, definition, constants, me, heldBytesMax, preallocatedBytes } = this.#parts;
    const fileBytesMax = Number.MAX_SAFE_INTEGER; // The WAL rotates at each checkpoint, not by size.
    try {
      const limits = { fileBytesMax, heldBytesMax, preallocatedBytes };
      const own = {
        ...this.#parts.identity,
        life: this.store.life,
        ...versionField(this.store.writtenVersion),
        ...(this.#parts.userState && { hasStateDigests: true }),
        reloads: true,
      };
      // With `--check off`, this is the node's only chance to write a checkpoint.
      const continues = this.#parts.keeper.state !== undefined && this.store.inherit(own);
      const identity = continues ? { ...own, followsStep: this.store.recovered.step } : own;
      const needsReloads = this.#parts.hasUnversionedSteps === true;
      const wal = { ...limits, durable: true, abridgesSends: true, needsReloads };
      const writer = new JournalWriter({ disk, directory, identity, actionText, ...wal });
      if (!continues) this.store.begin(writer, this.#first ?? definition.refinement.protocol.init(constants, me));
      this.#records = writer;
      this.#first = undefined;
      return E.right(this);
    } catch (error) {
      if (error instanceof JournalWriteError) return E.left(thrownProblem(error));
      throw error;
    }
  }

  /**
   * How many processes have written to this WAL, including the current process even before `begin`. Until then it lists
   * the directory, and may throw a `JournalWriteError`.
   */
  get start(): number {
    const { disk, directory, identity } = this.#parts;
    try {
      return this.#records?.incarnation ?? nextIncarnation(disk, directory, identity.node);
    } catch (error) {
      throw new JournalWriteError(`${directory} cannot be read: ${refusalWords(error)}`, { cause: error });
    }
  }

  #sync(done: (error: Error | undefined) => void, waits: boolean): void {
    // Read this first: steps that are appended during the sync may not be covered by it.
    const step = this.#lastStep;
    this.#writer.sync((error) => done(error ?? this.#reportDurable(step)), waits);
  }

  #reportDurable(step: number): Error | undefined {
    try {
      this.#parts.onDurable?.(step);
      return undefined;
    } catch (error) {
      if (error instanceof JournalWriteError) return error;
      throw error;
    }
  }

  get #writer(): JournalWriter<T['action']> {
    if (this.#records === undefined) throw new Error('the WAL has not been opened yet');
    return this.#records;
  }

  /** Durably stores `state` as the first state of a new incarnation. */
  beginIn(state: T['state'], monitor: StoredMonitor | undefined = this.#parts.monitor?.save()): void {
    this.store.beginIn(this.#writer, state, monitor);
    this.#digestFrom(state);
  }

  #digestFrom(state: T['state']): void {
    const { definition, userState } = this.#parts;
    if (userState !== undefined) this.#digestOf = stepDigests(definition.userCode?.stateOf?.(state));
  }

  /** Appends an accepted step to the WAL. The caller must pass its packets to `gate`. Throws a `JournalWriteError`. */
  keep(record: StepRecord<T['action']>): void {
    const state = this.#parts.userState?.();
    if (state === undefined && this.#parts.userState !== undefined) this.#digestOf = stepDigests(undefined);
    this.#writer.append(state === undefined ? record : { ...record, stateDigest: this.#digestOf(state) }, false);
    this.#lastStep = record.step;
    this.store.kept(record, this.#writer, () => this.#parts.keeper.state, this.#notWritten);
    if (this.isRotating && this.#writer.fileBytes > rotationBytesMax) this.gate.pause();
  }

  /** Whether the next WAL file is being prepared. `flush` would then wait for the disk. */
  get isRotating(): boolean {
    return this.#records?.isRotating === true;
  }

  /** Makes every step visible to readers of the WAL, without a sync. Throws a `JournalWriteError`. */
  flush(): void {
    this.#writer.flush();
  }

  /** Writes the final checkpoint. The node must take no further step. */
  rest(): void {
    const { state } = this.#parts.keeper;
    if (state === undefined) return;
    try {
      if (this.#lastStep > 0 || this.store.hasInherited) this.store.rest(this.#writer, this.#lastStep, state);
    } catch (error) {
      this.#notWritten(error);
    }
  }

  /** Like `rest`, after the monitor has refused a step. The checkpoint holds the state before that step. */
  restAfterRefusal(): void {
    try {
      if (this.#lastStep > 0 || this.store.hasInherited)
        this.store.restAfterRefusal(this.#writer, this.#lastStep, this.#parts.keeper.state);
    } catch (error) {
      this.#notWritten(error);
    }
  }

  /** Drops held packets, and ends the work in the background. Writes nothing. */
  close(): void {
    this.gate.close();
    this.store.close();
    this.#records?.suspend();
  }

  /** Drops held packets and closes the WAL. If the final write fails, only the reason `why` is lost. */
  end(why: string): void {
    this.close();
    this.#records?.end(why);
  }

  readonly #notWritten = (error: unknown): void => this.#parts.onStateNotWritten(refusalWords(error));
}
