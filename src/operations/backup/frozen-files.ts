/**
 * The files of a running node as they are at one moment. Open descriptors keep them readable after the node has deleted
 * them, and only the preallocated end of a WAL file is ever overwritten, so only the ends are copied into memory.
 */
import { join } from 'node:path';
import { systemDisk as disk } from '../../host/disk.js';
import { preallocatedBytesDefault } from '../../host/journal/index.js';
import { machineTime } from '../../host/real-time.js';
import { identityFiles } from '../../node/storage/identity.js';
import { originFile } from '../../node/storage/origin.js';
import { clockFileName } from '../../node/storage/set-aside.js';
import { placeOfFile } from '../../node/storage/wal-recovery.js';
import type { Listing } from './copy-messages.js';
import { formerNamesFile } from './former-names.js';

interface FrozenFile {
  readonly descriptor: number;
  /** The file's bytes from `tailAt` on. */
  readonly tail: Buffer;
  readonly tailAt: number;
}

/** Whether a snapshot is made from the file of this name in a data directory. */
const isSavedFile = (name: string): boolean =>
  !/[/\\]/.test(name) &&
  (placeOfFile(name) !== undefined || [identityFiles.current, clockFileName, formerNamesFile].includes(name));

const readAt = (descriptor: number, position: number, length: number): Buffer => {
  const bytes = Buffer.alloc(length);
  let filled = 0;
  for (let count = 1; count > 0 && filled < length; filled += count)
    count = disk.read(descriptor, bytes, filled, length - filled, position + filled);
  return bytes.subarray(0, filled);
};

/** The only file in a copy of a replica's log (log-snapshot.ts). */
export const logFile = 'log.snapshot';

/** The files that each kind of request copies. */
export const copiedFiles = {
  open: isSavedFile,
  openLog: (name: string): boolean => name === logFile || isSavedFile(name),
  openOrigin: (name: string): boolean => name === originFile,
} as const;

export type CopyKind = keyof typeof copiedFiles;

/** Create it on the node's own thread, between two steps. Its methods throw the system's errors. */
export class FrozenFiles {
  /** A `Listing`. */
  readonly listing: Buffer;
  readonly #descriptors: number[] = [];
  readonly #files: FrozenFile[] = [];

  constructor(directory: string, kind: CopyKind = 'open') {
    const machine = machineTime();
    try {
      const names = disk.names(directory).filter(copiedFiles[kind]);
      const files = names.map((name) => ({ name, bytes: this.#freeze(join(directory, name)) }));
      this.listing = Buffer.from(JSON.stringify({ files, machine } satisfies Listing));
    } catch (error) {
      this.close();
      throw error;
    }
  }

  /** Up to `length` bytes of a file. File 0 is the listing. */
  read(file: number, position: number, length: number): Buffer {
    if (file === 0) return this.listing.subarray(position, position + length);
    const frozen = this.#files[file - 1];
    if (frozen === undefined) return Buffer.alloc(0);
    const { descriptor, tail, tailAt } = frozen;
    const head = readAt(descriptor, position, Math.max(0, Math.min(length, tailAt - position)));
    if (position + length <= tailAt) return head;
    return Buffer.concat([
      head,
      tail.subarray(Math.max(0, position - tailAt), Math.max(0, position + length - tailAt)),
    ]);
  }

  close(): void {
    for (const descriptor of this.#descriptors.splice(0)) disk.close(descriptor);
  }

  #freeze(path: string): number {
    const descriptor = disk.open(path, 'r');
    this.#descriptors.push(descriptor);
    const bytes = disk.size(descriptor);
    const tailAt = Math.max(0, bytes - preallocatedBytesDefault);
    this.#files.push({ descriptor, tailAt, tail: readAt(descriptor, tailAt, bytes - tailAt) });
    return bytes;
  }
}

/** The files of one copy. */
export type CopySource = Pick<FrozenFiles, 'listing' | 'read' | 'close'>;

/** A copy of `logFile` with these contents. */
export const frozenLog = (log: Buffer): CopySource => {
  const files = [{ name: logFile, bytes: log.length }];
  const listing = Buffer.from(JSON.stringify({ files, machine: machineTime() } satisfies Listing));
  return {
    listing,
    read: (file, position, length) => (file === 0 ? listing : log).subarray(position, position + length),
    close: () => undefined,
  };
};
