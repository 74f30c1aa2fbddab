/** The fixtures in `earlier`: what each release wrote, and what it read back. `npm run fixtures` adds a release. */
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll } from 'vitest';
import { type Expected, unpack } from '../../bench/fixtures/expected.js';
import { releases } from '../../bench/upgrade/earlier-build.js';
import { E } from '../../src/spec/prelude.js';

const earlier = fileURLToPath(new URL('./earlier/', import.meta.url));

/** The first release. Its protocols of IronRSM and IronKV are not today's. */
export const firstRelease = 'b6493f5';

const middleReleases = Object.keys(releases).slice(2, -1);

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
 * The rows for a slow check. CI leaves out the full sets of the releases between the first ones and the latest. The
 * small fixtures of their formats remain.
 */
export const inCi = <A extends { readonly release: string }>(rows: readonly A[]): readonly A[] =>
  rows.filter(({ release }) => !middleReleases.includes(release));

/** Unpacks all fixtures for the calling test file, which may change them. The result gives the path of one. */
export const unpackedFixtures = (): ((release: string, file: string) => string) => {
  let directory = '';
  beforeAll(() => {
    directory = mkdtempSync(join(tmpdir(), 'ironkeel-fixtures-'));
    unpack(earlier, directory);
  });
  afterAll(() => rmSync(directory, { recursive: true, force: true }));
  return (release, file) => join(directory, release, file);
};

/** The JSON in a file. */
export const jsonIn = <A = Record<string, unknown>>(path: string): A => JSON.parse(readFileSync(path, 'utf8')) as A;

/** The value of a result that must not be an error. */
export const must = <A>(result: E.Either<unknown, A>): A => {
  if (E.isLeft(result)) throw new Error(JSON.stringify(result.left));
  return result.right;
};
