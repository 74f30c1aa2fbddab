import { cpSync, mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { systemDisk, writeAll } from '../../src/host/disk.js';
import { DirectoryWatch } from '../../src/node/storage/directory-watch.js';

const wal = 'a.1.000001.journal';

let root: string;
let watch: DirectoryWatch;
let walFile: number;
let losses: string[];

const at = (name = ''): string => join(root, 'data', name);

const append = (file: number, text: string): void => writeAll(watch.disk, file, Buffer.from(text), 0, text.length);

const writeCheckpoint = (name: string): void => {
  const file = watch.disk.open(at(`${name}.draft`), 'w');
  append(file, 'state');
  watch.disk.close(file);
  watch.disk.rename(at(`${name}.draft`), at(name));
};

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'ironkeel-watch-'));
  mkdirSync(at());
  writeFileSync(at('node.json'), '{}');
  losses = [];
  watch = new DirectoryWatch(systemDisk, at(), ({ message }) => losses.push(message));
  walFile = watch.disk.open(at(wal), 'wx');
  append(walFile, 'first block');
  watch.disk.preallocate(walFile, 11, 1000);
  writeCheckpoint('state.1.1');
  cpSync(at(), join(root, 'copy'), { recursive: true });
  append(walFile, 'second block');
  expect(watch.check()).toBe(true);
});

afterEach(() => {
  watch.disk.close(walFile);
  rmSync(root, { recursive: true });
});

it("accepts the node's own changes, and files that recovery does not need", () => {
  append(walFile, 'third block');
  writeCheckpoint('state.1.2');
  watch.disk.remove(at('state.1.1'));
  writeCheckpoint('node.json');
  writeCheckpoint('notes');
  rmSync(at('notes'));
  expect([watch.check(), watch.check(), losses]).toEqual([true, true, []]);
});

it.each<[string, () => void, string]>([
  ['a removed directory', () => rmSync(at(), { recursive: true }), 'data was removed'],
  ['a removed WAL file', () => rmSync(at(wal)), `${wal} was removed`],
  ['a removed checkpoint', () => rmSync(at('state.1.1')), 'state.1.1 was removed'],
  ['a removed identity', () => rmSync(at('node.json')), 'node.json was removed'],
  [
    'a directory that was swapped for a copy',
    () => {
      renameSync(at(), join(root, 'moved'));
      renameSync(join(root, 'copy'), at());
    },
    'data was replaced',
  ],
  ['a WAL file that was swapped for a copy', () => renameSync(join(root, 'copy', wal), at(wal)), `${wal} was replaced`],
  [
    'a WAL file that was overwritten in place by an older copy of the same size',
    () => writeFileSync(at(wal), readFileSync(join(root, 'copy', wal))),
    `${wal} was overwritten`,
  ],
])('reports %s once, and changes no file afterwards', (_, accident, report) => {
  accident();
  append(walFile, 'third block');
  expect([watch.check(), watch.check()]).toEqual([false, false]);
  expect(losses).toEqual([expect.stringContaining(report)]);
  expect(() => writeCheckpoint('state.1.2')).toThrow('the data directory is gone');
  expect(() => watch.disk.remove(at('state.1.1'))).toThrow('the data directory is gone');
});

it.each(['names', 'syncFolder'] as const)('reports the removal when %s fails before the next check', (operation) => {
  rmSync(at(), { recursive: true });
  expect(() => watch.disk[operation](at())).toThrow('ENOENT');
  expect(losses).toEqual([expect.stringContaining('data was removed')]);
});

it.skipIf(process.platform === 'win32')('reports the removal before a background sync reports its error', async () => {
  rmSync(at(), { recursive: true });
  const known = await new Promise((resolve) => watch.disk.syncFolderLater?.(at(), () => resolve([...losses])));
  expect(known).toEqual([expect.stringContaining('data was removed')]);
});
