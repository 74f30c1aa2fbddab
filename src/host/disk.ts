/** The subset of `node:fs` that a node's storage uses, as an interface that a simulated disk can implement. */
import {
  close,
  closeSync,
  fdatasync,
  fdatasyncSync,
  fstatSync,
  fsync,
  lstatSync,
  openSync,
  readdirSync,
  readSync,
  renameSync,
  rmSync,
  statSync,
  writeSync,
} from 'node:fs';
import { dirname } from 'node:path';
import { makeFolder, privateFileMode, syncFolder } from './directories.js';

/** File system operations. Any call may throw an OS error. Open files are descriptors, as in `node:fs`. */
export interface Disk {
  exists(path: string): boolean;
  /** Lists a directory. */
  names(folder: string): readonly string[];
  /** Creates a directory and any missing parents. They are durable when it returns. */
  makeFolder(path: string): void;
  /** Makes a directory's entries durable (fsync). */
  syncFolder(path: string): void;
  /** Like `syncFolder`, but asynchronous. Without it, the sync blocks. */
  syncFolderLater?(path: string, done: (error: NodeJS.ErrnoException | null) => void): void;
  /** Opens a file to read it (`r`), to create or truncate it (`w`), or to create it exclusively (`wx`). */
  open(path: string, how: 'r' | 'w' | 'wx'): number;
  /** The file's size in bytes. */
  size(file: number): number;
  /** Reads up to `length` bytes at `position` into `bytes`, starting at index `from`. Returns the number read. */
  read(file: number, bytes: Uint8Array, from: number, length: number, position: number): number;
  /** Writes after the previously written bytes. Returns the number written, which may be less than `length`. */
  write(file: number, bytes: Uint8Array, from: number, length: number): number;
  /** Writes up to `length` zeros after the first `written` bytes of a file. Later writes overwrite them. */
  preallocate(file: number, written: number, length: number): void;
  /** Makes the written data durable. */
  sync(file: number): void;
  /** Like `sync`, but asynchronous. */
  syncLater(file: number, done: (error: NodeJS.ErrnoException | null) => void): void;
  close(file: number): void;
  /** Renames a file, replacing any file at `to`. */
  rename(from: string, to: string): void;
  remove(path: string): void;
  /** A word that stays the same for the life of a file, and differs for a copy. Without it, copies go unnoticed. */
  fileId?(path: string): string;
}

/** Files of this size or more are freed in the background, because that takes about a millisecond per megabyte. */
const largeFileBytes = 1 << 20;

const openIfLarge = (path: string): number | undefined => {
  try {
    // Windows may keep the name of a deleted file while it is open.
    return process.platform !== 'win32' && lstatSync(path).size >= largeFileBytes ? openSync(path, 'r') : undefined;
  } catch {
    // A file can be removed even if it is unreadable, or if the process has run out of descriptors.
    return undefined;
  }
};

/** Removes the name at once. The kernel frees a large file's blocks at its last close, which runs on another thread. */
const removeFile = (path: string): void => {
  const file = openIfLarge(path);
  try {
    rmSync(path);
  } finally {
    if (file !== undefined) close(file, () => undefined);
  }
};

const isLargeAndDeleted = (file: number): boolean => {
  try {
    const { nlink, size } = fstatSync(file);
    return nlink === 0 && size >= largeFileBytes;
  } catch {
    // The file must be closed anyway, and that call reports a bad descriptor.
    return false;
  }
};

/** A backup may hold the last descriptor of a checkpoint that the node has replaced since. */
const closeFile = (file: number): void => {
  if (isLargeAndDeleted(file)) close(file, () => undefined);
  else closeSync(file);
};

/** `existsSync` would answer false after an I/O error, and recovery would take an intact file for a lost one. */
const exists = (path: string): boolean => {
  try {
    return statSync(path, { throwIfNoEntry: false }) !== undefined;
  } catch (error) {
    if (isTransientError(error)) throw error;
    return false;
  }
};

