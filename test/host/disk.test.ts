/** Removing files from the real disk. */
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeEach, expect, it, vi } from 'vitest';
import { systemDisk } from '../../src/host/disk.js';

let path: string;
beforeEach(() => {
  const close = vi.spyOn(fs, 'close').mockImplementation(() => undefined);
  syncBuiltinESMExports();
  const directory = fs.mkdtempSync(join(tmpdir(), 'ironkeel-test-'));
  path = join(directory, 'file');
  return () => {
    close.mockRestore();
    syncBuiltinESMExports();
    fs.rmSync(directory, { recursive: true });
  };
});

it.skipIf(process.platform === 'win32')('unlinks a large file at once, and frees it in the background', () => {
  fs.writeFileSync(path, Buffer.alloc(2 << 20));
  systemDisk.remove(path);
  const [[file]] = vi.mocked(fs.close).mock.calls;
  expect([fs.existsSync(path), fs.fstatSync(file).size]).toEqual([false, 2 << 20]);
  fs.closeSync(file);
});

it.skipIf(process.platform === 'win32')('closes a large file in the background only if it has been deleted', () => {
  fs.writeFileSync(path, Buffer.alloc(2 << 20));
  const [first, last] = [systemDisk.open(path, 'r'), systemDisk.open(path, 'r')];
  systemDisk.close(first);
  expect(() => fs.fstatSync(first)).toThrow('EBADF');
  fs.rmSync(path);
  systemDisk.close(last);
  expect(vi.mocked(fs.close).mock.calls.map(([file]) => file)).toEqual([last]);
  fs.closeSync(last);
});

it('removes a small file directly, and reports a missing one', () => {
  fs.writeFileSync(path, 'x');
  systemDisk.remove(path);
  expect(() => systemDisk.remove(path)).toThrow('ENOENT');
  expect(fs.close).not.toHaveBeenCalled();
});
