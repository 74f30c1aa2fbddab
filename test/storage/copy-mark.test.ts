import { chmodSync, copyFileSync, cpSync, mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, it, onTestFinished } from 'vitest';
import { systemDisk } from '../../src/host/disk.js';
import { isCopy, markOriginal } from '../../src/node/storage/copy-mark.js';

const run = 7;

/** A directory `data` as the process `run` has left it. */
const started = async () => {
  const root = mkdtempSync(join(tmpdir(), 'ironkeel-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const at = (...names: string[]): string => join(root, ...names);
  mkdirSync(at('data'));
  // File times are coarse, and a real node takes longer than this to start.
  await sleep(20);
  writeFileSync(at('data', 'high-water'), 'first');
  markOriginal({ disk: systemDisk, directory: at('data') }, run);
  await sleep(20);
  return { at, copied: (name = 'data', writer = run) => isCopy({ disk: systemDisk, directory: at(name) }, writer) };
};

it('a directory stays the original through writes, a change of mode and a rename', async () => {
  const { at, copied } = await started();
  writeFileSync(at('data', 'high-water'), 'later');
  chmodSync(at('data', 'high-water'), 0o660);
  renameSync(at('data'), at('moved'));
  expect(copied('moved')).toBe(false);
});

it('a copy is recognized, also in the place of the original, whose inodes it may get', async () => {
  const { at, copied } = await started();
  cpSync(at('data'), at('copy'), { recursive: true, preserveTimestamps: true });
  rmSync(at('data'), { recursive: true });
  cpSync(at('copy'), at('data'), { recursive: true, preserveTimestamps: true });
  expect([copied('copy'), copied()]).toEqual([true, true]);
});

it('a restore that replaces only the changed files is recognized', async () => {
  const { at, copied } = await started();
  copyFileSync(at('data', 'high-water'), at('saved'));
  renameSync(at('saved'), at('data', 'high-water'));
  expect(copied()).toBe(true);
});

it('a record that is missing, torn or from an earlier process shows nothing', async () => {
  const { at, copied } = await started();
  cpSync(at('data'), at('copy'), { recursive: true });
  expect(copied('copy', run + 1)).toBe(false);
  writeFileSync(at('copy', 'place'), `${run} 12`);
  expect(copied('copy')).toBe(false);
  rmSync(at('copy', 'place'));
  expect(copied('copy')).toBe(false);
});
