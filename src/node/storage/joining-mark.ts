/**
 * Marks a data directory that `--auto-join` has prepared for a running cluster, until it holds that cluster's ID. After
 * a crash the node would otherwise take part in a bootstrap, with a first state that is valid only for a joining node.
 * Each function throws a `JournalWriteError` if the disk fails.
 */
import { join } from 'node:path';
import { refusalWords } from '../../host/directories.js';
import type { Disk } from '../../host/disk.js';
import { JournalWriteError } from '../../host/journal/index.js';

interface Place {
  readonly disk: Disk;
  readonly directory: string;
}

const withMark = <A>(directory: string, work: (path: string) => A): A => {
  const path = join(directory, 'joining');
  try {
    return work(path);
  } catch (error) {
    throw new JournalWriteError(`${path} cannot be used: ${refusalWords(error)}`, { cause: error });
  }
};

/** The mark is durable when this returns. */
export const markJoining = ({ disk, directory }: Place): void =>
  withMark(directory, (path) => {
    disk.close(disk.open(path, 'w'));
    disk.syncFolder(directory);
  });

export const isMarkedJoining = ({ disk, directory }: Place): boolean =>
  withMark(directory, (path) => disk.exists(path));

/** Needs no sync, because a mark has no effect once the directory holds a cluster ID. */
export const clearJoining = ({ disk, directory }: Place): void => withMark(directory, (path) => disk.remove(path));
