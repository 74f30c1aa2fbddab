/** `node.json`, which identifies the owner of a data directory. A node reads it before its WAL and checkpoints. */

import { createHash } from 'node:crypto';
import { join } from 'node:path';
import { refusalWords } from '../../host/directories.js';
import { type Disk, readUpTo, writeAll } from '../../host/disk.js';
import { JournalWriteError } from '../../host/journal/index.js';
import type { Problem } from '../../platform/problem.js';
import { baseVersion } from '../../refinement/versions.js';
import { E } from '../../spec/prelude.js';
import { differingSettings } from '../bootstrap/constants.js';
import type { BootstrapRecord, Term } from '../bootstrap/messages.js';
import { contentsOf } from './init-mark.js';

/** The owner of a data directory. */
export interface StoreOwner {
  readonly system: string;
  readonly cluster: string;
  /** The node's id. */
  readonly node: string;
}

/** The protocol versions that a node must remember (docs/adr/0032-protocol-versions.md). Neither ever decreases. */
export interface StoredVersions {
  /** Builds that do not support this version refuse the data directory. */
  readonly pinned: number;
  /** All members were pinned to this version, so the protocol may use it. */
  readonly agreed: number;
}

/** The contents of `node.json`. */
export interface Identity extends StoreOwner {
  readonly format: 'ironkeel-node';
  readonly version: 1 | typeof initialVersion | typeof version;
  readonly life: number;
  /** The cluster-wide settings at the time the directory was created. */
  readonly terms: readonly Term[];
  /** The bootstrap record, or null until the node has joined a cluster. */
  readonly birth: BootstrapRecord | null;
  /** When this incarnation was created, in milliseconds since 1970. It is the clock's origin if no anchor is stored. */
  readonly clockSinceMs: number;
  /** Absent while the pinned and the agreed version are both 1. */
  readonly protocol?: StoredVersions;
}

const fileName = 'node.json';

export { fileName as identityFileName };

/** The files that hold an identity. `copy` stands in for a damaged `current`; set-aside.ts explains the others. */
export const identityFiles = {
  current: fileName,
  copy: `${fileName}.copy`,
  next: `${fileName}.next`,
  ready: `${fileName}.ready`,
} as const;

/** Whether `directory` is the data directory of some incarnation of a node. */
export const hasIdentity = (disk: Disk, directory: string): boolean =>
  Object.values(identityFiles).some((name) => disk.exists(join(directory, name)));

/**
 * The newest format version. It is written only if the file has the field `protocol`, so that builds that do not know
 * the field refuse the file instead of ignoring it.
 */
export const version = 3;

/** The version of a new data directory. Version 1 is still read; its files may lack the incarnation ID. */
export const initialVersion = 2;

/** `identity` with these protocol versions. */
export const withVersions = (identity: Identity, protocol: StoredVersions): Identity =>
  protocol.pinned > baseVersion ? { ...identity, version, protocol } : identity;

/** The protocol versions in `identity`. */
export const versionsIn = ({ protocol }: Identity): StoredVersions =>
  protocol ?? { pinned: baseVersion, agreed: baseVersion };

/**
 * An extra cluster-wide setting of a restored node: the digest of its snapshots. Nodes compare it to verify that they
 * were restored from the same data. It never appears in the cluster configuration.
 */
export const snapshotTerm = 'snapshot digest';

/** A read limit well above the size of any identity file. */
const bytesMax = 1 << 20;

/** The advice for files that another build wrote. */
export const startThat = 'use the build that wrote it';

/** The error text for an unsupported format version. It follows the file's path. */
export const otherVersion = (found: unknown, known: number): string =>
  `has format version ${String(found)}, and this build reads version ${known}: ${startThat}`;

const digestOf = (identity: Identity): string => createHash('sha256').update(JSON.stringify(identity)).digest('hex');

const altered = 'is damaged, or was not written by an Ironkeel node';

/** Parses and verifies an identity. A `Left` is the error text that follows the file's path. */
const identityIn = (text: string): E.Either<string, Identity> => {
  const changed = E.left(altered);
  try {
    const { digest, ...read } = JSON.parse(text) as Identity & { readonly digest: string };
    if (read.format !== 'ironkeel-node' || digest !== digestOf(read)) return changed;
    return [1, initialVersion, version].includes(read.version)
      ? E.right(read)
      : E.left(otherVersion(read.version, version));
  } catch {
    return changed;
  }
};

