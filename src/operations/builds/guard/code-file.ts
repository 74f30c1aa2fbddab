/** The file `code.json`, which describes the code that wrote a data directory. */

import { hash } from 'node:crypto';
import { readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { refusalWords } from '../../../host/directories.js';
import { systemDisk } from '../../../host/disk.js';
import { otherVersion } from '../../../node/storage/identity.js';
import { osProblem, type Problem } from '../../../platform/problem.js';
import { E } from '../../../spec/prelude.js';
import type { DeploymentRecord } from '../deployment.js';
import type { Fingerprint } from '../fingerprint.js';
import type { Layout } from './layout.js';

/** The kind of copy on which samples ran. */
export type Sampler = 'sealed' | 'recorded';

export interface CodeRecord {
  /** Releases before 0.6.0 did not store it, and their copies loaded modules in other ways. */
  readonly sampler?: Sampler;
  /** The version of Node.js. Release 0.4.0 did not store it. */
  readonly runtime?: string;
  /** For a service on an engine. Release 0.4.0 drops these fields, and so forgets builds that it does not maintain. */
  readonly deployment?: DeploymentRecord;
  readonly firstVersion?: number;
  readonly requests: Layout;
  readonly messages: Layout;
  /** By the version of the service. */
  readonly fingerprints: Readonly<Record<number, Fingerprint>>;
}

const fileName = 'code.json';

/** It also covers the state digests in the WAL, which use the same function as the samples. */
export const version = 1;

const digestOf = (record: unknown): string => hash('sha256', JSON.stringify(record ?? null));

/** `undefined` if the file is missing or damaged: it holds no data, and the peers have a copy. `Left`: one sentence. */
export const readCodeFile = (directory: string): E.Either<string, CodeRecord | undefined> => {
  const path = join(directory, fileName);
  type Content = { readonly version?: number; readonly record?: CodeRecord; readonly digest?: string } | null;
  const read = E.tryCatch((): Content => JSON.parse(readFileSync(path, 'utf8')), String);
  if (E.isLeft(read) || read.right === null) return E.right(undefined);
  const { version: found = version, record, digest } = read.right;
  if (found > version) return E.left(`${path} ${otherVersion(found, version)}`);
  return E.right(digest === digestOf(record) ? record : undefined);
};

/** Replaces the file durably. `Left`: one sentence. */
export const writeCodeFile = (directory: string, record: CodeRecord): E.Either<Problem, void> => {
  const path = join(directory, fileName);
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
