/** The check of a snapshot file, on damaged files and on those of other programs. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import * as fc from 'fast-check';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { systemDisk } from '../../src/host/disk.js';
import { E, PersistentMap } from '../../src/index.js';
import { writeSnapshot } from '../../src/node/storage/state-file.js';
import { headWith, readSnapshotFile } from '../../src/operations/backup/snapshot-file.js';
import { sized } from '../campaign-size.js';

const names = { system: 's', cluster: 'c', node: 'a', holds: '', savedAt: '' };
const head = headWith({ ...names, application: null, nodes: [], parameters: {}, terms: [], birth: 1 });

let folder: string;
let path: string;
let whole: Buffer;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'ironkeel-test-'));
  path = join(folder, 'a.snapshot');
  writeSnapshot(systemDisk, path, head, { data: PersistentMap.of([['key', new Uint8Array(100)]]) });
  whole = readFileSync(path);
});
afterEach(() => rmSync(folder, { recursive: true }));

const errorOf = (bytes: Uint8Array | string): string | undefined => {
  writeFileSync(path, bytes);
  const read = readSnapshotFile(path);
  return E.isLeft(read) ? read.left : undefined;
};

it('a flipped bit, a truncation and appended bytes are refused', async () => {
  expect(errorOf(whole)).toBeUndefined();
  const property = fc.property(fc.nat(whole.length - 1), fc.nat(7), (at, bit) => {
    const flipped = whole.with(at, (whole[at] as number) ^ (1 << bit));
    for (const bytes of [flipped, whole.subarray(0, at), Buffer.concat([whole, whole.subarray(at)])])
      expect(errorOf(bytes)).toContain('damaged or truncated');
  });
  await fc.assert(property, { seed: 1, numRuns: sized(100, 5000) });
});

it('an archive and an RDB file are refused by name', () => {
  expect(errorOf(gzipSync(whole))).toContain('is a gzip file. Unpack it');
  expect(errorOf(`${'backup/'.padEnd(257, '\0')}ustar`)).toContain('is a tar file');
  expect(errorOf('REDIS0010')).toContain('with MIGRATE');
});
