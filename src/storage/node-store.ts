/**
 * What a node keeps on disk so that it can come back: who it is, the state in which it began, and each step since, as
 * in a journal (docs/adr/0014-a-node-comes-back-by-its-records.md). A node that starts again runs its protocol through
 * those steps.
 */
import { join } from 'node:path';
import type { Birth, Term } from '../birth/messages.js';
import type { WalPosition } from '../birth/witness.js';
import type { Disk } from '../host/disk.js';
import { refusalWords } from '../host/folder.js';
import { type JournalHeader, JournalWriteError, type JournalWriter } from '../host/journal/index.js';
import type { StepRecord } from '../host/step/step-io.js';
import type { HostTypes } from '../refinement/system-types.js';
import { reverted, versionField, writtenVersion } from '../refinement/versions.js';
import { E } from '../spec/prelude.js';
import {
  type Identity,
  openIdentity,
  type StoredVersions,
  versionsIn,
  withVersions,
  writeIdentity,
} from './identity.js';
import type { StoredClock } from './node-clock.js';
import {
  type FollowedParts,
  headerIn,
  isBefore,
  noPosition,
  type Place,
  pinProblem,
  placeOfFile,
  recoveredFrom,
  type StateHead,
  stateFile,
} from './node-records.js';
import type { Replay } from './replay.js';
import { SnapshotWriter, writeSnapshot } from './snapshot.js';
import { isStateDue, recordBytesDefault } from './state-due.js';
import type { StorageProblem } from './storage-problem.js';

/** What a store is made of. */
export interface StoreParts<T extends HostTypes> extends FollowedParts<T> {
  /** What decides what is executed. */
  readonly terms: readonly Term[];
  /** Draws a life. */
  readonly draw: () => number;
  /** Milliseconds since some moment, the same for all processes of this node: since 1970. */
  readonly wallMs: () => number;
  /** Calls back after pending IO was taken in. */
  readonly soon: (callback: () => void) => void;
  /**
   * Bytes of records after which a small state is written, so that a node need not run through all that it ever did.
   */
  readonly recordBytesMax?: number;
}

/** The folder of one node. Errors of the disk are thrown as `JournalWriteError`. */
export class NodeStore<T extends HostTypes> {
  readonly #parts: StoreParts<T>;
  readonly #disk: Disk;
  #identity: Identity;
  /** The last clock reading in the records. */
  #lastMs = 0;
  /** Whether a state is being written. */
  #isWriting = false;
  /** The node takes no further step. */
  #isOver = false;
  readonly #recordBytesMax: number;
  /** Of the last state that was written between steps: its size, and the node's clock then. */
  #stateBytes = 0;
  #stateAtMs = 0;
  #recoveredVersion: number | undefined;
  #recovered = noPosition;

  /** Reads and checks nothing; `open` does that for a directory that may exist. */
  constructor(parts: StoreParts<T>, identity: Identity) {
    this.#parts = parts;
    this.#disk = parts.disk;
    this.#identity = identity;
    this.#recordBytesMax = parts.recordBytesMax ?? recordBytesDefault;
  }

  /**
   * Opens the folder of its owner, or makes it, with the life that `draw` gives. `Left`: one sentence without its first
   * words. Nothing is overwritten that is another's.
   */
  static open<T extends HostTypes>(parts: StoreParts<T>): E.Either<string, NodeStore<T>> {
    const { disk, directory, owner, terms, draw, wallMs } = parts;
    try {
      const identity = openIdentity(disk, directory, owner, terms, () => ({ life: draw(), clockSinceMs: wallMs() }));
      if (E.isLeft(identity)) return identity;
      const problem = pinProblem(parts, identity.right);
      return problem === undefined ? E.right(new NodeStore(parts, identity.right)) : E.left(problem);
    } catch (error) {
      if (error instanceof JournalWriteError) return E.left(error.message);
      return E.left(`its data directory ${directory} cannot be used: ${refusalWords(error)}`);
    }
  }

  get identity(): Identity {
    return this.#identity;
  }

  /** Where the WAL that `recover` read ends. */
  get recovered(): WalPosition {
    return this.#recovered;
  }

  get life(): number {
    return this.#identity.life;
  }

  get birth(): Birth | null {
    return this.#identity.birth;
  }

  /** What all members must have alike: what its cluster's file says, and the snapshots from which it began. */
  get terms(): readonly Term[] {
    return this.#identity.terms;
  }

