/** Folders that a node is told to write into, and cannot. */
import { chmodSync, existsSync, mkdirSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { directoryProblem, makeFolder } from '../../src/host/directories.js';
import { Bench } from '../cli/command-line.js';

let bench: Bench;
beforeEach(() => {
  bench = new Bench();
});
afterEach(() => bench.clean());

/** Where the system makes nothing, and says that there is nothing. */
const hasProc = existsSync('/proc/self');

describe('a directory', () => {
  it('is writable, and is created if it does not exist', () => {
    const folder = join(bench.folder, 'a', 'b');
    expect([directoryProblem(folder), directoryProblem(folder), readdirSync(folder)]).toEqual([
      undefined,
      undefined,
      [],
    ]);
  });

  it('is created with its ancestors, each of which can be synced through its parent', () => {
    const parents: string[] = [];
    const folder = join(bench.folder, 'a', 'b');
    for (let times = 0; times < 2; times++) makeFolder(folder, (parent) => parents.push(parent));
    expect(parents).toEqual([bench.folder, join(bench.folder, 'a')]);
  });

  it('is reported if the path is not a directory', () => {
    const file = bench.file('file', '');
    for (const path of [file, join(file, 'below', 'it')])
      expect(directoryProblem(path)).toBe('it, or a part of its path, is not a directory (ENOTDIR)');
  });

  it.runIf(hasProc)('is reported if its file system cannot create files', () => {
    for (const path of ['/proc', '/proc/ironkeel', '/proc/ironkeel/journals'])
      expect(directoryProblem(path)).toBe('files cannot be created there (ENOENT)');
  });

  // The system forbids its administrator nothing.
  it.skipIf(process.getuid?.() === 0)('is reported if permission is denied', () => {
    const folder = join(bench.folder, 'closed');
    mkdirSync(folder);
    chmodSync(folder, 0o500);
    for (const path of [folder, join(folder, 'below')])
      expect(directoryProblem(path)).toBe('permission denied (EACCES)');
  });
});

describe('a command that cannot write into its directory', () => {
  const ended = async (folder: string): Promise<void> => {
    const config = await bench.cluster(3);
    const serve = ['serve', '--config', config, '--node', 'a', '--in-memory'];
    const commands = [
      [...serve, '--journal', folder],
      [...serve, '--trace-dir', folder],
      ['demo', '--seconds', '2', '--journal', folder],
    ];
    expect(await Promise.all(commands.map((command) => bench.run(...command)))).toEqual(
      [
        /^ironkeel: The node "a" cannot start: its journal .* cannot be written: .*\.\n$/,
        /^ironkeel: Cannot write violation traces to .*\. Choose another directory with --trace-dir\.\n$/,
        /^ironkeel: --journal .* cannot be used: .*\. Choose a new directory\.\n$/,
      ].map((sentence) => ({ code: 2, stdout: '', stderr: expect.stringMatching(sentence) })),
    );
  };

  it('exits at once with one sentence if the path is a file', () => ended(bench.file('file', '')));

  it('does not take a path that names an error code for a full disk', async () => {
    const [config, path] = [await bench.cluster(1), join(bench.file('old (ENOSPC)', ''), 'data')];
    for (const command of [['init'], ['serve', '--node', 'a', '--trace-dir', bench.folder]]) {
      const { code, stderr } = await bench.run(...command, '--config', config, '--data-dir', path);
      expect([code, stderr]).toEqual([2, expect.stringContaining('old (ENOSPC)')]);
    }
  });

  it.runIf(hasProc)('exits at once with one sentence if the file system cannot create files', () =>
    ended('/proc/ironkeel'),
  );
});
