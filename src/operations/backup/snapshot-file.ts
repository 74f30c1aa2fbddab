/** The snapshot file: one node's state, and the metadata needed to restore it (docs/backup.md). */

import * as t from 'io-ts';
import { systemDisk } from '../../host/disk.js';
import { readOutline, readSnapshot } from '../../node/storage/state-file.js';
import { problemText } from '../../platform/problem.js';
import type { Allocate } from '../../protocol/values/value-tokens.js';
import { writtenNodeType } from '../../refinement/written-node.js';
import { E } from '../../spec/prelude.js';
import { foreignFormatOf } from './foreign-files.js';

const format = 'ironkeel-snapshot';

/**
 * The version of the form. Version 3 has the same fields in JSON lines. Version 2 lacks `dataIn`, and version 1 also
 * lacks `protocolVersion`, roles and groups.
 */
export const version = 4;

const readableVersions: readonly unknown[] = [1, 2, 3, version];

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
  t.partial({
    administrators: t.readonlyArray(t.string),
    protocolVersion: t.number,
    /** Set if the file has only a replica's log: the snapshot of the same backup that has the data. */
    dataIn: t.type({ file: t.string, digest: t.string }),
  }),
]);

/** A snapshot's metadata. */
export type SnapshotFacts = t.TypeOf<typeof facts>;

/** The file header for this metadata. Facts that were read from a file still hold that file's version. */
export const headWith = (of: SnapshotFacts): unknown => ({ ...of, format, version });

/** A snapshot that has been read and verified. */
export interface SnapshotFile {
  readonly path: string;
  readonly facts: SnapshotFacts;
  /** The protocol state, without the fields that derive from the constants. */
  readonly state: unknown;
  /** The digest of the file's contents, in hexadecimal. */
  readonly digest: string;
}

/** The arguments of `readSnapshot` that decide how a state is held in memory. */
export interface LoadOptions {
  readonly allocate?: Allocate | undefined;
  readonly model?: unknown;
  readonly omitted?: readonly (readonly string[])[];
}

/** A verified snapshot whose state stays on disk until it is needed. */
export class StoredSnapshot implements SnapshotFile {
  readonly path: string;
  readonly facts: SnapshotFacts;
  readonly digest: string;
  /** See `readOutline`. */
  readonly outline: unknown;

  constructor({ path, facts: saved, digest }: Omit<SnapshotFile, 'state'>, outline: unknown) {
    this.path = path;
    this.facts = saved;
    this.digest = digest;
    this.outline = outline;
  }

  /** Reads the file each time. Throws if it has changed. */
  get state(): unknown {
    const state = this.load({});
    if (E.isLeft(state)) throw new Error(state.left);
    return state.right;
  }

  /** Reads the state. `Left` is an error message. */
  load({ allocate, model, omitted }: LoadOptions): E.Either<string, unknown> {
    const read = readSnapshot(systemDisk, this.path, allocate, model, omitted);
    if (E.isLeft(read)) return E.left(`${this.path} is not an intact snapshot: ${problemText(read.left)}`);
    if (read.right.digest === this.digest) return E.right(read.right.state);
    return E.left(`${this.path} was replaced while it was being read. Try again`);
  }
}

/** `file`, with `state` in memory. */
export const withState = ({ path, facts: saved, digest }: SnapshotFile, state: unknown): SnapshotFile => ({
  path,
  facts: saved,
  digest,
  state,
});

/** Verifies the snapshot at `path`. Returns `Left` with a message if the file is missing, damaged or unsupported. */
export const readSnapshotFile = (path: string): E.Either<string, SnapshotFile> => {
  if (!systemDisk.exists(path)) return E.left(`${path} does not exist`);
  const read = readOutline(systemDisk, path);
  if (E.isLeft(read))
    return E.left(`${path} ${foreignFormatOf(path) ?? `is not an intact snapshot: ${problemText(read.left)}`}`);
  const { head, state, digest } = read.right;
  const found = { ...(head as { readonly format?: unknown; readonly version?: unknown }) };
  if (found.format !== format) return E.left(`${path} is not a snapshot. Create one with \`ironkeel snapshot save\``);
  if (!readableVersions.includes(found.version))
    return E.left(
      `${path} is a snapshot of format version ${String(found.version)}, and this build reads versions 1 to ${version}`,
    );
  const decoded = facts.decode(head);
  if (E.isLeft(decoded)) return E.left(`${path} is not a valid snapshot: its header is incomplete`);
  return E.right(new StoredSnapshot({ path, facts: decoded.right, digest }, state));
};
