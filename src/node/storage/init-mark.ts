/**
 * The mark that `ironkeel init` leaves in the first node's data directory: the operator's consent to found one cluster.
 * An empty directory cannot show whether it is new or lost. The mark is an empty file, named after the cluster,
 * so the node needs no permission to read a mark that another user has made.
 */
import { join } from 'node:path';
import { refusalWords, withoutLostAndFound } from '../../host/directories.js';
import type { Disk } from '../../host/disk.js';
import { JournalWriteError } from '../../host/journal/index.js';

interface Place {
  readonly disk: Disk;
  readonly directory: string;
}

const suffix = '.init';

/** It only holds disk space (reserve-file.ts), so it is no content either. */
export const reserveFileName = 'disk-reserve';

/** The names in a data directory that make it non-empty. Throws on I/O errors. */
export const contentsOf = ({ disk, directory }: Place): readonly string[] =>
  withoutLostAndFound(disk.names(directory)).filter((name) => !name.endsWith(suffix) && name !== reserveFileName);

export const hasInitMark = ({ disk, directory }: Place, cluster: string): boolean =>
  disk.exists(join(directory, `${cluster}${suffix}`));

/** Creates the directory if needed. The mark is durable when this returns. Throws on I/O errors. */
export const writeInitMark = ({ disk, directory }: Place, cluster: string): void => {
  disk.makeFolder(directory);
  disk.close(disk.open(join(directory, `${cluster}${suffix}`), 'w'));
  disk.syncFolder(directory);
};

/** Durably withdraws the consent, once the directory belongs to a cluster. Throws a `JournalWriteError`. */
export const clearInitMark = (place: Place, cluster: string): void => {
  const path = join(place.directory, `${cluster}${suffix}`);
  try {
    if (!hasInitMark(place, cluster)) return;
    place.disk.remove(path);
    place.disk.syncFolder(place.directory);
  } catch (error) {
    throw new JournalWriteError(`${path} cannot be removed: ${refusalWords(error)}`, { cause: error });
  }
};
