/** The file `code.json`, which describes the code that wrote a data directory. */

import { hash } from 'node:crypto';
import { readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { refusalWords } from '../../../host/directories.js';
import { systemDisk } from '../../../host/disk.js';
import { otherVersion } from '../../../node/storage/identity.js';
import { osProblem, type Problem } from '../../../platform/problem.js';
import type { Layout } from '../../../services/layout.js';
import { E } from '../../../spec/prelude.js';

/** What releases 0.5.0 to 0.9.0 remembered of a service's deployments. */
export interface DeploymentRecord {
  /** The builds with which the node was last started, oldest first. */
  readonly recent: readonly number[];
  /**
   * By `switches`: the build that ran although the state names none, because an operator had forced it, or because it
   * holds the earlier recording of the state's build.
   */
  readonly standIns: Readonly<Record<number, number>>;
  /** The number of switches that the cluster was known to have made when the node started. */
  readonly switches?: number;
}

export interface CodeRecord {
  /** The version of Node.js. Release 0.4.0 did not store it. */
  readonly runtime?: string;
  readonly requests: Layout;
  readonly messages: Layout;
  /** A digest of the code without its comments. Releases before 0.10.0 did not store it. */
  readonly edition?: string;
  /** Those releases stored the results of sample requests here, and require the field in a peer's record. */
  readonly fingerprints: object;
  /** Only releases 0.6.0 to 0.9.0 stored it. */
  readonly sampler?: string;
  /** Only releases 0.5.0 to 0.9.0 stored these two, for a service on an engine. */
  readonly deployment?: DeploymentRecord;
  readonly firstVersion?: number;
}

export const codeFileName = 'code.json';

/** It also covers the state digests in the WAL. */
export const version = 1;

const digestOf = (record: unknown): string => hash('sha256', JSON.stringify(record ?? null));

/** `undefined` if the file is missing or damaged: it holds no data, and the peers have a copy. `Left`: one sentence. */
export const readCodeFile = (directory: string): E.Either<string, CodeRecord | undefined> => {
  const path = join(directory, codeFileName);
  type Content = { readonly version?: number; readonly record?: CodeRecord; readonly digest?: string } | null;
  const read = E.tryCatch((): Content => JSON.parse(readFileSync(path, 'utf8')), String);
  if (E.isLeft(read) || read.right === null) return E.right(undefined);
  const { version: found = version, record, digest } = read.right;
  if (found > version) return E.left(`${path} ${otherVersion(found, version)}`);
  return E.right(digest === digestOf(record) ? record : undefined);
};

/** Replaces the file durably. `Left`: one sentence. */
export const writeCodeFile = (directory: string, record: CodeRecord): E.Either<Problem, void> => {
  const path = join(directory, codeFileName);
  const text = JSON.stringify({ format: 'ironkeel-code', version, record, digest: digestOf(record) });
  return E.tryCatch(
    () => {
      writeFileSync(`${path}.draft`, `${text}\n`, { mode: 0o600, flush: true });
      renameSync(`${path}.draft`, path);
      systemDisk.syncFolder(directory);
    },
    (error) => osProblem(error, `${path} cannot be written: ${refusalWords(error)}`),
  );
};
