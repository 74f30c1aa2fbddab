/**
 * A node's durable storage: its identity, a checkpoint, and a WAL of every step since
 * (docs/adr/0014-wal-recovery.md). On restart, the node replays those steps through its protocol.
 */

import { join } from 'node:path';
import { refusalWords } from '../../host/directories.js';
import { type Disk, isSystemError, syncFolderLater } from '../../host/disk.js';
import {
  type JournalHeader,
  type JournalIdentity,
  JournalWriteError,
  type JournalWriter,
} from '../../host/journal/index.js';
import type { StepRecord } from '../../host/step/step-io.js';
import { osProblem, type Problem, thrownProblem } from '../../platform/problem.js';
import type { ReplayRefusal, StoredMonitor } from '../../refinement/monitor/history.js';
import type { HostTypes } from '../../refinement/system-types.js';
import { reverted, versionField, writtenVersion } from '../../refinement/versions.js';
import { E } from '../../spec/prelude.js';
import type { BootstrapRecord, Term } from '../bootstrap/messages.js';
import type { WalPosition } from '../bootstrap/rollback-witness.js';
import {
  checkpointPace,
  estimatedCheckpointMs,
  isCheckpointDue,
  isVolumeTight,
  mayAwaitTransfer,
  recordBytesDefault,
  smallStateBytesMax,
} from './checkpoint-policy.js';
import {
  type Identity,
  openIdentity,
  type StoredVersions,
  versionsIn,
  withVersions,
  writeIdentity,
} from './identity.js';
import { makeDurable, mayContinue, sizesFrom } from './inherited-wal.js';
import type { StoredClock } from './node-clock.js';
import { currentReplay, type Replay } from './replay.js';
import { SnapshotWriter, writeSnapshot } from './state-file.js';
import type { StorageProblem } from './storage-problem.js';
import {
  allowsContinuedWal,
  type FollowedParts,
  headerIn,
  isBefore,
  type MonitoredHead,
  noPosition,
  type Place,
  pinProblem,
  placeOfFile,
  type ReplayedWal,
  recoveredFrom,
  stateFile,
  withoutTransfers,
} from './wal-recovery.js';

/** The dependencies of a store. */
export interface StoreParts<T extends HostTypes> extends FollowedParts<T> {
  /** The cluster-wide settings. */
  readonly terms: readonly Term[];
  /** Generates an incarnation ID. */
  readonly draw: () => number;
  /** Unix time in milliseconds, which is comparable across restarts. */
  readonly wallMs: () => number;
  /** The CPU time of this process. Without it, only the size of the WAL makes a checkpoint due. */
  readonly cpuMs?: () => number;
  /** Calls back after pending I/O has been handled. */
  readonly soon: (callback: () => void) => void;
  /** The WAL size that triggers a checkpoint of a small state. It bounds the replay at the next start. */
  readonly recordBytesMax?: number;
  /** The memory quota in a state. With one, the files stay within a multiple of it. */
  readonly quotaOf?: (state: T['state']) => number | undefined;
  /** The space on the volume that the checkpoints and the WAL can take. */
  readonly roomBytes?: () => number | undefined;
}

/** The quota is read again whenever the WAL has grown by this much. */
const quotaPeriodBytes = 2 ** 20;

/** After a refusal, a node replays its files only if its last checkpoint is this small, since that copies the state. */
const replayedBytesMax = 64 * 2 ** 20;

/** A node's data directory. Failed writes throw a `JournalWriteError`, unless a method says otherwise. */
export class NodeStore<T extends HostTypes> {
  readonly #parts: StoreParts<T>;
  readonly #disk: Disk;
  #identity: Identity;
  /** The last clock reading in the WAL. */
  #lastMs = 0;
  /** Whether a checkpoint is in progress. */
  #isWriting = false;
  #isRequested = false;
  /** Set at shutdown, to cancel a background checkpoint. */
  #isOver = false;
  readonly #recordBytesMax: number;
  readonly #cpuMs: () => number;
  /** The size and the CPU time of the last checkpoint. */
  #stateBytes = 0;
  #checkpointMs = 0;
  /** The CPU time of the steps that a restart would replay, and that of the process when the current step began. */
  #workMs = 0;
  #stepAtMs = 0;
  #recoveryMs = 0;
  #quotaBytes: number | undefined;
  #quotaPeriod = 0;
  #recoveredVersion: number | undefined;
  #recovered = noPosition;
  #recoveredWal: ReplayedWal | undefined;
  /** The WAL bytes that earlier processes wrote since the last checkpoint. */
  #inheritedBytes = 0;
  #recoveredMonitor: StoredMonitor | undefined;
  #replayRefusals: readonly ReplayRefusal[] = [];

