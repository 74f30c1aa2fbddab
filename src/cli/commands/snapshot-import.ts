/** The part of `ironkeel snapshot` that takes the file of `etcdctl snapshot save` (docs/backup.md). */
import type { ImportReport } from '../../etcd/import/report.js';
import type { EtcdImport } from '../../etcd/import/snapshot.js';
import { restoreLimit } from '../../operations/backup/restore-memory.js';
import type { ClusterConfig } from '../../operations/config/cluster-file.js';
import { E } from '../../spec/prelude.js';

interface ImportFlags {
  readonly config: string;
  readonly lose: readonly string[];
  readonly maxMemory?: number;
  readonly bumpRevision?: number;
  readonly skipHashCheck?: boolean;
  readonly dropAuth?: boolean;
  readonly acceptLoss?: boolean;
}

const etcdSnapshotsAmong = async (paths: readonly string[]): Promise<readonly string[]> =>
  paths.filter((await import('../../etcd/import/file.js')).isEtcdSnapshot);

/** The summary of each of etcd's snapshots among `paths`, or its error. */
export const checkEtcdSnapshots = async (
  paths: readonly string[],
  allowsUnhashed: boolean,
): Promise<Map<string, E.Either<string, string>>> => {
  const checked = new Map<string, E.Either<string, string>>();
  for (const path of await etcdSnapshotsAmong(paths))
    checked.set(path, (await import('../../etcd/import/snapshot.js')).checkEtcdSnapshot(path, allowsUnhashed));
  return checked;
};

/** Reads etcd's snapshot; `undefined` if none of the paths is one. `Left` is an error message. */
export const readImport = async (
  paths: readonly string[],
  config: ClusterConfig,
  flags: ImportFlags,
): Promise<E.Either<string, EtcdImport | undefined>> => {
  const [path] = await etcdSnapshotsAmong(paths);
  if (path === undefined && flags.skipHashCheck === true)
    return E.left(`--skip-hash-check applies only to etcd's member/snap/db, and ${paths[0]} does not start like one`);
  if (path === undefined) return E.right(undefined);
  if (paths.length > 1 || flags.lose.length > 0)
    return E.left(`${path} is a snapshot of etcd, which holds the whole store. Pass it alone, and without --lose`);
  if (config.application !== 'etcd')
    return E.left(`${path} is a snapshot of etcd, so ${flags.config} must have "application: etcd"`);
  const { readEtcdSnapshot } = await import('../../etcd/import/snapshot.js');
  // A bump compacts the history anyway, so the history need not fit the quota.
  return readEtcdSnapshot(path, {
    limitBytes: restoreLimit(flags.maxMemory, 0, 'etcd'),
    keepsHistory: flags.bumpRevision === 0,
    dropsAuth: flags.dropAuth,
    acceptsLoss: flags.acceptLoss,
    allowsUnhashed: flags.skipHashCheck === true,
  });
};

const counted = ([plural, count]: readonly [string, number]): string =>
  `${count} ${count === 1 ? plural.slice(0, -1) : plural}`;

/** Prints what an import took and what it left out. With `json`, it prints only the warnings. */
export const printImport = (report: ImportReport, json: boolean): void => {
  const { keys, leases, revision, oldestRevision, leftOut, warnings } = report;
  if (!json) {
    const taken = Object.entries({ keys, leases }).map(counted).join(' and ');
    const history = oldestRevision < revision ? `with the history from revision ${oldestRevision}` : 'without history';
    process.stdout.write(`Imported ${taken} at revision ${revision}, ${history}.\n`);
    process.stdout.write(`Left out: ${Object.entries(leftOut).map(counted).join(', ')}.\n`);
  }
  for (const warning of warnings) process.stderr.write(`ironkeel: warning: ${warning}.\n`);
};
