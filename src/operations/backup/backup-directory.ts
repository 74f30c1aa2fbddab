/**
 * A backup is a directory of snapshots with a manifest. Without the manifest, a backup that had lost a file would pass
 * for one of fewer nodes.
 */
import { existsSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import * as t from 'io-ts';
import { E } from '../../spec/prelude.js';
import { readSnapshotFile, type SnapshotFile } from './snapshot-file.js';

const manifestName = 'backup.json';

const manifestType = t.type({
  format: t.literal('ironkeel-backup'),
  version: t.literal(1),
  snapshots: t.readonlyArray(t.type({ file: t.string, digest: t.string })),
});

/** Whether `directory` has the manifest of a backup. */
export const hasManifest = (directory: string): boolean => existsSync(join(directory, manifestName));

/** Completes a backup. Throws the system's error. */
export const writeManifest = (directory: string, files: readonly SnapshotFile[]): void => {
  const snapshots = files.map(({ path, digest }) => ({ file: basename(path), digest }));
  const manifest = manifestType.encode({ format: 'ironkeel-backup', version: 1, snapshots });
  writeFileSync(join(directory, manifestName), `${JSON.stringify(manifest, null, 2)}\n`, { mode: 0o600, flush: true });
};

/** The last of the backups in a directory of scheduled ones. Their names sort by time. */
const lastBackupIn = (directory: string): string | undefined => {
  const names = E.tryCatch(() => readdirSync(directory), String);
  return (E.isRight(names) ? names.right.toSorted() : []).map((name) => join(directory, name)).findLast(hasManifest);
};

/** The snapshot at `path`, or those of the backup in that directory. `Left`: one sentence. */
export const readSnapshotsAt = (path: string): E.Either<string, readonly SnapshotFile[]> => {
  const isDirectory = E.tryCatch(() => statSync(path).isDirectory(), String);
  if (E.isLeft(isDirectory) || !isDirectory.right) return E.map((file: SnapshotFile) => [file])(readSnapshotFile(path));
  const incomplete = (why: string): E.Either<string, never> =>
    E.left(`${path} is not a complete backup, because ${why}`);
  const inner = hasManifest(path) ? undefined : lastBackupIn(path);
  if (inner !== undefined) return incomplete(`it is a directory of backups. Pass one of them, such as ${inner}`);
  const json = E.tryCatch((): unknown => JSON.parse(readFileSync(join(path, manifestName), 'utf8')), String);
  if (E.isLeft(json) || !manifestType.is(json.right) || json.right.snapshots.length === 0)
    return incomplete(`its ${manifestName} is missing, unreadable or from a newer build`);
  const files: SnapshotFile[] = [];
  for (const { file, digest } of json.right.snapshots) {
    const read = readSnapshotFile(join(path, basename(file)));
    if (E.isLeft(read)) return incomplete(read.left);
    if (read.right.digest !== digest) return incomplete(`its ${file} is from another backup`);
    files.push(read.right);
  }
  return E.right(files);
};
