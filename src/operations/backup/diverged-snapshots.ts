/** Keeps the data of a replica that has diverged out of a restore, which would otherwise take the most advanced one. */
import { E } from '../../spec/prelude.js';
import { groupOf } from './one-copy.js';
import type { SnapshotFile } from './snapshot-file.js';
import { divergedTerm, hasMark } from './snapshot-marks.js';

/** The snapshots that a restore uses. */
export interface Trusted {
  readonly snapshots: readonly SnapshotFile[];
  /** Names those that it leaves out. */
  readonly warning?: string;
}

const isDiverged = (file: SnapshotFile): boolean => hasMark(file, divergedTerm);

const pathsOf = (files: readonly SnapshotFile[]): string => files.map(({ path }) => path).join(' and ');

/**
 * Leaves out a diverged replica's snapshot if its group has another. Its log then counts towards no majority either,
 * because that log may be the only one with the entries up to its position. `Left` is an error message.
 */
export const trustedAmong = (files: readonly SnapshotFile[]): E.Either<string, Trusted> => {
  const groupWith = (file: SnapshotFile): readonly SnapshotFile[] =>
    files.filter((other) => other.facts.birth === file.facts.birth && groupOf(other) === groupOf(file));
  const undecided = files.map(groupWith).find((group) => group.length > 1 && group.every(isDiverged));
  if (undecided !== undefined)
    return E.left(
      `${pathsOf(undecided)} are from replicas whose states differed (STATE_DIFFERS). Pass only the one whose data you trust`,
    );
  const leftOut = files.filter((file) => isDiverged(file) && groupWith(file).length > 1);
  if (leftOut.length === 0) return E.right({ snapshots: files });
  return E.right({
    snapshots: files.filter((file) => !leftOut.includes(file)),
    warning: `the restore leaves out ${pathsOf(leftOut)}, whose state differed from the other replicas' (STATE_DIFFERS)`,
  });
};
