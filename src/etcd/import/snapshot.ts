/** Presents etcd to `snapshot restore` as one more engine of the replicated service (docs/backup.md). */

import type { NewNode } from '../../operations/backup/new-node.js';
import type { SnapshotFacts } from '../../operations/backup/snapshot-file.js';
import type { Carried } from '../../replication/refinement/snapshots.js';
import { E } from '../../spec/prelude.js';
import { BoltFile } from './bolt.js';
import { withFile } from './file.js';
import { type AcceptedRisks, assertRisksAccepted, type ImportReport, reportOf } from './report.js';
import { changesOf, checkSchema, leasesOf, revisionsOf } from './schema.js';
import { type ImportOptions, importStore } from './store.js';

/** etcd's snapshot names neither its cluster nor its node, and has no date. */
const facts: SnapshotFacts = {
  system: 'etcd server',
  cluster: '',
  node: '',
  application: 'etcd',
  nodes: [],
  parameters: {},
  terms: [],
  birth: 0,
  holds: '',
  savedAt: '',
};

const withSnapshot = <A>(path: string, allowsUnhashed: boolean, work: (file: BoltFile) => A): E.Either<string, A> =>
  withFile(path, (source) => {
    const file = new BoltFile(source, allowsUnhashed);
    checkSchema(file);
    return work(file);
  });

/** The input of a restore, and its description. */
export interface EtcdImport extends Pick<NewNode, 'snapshots' | 'source'> {
  readonly report: ImportReport;
}

const unhashedWarning =
  "this file has no checksum, so damage inside a value goes unnoticed. It lacks the writes that only etcd's WAL had, so take it from the member with the highest revision, which ironkeel snapshot check --skip-hash-check shows";

/**
 * Reads the file of `etcdctl snapshot save`, or with `allowsUnhashed` also etcd's own database. `Left` is an error
 * message.
 */
export const readEtcdSnapshot = (
  path: string,
  options: ImportOptions & AcceptedRisks & { readonly allowsUnhashed: boolean },
): E.Either<string, EtcdImport> =>
  withSnapshot(path, options.allowsUnhashed, (file) => {
    assertRisksAccepted(file, options);
    const app = importStore(file, options);
    const state: Carried = { app, time: 0 };
    const report = reportOf(file, app);
    return {
      snapshots: [{ path, facts, state, digest: file.digest }],
      source: { service: 'replication', exported: async () => E.right({ state }) },
      report: file.hasHash ? report : { ...report, warnings: [...report.warnings, unhashedWarning] },
    };
  });

/** Verifies the checksum and each record without building a store, and summarizes the file. */
export const checkEtcdSnapshot = (path: string, allowsUnhashed: boolean): E.Either<string, string> =>
  withSnapshot(path, allowsUnhashed, (file) => {
    let records = 0;
    for (const _change of changesOf(file, 'after', -1)) records++;
    for (const _lease of leasesOf(file)) records++;
    return `revision ${revisionsOf(file).revision}, ${records} ${records === 1 ? 'record' : 'records'}${file.hasHash ? '' : ', but its values have no checksum'}`;
  });
