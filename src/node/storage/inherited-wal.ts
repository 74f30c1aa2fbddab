/**
 * Lets a restarted node continue the WAL that it recovered, so that a large state is not rewritten before the node
 * serves (docs/adr/0014-wal-recovery.md).
 */
import { join } from 'node:path';
import { type Disk, writeAll } from '../../host/disk.js';
import { commonDigest } from '../../host/journal/format.js';
import { type JournalIdentity, journalFileName } from '../../host/journal/index.js';
import type { HostTypes } from '../../refinement/system-types.js';
import { baseVersion, currentVersion, replayVersion } from '../../refinement/versions.js';
import {
  type FollowedParts,
  isBefore,
  type Place,
  placeOfFile,
  type RecordsParts,
  type ReplayedWal,
  stateFile,
  statePlace,
} from './wal-recovery.js';

/** Each start adds a file, so a node that keeps crashing writes a checkpoint after this many. */
const startsMax = 8;

const copyBufferBytes = 1 << 16;

/** Whether one replay can cover both `wal` and a new WAL with `identity`. */
export const mayContinue = <T extends HostTypes>(
  { definition, constants, disk, directory }: FollowedParts<T>,
  { header, first, last }: ReplayedWal,
  identity: Omit<JournalIdentity, 'incarnation'>,
): boolean => {
  const { userCode } = definition;
  // A user's code may have been edited since the last start.
  if (userCode !== undefined && (!userCode.machineOf || userCode.machineOf(constants) !== undefined)) return false;
  if (replayVersion(definition, header.protocolVersion ?? baseVersion) !== currentVersion(definition)) return false;
  if (commonDigest({ ...identity, incarnation: header.incarnation }) !== header.common) return false;
  // A crash may have left a later file that the replay did not reach.
  const isNewest = disk.names(directory).every((name) => !isBefore(last, placeOfFile(name) ?? last));
  return isNewest && last.incarnation - first.incarnation < startsMax;
};

const withFile = <A>(disk: Disk, path: string, how: 'r' | 'w', use: (file: number) => A): A => {
  const file = disk.open(path, how);
  try {
    return use(file);
  } finally {
    disk.close(file);
  }
};

/** The sizes of the checkpoint at `first`, and of the WAL files from there on. Throws on I/O errors. */
export const sizesFrom = (
  { disk, directory }: RecordsParts,
  first: Place,
): { readonly stateBytes: number; readonly walBytes: number } => {
  const sizes = { stateBytes: 0, walBytes: 0 };
  for (const name of disk.names(directory)) {
    const place = placeOfFile(name);
    if (place === undefined || isBefore(place, first)) continue;
    const bytes = withFile(disk, join(directory, name), 'r', (file) => disk.size(file));
    sizes[statePlace(name) === undefined ? 'walBytes' : 'stateBytes'] += bytes;
  }
  return sizes;
};

/**
 * Replaces the WAL file at `place` with a synced copy. A sync alone is not enough: if the previous process stopped on
 * a failed sync, its last steps are readable, but no later sync writes them. The caller must sync the directory. Throws
 * on I/O errors.
 */
export const makeDurable = ({ disk, directory, owner }: RecordsParts, place: Place): void => {
  const path = join(directory, journalFileName(owner.node, place.incarnation, place.file));
  // After a crash, a file of this name is removed with the unfinished checkpoints.
  const draft = join(directory, `${stateFile(place)}.draft`);
  const bytes = Buffer.allocUnsafe(copyBufferBytes);
  const copy = (from: number, to: number): void => {
    for (let at = 0, count = 1; count > 0; at += count) {
      count = disk.read(from, bytes, 0, bytes.length, at);
      writeAll(disk, to, bytes, 0, count);
    }
    disk.sync(to);
  };
  try {
    withFile(disk, path, 'r', (from) => withFile(disk, draft, 'w', (to) => copy(from, to)));
    disk.rename(draft, path);
  } finally {
    if (disk.exists(draft)) disk.remove(draft);
  }
};
