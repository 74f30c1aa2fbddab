/** A node whose steps are kept: each stands on the disk before anything of it leaves. */
import { refusalWords } from '../host/folder.js';
import { type JournalIdentity, JournalWriteError, JournalWriter } from '../host/journal/index.js';
import { nextIncarnation } from '../host/journal/writer.js';
import type { StepRecord } from '../host/step/step-io.js';
import { actionText } from '../refinement/host/action-text.js';
import type { HostTypes } from '../refinement/system-types.js';
import { versionField } from '../refinement/versions.js';
import { E } from '../spec/prelude.js';
import type { Identity } from './identity.js';
import type { StoredClock } from './node-clock.js';
import { NodeStore, type StoreParts } from './node-store.js';
import type { Replay } from './replay.js';
import { stepDigests } from './state-digests.js';
import type { StorageProblem } from './storage-problem.js';
import { SyncGate, type Syncing } from './sync-gate.js';

/** Who has the protocol's state while the node runs. */
export interface StateKeeper<S> {
  /** The node comes back in `state`. */
  resume(state: S): void;
  /** The state after the last step; `undefined` where nobody keeps it. */
  readonly state: S | undefined;
}

/** What it is made of besides its store. */
export interface KeptParts<T extends HostTypes> extends StoreParts<T> {
  readonly keeper: StateKeeper<T['state']>;
  readonly identity: Omit<JournalIdentity, 'incarnation'>;
  /** The user's part of the state after the last step. With it, each step in the WAL gets a digest. */
  readonly userState?: (() => unknown) | undefined;
  /** Calls back when the step that runs now has ended. */
  readonly afterStep: (callback: () => void) => void;
  /** Whether the process waits for a quick disk, and does nothing beside it. */
  readonly waits: boolean;
  /** Steps that may wait for the disk, and bytes of them that are not even handed to it. */
  readonly heldMax?: number;
  readonly heldBytesMax?: number;
  /** As of `JournalWriterOptions`. */
  readonly preallocatedBytes?: number;
  /** Called once, where the disk fails: nothing that is not on it leaves any more. */
  readonly onFailure: (error: Error) => void;
  /** The steps up to `step` are durable, and their packets have not left yet. It may throw a `JournalWriteError`. */
  readonly onDurable?: (step: number) => void;
  /** A state could not be written, and why. Nothing is lost: the records say the same, and grow until one can be. */
  readonly onStateNotWritten: (message: string) => void;
}

/** One life of a process. */
export class KeptNode<T extends HostTypes> {
  readonly store: NodeStore<T>;
  /** Holds back what is not on the disk yet. */
  readonly gate: SyncGate;
  /** Whether it goes on from a state, and not from the protocol's first. */
  readonly cameBack: boolean;
  /** What recovery found out about the node's clock. */
  readonly recoveredClock: Omit<StoredClock, 'anchor'>;
  readonly #parts: KeptParts<T>;
  /** The state from which the records of this process go on, until they are begun. */
  #first: T['state'] | undefined;
  #records: JournalWriter<T['action']> | undefined;
  #lastStep = 0;
  #digestOf = stepDigests(undefined);

