/** The snapshot file: one node's state, and the metadata needed to restore it (docs/guides/backup-and-restore.md). */
import * as t from 'io-ts';
import { systemDisk } from '../../host/disk.js';
import { writtenNodeType } from '../../refinement/written-node.js';
import { E } from '../../spec/prelude.js';
import { readSnapshot } from '../../storage/state-file.js';

const format = 'ironkeel-snapshot';

/** The newest version of the form. */
export const version = 2;

/** A snapshot without a `protocolVersion`, roles or groups is written as version 1, which is otherwise the same. */
const versionWithoutProtocol = 1;

const facts = t.intersection([
  t.type({
    system: t.string,
    cluster: t.string,
    /** The node ID. */
    node: t.string,
    application: t.union([t.string, t.null]),
    nodes: t.readonlyArray(writtenNodeType),
    parameters: t.record(t.string, t.number),
    /** The cluster-wide settings. */
    terms: t.readonlyArray(t.type({ name: t.string, value: t.string })),
    /** The cluster ID. */
    birth: t.number,
    /** A human-readable summary of the state. */
    holds: t.string,
    savedAt: t.string,
  }),
  t.partial({ administrators: t.readonlyArray(t.string), protocolVersion: t.number }),
]);

/** A snapshot's metadata. */
export type SnapshotFacts = t.TypeOf<typeof facts>;

const fitsVersion1 = ({ protocolVersion, nodes }: SnapshotFacts): boolean =>
  protocolVersion === undefined && nodes.every(({ roles, group }) => roles === undefined && group === undefined);

/** The file header for this metadata, with the oldest format version that can hold it. */
export const headWith = (of: SnapshotFacts): unknown => ({
  format,
  version: fitsVersion1(of) ? versionWithoutProtocol : version,
  ...of,
});

/** A snapshot that has been read and verified. */
export interface SnapshotFile {
  readonly path: string;
  readonly facts: SnapshotFacts;
  /** The protocol state, without the fields that derive from the constants. */
  readonly state: unknown;
  /** The digest of the file's contents, in hexadecimal. */
  readonly digest: string;
}

/** Reads the snapshot at `path`. Returns `Left` with a message if the file is missing, damaged or unsupported. */
export const readSnapshotFile = (path: string): E.Either<string, SnapshotFile> => {
  if (!systemDisk.exists(path)) return E.left(`${path} does not exist`);
  const read = readSnapshot(systemDisk, path);
  if (E.isLeft(read)) return E.left(`${path} is not an intact snapshot: ${read.left}`);
  const { head, state, digest } = read.right;
  const found = { ...(head as { readonly format?: unknown; readonly version?: unknown }) };
  if (found.format !== format) return E.left(`${path} is not a snapshot. Create one with \`ironkeel snapshot save\``);
  if (found.version !== version && found.version !== versionWithoutProtocol)
    return E.left(
      `${path} is a snapshot of version ${String(found.version)}, and this build reads versions 1 to ${version}`,
    );
  const decoded = facts.decode(head);
  if (E.isLeft(decoded)) return E.left(`${path} is not a valid snapshot: its header is incomplete`);
  return E.right({ path, facts: decoded.right, state, digest });
};
