/**
 * The files of builds in a data directory. `build-ID.json` is a stored build, and `open-build-ID.json` describes one
 * that could not be stored. The empty file `pending-build-ID` says that the node has never executed that build.
 */

import { hash } from 'node:crypto';
import { existsSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { refusalWords } from '../../../host/directories.js';
import { otherVersion } from '../../../node/storage/identity.js';
import { osProblem, type Problem } from '../../../platform/problem.js';
import { E } from '../../../spec/prelude.js';
import { type Build, buildId } from '../build.js';
import { buildName } from '../deployment.js';
import { codeFileName } from '../guard/code-file.js';

export const version = 2;

/** What a node knows of a build that it could not store. */
export interface OpenBuild {
  readonly id: number;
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

export const isPending = (directory: string, id: number): boolean => existsSync(pendingPath(directory, id));

/** Deletes the builds and the records about them. The last one marks the directory as old. `Left`: one sentence. */
export const removeBuilds = (directory: string): E.Either<Problem, void> =>
  E.tryCatch(
    () => {
      for (const name of [...filesIn(directory).map(([file]) => file), 'copied.json', codeFileName])
        rmSync(join(directory, name), { force: true });
    },
    (error) => osProblem(error, `an unused build in ${directory} cannot be deleted: ${refusalWords(error)}`),
  );
