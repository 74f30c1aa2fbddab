/**
 * The files of builds in a data directory. `build-ID.json` is a stored build, and `open-build-ID.json` describes one
 * that could not be stored. The empty file `pending-build-ID` says that the node has never executed that build.
 */

import { hash } from 'node:crypto';
import { existsSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { refusalWords } from '../../host/directories.js';
import { systemDisk } from '../../host/disk.js';
import { otherVersion } from '../../node/storage/identity.js';
import { osProblem, type Problem } from '../../platform/problem.js';
import { E } from '../../spec/prelude.js';
import { type Build, buildId } from './build.js';
import { buildName } from './deployment.js';
import type { ModuleDigest } from './tokens.js';

export const version = 2;

/** What a node knows of a build that it could not store. */
export interface OpenBuild {
  readonly id: number;
  /** Why it is open, as a clause. */
  readonly why: string;
  /** Its `textDigest`. */
  readonly text: string;
  /** Release 0.6.0 did not store them. */
  readonly modules?: readonly ModuleDigest[];
  /** Whether it runs by the rules of release 0.5.0. */
  readonly isFormer: boolean;
}

const fileName = /^(?:open-|pending-)?build-([0-9a-f]{12})(\.json(\.draft)?)?$/;

const digestOf = (build: unknown): string => hash('sha256', JSON.stringify(build ?? null));

export const buildPath = (directory: string, id: number): string => join(directory, `build-${buildName(id)}.json`);

const openPath = (directory: string, id: number): string => join(directory, `open-build-${buildName(id)}.json`);

const pendingPath = (directory: string, id: number): string => join(directory, `pending-build-${buildName(id)}`);

/** Recovery reports a directory that cannot be read. */
const filesIn = (directory: string): readonly (readonly [name: string, id: number])[] =>
  E.getOrElse((): string[] => [])(E.tryCatch(() => readdirSync(directory), String)).flatMap((name) => {
    const id = fileName.exec(name)?.[1];
    return id === undefined ? [] : [[name, Number.parseInt(id, 16)] as const];
  });

/** The IDs of the stored and the open builds. */
export const storedBuilds = (directory: string): readonly number[] => [
  ...new Set(filesIn(directory).flatMap(([name, id]) => (name.startsWith('pending-') ? [] : [id]))),
];

const read = <A>(path: string, isRight: (build: A) => boolean): E.Either<string, A> => {
  type Content = { readonly version?: number; readonly build?: A; readonly digest?: string } | null;
  const parsed = E.tryCatch((): Content => JSON.parse(readFileSync(path, 'utf8')), String);
  const { version: found = version, build, digest } = (E.isRight(parsed) ? parsed.right : null) ?? {};
  if (found > version) return E.left(`${path} ${otherVersion(found, version)}`);
  return build && digest === digestOf(build) && isRight(build)
    ? E.right(build)
    : E.left(`${path} is damaged or unreadable`);
};

/** Reads a build, and verifies it. `Left`: one clause. */
export const readBuild = (directory: string, id: number): E.Either<string, Build> =>
  read(buildPath(directory, id), (build: Build) => buildId(build) === id);

/** `undefined` unless the build is open. `Left`: one clause. */
export const readOpenBuild = (directory: string, id: number): E.Either<string, OpenBuild> | undefined =>
  existsSync(openPath(directory, id)) ? read(openPath(directory, id), (open: OpenBuild) => open.id === id) : undefined;

const write = (
  directory: string,
  path: string,
  format: string,
  build: object,
  replaces: string,
): E.Either<Problem, void> =>
  E.tryCatch(
    () => {
      const bytes = Buffer.from(JSON.stringify(build));
      const head = `{"format":"${format}","version":${version},"build":`;
      const content = [Buffer.from(head), bytes, Buffer.from(`,"digest":"${hash('sha256', bytes)}"}\n`)];
      writeFileSync(`${path}.draft`, Buffer.concat(content), { mode: 0o600, flush: true });
      renameSync(`${path}.draft`, path);
      rmSync(replaces, { force: true });
      systemDisk.syncFolder(directory);
    },
    (error) => osProblem(error, `${path} cannot be written: ${refusalWords(error)}`),
  );

/** Stores a build durably. The recording of an earlier start is replaced. `Left`: one sentence. */
export const writeBuild = (directory: string, build: Build): E.Either<Problem, void> => {
  const id = buildId(build);
  return write(directory, buildPath(directory, id), 'ironkeel-build', build, openPath(directory, id));
};

/** `Left`: one sentence. */
export const writeOpenBuild = (directory: string, open: OpenBuild): E.Either<Problem, void> =>
  write(directory, openPath(directory, open.id), 'ironkeel-open-build', open, buildPath(directory, open.id));

export const isPending = (directory: string, id: number): boolean => existsSync(pendingPath(directory, id));

/** A failure is harmless. A missing mark only loads a build in vain, and a stale one costs one more restart. */
export const markPending = (directory: string, id: number, isSet: boolean): void => {
  const path = pendingPath(directory, id);
  E.tryCatch(() => (isSet ? writeFileSync(path, '', { mode: 0o600 }) : rmSync(path, { force: true })), String);
};

/** Deletes the files of the builds that are not `needed`, and any unfinished ones. `Left`: one sentence. */
export const removeOtherBuilds = (directory: string, needed: ReadonlySet<number>): E.Either<Problem, void> =>
  E.tryCatch(
    () => {
      for (const [name, id] of filesIn(directory))
        if (!needed.has(id) || name.endsWith('.draft')) rmSync(join(directory, name), { force: true });
    },
    (error) => osProblem(error, `an unused build in ${directory} cannot be deleted: ${refusalWords(error)}`),
  );