const syncSystemFolderLater: NonNullable<Disk['syncFolderLater']> = (path, done) => {
  let folder: number;
  try {
    folder = openSync(path, 'r');
  } catch (error) {
    done(error as NodeJS.ErrnoException);
    return;
  }
  fsync(folder, (error) => {
    close(folder, () => undefined);
    done(error);
  });
};

/** File systems reuse inode numbers, so the birth time is part of the ID. Device numbers change between mounts. */
const fileId = (path: string): string => {
  const { ino, birthtimeNs } = statSync(path, { bigint: true });
  // Where the kernel reports no birth times, Node.js substitutes the change time, which every write moves.
  const folder = statSync(dirname(path), { bigint: true });
  return folder.birthtimeNs === folder.ctimeNs ? `${ino}` : `${ino}:${birthtimeNs}`;
};

/** The disk of this machine. */
export const systemDisk: Disk = {
  exists,
  names: (folder) => readdirSync(folder),
  makeFolder: (path) => makeFolder(path, syncFolder),
  syncFolder,
  // Windows cannot sync a directory.
  ...(process.platform !== 'win32' && { syncFolderLater: syncSystemFolderLater }),
  open: (path, how) => openSync(path, how, privateFileMode),
  size: (file) => fstatSync(file).size,
  read: readSync,
  write: writeSync,
  preallocate: (file, written, length) => writeSync(file, Buffer.alloc(length), 0, length, written),
  sync: fdatasyncSync,
  syncLater: fdatasync,
  close: closeFile,
  rename: renameSync,
  remove: removeFile,
  fileId,
};

/** Syncs a directory, in the background if `disk` can. May call back before it returns. */
export const syncFolderLater = (
  disk: Disk,
  path: string,
  done: (error: NodeJS.ErrnoException | null) => void,
): void => {
  if (disk.syncFolderLater !== undefined) {
    disk.syncFolderLater(path, done);
    return;
  }
  let failure: NodeJS.ErrnoException | null = null;
  try {
    disk.syncFolder(path);
  } catch (error) {
    failure = error as NodeJS.ErrnoException;
  }
  done(failure);
};

/** Writes all of `bytes` at `position` of a file that `systemDisk` opened. */
export const overwriteFile = (file: number, bytes: Uint8Array, position: number): void => {
  for (let at = 0; at < bytes.length;) at += writeSync(file, bytes, at, bytes.length - at, position + at);
};

/** Appends the bytes from `from` up to `end` to a file, continuing after partial writes. */
export const writeAll = (disk: Disk, file: number, bytes: Uint8Array, from: number, end: number): void => {
  for (let at = from; at < end;) at += disk.write(file, bytes, at, end - at);
};

/** Fills `bytes` from the file at `position`, and returns the part that is filled. It is shorter at the file's end. */
export const readInto = (disk: Disk, file: number, bytes: Buffer, position: number): Buffer => {
  let length = 0;
  while (length < bytes.length) {
    const read = disk.read(file, bytes, length, bytes.length - length, position + length);
    if (read === 0) break;
    length += read;
  }
  return bytes.subarray(0, length);
};

/** Reads a file up to its end or `bytesMax`, continuing after partial reads. */
export const readUpTo = (disk: Disk, path: string, bytesMax: number): Buffer => {
  const file = disk.open(path, 'r');
  try {
    return readInto(disk, file, Buffer.alloc(Math.min(disk.size(file), bytesMax)), 0);
  } finally {
    disk.close(file);
  }
};

/** Whether a call failed for a reason that says nothing about the file, so that it may succeed later. */
export const isTransientError = (error: unknown): boolean =>
  isSystemError(error) && ['EIO', 'EMFILE', 'ENFILE', 'ENOMEM'].includes(error.code);

/** Whether `error` has a string `code`, as operating system errors do. */
export const isSystemError = (error: unknown): error is Error & { readonly code: string } =>
  error instanceof Error && 'code' in error && typeof error.code === 'string';
