/** Builds as releases store them. Never edit a fixture: raise the format's version, and add another. */

import { readFileSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { afterAll, expect, it } from 'vitest';
import {
  buildPath,
  readBuild,
  readOpenBuild,
  storedBuilds,
  version,
  writeBuild,
} from '../../src/operations/builds/build-files.js';
import { loadCopy } from '../../src/operations/builds/copy/stored-copy.js';
import { textDigest } from '../../src/operations/builds/tokens.js';
import { forgetUserCode } from '../../src/protocol/purity/user-code.js';
import { configured, scratch } from './recorded.js';

afterAll(() => forgetUserCode());

const fixture = (of: number, name = 'service'): string =>
  fileURLToPath(new URL(`./version-${of}/${name}`, import.meta.url));
const idOf = (of: number): number => storedBuilds(fixture(of))[0];
const jsonIn = (directory: string, id: number) => JSON.parse(readFileSync(buildPath(directory, id), 'utf8'));

const fromSources = () => {
  const { modules } = jsonIn(fixture(1), idOf(1)).build;
  const files = modules.map(({ name, source }, i) => [i < 2 ? name : `node_modules/step/${name}`, source]);
  return configured(Object.fromEntries(files), 'sum.ts');
};

it.each([1, 2])('a stored build of format version %i still runs', async (of) => {
  const { surroundings } = (await fromSources()).origin;
  const { exported, enclosure } = (await loadCopy(readBuild(fixture(of), idOf(of)).right, { surroundings })).right;
  expect(enclosure.around(() => exported.apply(5, { tag: 'add' }))).toEqual([7, 'ok']);
});

it('the same source files still give the same IDs and format, and a later format is refused', async () => {
  const { id, origin, record } = await fromSources();
  expect([origin.former.id, id]).toEqual([idOf(1), idOf(version)]);
  expect(readOpenBuild(fixture(version, 'open'), id).right.text).toBe(textDigest(origin.source));
  const directory = scratch();
  writeBuild(directory, (await record()).right.build);
  const stored = jsonIn(fixture(version), id);
  const fields = (file) =>
    [file, file.build, ...file.build.modules, file.build.kept, file.build.recording].map(Object.keys);
  expect(fields(jsonIn(directory, id))).toEqual(fields(stored));
  writeFileSync(buildPath(directory, id), JSON.stringify({ ...stored, version: version + 1 }));
  expect(readBuild(directory, id).left).toContain(`format version ${version + 1}`);
});
