/** A power loss must not leave a partly written checkpoint in the place of the previous one. */
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { saveCheckpoint } from '../../../src/checks/explorer/checkpoint.js';
import { tableMemory } from '../../../src/checks/explorer/state-table.js';

it.skipIf(process.platform === 'win32')('syncs the whole file before the rename, and its directory after', () => {
  const directory = fs.mkdtempSync(join(tmpdir(), 'ironkeel-test-'));
  const path = join(directory, 'checkpoint');
  const synced: unknown[] = [];
  const fsync = vi.spyOn(fs, 'fsyncSync').mockImplementation((file) => {
    const stats = fs.fstatSync(file);
    synced.push({ ...(stats.isFile() && { bytes: stats.size }), isRenamed: fs.existsSync(path) });
  });
  syncBuiltinESMExports();
  onTestFinished(() => {
    fsync.mockRestore();
    syncBuiltinESMExports();
    fs.rmSync(directory, { recursive: true });
  });
  const progress = { head: 0, levelEnd: 0, level: 0, depth: 0, seconds: 0 };
  const counts = { generated: 0, actions: new Map() };
  saveCheckpoint(path, 'model', { memory: tableMemory(4, false), symmetry: false, ...progress, counts });
  expect(synced).toEqual([{ bytes: fs.statSync(path).size, isRenamed: false }, { isRenamed: true }]);
});