  /** Reads and checks nothing; `open` does that for a directory that may exist. */
  constructor(parts: StoreParts<T>, identity: Identity) {
    this.#parts = parts;
    this.#disk = parts.disk;
    this.#identity = identity;
    this.#recordBytesMax = parts.recordBytesMax ?? recordBytesDefault;
    this.#cpuMs = parts.cpuMs ?? (() => 0);
  }

  /**
   * Opens the data directory, or creates it with a new incarnation ID. Never overwrites another owner's files. A `Left`
   * is the rest of an error sentence.
   */
  static open<T extends HostTypes>(parts: StoreParts<T>): E.Either<Problem, NodeStore<T>> {
    const { disk, directory, owner, terms, draw, wallMs } = parts;
    try {
      const identity = openIdentity(disk, directory, owner, terms, () => ({ life: draw(), clockSinceMs: wallMs() }));
      if (E.isLeft(identity)) return identity;
      const problem = pinProblem(parts, identity.right);
      return problem === undefined ? E.right(new NodeStore(parts, identity.right)) : E.left(problem);
    } catch (error) {
      if (error instanceof JournalWriteError) return E.left(thrownProblem(error));
      return E.left(osProblem(error, `its data directory ${directory} cannot be used: ${refusalWords(error)}`));
    }
  }

  get identity(): Identity {
    return this.#identity;
  }

  /** The end of the WAL that `recover` read. */
  get recovered(): WalPosition {
    return this.#recovered;
  }

  /** The monitor at the end of the WAL that `recover` read, until the first step of this process. */
  get recoveredMonitor(): StoredMonitor | undefined {
    return this.#recoveredMonitor;
  }

  /** The steps that the monitor refused in the WAL that `recover` read. */
  get replayRefusals(): readonly ReplayRefusal[] {
    return this.#replayRefusals;
  }

  get life(): number {
    return this.#identity.life;
  }

  get birth(): BootstrapRecord | null {
    return this.#identity.birth;
  }

  /** The cluster-wide settings, including the snapshot digest if the node was restored. */
  get terms(): readonly Term[] {
    return this.#identity.terms;
  }

