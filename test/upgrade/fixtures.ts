/** The fixtures in `earlier`: what each release wrote, and what it read back. `npm run fixtures` adds a release. */
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll } from 'vitest';
import { type Expected, unpack } from '../../bench/fixtures/expected.js';
import { lastRelease, releases } from '../../bench/upgrade/earlier-build.js';
import { E } from '../../src/spec/prelude.js';
import { memoryDirectory } from '../setup/memory-directory.js';

const earlier = fileURLToPath(new URL('./earlier/', import.meta.url));

/** The first release. Its protocols of IronRSM and IronKV are not today's. */
export const firstRelease = 'b6493f5';

const middleReleases = Object.keys(releases).slice(2, Object.values(releases).indexOf(lastRelease));

/** What each release read back, by the name of its directory. */
export const expectedOf: Readonly<Record<string, Expected>> = Object.fromEntries(
  readdirSync(earlier, { withFileTypes: true })
    .filter((entry) => entry.isDirectory())
    .map(({ name }) => [name, JSON.parse(readFileSync(join(earlier, name, 'expected.json'), 'utf8')) as Expected]),
);

/** One kind of fixture over all releases, as rows for `it.each`. */
export const rowsOf = <A>(part: (expected: Expected) => readonly A[] | undefined): (A & { release: string })[] =>
  Object.entries(expectedOf).flatMap(([release, expected]) =>
    (part(expected) ?? []).map((row) => ({ ...row, release })),
  );

/**
 * The rows for a slow check. CI leaves out the full sets of the releases between the first ones and `lastRelease`.
 * The small fixtures of their formats remain.
 */
export const inCi = <A extends { readonly release: string }>(rows: readonly A[]): readonly A[] =>
  rows.filter(({ release }) => !middleReleases.includes(release));

/**
 * A copy of the fixtures for the calling test file, which may change it. The result gives the path of one, or of all
 * for an empty release. There are thousands of files, so each release and its data directories are unpacked on demand.
 */
export const unpackedFixtures = (): ((release: string, file: string) => string) => {
  let directory = '';
  const unpacked = new Set<string>();
  const unpackOnce = (release: string, isData: boolean): void => {
    if (unpacked.has(`${release} ${isData}`)) return;
    unpacked.add(`${release} ${isData}`);
    unpack(join(earlier, release), join(directory, release), (name) => /^data[\\/]/.test(name) === isData);
  };
  beforeAll(() => {
    directory = mkdtempSync(join(process.env.TMPDIR ?? memoryDirectory() ?? tmpdir(), 'ironkeel-fixtures-'));
  });
  afterAll(() => rmSync(directory, { recursive: true, force: true }));
  return (release, file) => {
    for (const name of release === '' ? Object.keys(expectedOf) : [release]) {
      unpackOnce(name, false);
      if (release === '' || /^(data\b|$)/.test(file)) unpackOnce(name, true);
    }
    return join(directory, release, file);
  };
};

/** The JSON in a file. */
export const jsonIn = <A = Record<string, unknown>>(path: string): A => JSON.parse(readFileSync(path, 'utf8')) as A;

/** The value of a result that must not be an error. */
export const must = <A>(result: E.Either<unknown, A>): A => {
  if (E.isLeft(result)) throw new Error(JSON.stringify(result.left));
  return result.right;
};
