/**
 * The disk of a node: the few calls of `node:fs` that its storage makes, so that a simulated disk can stand in its
 * place.
 */
import {
  closeSync,
  existsSync,
  fdatasync,
  fdatasyncSync,
  fstatSync,
  openSync,
  readdirSync,
  readSync,
  renameSync,
  rmSync,
  writeSync,
} from 'node:fs';
import { makeFolder, privateFileMode, syncFolder } from './folder.js';

/** Every call may throw the system's error. Files are numbers, as in `node:fs`. */
export interface Disk {
  exists(path: string): boolean;
  /** The names in a folder. */
  names(folder: string): readonly string[];
  /** Makes a folder, and those that it lies in, where they do not exist: on the disk when it returns. */
  makeFolder(path: string): void;
  /** Brings the names in a folder to the disk. */
  syncFolder(path: string): void;
  /** Opens a file to read it (`r`), to write it anew (`w`), or to write one that must not exist yet (`wx`). */
  open(path: string, how: 'r' | 'w' | 'wx'): number;
  /** Bytes of a file. */
  size(file: number): number;
  /** Reads up to `length` bytes at `position` into `bytes`, from `from` on; how many there were. */
  read(file: number, bytes: Uint8Array, from: number, length: number, position: number): number;
  /** Adds bytes behind those that were written to a file before; how many it took. */
  write(file: number, bytes: Uint8Array, from: number, length: number): number;
  /** Lets up to `length` zeros follow the `written` bytes of a file; later writes take their place. */
  preallocate(file: number, written: number, length: number): void;
  /** Brings what was written to the disk. */
  sync(file: number): void;
  /** As `sync`, and calls back from another turn. */
  syncLater(file: number, done: (error: NodeJS.ErrnoException | null) => void): void;
  close(file: number): void;
  /** Gives a file another name, in place of the one that had it. */
  rename(from: string, to: string): void;
  remove(path: string): void;
}

/** The disk of this machine. */
export const systemDisk: Disk = {
  exists: existsSync,
  names: (folder) => readdirSync(folder),
  makeFolder: (path) => makeFolder(path, syncFolder),
  syncFolder,
  open: (path, how) => openSync(path, how, privateFileMode),
  size: (file) => fstatSync(file).size,
  read: readSync,
  write: writeSync,
  preallocate: (file, written, length) => writeSync(file, Buffer.alloc(length), 0, length, written),
  sync: fdatasyncSync,
  syncLater: fdatasync,
  close: closeSync,
  rename: renameSync,
  remove: (path) => rmSync(path),
};

/** Writes all of `bytes` at `position` of a file that `systemDisk` opened. */
export const overwriteFile = (file: number, bytes: Uint8Array, position: number): void => {
  for (let at = 0; at < bytes.length; ) at += writeSync(file, bytes, at, bytes.length - at, position + at);
};

/** Writes the bytes from `from` up to `end` to the end of a file, however many it takes at once. */
export const writeAll = (disk: Disk, file: number, bytes: Uint8Array, from: number, end: number): void => {
  for (let at = from; at < end; ) at += disk.write(file, bytes, at, end - at);
};

/** Whether the system refused something, and not this program. */
export const isSystemError = (error: unknown): error is Error & { readonly code: string } =>
  error instanceof Error && 'code' in error && typeof error.code === 'string';