  /** What the WAL and the identity say about the node's clock, for `resumeClock`. */
  get clock(): Pick<StoredClock, 'lastMs' | 'createdAtMs'> {
    return { lastMs: this.#lastMs, createdAtMs: this.#identity.clockSinceMs };
  }

  /** Durably stores the bootstrap record. */
  take(birth: BootstrapRecord): void {
    this.#writeIdentity({ ...this.#identity, birth });
  }

  get versions(): StoredVersions {
    return versionsIn(this.#identity);
  }

  /** Durably stores higher protocol versions. */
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

  /** The header of the WAL to replay, or `undefined` if there is no WAL yet. */
  recordsHeader(): E.Either<StorageProblem, JournalHeader | undefined> {
    return headerIn(this.#parts, this.#identity);
  }

  /**
   * Recovers the node's last state, or `undefined` if it has none. `replay` holds the rules and constants under which
   * the WAL was written.
   */
  recover(replay: Replay): E.Either<StorageProblem, T['state'] | undefined> {
    const startMs = this.#cpuMs();
    const recovered = recoveredFrom(this.#parts, this.#identity, replay);
    this.#recoveryMs = this.#cpuMs() - startMs;
    if (E.isLeft(recovered)) return recovered;
    this.#lastMs = recovered.right.lastMs;
    this.#recoveredVersion = recovered.right.version;
    this.#recovered = recovered.right.position;
    this.#recoveredWal = recovered.right.wal;
    this.#recoveredMonitor = recovered.right.monitor;
    this.#replayRefusals = recovered.right.refusals ?? [];
    return E.right(recovered.right.state);
  }

  /**
   * Prepares the recovered files for a new WAL with `identity` that continues them. Returns `false` if the caller must
   * use `begin` instead. A small state gets a checkpoint, which is cheap and shortens the next replay.
   */
  inherit(identity: Omit<JournalIdentity, 'incarnation'>): boolean {
    const wal = this.#recoveredWal;
    if (wal === undefined || !allowsContinuedWal(this.#parts, this.#identity)) return false;
    try {
      if (!mayContinue(this.#parts, wal, identity)) return false;
      const { stateBytes, walBytes } = sizesFrom(this.#parts, wal.first);
      if (stateBytes + walBytes < this.#recordBytesMax) return false;
      // Otherwise each start of a node that keeps failing would add to the WAL, until no checkpoint fits.
      const roomBytes = this.#parts.roomBytes?.();
      if (isVolumeTight({ stateBytes, recordBytes: walBytes, checkpointMs: 0, workMs: 0, roomBytes })) return false;
      makeDurable(this.#parts, wal.last);
      this.#forgetBefore(wal.first);
      this.#stateBytes = stateBytes;
      this.#checkpointMs = estimatedCheckpointMs(stateBytes);
      this.#inheritedBytes = walBytes;
      // The next start would repeat the replay of this one.
      this.#workMs = this.#recoveryMs;
      // Until a checkpoint has the adopted state, every restart would adopt again.
      if (this.#recoveredMonitor !== undefined && this.#recoveredMonitor.digest === undefined) this.requestCheckpoint();
      return true;
    } catch (error) {
      // The disk may still have room for a checkpoint. If that fails too, it reports the error.
      if (isSystemError(error)) return false;
      throw error;
    }
  }

  /** Whether the WAL since the last checkpoint includes files of earlier processes. */
  get hasInherited(): boolean {
    return this.#inheritedBytes > 0;
  }

  /** After a restart, durably checkpoints `state` and deletes the older files. Does nothing on the first start. */
  begin(writer: JournalWriter<T['action']>, state: T['state']): void {
    if (writer.incarnation > 1) this.beginIn(writer, state, this.#recoveredMonitor);
  }

  /** Like `begin`, but always checkpoints. Call it before the first step if `state` is not the initial state. */
  beginIn(writer: JournalWriter<T['action']>, state: T['state'], monitor: StoredMonitor | undefined): void {
    const place = { incarnation: writer.incarnation, file: 1 };
    try {
      this.#writeNow(place, state, monitor);
    } catch (error) {
      const path = join(this.#parts.directory, stateFile(place));
      throw new JournalWriteError(`${path} cannot be written: ${refusalWords(error)}`, { cause: error });
    }
  }

  /** Cancels a background checkpoint, because another process may now use the directory. */
  close(): void {
    this.#isOver = true;
  }

  /** Makes a checkpoint due at the next step. */
  requestCheckpoint(): void {
    this.#isRequested = true;
  }

  /** Call it before each step. */
  beginStep(): void {
    this.#stepAtMs = this.#cpuMs();
  }

  /**
   * Call it after appending a step. If a checkpoint is due, writes `state()` in pieces between the following steps, and
   * reports a failure to `onNotWritten`. Throws a `JournalWriteError` if the WAL cannot be rotated.
   */
  kept(
    { step, events }: StepRecord<T['action']>,
    writer: JournalWriter<T['action']>,
    state: () => T['state'] | undefined,
    onNotWritten: (error: unknown) => void,
  ): void {
    for (const event of events) if (event.tag === 'clock') this.#lastMs = event.timeMs;
    this.#recoveredMonitor = undefined;
    this.#workMs += this.#cpuMs() - this.#stepAtMs;
    const since = {
      stateBytes: this.#stateBytes,
      checkpointMs: this.#checkpointMs,
      recordBytes: this.#inheritedBytes + writer.fileBytes,
      workMs: this.#workMs,
      quotaBytes: this.#quota(writer.fileBytes, state),
      roomBytes: this.#parts.roomBytes?.(),
    };
    if (this.#isWriting || writer.isRotating) return;
    if (!(this.#isRequested || isCheckpointDue(since, this.#recordBytesMax))) return;
    const now = state();
    if (now === undefined) return;
    // The steps after a checkpoint could not be replayed without the transfer, and with it the state is stored twice.
    if (withoutTransfers(this.#parts, now) !== now && mayAwaitTransfer(since, this.#recordBytesMax)) return;
    const file = writer.turnPageLater(step);
    const place = { incarnation: writer.incarnation, file };
    this.#isRequested = false;
    this.#inheritedBytes = 0;
    this.#isWriting = true;
    this.#workMs = 0;
    this.#checkpointMs = 0;
    const pace = checkpointPace(since);
    const dueBytes = (): number => pace * writer.fileBytes;
    this.#write(place, now, writer, dueBytes, (error) => {
      // After a failure the WAL is still complete, and a later checkpoint tries again.
      this.#isWriting = false;
      if (error !== undefined) onNotWritten(error);
    });
  }

  #quota(walBytes: number, state: () => T['state'] | undefined): number | undefined {
    const period = Math.floor(walBytes / quotaPeriodBytes);
    const now = period === this.#quotaPeriod ? undefined : state();
    if (now !== undefined) this.#quotaBytes = this.#parts.quotaOf?.(now);
    this.#quotaPeriod = period;
    return this.#quotaBytes;
  }

  /**
   * Durably checkpoints `state` at a clean shutdown after `step`. The next process, which may be another build, then
   * has no steps to replay. Throws on I/O errors.
   */
  rest(
    writer: JournalWriter<T['action']>,
    step: number,
    state: T['state'],
    monitor = this.#parts.monitor?.save(),
  ): void {
    this.#isOver = true;
    this.#writeNow(
      { incarnation: writer.incarnation, file: writer.turnPage(step) },
      withoutTransfers(this.#parts, state),
      monitor,
    );
  }

  /**
   * Like `rest`, when the monitor has refused the step after `step`. The bug may have logged earlier steps that a
   * corrected protocol cannot replay. The monitor changes in place, so a replay rebuilds its state before the refusal.
   * Without that replay, the next process adopts `state`.
   */
  restAfterRefusal(writer: JournalWriter<T['action']>, step: number, state: T['state'] | undefined): void {
    const { definition, constants, quotaOf } = this.#parts;
    const quotaBytes = (state === undefined ? undefined : quotaOf?.(state)) ?? Infinity;
    if (this.#stateBytes <= Math.min(replayedBytesMax, quotaBytes / 4)) {
      writer.flush();
      const replayed = recoveredFrom(this.#parts, this.#identity, currentReplay(definition, constants));
      const end = E.isRight(replayed) ? replayed.right : undefined;
      if (end?.state !== undefined && end.position.start === writer.incarnation && end.position.step === step) {
        this.rest(writer, step, end.state, end.monitor);
        return;
      }
    }
    if (state !== undefined) this.rest(writer, step, state);
  }

  #writeNow(place: Place, state: T['state'], monitor: StoredMonitor | undefined): void {
    const path = join(this.#parts.directory, stateFile(place));
    const startMs = this.#cpuMs();
    const bytes = writeSnapshot(this.#disk, path, this.#stateHead(place, monitor), this.#stripped(state));
    this.#checkpointMs = this.#cpuMs() - startMs;
    // Record the size, or the checkpoint policy would write a large state again after a few steps. A small size is left
    // out: it makes no difference under the default WAL limit, but would change the runs of saved simulator seeds,
    // whose limits are tiny.
    if (bytes > smallStateBytesMax) this.#stateBytes = bytes;
    this.#forgetBefore(place);
  }

  /** Writes a checkpoint in pieces, keeping up with `dueBytes`, and then deletes the older files. */
  #write(
    place: Place,
    state: T['state'],
    writer: JournalWriter<T['action']>,
    dueBytes: () => number,
    done: (error: unknown) => void,
  ): void {
    const path = join(this.#parts.directory, stateFile(place));
    const head = this.#stateHead(place, this.#parts.monitor?.save());
    let snapshot: SnapshotWriter | undefined;
    // A checkpoint without the WAL file that follows it would count as damage, so it gets its name after that file.
    const finish = (failure: Error | undefined): void => {
      if (this.#isOver) return;
      if (failure === undefined) snapshot?.finish((error) => this.#written(place, error, done));
      else {
        snapshot?.abandon();
        done(failure);
      }
    };
    const goOn = (): void => {
      if (this.#isOver) return;
      try {
        const startMs = this.#cpuMs();
        snapshot ??= new SnapshotWriter(this.#disk, path, head, this.#stripped(state));
        let hasMore = snapshot.write();
        while (hasMore && snapshot.bytes < dueBytes()) hasMore = snapshot.write();
        this.#checkpointMs += this.#cpuMs() - startMs;
        if (hasMore) this.#parts.soon(goOn);
        else writer.afterRotation(finish);
        this.#stateBytes = snapshot.bytes;
      } catch (error) {
        snapshot?.abandon();
        done(error);
      }
    };
    goOn();
  }

  #written(place: Place, error: unknown, done: (error: unknown) => void): void {
    const { directory } = this.#parts;
    const forget = (failure: unknown): void => {
      if (this.#isOver) return;
      try {
        if (failure === undefined) this.#forgetBefore(place, true);
        done(failure);
      } catch (thrown) {
        done(thrown);
      }
    };
    if (error !== undefined || this.#isOver) forget(error);
    else syncFolderLater(this.#disk, directory, (failure) => forget(failure ?? undefined));
  }

  /** Deletes the files before the checkpoint at `place`, whose name must be durable first. */
  #forgetBefore(place: Place, isDurable = false): void {
    const { directory } = this.#parts;
    if (!isDurable) this.#disk.syncFolder(directory);
    for (const name of this.#disk.names(directory)) {
      const of = placeOfFile(name);
      const isOld = of !== undefined && isBefore(of, place);
      if (isOld || (name.startsWith('state.') && name.endsWith('.draft'))) this.#disk.remove(join(directory, name));
    }
  }

  #stateHead(place: Place, monitor: StoredMonitor | undefined): MonitoredHead {
    return {
      nowMs: this.#lastMs,
      version: this.#parts.definition.stateVersion,
      life: this.life,
      name: stateFile(place),
      ...versionField(this.writtenVersion),
      ...(monitor !== undefined && { monitor }),
    };
  }

  #stripped(state: T['state']): unknown {
    const { definition, constants } = this.#parts;
    return reverted(definition, constants, definition.refinement.trace.strip(state), this.writtenVersion);
  }
}