  /** What the WAL and the identity say about the node's clock, for `resumeClock`. */
  get clock(): Pick<StoredClock, 'lastMs' | 'createdAtMs'> {
    return { lastMs: this.#lastMs, createdAtMs: this.#identity.clockSinceMs };
  }

  /** The node takes part: on the disk when this returns. */
  take(birth: Birth): void {
    this.#writeIdentity({ ...this.#identity, birth });
  }

  get versions(): StoredVersions {
    return versionsIn(this.#identity);
  }

  /** Stores higher protocol versions: on the disk when this returns. */
  raiseVersions(versions: StoredVersions): void {
    this.#writeIdentity(withVersions(this.#identity, versions));
  }

  /** The protocol version under which files are written now. */
  get writtenVersion(): number {
    return writtenVersion(this.#parts.definition, this.versions.pinned);
  }

  /** The protocol version of the files that `recover` read; `undefined` if there were none. */
  get recoveredVersion(): number | undefined {
    return this.#recoveredVersion;
  }

  #writeIdentity(identity: Identity): void {
    writeIdentity(this.#disk, this.#parts.directory, identity);
    this.#identity = identity;
  }

  /**
   * What its last records say of the cluster in which their steps were taken; `undefined` where there are none. `Left`:
   * one sentence.
   */
  recordsHeader(): E.Either<StorageProblem, JournalHeader | undefined> {
    return headerIn(this.#parts, this.#identity);
  }

  /**
   * What the node was when it ended; `undefined` where it never took a step. `replay`: the rules and constants
   * under which its last records were written. `Left`: one sentence.
   */
  recover(replay: Replay): E.Either<StorageProblem, T['state'] | undefined> {
    const recovered = recoveredFrom(this.#parts, this.#identity, replay);
    if (E.isLeft(recovered)) return recovered;
    this.#lastMs = recovered.right.lastMs;
    this.#recoveredVersion = recovered.right.version;
    this.#recovered = recovered.right.position;
    return E.right(recovered.right.state);
  }

  /** The node goes on from `state`: on the disk when this returns, and what came before it gone. */
  begin(writer: JournalWriter<T['action']>, state: T['state']): void {
    if (writer.incarnation > 1) this.beginIn(writer, state);
  }

  /** As `begin`, where the node's first state is another than its protocol's; before its first step. */
  beginIn(writer: JournalWriter<T['action']>, state: T['state']): void {
    const place = { incarnation: writer.incarnation, file: 1 };
    try {
      this.#writeNow(place, state);
    } catch (error) {
      const path = join(this.#parts.directory, stateFile(place));
      throw new JournalWriteError(`${path} cannot be written: ${refusalWords(error)}`);
    }
  }

  /**
   * A step was appended. Where many were since the last state, writes `state`, the one after it, between the next
   * steps. Where that fails `onNotWritten` hears of it. Throws a `JournalWriteError`.
   */
  kept(
    { step, events }: StepRecord<T['action']>,
    writer: JournalWriter<T['action']>,
    state: () => T['state'] | undefined,
    onNotWritten: (error: unknown) => void,
  ): void {
    for (const event of events) if (event.tag === 'clock') this.#lastMs = event.timeMs;
    const since = {
      stateBytes: this.#stateBytes,
      recordBytes: writer.fileBytes,
      passedMs: this.#lastMs - this.#stateAtMs,
    };
    if (this.#isWriting || !isStateDue(since, this.#recordBytesMax)) return;
    const now = state();
    if (now === undefined) return;
    const place = { incarnation: writer.incarnation, file: writer.turnPage(step) };
    this.#isWriting = true;
    this.#stateAtMs = this.#lastMs;
    this.#write(place, now, (error) => {
      // Where it failed, the records are all there: it is tried again later.
      this.#isWriting = false;
      if (error !== undefined) onNotWritten(error);
    });
  }

  /**
   * The node was stopped cleanly after step `step`, in `state`: on the disk when this returns, so that whoever starts
   * it need not follow its steps, such as another build. Throws the system's error.
   */
  rest(writer: JournalWriter<T['action']>, step: number, state: T['state']): void {
    this.#isOver = true;
    this.#writeNow({ incarnation: writer.incarnation, file: writer.turnPage(step) }, state);
  }

  #writeNow(place: Place, state: T['state']): void {
    const path = join(this.#parts.directory, stateFile(place));
    writeSnapshot(this.#disk, path, this.#stateHead(place), this.#stripped(state));
    this.#forgetBefore(place);
  }

  /** Writes a state piece by piece, and then forgets what came before it. */
  #write(place: Place, state: T['state'], done: (error: unknown) => void): void {
    const path = join(this.#parts.directory, stateFile(place));
    let snapshot: SnapshotWriter | undefined;
    const goOn = (): void => {
      if (this.#isOver) return;
      try {
        snapshot ??= new SnapshotWriter(this.#disk, path, this.#stateHead(place), this.#stripped(state));
        if (snapshot.write()) this.#parts.soon(goOn);
        else snapshot.finish((error) => this.#written(place, error, done));
        this.#stateBytes = snapshot.bytes;
      } catch (error) {
        snapshot?.abandon();
        done(error);
      }
    };
    goOn();
  }

  #written(place: Place, error: unknown, done: (error: unknown) => void): void {
    if (this.#isOver) return;
    try {
      if (error === undefined) this.#forgetBefore(place);
      done(error);
    } catch (thrown) {
      done(thrown);
    }
  }

  #forgetBefore(place: Place): void {
    const { directory } = this.#parts;
    this.#disk.syncFolder(directory);
    for (const name of this.#disk.names(directory)) {
      const of = placeOfFile(name);
      const isOld = of !== undefined && isBefore(of, place);
      if (isOld || (name.startsWith('state.') && name.endsWith('.draft'))) this.#disk.remove(join(directory, name));
    }
  }

  #stateHead(place: Place): StateHead {
    return {
      nowMs: this.#lastMs,
      version: this.#parts.definition.stateVersion,
      life: this.life,
      name: stateFile(place),
      ...versionField(this.writtenVersion),
    };
  }

  #stripped(state: T['state']): unknown {
    const { definition, constants } = this.#parts;
    return reverted(definition, constants, definition.refinement.trace.strip(state), this.writtenVersion);
  }
}
