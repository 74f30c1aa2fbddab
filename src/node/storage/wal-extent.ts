/** Tells a reader of a data directory whether its replay ended before the WAL did. */
import { join } from 'node:path';
import { isAhead } from '../bootstrap/rollback-witness.js';
import { readMarks } from './mark-file.js';
import { highWaterFile, rolledBackFile } from './set-aside.js';
import { firstPlace, journalAt, type RecordsParts, type Recovered, strayAfter } from './wal-recovery.js';

/**
 * Call it before the replay, because a running node adds files and steps meanwhile. The result describes what the
 * replay has missed, or returns `undefined`. Both throw on I/O errors.
 */
export const noteWalExtent = (
  parts: RecordsParts,
  life: number,
): ((replayed: Pick<Recovered<unknown>, 'position' | 'wal'>) => string | undefined) => {
  const { disk, directory } = parts;
  // In an older copy of the directory, only a peer's evidence shows how far the WAL once reached.
  const marks = [rolledBackFile, highWaterFile].flatMap((name) => readMarks(disk, join(directory, name)));
  const paths = disk.names(directory).map((name) => join(directory, name));
  return ({ position, wal }) => {
    const stray = strayAfter(parts, wal?.last ?? firstPlace);
    if (stray !== undefined && paths.includes(journalAt(parts, stray)))
      return `a file before ${journalAt(parts, stray)} is missing`;
    const mark = marks.find((one) => one.life === life && isAhead(one, position));
    if (mark === undefined) return undefined;
    return `the WAL in ${directory} ends at step ${position.step} of process start ${position.start}, but was durable up to step ${mark.step} of process start ${mark.start}`;
  };
};
