/**
 * Keeps a node working on a full volume (docs/adr/0014-wal-recovery.md). Every step enters the WAL, including a read
 * or a deletion, and only a checkpoint frees that space. The node therefore holds enough space for both in a reserve
 * file. A write that finds the volume full takes its space from there, and the deletion of old files gives it back.
 */
import { readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { type Disk, isSystemError } from '../../host/disk.js';
import { ReserveFile } from './reserve-file.js';
import { limitFor } from './volume-limit.js';
import { isDraft, measureSpace, type Space } from './volume-space.js';

const mebibyte = 2 ** 20;

/** For the WAL, the retained log, and the writes that arrive before the quota has fallen. */
const reserveBytesMin = 16 * mebibyte;

/** Stays free for the small files that a start writes beside the WAL. */
const headroomBytes = mebibyte / 2;

/** What a write may need beyond its length, in partial blocks and metadata. */
const overheadBytes = 16 * 1024;

const measurePeriodMs = 500;

/** Old files are freed in the background, so the room counts as the largest of so many measurements. */
const measurementsMax = 3;

const fullCodes: readonly unknown[] = ['ENOSPC', 'EDQUOT'];
const isFull = (error: unknown): boolean => isSystemError(error) && fullCodes.includes(error.code);

/** The next checkpoint, with the WAL before and during its write. The node's files need the other half of a volume. */
const wantedBytes = ({ totalBytes, checkpointBytes }: Space, storeBytes: number): number =>
  Math.floor(Math.min(totalBytes / 2, reserveBytesMin + 1.5 * Math.max(checkpointBytes, (4 / 3) * storeBytes)));

/** The dependencies of a `Volume`. */
export interface VolumeParts {
  /** Backed by this machine's file system. */
  readonly disk: Disk;
  readonly directory: string;
  /** What the store counts toward its quota; 0 without one. */
  readonly storeBytes: () => number;
  /** Whether the running node writes checkpoints. Otherwise the reserve is kept for its next start. */
  readonly writesCheckpoints: boolean;
  /** Whether the node has taken a step. */
  readonly isRunning: () => boolean;
}

/** The volume of one data directory. The caller must hold the directory's lock. */
export class Volume {
  /** The node must use this disk. */
  readonly disk: Disk;
  readonly #parts: VolumeParts;
  readonly #reserve: ReserveFile;
  /** The unfinished checkpoints of earlier processes. */
  readonly #staleDrafts: Set<string>;
  #rooms: number[] = [];
  #roomBytes: number | undefined;
  #limitBytes: number | undefined;
  #freeBytes = Infinity;
  #wantedBytes = 0;
  /** Set from a write that found the volume full until the reserve is whole again. */
  #isShort = false;
  /** Whether a disk quota has kept the reserve from growing. The volume's free space says nothing then. */
  #isOverDiskQuota = false;
  /**
   * Set once a checkpoint has not fitted. If the WAL then used up the reserve, no start could write one either. A start
   * needs less, because it drops the state transfers.
   */
  #hasRunOut = false;
  #isClosed = false;
  #timer: NodeJS.Timeout | undefined;
  #growth: NodeJS.Immediate | undefined;

  constructor(parts: VolumeParts) {
    const { disk, directory } = parts;
    this.#parts = parts;
    this.#reserve = new ReserveFile(directory);
    this.#reserve.open(false);
    this.#staleDrafts = new Set(draftsIn(directory));
    this.#measure();
    if (this.#freeBytes < headroomBytes / 2) {
      this.#isShort = true;
      this.#reserve.shrink(headroomBytes);
    }
    this.disk = {
      ...disk,
      makeFolder: (path) => this.#withSpace(0, () => disk.makeFolder(path)),
      open: (path, how) => {
        if (how === 'r') return disk.open(path, how);
        this.#staleDrafts.delete(path);
        return this.#withSpace(0, () => disk.open(path, how));
      },
      write: (file, bytes, from, length) => this.#withSpace(length, () => disk.write(file, bytes, from, length)),
      preallocate: (file, written, length) => this.#withSpace(length, () => disk.preallocate(file, written, length)),
      rename: (from, to) => this.#withSpace(0, () => disk.rename(from, to)),
      remove: (path) => this.#remove(path),
    };
  }

  get directory(): string {
    return this.#parts.directory;
  }

  /** The space that the WAL and the checkpoints can take; `undefined` if it is unknown. */
  get roomBytes(): number | undefined {
    return this.#roomBytes;
  }

  /** The largest store that this room allows. */
  get limitBytes(): number | undefined {
    return this.#limitBytes;
  }

  /** Creates the reserve and keeps it up to date. Call it once the directory is known to be this node's. */
  start(): void {
    if (this.#isClosed) return;
    this.#reserve.open(true);
    this.#measure();
    while (this.#reserve.bytes < reserveBytesMin && this.#grow());
    this.#timer = setInterval(() => this.check(), measurePeriodMs).unref();
  }

  /** Measures the volume, and adjusts the reserve. */
  check(): void {
    this.#reserve.closeIfDeleted();
    this.#measure();
    if (this.#freeBytes > this.#wantedBytes) this.#hasRunOut = false;
    const excessBytes = this.#reserve.bytes - 2 * this.#wantedBytes;
    // Freeing takes about a millisecond per megabyte. On a full volume, the other program would take the space.
    if (excessBytes > 0 && this.#freeBytes > reserveBytesMin) this.#reserve.shrink(Math.min(excessBytes, 8 * mebibyte));
    this.#growInSlices();
  }

  close(): void {
    this.#isClosed = true;
    clearInterval(this.#timer);
    clearImmediate(this.#growth);
    this.#reserve.close();
  }

  get #headroomBytes(): number {
    return this.#parts.isRunning() ? 0 : headroomBytes;
  }

  #measure(): void {
    const { directory, storeBytes } = this.#parts;
    const space = measureSpace(directory);
    if (space === undefined) return;
    this.#freeBytes = space.freeBytes;
    this.#wantedBytes = wantedBytes(space, storeBytes());
    const roomBytes = space.ownBytes + (this.#isOverDiskQuota ? 0 : space.freeBytes);
    this.#rooms = [...this.#rooms, roomBytes].slice(-measurementsMax);
    this.#roomBytes = Math.max(...this.#rooms);
    this.#limitBytes = limitFor(this.#roomBytes, this.#limitBytes);
  }

  /** Adds a slice to the reserve, and returns whether another may follow. */
  #grow(): boolean {
    const { bytes } = this.#reserve;
    if (bytes >= this.#wantedBytes) {
      this.#isShort = false;
      this.#isOverDiskQuota = false;
      return false;
    }
    // Other nodes may share the volume. Only what the node has had to take from its reserve comes before them.
    const spareBytes = this.#freeBytes - (this.#isShort ? this.#headroomBytes : Math.max(bytes, headroomBytes));
    if (spareBytes <= 0) return false;
    const grown = this.#reserve.grow(Math.min(spareBytes, this.#wantedBytes - bytes));
    if (grown === 'EDQUOT') this.#isOverDiskQuota = true;
    if (typeof grown === 'string') return false;
    this.#freeBytes -= grown;
    return grown > 0;
  }

  #growInSlices(): void {
    clearImmediate(this.#growth);
    if (this.#grow()) this.#growth = setImmediate(() => this.#growInSlices());
  }

  #withSpace<A>(bytes: number, write: () => A): A {
    for (;;) {
      try {
        return write();
      } catch (error) {
        if (isFull(error) && this.#free(bytes + overheadBytes)) continue;
        this.#hasRunOut ||= isFull(error);
        throw error;
      }
    }
  }

  /** Returns whether it has freed any space. */
  #free(bytes: number): boolean {
    if (!this.#isShort || this.#freeBytes > headroomBytes) {
      // The earlier measurements would delay the lower quota and the next checkpoint.
      this.#rooms = [];
      this.#measure();
    }
    this.#isShort = true;
    clearImmediate(this.#growth);
    const [draft] = this.#staleDrafts;
    if (draft !== undefined) {
      this.#staleDrafts.delete(draft);
      rmSync(draft, { force: true });
      return true;
    }
    const { writesCheckpoints, isRunning } = this.#parts;
    const isKeptForStart = isRunning() && (!writesCheckpoints || this.#hasRunOut);
    return !isKeptForStart && this.#reserve.shrink(bytes + this.#headroomBytes);
  }

  /** On a full volume, the space must return to the reserve before another program finds it. */
  #remove(path: string): void {
    if (!this.#isShort) {
      this.#parts.disk.remove(path);
      return;
    }
    rmSync(path);
    this.#measure();
    const goalBytes = this.#reserve.bytes + reserveBytesMin;
    while (this.#reserve.bytes < goalBytes && this.#grow());
    this.#growInSlices();
  }
}

const draftsIn = (directory: string): readonly string[] => {
  try {
    return readdirSync(directory)
      .filter(isDraft)
      .map((name) => join(directory, name));
  } catch (error) {
    // Recovery reports a directory that cannot be read.
    if (!isSystemError(error)) throw error;
    return [];
  }
};
