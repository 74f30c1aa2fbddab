/** Reads the data directory of a node that may be running. It takes no lock, so a reader never blocks the node. */
import type { Disk } from '../../host/disk.js';
import { E } from '../../spec/prelude.js';
import { statePlace } from './wal-recovery.js';

/** Checkpoints are infrequent, so few readers need more than one retry. */
const triesMax = 20;

/**
 * Repeats `read` until no checkpoint completes during it. A checkpoint deletes the earlier WAL, so an overlapping read
 * could miss data that was already durable. An error counts only the second time, because the first may come from a
 * record being written. A `Left` is a one-sentence error. Throws if the directory cannot be listed.
 */
export const readSteadily = async <A>(
  disk: Disk,
  directory: string,
  read: () => Promise<E.Either<string, A>>,
): Promise<E.Either<string, A>> => {
  const held = (): string =>
    disk
      .names(directory)
      .filter((name) => statePlace(name) !== undefined)
      .sort()
      .join('/');
  let faults = 0;
  for (let tries = 0; tries < triesMax; tries++) {
    const before = held();
    const found = await read();
    if (held() !== before) continue;
    if (E.isRight(found) || ++faults === 2) return found;
  }
  return E.left(
    `${directory} changed during each of ${triesMax} attempts to read it. Try again when the node is less busy`,
  );
};
