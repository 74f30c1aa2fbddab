/** A node whose steps are kept: each stands on the disk before anything of it leaves. */
import { refusalWords } from '../host/folder.js';
import { type JournalIdentity, JournalWriteError, JournalWriter } from '../host/journal/index.js';
import type { StepRecord } from '../host/step/step-io.js';
import { actionText } from '../refinement/host/action-text.js';
import type { HostTypes } from '../refinement/system-types.js';
import { E } from '../spec/prelude.js';
import type { NodeStore, StoreParts } from './node-store.js';
import { SyncGate } from './sync-gate.js';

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
  readonly #parts: KeptParts<T>;
  readonly #writer: JournalWriter<T['action']>;
  #lastStep = 0;

  private constructor(parts: KeptParts<T>, store: NodeStore<T>, writer: JournalWriter<T['action']>, cameBack: boolean) {
    this.store = store;
    this.cameBack = cameBack;
    const { afterStep, wallMs: nowMs, waits, heldMax, onFailure } = parts;
    this.gate = new SyncGate(writer, { afterStep, nowMs, waits, heldMax }, onFailure);
    this.#parts = parts;
    this.#writer = writer;
  }

  /**
   * Lets the node resume what `store` holds, and begins the records of this process. `then`: as in `NodeStore.recover`.
   * Nobody else may write there. `Left`: one sentence without its first words.
   */
  static begin<T extends HostTypes>(
    store: NodeStore<T>,
    parts: KeptParts<T>,
    then: T['constants'],
  ): E.Either<string, KeptNode<T>> {
    const { disk, directory, definition, constants, me, keeper, heldBytesMax, preallocatedBytes } = parts;
    const recovered = store.recover(then);
    if (E.isLeft(recovered)) return recovered;
    if (recovered.right !== undefined) keeper.resume(recovered.right);
    const fileBytesMax = Number.MAX_SAFE_INTEGER; // A new file begins whenever a state is written.
    try {
      const limits = { fileBytesMax, heldBytesMax, preallocatedBytes };
      const identity = { ...parts.identity, life: store.life };
      const writer = new JournalWriter({ disk, directory, identity, actionText, ...limits, durable: true });
      store.begin(writer, recovered.right ?? definition.refinement.protocol.init(constants, me));
      return E.right(new KeptNode(parts, store, writer, recovered.right !== undefined));
    } catch (error) {
      if (error instanceof JournalWriteError) return E.left(error.message);
      throw error;
    }
  }

  /** The node takes part in another life, and begins in `state`: on the disk when this returns. */
  beginIn(state: T['state']): void {
    this.store.beginIn(this.#writer, state);
  }

  /** Writes a step that passed. What it sends is to be handed to `gate`. Throws a `JournalWriteError`. */
  keep(record: StepRecord<T['action']>): void {
    this.#writer.append(record, false);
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
    this.#writer.end(why);
  }

  readonly #notWritten = (error: unknown): void => this.#parts.onStateNotWritten(refusalWords(error));
}
