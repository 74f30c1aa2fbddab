/** Snapshots of a system's nodes, and new clusters that begin from them (docs/backup.md). */

import { systemDisk } from '../../host/disk.js';
import { readIdentity } from '../../node/storage/identity.js';
import type { SnapshotParts } from '../../node/storage/snapshot-parts.js';
import type { SystemDefinition } from '../../refinement/definition.js';
import type { HostTypes } from '../../refinement/system-types.js';
import { E } from '../../spec/prelude.js';
import { withBuilds } from '../builds/with-builds.js';
import type { ClusterConfig, SystemShape } from '../config/cluster-file.js';
import { withToolLimits } from '../limiter/tool-limits.js';
import { type Backup, type BackupRequest, backUp } from './cluster-backup.js';
import { trustedAmong } from './diverged-snapshots.js';
import {
  makeNode,
  type NewNode,
  type RestoreReport,
  restoredState,
  type SnapshotSource,
  sourceOf,
  tryRestore,
} from './new-node.js';
import type { CopyFailure } from './node-copy.js';
import { withDataFiles } from './one-copy.js';
import { type Saved, type SaveOptions, saveNode } from './saved-node.js';
import type { SnapshotFile } from './snapshot-file.js';

export { readSnapshotsAt } from './backup-directory.js';
export type { NewNode, RestoreReport } from './new-node.js';
export { withDataFiles } from './one-copy.js';
export type { Saved } from './saved-node.js';
export { readSnapshotFile, type SnapshotFile } from './snapshot-file.js';

/** A system's snapshot operations. `Left` describes a failure. */
export interface Snapshots {
  /** Saves a data directory to `path`, which must not exist. The node may be running, and is not affected. */
  save(directory: string, path: string, options?: Pick<SaveOptions, 'acceptsLoss'>): Promise<E.Either<string, Saved>>;
  /** Creates a new node's data directory, and reports data that may be missing. `config` must have passed `check`. */
  restore(config: ClusterConfig, node: NewNode): Promise<E.Either<string, RestoreReport>>;
  /** What a restore of one cluster's snapshots would report. It loads their data, and writes nothing. */
  examine?(snapshots: readonly SnapshotFile[]): Promise<E.Either<string, RestoreReport>>;
  /** Like `examine`, and returns the protocol state that a restored node would start from. */
  restoredState?(
    snapshots: readonly SnapshotFile[],
  ): Promise<E.Either<string, RestoreReport & { readonly state: unknown }>>;
  /** Saves all nodes of a running cluster over the network. */
  backUp?(request: BackupRequest): Promise<E.Either<CopyFailure, Backup>>;
  /** Present if other systems of the same service can restore these snapshots. */
  readonly source?: SnapshotSource;
}

/** A restore may execute the last entries of the old log, which only their own build can do. */
const forRestore = <T extends HostTypes>(
  definition: SystemDefinition<T>,
  { snapshots }: Pick<NewNode, 'snapshots'>,
): SystemDefinition<T> =>
  withToolLimits(withBuilds(definition, { terms: snapshots[0]?.facts.terms ?? [], isStrict: true }));

/** Runs `restore` on the snapshots that can be trusted, and adds to its outcome which were left out. */
const fromTrusted = async <Report extends RestoreReport>(
  files: readonly SnapshotFile[],
  restore: (snapshots: readonly SnapshotFile[]) => Promise<E.Either<string, Report>>,
): Promise<E.Either<string, Report>> => {
  const trusted = trustedAmong(files);
  if (E.isLeft(trusted)) return trusted;
  const { snapshots, warning } = trusted.right;
  const report = await restore(snapshots);
  if (warning === undefined) return report;
  if (E.isLeft(report)) return E.left(`${warning}, and ${report.left}`);
  return E.right({ ...report.right, warning: [warning, report.right.warning ?? []].flat().join('. Also, ') });
};

/** Builds the snapshot operations of a system. */
export const snapshotsOf = <T extends HostTypes>(
  definition: SystemDefinition<T>,
  shape: SystemShape,
  parts: SnapshotParts<T['state']>,
): Snapshots => ({
  save: (directory, path, options) => saveNode(withBuilds(definition, { directory }), parts, directory, path, options),
  examine: (files) =>
    fromTrusted(files, (snapshots) =>
      tryRestore(forRestore(definition, { snapshots }), parts, undefined, { snapshots, lost: [] }),
    ),
  restoredState: (files) =>
    fromTrusted(files, (snapshots) =>
      restoredState(forRestore(definition, { snapshots }), parts, undefined, { snapshots, lost: [] }),
    ),
  restore: async (config, node) => {
    const all = withDataFiles(node.snapshots);
    if (E.isLeft(all)) return all;
    return fromTrusted(all.right, (snapshots) =>
      makeNode(forRestore(definition, { snapshots }), shape, parts, config, { ...node, snapshots }),
    );
  },
  backUp: (request) => {
    const { config, lost } = request;
    const application = config.application ?? null;
    const owners = new Set(config.nodes.map(({ id, group }) => group ?? id));
    const hasShards = parts.portable?.placed !== undefined || config.nodes.some(({ group }) => group !== undefined);
    return backUp(request, {
      isSharded: hasShards && owners.size > 1,
      replicas: parts.replicas,
      save: (directory, path, copied) =>
        saveNode(withBuilds(definition, { directory, isCopy: true }), parts, directory, path, {
          copied: { ...copied, application },
        }),
      tryRestore: (snapshots) => tryRestore(withToolLimits(definition), parts, config, { snapshots, lost }),
    });
  },
  ...(parts.portable && { source: sourceOf((node) => forRestore(definition, node), parts.portable, parts.replicas) }),
});

/** The name of the system that wrote a data directory. `Left` is an error message. */
export const systemAt = (directory: string): E.Either<string, string> => {
  const none = `${directory} is not an Ironkeel data directory. Pass the directory of a node that runs without --in-memory`;
  const read = E.tryCatch(
    () => readIdentity(systemDisk, directory),
    () => none,
  );
  const identity = E.isLeft(read) ? read : read.right;
  if (E.isLeft(identity)) return identity;
  return identity.right === undefined ? E.left(none) : E.right(identity.right.system);
};
