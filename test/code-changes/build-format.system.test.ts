/** A build as release 0.5.0 stores it. Never edit the fixture: raise the format's version, and add another. */

import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, expect, it, onTestFinished } from 'vitest';
import { noteCommonJs } from '../../src/protocol/purity/ignored-writes.js';
import { buildPath, readBuild, version, writeBuild } from '../../src/system/builds/build-files.js';
import { captureApart } from '../../src/system/builds/capture.js';
import { importBuild } from '../../src/system/builds/stored-copy.js';
import { importApart } from '../../src/system/modules.js';

afterAll(() => noteCommonJs(false));

const id = 0x4b7be4aa23a3;
const fixture = (of: number): string => fileURLToPath(new URL(`./version-${of}/service`, import.meta.url));
const jsonIn = (directory: string) => JSON.parse(readFileSync(buildPath(directory, id), 'utf8'));

it('a stored build of format version 1 still runs', async () => {
  const api = await importBuild(readBuild(fixture(1), id).right, '/stored');
  expect(api.right.apply(5, { tag: 'add' })).toEqual([7, 'ok']);
});

it('the same source files still give the same ID and format, and a later format is refused', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'ironkeel-test-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const stored = jsonIn(fixture(version));
  for (const [i, { name, source }] of stored.build.modules.entries()) {
    const path = join(directory, i < 2 ? '' : 'node_modules/step', name);
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, source);
  }
  await importApart(join(directory, 'sum.ts'), 'judge');
  const { modules } = await captureApart(join(directory, 'sum.ts'), 'judge');
  // Only later versions of Node.js offer this name.
  const portable = modules.map((one) => ({
    ...one,
    exportNames: one.exportNames?.filter((name) => name !== 'module.exports'),
  }));
  writeBuild(directory, { modules: portable, exported: 'default' });
  expect(jsonIn(directory)).toEqual(stored);
  writeFileSync(buildPath(directory, id), JSON.stringify({ ...stored, version: version + 1 }));
  expect(readBuild(directory, id).left).toContain(`format version ${version + 1}`);
});