const readText = (disk: Disk, path: string): string => readUpTo(disk, path, bytesMax).toString();

/**
 * Reads the identity in `directory`, or `undefined` if the file is missing. A `Left` is a one-sentence error. Writes
 * nothing, and throws on I/O errors.
 */
export const readIdentity = (
  disk: Disk,
  directory: string,
  name: string = fileName,
): E.Either<string, Identity | undefined> => {
  const path = join(directory, name);
  if (!disk.exists(path)) return E.right(undefined);
  return E.mapLeft((why: string) => `${path} ${why}`)(identityIn(readText(disk, path)));
};

/** A message if `node.json` is missing or corrupt; otherwise `undefined`. Throws on I/O errors. */
export const identityDamage = (disk: Disk, directory: string): string | undefined => {
  const path = join(directory, fileName);
  if (!disk.exists(path)) return `${path} is missing`;
  const read = identityIn(readText(disk, path));
  return E.isLeft(read) && read.left === altered ? `${path} is damaged` : undefined;
};

/** Replaces the file atomically and durably. Throws a `JournalWriteError`. */
export const writeIdentity = (disk: Disk, directory: string, identity: Identity, name: string = fileName): void => {
  const path = join(directory, name);
  const bytes = Buffer.from(`${JSON.stringify({ ...identity, digest: digestOf(identity) })}\n`);
  try {
    const file = disk.open(`${path}.draft`, 'w');
    try {
      writeAll(disk, file, bytes, 0, bytes.length);
      disk.sync(file);
    } finally {
      disk.close(file);
    }
    disk.rename(`${path}.draft`, path);
    disk.syncFolder(directory);
  } catch (error) {
    throw new JournalWriteError(`${path} cannot be written: ${refusalWords(error)}`, { cause: error });
  }
};

/** Why `owner` must not use a directory with the identity `found`; `undefined` if it may. */
export const identityMismatch = (
  found: Identity,
  directory: string,
  owner: StoreOwner,
  terms: readonly Term[],
): Problem | undefined => {
  const differs = (['system', 'cluster', 'node'] as const).find((name) => found[name] !== owner[name]);
  if (differs !== undefined)
    return {
      code: 'otherConfiguration',
      message: `${directory} belongs to the ${differs} "${found[differs]}", not to "${owner[differs]}". Choose another directory with --data-dir`,
    };
  const changed = differingSettings(
    found.terms.filter(({ name }) => name !== snapshotTerm),
    terms,
  );
  if (changed.length > 0)
    return {
      code: 'otherConfiguration',
      message: `its data directory was created with different values of ${changed.join(', ')}, which cannot change. Restore them in the cluster configuration, or start a new cluster in another directory with --data-dir`,
    };
  return undefined;
};

/**
 * Reads the identity in `directory`. In an empty directory, creates an identity from `first`. A `Left` is the rest of
 * an error sentence, and means that no file was changed. Throws on I/O errors.
 */
export const openIdentity = (
  disk: Disk,
  directory: string,
  owner: StoreOwner,
  terms: readonly Term[],
  first: () => Pick<Identity, 'life' | 'clockSinceMs'>,
): E.Either<Problem, Identity> => {
  disk.makeFolder(directory);
  const read = readIdentity(disk, directory);
  if (E.isLeft(read)) return E.left(`${read.left}. Choose another directory with --data-dir`);
  const found = read.right;
  if (found === undefined) {
    // A crash during the first start may have left a draft that was never renamed.
    if (contentsOf({ disk, directory }).some((name) => name !== `${fileName}.draft`))
      return E.left(
        `${directory} is not empty, and is not an Ironkeel data directory. Choose another directory with --data-dir`,
      );
    const identity = {
      format: 'ironkeel-node',
      version: initialVersion,
      ...owner,
      ...first(),
      terms,
      birth: null,
    } as const;
    writeIdentity(disk, directory, identity);
    return E.right(identity);
  }
  const mismatch = identityMismatch(found, directory, owner, terms);
  if (mismatch !== undefined) return E.left(mismatch);
  // The last process may have died before its rename was durable, and peers are about to rely on this identity.
  disk.syncFolder(directory);
  return E.right(found);
};
