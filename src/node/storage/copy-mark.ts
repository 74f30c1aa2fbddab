/**
 * Tells a data directory from a copy of its files, which may be older. Each start creates the high-water file anew, and
 * records the file system's identity of that file. A copy keeps the record, but its file has another identity. That
 * file changes with every write, so even a tool that skips unchanged files replaces it.
 */
import { join } from 'node:path';
import { type Disk, readUpTo, writeAll } from '../../host/disk.js';
import { placeFile } from './place-file.js';
import { highWaterFile } from './set-aside.js';

interface Place {
  readonly disk: Disk;
  readonly directory: string;
}

const bytesMax = 256;

/** Records the high-water file of the process `run`. Throws on I/O errors. */
export const markOriginal = ({ disk, directory }: Place, run: number): void => {
  const id = disk.fileId?.(join(directory, highWaterFile));
  if (id === undefined) return;
  const bytes = Buffer.from(`${run} ${id}\n`);
  const file = disk.open(join(directory, placeFile), 'w');
  try {
    writeAll(disk, file, bytes, 0, bytes.length);
    disk.sync(file);
  } finally {
    disk.close(file);
  }
};

/**
 * Whether the high-water file, which the process `run` wrote, is a copy. A record of another process shows nothing: a
 * crash came between the two writes, or a release without this record has used the directory. Throws on I/O errors.
 */
export const isCopy = ({ disk, directory }: Place, run: number): boolean => {
  const path = join(directory, placeFile);
  if (disk.fileId === undefined || !disk.exists(path)) return false;
  const [, writer, id] = /^(\d+) (\S+)\n$/.exec(readUpTo(disk, path, bytesMax).toString()) ?? [];
  return writer === String(run) && id !== disk.fileId(join(directory, highWaterFile));
};
