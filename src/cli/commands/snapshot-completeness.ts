/** The part of `ironkeel snapshot check` that tries a restore, to find backups that may lack acknowledged writes. */
import { dirname, resolve } from 'node:path';
import { systemOf } from '../../cluster/registry/systems.js';
import { withDataFiles } from '../../operations/backup/one-copy.js';
import type { SnapshotFile } from '../../operations/backup/snapshot-file.js';
import { UsageError } from '../../platform/outcome.js';
import { E } from '../../spec/prelude.js';

interface Backup {
  /** The arguments that name it. */
  readonly paths: string[];
  readonly files: SnapshotFile[];
}

/** Each directory is one backup. Other files of a cluster form one, until a node appears for the second time. */
const backupsAmong = (paths: readonly string[], files: readonly SnapshotFile[]): readonly Backup[] => {
  const directories = new Map<string, Backup>();
  const loose: Backup[] = [];
  for (const file of files) {
    const { birth, node } = file.facts;
    if (paths.includes(file.path)) {
      const fits = ({ files }: Backup): boolean =>
        files.every(({ facts }) => facts.birth === birth && facts.node !== node);
      const backup = loose.find(fits) ?? { paths: [], files: [] };
      if (backup.files.length === 0) loose.push(backup);
      backup.paths.push(file.path);
      backup.files.push(file);
    } else {
      const path = dirname(file.path);
      const backup = directories.get(resolve(path)) ?? { paths: [path], files: [] };
      if (backup.files.every(({ digest }) => digest !== file.digest)) backup.files.push(file);
      directories.set(resolve(path), backup);
    }
  }
  return [...directories.values(), ...loose];
};

/** Why the snapshots are not known to hold every acknowledged write; `undefined` if they do. */
const doubtAbout = async (files: readonly SnapshotFile[], module: string | undefined): Promise<string | undefined> => {
  const [{ path, facts }] = files as readonly [SnapshotFile];
  const unknown = (why: string): string => `not known to be complete, because ${why}`;
  try {
    const system = await systemOf(facts.system, module, `${path} is a snapshot`);
    const all = withDataFiles(files);
    const report = E.isLeft(all) ? all : await (await system.snapshots?.())?.examine?.(all.right);
    if (report === undefined) return unknown(`${system.name} does not support snapshots`);
    if (E.isLeft(report)) return unknown(report.left);
    return report.right.lacks && `may be missing ${report.right.lacks}`;
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    return unknown(error.message.replace(/\.$/, ''));
  }
};

/** The backups that `restore` may refuse. `files` were read from `paths`, and `module` is the flag `--system`. */
export const incompleteBackups = async (
  paths: readonly string[],
  files: readonly SnapshotFile[],
  module: string | undefined,
): Promise<readonly { readonly paths: readonly string[]; readonly why: string }[]> => {
  const incomplete = [];
  for (const backup of backupsAmong(paths, files)) {
    const why = await doubtAbout(backup.files, module);
    if (why !== undefined) incomplete.push({ paths: backup.paths, why });
  }
  return incomplete;
};
