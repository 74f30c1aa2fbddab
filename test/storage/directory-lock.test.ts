import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { DirectoryLock } from '../../src/storage/directory-lock.js';

const missing = (): never => {
  throw new Error('koffi is not installed');
};

test('a data directory that cannot be locked on this machine is used, with a warning', () => {
  const folder = mkdtempSync(join(tmpdir(), 'ironkeel-'));
  const said: string[] = [];
  const lock = new DirectoryLock((message) => said.push(message), missing);
  onTestFinished(() => {
    lock.release();
    rmSync(folder, { recursive: true });
  });
  expect(lock.take(folder)).toBe(true);
  expect(said).toEqual([expect.stringContaining(`cannot lock ${folder}`)]);
});
