/** Tells a reader of a data directory whether its replay ended before the WAL did. */
import { join } from 'node:path';
import { isAhead } from '../bootstrap/rollback-witness.js';
import { readMarks } from './mark-file.js';
import { highWaterFile } from './set-aside.js';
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
  const mark = readMarks(disk, join(directory, highWaterFile)).find((one) => one.life === life);
  const paths = disk.names(directory).map((name) => join(directory, name));
  return ({ position, wal }) => {
    const stray = strayAfter(parts, wal?.last ?? firstPlace);
    if (stray !== undefined && paths.includes(journalAt(parts, stray)))
      return `a file before ${journalAt(parts, stray)} is missing`;
    if (mark === undefined || !isAhead(mark, position)) return undefined;
    return `the WAL in ${directory} ends at step ${position.step} of start ${position.start}, but was durable up to step ${mark.step} of start ${mark.start}`;
  };
};
