/**
 * Moves the files of a lost incarnation into a subdirectory, and puts a new incarnation in their place. The new
 * identity doubles as the record of intent, and its file name tells how far the work has come:
 *
 * 1. `node.json.next`: the old files are being moved.
 * 2. `node.json.ready`: they are all moved, and the new files are being written.
 * 3. `node.json`: done.
 *
 * After a crash at any point, the next start goes on from there. The directory never looks empty, so the node can never
 * mistake itself for a member of a cluster that has yet to bootstrap.
 */
import { join } from 'node:path';
import type { Disk } from '../../host/disk.js';
import type { E } from '../../spec/prelude.js';
import { type Identity, identityFiles, readIdentity, writeIdentity } from './identity.js';
import { placeFile } from './place-file.js';
import { placeOfFile } from './wal-recovery.js';

/** The file that ties the node's clock to the machine's boot ID and uptime (`ClockAnchor`). */
export const clockFileName = 'clock.json';

/** The file that records the last durable position of this node's WAL. */
export const highWaterFile = 'high-water';

/** The file that keeps a peer's evidence of a rollback, since that peer may be down at the next start. */
export const rolledBackFile = 'rolled-back';

/** An empty file that marks a state which differed from the other replicas'. */
export const divergedFile = 'diverged';

/** A file that records a refusal of the node's monitor. */
export const refusedFile = 'monitor-refused';

const prefix = 'damaged-';

/** The subdirectories of a data directory that hold files which were set aside. */
export const setAsideAmong = (names: readonly string[]): readonly string[] =>
  names.filter((name) => name.startsWith(prefix));

/** The name of the subdirectory for the old files. The incarnation ID makes it unique, even if the date is wrong. */
const directoryNameFor = ({ clockSinceMs, life }: Identity): string =>
  `${prefix}${new Date(clockSinceMs).toISOString().replace(/[-:]|\.\d+/g, '')}-${life.toString(36)}`;

/** When the subdirectory `name` was created, to the second; NaN if the node did not name it. */
export const setAsideAtMs = (name: string): number => {
  const [, year, month, dayAndHour, minute, second] =
    /^(\d{4})(\d\d)(\d\dT\d\d)(\d\d)(\d\d)Z-[0-9a-z]+$/.exec(name.slice(prefix.length)) ?? [];
  return year === undefined ? Number.NaN : Date.parse(`${year}-${month}-${dayAndHour}:${minute}:${second}Z`);
};

/** Whether a file is set aside with its incarnation. */
export const belongsToIncarnation = (name: string): boolean => {
  const finalName = name.replace(/\.draft$/, '');
  const fixed: readonly string[] = [
    identityFiles.current,
    identityFiles.copy,
    highWaterFile,
    placeFile,
    rolledBackFile,
    divergedFile,
    refusedFile,
    clockFileName,
  ];
  return fixed.includes(finalName) || placeOfFile(finalName) !== undefined;
};

/** Durably records that `next` replaces the current incarnation. Throws a `JournalWriteError`. */
export const beginSetAside = (disk: Disk, directory: string, next: Identity): void =>
  writeIdentity(disk, directory, next, identityFiles.next);

/** The new identity of an interrupted replacement; `undefined` if there is none. Throws on I/O errors. */
export const pendingIdentity = (disk: Disk, directory: string): E.Either<string, Identity | undefined> => {
  const isMoved = disk.exists(join(directory, identityFiles.ready));
  return readIdentity(disk, directory, isMoved ? identityFiles.ready : identityFiles.next);
};

/**
 * Completes the work for `next`, and returns the path of the subdirectory. `writeFirstFiles` must durably write the new
 * incarnation's WAL and checkpoint. Its errors and I/O errors propagate.
 */
export const finishSetAside = (disk: Disk, directory: string, next: Identity, writeFirstFiles: () => void): string => {
  const at = (name: string): string => join(directory, name);
  const target = at(directoryNameFor(next));
  // The last process may have been killed before its latest rename was durable.
  disk.syncFolder(directory);
  if (!disk.exists(at(identityFiles.ready))) {
    disk.makeFolder(target);
    for (const name of disk.names(directory).filter(belongsToIncarnation)) disk.rename(at(name), join(target, name));
    disk.syncFolder(target);
    disk.syncFolder(directory);
    disk.rename(at(identityFiles.next), at(identityFiles.ready));
    disk.syncFolder(directory);
  }
  // Only an interrupted `writeFirstFiles` can have left these, and the new incarnation has not run yet.
  for (const name of disk.names(directory).filter(belongsToIncarnation)) disk.remove(at(name));
  writeFirstFiles();
  disk.rename(at(identityFiles.ready), at(identityFiles.current));
  disk.syncFolder(directory);
  return target;
};
