/** Opens etcd's snapshot files. It loads no other part of the etcd application. */
import { closeSync, openSync, readSync, statSync } from 'node:fs';
import { isSystemError } from '../../host/disk.js';
import { E } from '../../spec/prelude.js';
import { type ByteSource, isBolt } from './bolt.js';
import { ImportRefusal } from './refusal.js';

/** Runs `work` on a regular file. `Left` is the message of an `ImportRefusal` or of a system error. */
export const withFile = <A>(path: string, work: (source: ByteSource) => A): E.Either<string, A> => {
  let descriptor: number | undefined;
  try {
    const stats = statSync(path);
    if (!stats.isFile()) return E.left(`${path} is not a regular file`);
    const opened = openSync(path, 'r');
    descriptor = opened;
    const read = (at: number, length: number): Buffer => {
      const bytes = Buffer.allocUnsafe(length);
      return bytes.subarray(0, readSync(opened, bytes, 0, length, at));
    };
    return E.right(work({ size: stats.size, read }));
  } catch (error) {
    if (error instanceof ImportRefusal) return E.left(`${path} ${error.message}`);
    if (isSystemError(error)) return E.left(`${path} cannot be read (${error.code})`);
    throw error;
  } finally {
    if (descriptor !== undefined) closeSync(descriptor);
  }
};

/** Whether the file is readable and starts like a snapshot of etcd. */
export const isEtcdSnapshot = (path: string): boolean => {
  const found = withFile(path, isBolt);
  return E.isRight(found) && found.right;
};
