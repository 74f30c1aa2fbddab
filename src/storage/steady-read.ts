/** Reads the folder of a node that may be at work, without a lock: the node is not to wait for whoever reads. */
import type { Disk } from '../host/disk.js';
import { E } from '../spec/prelude.js';
import { statePlace } from './node-records.js';

/** A node replaces its state after megabytes of records: few readers meet that twice. */
const triesMax = 20;

/**
 * What `read` finds in a folder whose node wrote no state meanwhile: with each state it forgets the records before it,
 * so that what was read could end before what stood on the disk at the beginning. A fault counts where it is found
 * twice, for it may have been a record that was just being written. `Left`: one sentence, that of `read` too. Throws
 * what the system says of the folder.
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
