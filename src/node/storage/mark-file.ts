/**
 * A small file of progress marks, which are WAL positions that a node has made durable. They later reveal a WAL that
 * was truncated or rolled back. The file is overwritten in place with one system call, and synced in the background.
 * That is safe: a stale or torn mark can let a loss go unnoticed, but never reports one that did not happen.
 */
import { crc32 } from 'node:zlib';
import { refusalWords } from '../../host/directories.js';
import { type Disk, isSystemError, readUpTo, writeAll } from '../../host/disk.js';
import { JournalWriteError } from '../../host/journal/index.js';
import type { LoopTime } from '../../host/main-loop.js';
import type { ProgressMark } from '../bootstrap/rollback-witness.js';

/** A slot holds `magic`, the `fields` as big-endian doubles, zeros, and a CRC-32. No slot spans two sectors. */
export const markFormat = {
  version: 1,
  magic: 'IKMARK01',
  fields: ['birth', 'life', 'run', 'start', 'step'],
  slotBytes: 64,
} as const;

const { magic, fields, slotBytes } = markFormat;
const checksumAt = slotBytes - 4;

/** The maximum number of slots in a file. */
export const slotsMax = 1024;

/** The default delay from a write to its sync. A mark is thus durable within a second, unless the disk is slow. */
const syncDelayMsDefault = 500;

const encode = (mark: ProgressMark): Buffer => {
  const slot = Buffer.alloc(slotBytes);
  let at = slot.write(magic, 'latin1');
  for (const field of fields) at = slot.writeDoubleBE(mark[field], at);
  slot.writeUInt32BE(crc32(slot.subarray(0, checksumAt)), checksumAt);
  return slot;
};

const decode = (slot: Buffer): ProgressMark | undefined => {
  if (slot.toString('latin1', 0, magic.length) !== magic) return undefined;
  if (crc32(slot.subarray(0, checksumAt)) !== slot.readUInt32BE(checksumAt)) return undefined;
  const field = (name: (typeof fields)[number]): number => slot.readDoubleBE(magic.length + 8 * fields.indexOf(name));
  return { birth: field('birth'), life: field('life'), run: field('run'), start: field('start'), step: field('step') };
};

/** The intact marks in the file at `path`; none if there is no such file. Throws on I/O errors. */
export const readMarks = (disk: Disk, path: string): readonly ProgressMark[] => {
  if (!disk.exists(path)) return [];
  const bytes = readUpTo(disk, path, slotsMax * slotBytes);
  const slots = Math.floor(bytes.length / slotBytes);
  return Array.from({ length: slots }, (_, i) => decode(bytes.subarray(i * slotBytes, (i + 1) * slotBytes))).filter(
    (mark) => mark !== undefined,
  );
};

/** What a `MarkFile` needs. */
export interface MarkFileParts {
  readonly disk: Disk;
  readonly directory: string;
  /** Writes all of `bytes` at `position` of an open file. Throws on I/O errors. */
  readonly overwrite: (file: number, bytes: Uint8Array, position: number) => void;
  readonly time: Pick<LoopTime, 'nowMs' | 'at'>;
  /** The time from a write to the start of its sync. */
  readonly syncDelayMs?: number;
  /** A background sync failed. */
  readonly onFailure: (error: Error) => void;
}

/** An open file of marks. */
export class MarkFile {
  readonly #parts: MarkFileParts;
  readonly #path: string;
  #file: number | undefined;
  #isDirty = false;
  /** Set while a sync is scheduled or running. */
  #cancelSync: (() => void) | undefined;

  /** Atomically replaces the file at `path` by one with `marks`. Throws a `JournalWriteError`. */
  constructor(parts: MarkFileParts, path: string, marks: readonly ProgressMark[]) {
    const { disk, directory } = parts;
    this.#parts = parts;
    this.#path = path;
    const bytes = Buffer.concat(marks.map(encode));
    try {
      this.#file = disk.open(`${path}.draft`, 'w');
      writeAll(disk, this.#file, bytes, 0, bytes.length);
      disk.sync(this.#file);
      disk.rename(`${path}.draft`, path);
      disk.syncFolder(directory);
    } catch (error) {
      this.close();
      throw this.#failure(error);
    }
  }

  /** Writes a slot, or appends the next one. Does nothing after `close`. Throws a `JournalWriteError`. */
  write(slot: number, mark: ProgressMark): void {
    if (this.#file === undefined) return;
    try {
      this.#parts.overwrite(this.#file, encode(mark), slot * slotBytes);
    } catch (error) {
      throw this.#failure(error);
    }
    this.#isDirty = true;
    this.#scheduleSync();
  }

  /** Syncs pending writes, for a clean shutdown. Throws on I/O errors. */
  flush(): void {
    if (this.#file !== undefined && this.#cancelSync !== undefined) this.#parts.disk.sync(this.#file);
  }

  /** Idempotent. */
  close(): void {
    this.#cancelSync?.();
    try {
      if (this.#file !== undefined) this.#parts.disk.close(this.#file);
    } catch (error) {
      // At worst the file keeps older marks, which are true as well. The node must still finish stopping.
      if (!isSystemError(error)) throw error;
    }
    this.#file = undefined;
  }

  #scheduleSync(): void {
    const { time, syncDelayMs = syncDelayMsDefault } = this.#parts;
    this.#cancelSync ??= time.at(time.nowMs() + syncDelayMs, () => this.#sync());
  }

  #sync(): void {
    if (this.#file === undefined) return;
    this.#isDirty = false;
    this.#parts.disk.syncLater(this.#file, (error) => {
      this.#cancelSync = undefined;
      if (this.#file === undefined) return;
      if (error !== null) this.#parts.onFailure(this.#failure(error));
      else if (this.#isDirty) this.#scheduleSync();
    });
  }

  #failure(error: unknown): JournalWriteError {
    return new JournalWriteError(`${this.#path} cannot be written: ${refusalWords(error)}`, { cause: error });
  }
}