  private constructor(parts: KeptParts<T>, store: NodeStore<T>, recovered: T['state'] | undefined) {
    this.store = store;
    this.cameBack = recovered !== undefined;
    const mayLeap = recovered !== undefined && parts.definition.toleratesClockLeap?.(recovered) === true;
    this.recoveredClock = { ...store.clock, mayLeap };
    const { afterStep, wallMs: nowMs, waits, heldMax, onFailure } = parts;
    const syncing: Syncing = { sync: (done, waiting) => this.#sync(done, waiting) };
    this.gate = new SyncGate(syncing, { afterStep, nowMs, waits, heldMax }, onFailure);
    this.#parts = parts;
    this.#first = recovered;
    if (recovered !== undefined) this.#digestFrom(recovered);
  }

  /**
   * Lets the node resume what `store` holds, and writes nothing. `replay`: as in `NodeStore.recover`. Nobody else may
   * write there. `Left`: one sentence without its first words.
   */
  static resume<T extends HostTypes>(
    store: NodeStore<T>,
    parts: KeptParts<T>,
    replay: Replay,
  ): E.Either<StorageProblem, KeptNode<T>> {
    const recovered = store.recover(replay);
    if (E.isLeft(recovered)) return recovered;
    if (recovered.right !== undefined) parts.keeper.resume(recovered.right);
    return E.right(new KeptNode(parts, store, recovered.right));
  }

  /**
   * Durably writes the first WAL file and checkpoint of the incarnation `identity`, in a directory that has none.
   * Throws a `JournalWriteError`.
   */
  static seed<T extends HostTypes>(parts: KeptParts<T>, identity: Identity, state: T['state']): void {
    const node = new KeptNode(parts, new NodeStore(parts, identity), undefined);
    const begun = node.begin();
    if (E.isLeft(begun)) throw new JournalWriteError(begun.left);
    node.beginIn(state);
    node.end('the incarnation was created');
  }

  /**
   * Begins the records of this process, unless they are begun, and forgets the earlier ones: before the node takes a
   * birth or a step. `Left`: one sentence without its first words, and nothing is lost.
   */
  begin(): E.Either<string, KeptNode<T>> {
    if (this.#records !== undefined) return E.right(this);
    const { disk, directory, definition, constants, me, heldBytesMax, preallocatedBytes } = this.#parts;
    const fileBytesMax = Number.MAX_SAFE_INTEGER; // A new file begins whenever a state is written.
    try {
      const limits = { fileBytesMax, heldBytesMax, preallocatedBytes };
      const identity = {
        ...this.#parts.identity,
        life: this.store.life,
        ...versionField(this.store.writtenVersion),
        ...(this.#parts.userState && { hasStateDigests: true }),
      };
      const writer = new JournalWriter({ disk, directory, identity, actionText, ...limits, durable: true });
      this.store.begin(writer, this.#first ?? definition.refinement.protocol.init(constants, me));
      this.#records = writer;
      this.#first = undefined;
      return E.right(this);
    } catch (error) {
      if (error instanceof JournalWriteError) return E.left(error.message);
      throw error;
    }
  }

  /** How often a process has begun to write this WAL, counting this one, even before `begin`. */
  get start(): number {
    const { disk, directory, identity } = this.#parts;
    return this.#records?.incarnation ?? nextIncarnation(disk, directory, identity.node);
  }

  #sync(done: (error: Error | undefined) => void, waits: boolean): void {
    // Steps that are appended while the disk works may miss this sync.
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

  /** The node takes part in another life, and begins in `state`: on the disk when this returns. */
  beginIn(state: T['state']): void {
    this.store.beginIn(this.#writer, state);
    this.#digestFrom(state);
  }

  #digestFrom(state: T['state']): void {
    const { definition, userState } = this.#parts;
    if (userState !== undefined) this.#digestOf = stepDigests(definition.userCode?.stateOf?.(state));
  }

  /** Writes a step that passed. What it sends is to be handed to `gate`. Throws a `JournalWriteError`. */
  keep(record: StepRecord<T['action']>): void {
    const state = this.#parts.userState?.();
    this.#writer.append(state === undefined ? record : { ...record, stateDigest: this.#digestOf(state) }, false);
    this.#lastStep = record.step;
    this.store.kept(record, this.#writer, () => this.#parts.keeper.state, this.#notWritten);
  }

  /** The node takes no further step: writes the state in which it ended. */
  rest(): void {
    const { state } = this.#parts.keeper;
    try {
      if (state !== undefined && this.#lastStep > 0) this.store.rest(this.#writer, this.#lastStep, state);
    } catch (error) {
      this.#notWritten(error);
    }
  }

  /** Lets nothing out any more, and ends the records; where that fails, a later reader misses the reason alone. */
  end(why: string): void {
    this.gate.close();
    this.#records?.end(why);
  }

  readonly #notWritten = (error: unknown): void => this.#parts.onStateNotWritten(refusalWords(error));
}
