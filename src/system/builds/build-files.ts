/** The files `build-ID.json` in a data directory. */
import { hash } from 'node:crypto';
import { readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { refusalWords } from '../../host/directories.js';
import { systemDisk } from '../../host/disk.js';
import { E } from '../../spec/prelude.js';
import { otherVersion } from '../../storage/identity.js';
import { type Build, buildId } from './build.js';
import { buildName } from './deployment.js';

export const version = 1;

const fileName = /^build-([0-9a-f]{12})\.json(\.draft)?$/;

const digestOf = (build: unknown): string => hash('sha256', JSON.stringify(build ?? null));

export const buildPath = (directory: string, id: number): string => join(directory, `build-${buildName(id)}.json`);

/** The IDs of the stored builds. Recovery reports a directory that cannot be read. */
export const storedBuilds = (directory: string): readonly number[] => {
  const names = E.getOrElse((): string[] => [])(E.tryCatch(() => readdirSync(directory), String));
  return [...new Set(names.flatMap((name) => fileName.exec(name)?.[1] ?? []))].map((id) => Number.parseInt(id, 16));
};

/** Reads a build, and verifies it. `Left`: one clause. */
export const readBuild = (directory: string, id: number): E.Either<string, Build> => {
  const path = buildPath(directory, id);
  type Content = { readonly version?: number; readonly build?: Build; readonly digest?: string } | null;
  const read = E.tryCatch((): Content => JSON.parse(readFileSync(path, 'utf8')), String);
  const { version: found = version, build, digest } = (E.isRight(read) ? read.right : null) ?? {};
  if (found > version) return E.left(`${path} ${otherVersion(found, version)}`);
  return build && digest === digestOf(build) && buildId(build) === id
    ? E.right(build)
    : E.left(`${path} is damaged or unreadable`);
};

/** Stores a build durably, unless an intact copy is there. `Left`: one sentence. */
export const writeBuild = (directory: string, build: Build): E.Either<string, void> => {
  const id = buildId(build);
  const path = buildPath(directory, id);
  return E.tryCatch(
    () => {
      if (E.isLeft(readBuild(directory, id))) {
        const text = JSON.stringify({ format: 'ironkeel-build', version, build, digest: digestOf(build) });
        writeFileSync(`${path}.draft`, `${text}\n`, { mode: 0o600, flush: true });
        renameSync(`${path}.draft`, path);
      }
      systemDisk.syncFolder(directory);
    },
    (error) => `${path} cannot be written: ${refusalWords(error)}`,
  );
};

/** Deletes the builds that are not `needed`. `Left`: one sentence. */
export const removeOtherBuilds = (directory: string, needed: ReadonlySet<number>): E.Either<string, void> =>
  E.tryCatch(
    () => {
      for (const id of storedBuilds(directory).filter((one) => !needed.has(one)))
        for (const suffix of ['', '.draft']) rmSync(buildPath(directory, id) + suffix, { force: true });
    },
    (error) => `an unused build in ${directory} cannot be deleted: ${refusalWords(error)}`,
  );
