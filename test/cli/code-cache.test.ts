/** The code cache is executable, so only intact and private entries may be loaded. */
import {
  chmodSync,
  existsSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { readEntry, writeEntry } from '../../src/cli/bundle/code-cache.js';

const keyOf = (n: number): string => String(n).padStart(64, '0');
const key = keyOf(0);
const entry = { metadata: 'm', chunks: ['./entry.js'], code: Buffer.from('compiled\ncode') };

describe.skipIf(process.platform === 'win32')('the code cache', () => {
  let root: string;
  let directory: string;
  let file: string;
  beforeEach(() => {
    root = mkdtempSync(join(tmpdir(), 'ironkeel-test-'));
    directory = join(root, 'code');
    file = join(directory, key);
    writeEntry(directory, key, () => entry);
  });
  afterEach(() => {
    vi.restoreAllMocks();
    rmSync(root, { recursive: true });
  });

  it('returns what it stored, in files that only their owner can access', () => {
    expect(readEntry(directory, key)).toEqual(entry);
    expect([directory, file].map((path) => statSync(path).mode & 0o777)).toEqual([0o700, 0o600]);
  });

  it.each<[string, () => void]>([
    ['is empty', () => truncateSync(file)],
    ['is truncated', () => truncateSync(file, statSync(file).size - 1)],
    ['has a wrong byte', () => writeFileSync(file, readFileSync(file).fill(0, statSync(file).size - 1))],
    ['its group can write', () => chmodSync(file, 0o620)],
    ['anyone can write', () => chmodSync(file, 0o602)],
    [
      'was stored under another key',
      () => {
        writeEntry(directory, keyOf(1), () => entry);
        renameSync(join(directory, keyOf(1)), file);
      },
    ],
    [
      'is a symbolic link',
      () => {
        renameSync(file, join(root, 'target'));
        symlinkSync(join(root, 'target'), file);
      },
    ],
  ])('ignores and replaces an entry that %s', (_, spoil) => {
    spoil();
    expect(readEntry(directory, key)).toBeUndefined();
    writeEntry(directory, key, () => entry);
    expect(readEntry(directory, key)).toEqual(entry);
  });

  it.each<[string, () => void]>([
    ['others can write', () => chmodSync(directory, 0o1777)],
    ['belongs to another user', () => vi.spyOn(process, 'geteuid').mockReturnValue(statSync(file).uid + 1)],
  ])('neither reads nor writes a directory that %s', (_, spoil) => {
    spoil();
    expect(readEntry(directory, key)).toBeUndefined();
    expect(writeEntry(directory, keyOf(1), () => entry)).toBe(false);
    expect(readdirSync(directory)).toEqual([key]);
  });

  it('keeps 32 entries, and leaves other files alone', () => {
    writeFileSync(join(directory, 'notes'), '');
    for (let n = 1; n < 40; n++) writeEntry(directory, keyOf(n), () => entry);
    expect(readdirSync(directory)).toHaveLength(33);
    expect(existsSync(join(directory, 'notes'))).toBe(true);
  });
});
