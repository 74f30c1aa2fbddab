/** Creates and checks the directories that a node writes to. */

import {
  chmodSync,
  closeSync,
  existsSync,
  fsyncSync,
  mkdirSync,
  mkdtempSync,
  openSync,
  rmdirSync,
  statSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { osProblem, type Problem } from '../platform/problem.js';

const known: Readonly<Record<string, string>> = {
  ENOSPC: 'the disk is full',
  EDQUOT: 'the disk quota is used up',
  EIO: 'the disk reported an I/O error',
  EMFILE: 'the process has too many open files',
  ESTALE: 'its directory was removed or replaced',
  EFBIG: 'the file would exceed the size limit',
  EACCES: 'permission denied',
  EPERM: 'permission denied',
  EROFS: 'the file system is read-only',
  EEXIST: 'it already exists',
  ENOTDIR: 'it, or a part of its path, is not a directory',
  ENOENT: 'files cannot be created there',
};

/** Describes a failed write in plain words, followed by the OS error code. */
export const refusalWords = (error: unknown): string => {
  const code = error instanceof Error && 'code' in error ? String(error.code) : String(error);
  return `${known[code] ?? 'the operating system reported an error'} (${code})`;
};

/** The mode of a node's WAL, checkpoints, audit journals and traces. */
export const privateFileMode = 0o600;

const privateDirectoryMode = 0o700;

/**
 * Removes the group's and others' permissions from an existing directory. That fails on a volume that belongs to
 * another user, where the mode of each file still protects the data.
 */
export const restrictToOwner = (directory: string): void => {
  try {
    const { mode } = statSync(directory);
    if ((mode & 0o077) !== 0) chmodSync(directory, mode & 0o7700);
  } catch {
    // Best effort: the directory may belong to another user.
  }
};

/** The names that count as a directory's content. `mkfs` puts `lost+found` at the root of every new ext4 volume. */
export const withoutLostAndFound = (names: readonly string[]): readonly string[] =>
  names.filter((name) => name !== 'lost+found');

/** Makes a directory's entries durable. Does nothing on Windows, which cannot fsync a directory. */
export const syncFolder = (path: string): void => {
  if (process.platform === 'win32') return;
  const folder = openSync(path, 'r');
  try {
    fsyncSync(folder);
  } finally {
    closeSync(folder);
  }
};

/**
 * Creates the directory `path` and any missing parents, and calls `onMade` with the parent of each new directory.
 * Throws OS errors. Only the owner can access a new `path`; new parents get the usual mode, as with `mkdir -p -m`.
 *
 * Avoids the `recursive` option of `mkdirSync`, which loops forever in places such as `/proc`.
 */
export const makeFolder = (
  path: string,
  onMade: (parent: string) => void = () => undefined,
  mode = privateDirectoryMode,
): void => {
  if (existsSync(path)) return;
  const parent = dirname(path);
  if (parent !== path) makeFolder(parent, onMade, 0o777);
  try {
    mkdirSync(path, mode);
  } catch (error) {
    // Another node may have made it meanwhile.
    if (!existsSync(path)) throw error;
  }
  onMade(parent);
};

/** Creates the directory `path` if needed. Returns why it is not writable, or `undefined` if it is. */
export const directoryProblem = (path: string): Problem | undefined => {
  try {
    makeFolder(path);
    // Try a real write, because permission bits do not show whether the file system allows it.
    rmdirSync(mkdtempSync(join(path, '.ironkeel-')));
    return undefined;
  } catch (error) {
    return osProblem(error, refusalWords(error));
  }
};
