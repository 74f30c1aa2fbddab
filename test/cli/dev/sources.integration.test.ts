/** Which changes `ironkeel dev` notices, and what its snapshots keep. */
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterEach, beforeEach, expect, it, onTestFinished, vi } from 'vitest';
import { BuildProcess } from '../../../src/cli/dev/build-process.js';
import { LoadedFiles } from '../../../src/cli/dev/loaded-files.js';
import { Scratch } from '../../../src/cli/dev/scratch.js';
import { Snapshot } from '../../../src/cli/dev/snapshot.js';
import { readSources, type Sources, settingsDigest, watchSources } from '../../../src/cli/dev/sources.js';

let root: string;
beforeEach(() => {
  root = realpathSync(mkdtempSync(join(tmpdir(), 'ironkeel-sources-')));
});
afterEach(() => {
  vi.useRealTimers();
  rmSync(root, { recursive: true });
});

const place = (name: string): string => {
  mkdirSync(dirname(join(root, name)), { recursive: true });
  return join(root, name);
};
const write = (name: string, text: string): void => writeFileSync(place(name), text);
const link = (target: string, name: string): void => symlinkSync(join(root, target), place(name));

const install = (directory: string, version: string, text: string): void => {
  write(`${directory}/package.json`, JSON.stringify({ version, type: 'module', exports: './index.js' }));
  write(`${directory}/index.js`, text);
};

/** Returns a function that makes a change, and gives the saves that the watcher reports for it. */
const watching = (loaded = new LoadedFiles()): ((change: () => void) => readonly Sources[]) => {
  vi.useFakeTimers();
  const entry = place('app/main.mjs');
  const saves: Sources[] = [];
  onTestFinished(watchSources(entry, readSources(entry), loaded, (sources) => saves.push(sources)));
  vi.advanceTimersByTime(500);
  return (change) => {
    change();
    vi.advanceTimersByTime(500);
    return saves.splice(0);
  };
};

it('a package that is installed or updated reloads the code, and restarts the nodes', () => {
  write('app/main.mjs', "import 'rates';");
  write('app/node_modules/other/index.js', '');
  const savesOf = watching();
  const saves = ['1.0.0', '1.10.0'].flatMap((version) => savesOf(() => install('app/node_modules/rates', version, '')));
  expect(new Set(saves.map(settingsDigest)).size).toBe(2);
  expect(savesOf(() => write('app/notes.txt', ''))).toEqual([]);
});

it('a directory that is deleted and generated again reloads the code', () => {
  write('app/main.mjs', "import './src/generated/types.mjs';");
  write('app/src/generated/types.mjs', '1');
  const savesOf = watching();
  expect(savesOf(() => rmSync(place('app/src/generated'), { recursive: true }))).toHaveLength(1);
  expect(savesOf(() => write('app/src/generated/types.mjs', '2'))).toHaveLength(1);
});

it('an edit of a linked file or package reloads the code, and does not reach the last snapshot', () => {
  write('app/main.mjs', "import { a } from './linked.mjs'; import { b } from '@shop/tax'; console.log(a + b);");
  write('shared/real.mjs', "export { a } from './a.mjs';");
  write('shared/a.mjs', 'export const a = 1;');
  link('shared/real.mjs', 'app/linked.mjs');
  install('packages/tax', '1.0.0', "export { b } from 'rates';");
  link('packages/tax', 'node_modules/@shop/tax');
  install('node_modules/rates', '1.0.0', 'export const b = 2;');
  const snapshot = new Snapshot(place('.snapshot'), readSources(place('app/main.mjs')));
  const savesOf = watching();
  for (const file of ['shared/a.mjs', 'shared/real.mjs', 'packages/tax/index.js'])
    expect(savesOf(() => write(file, 'export const = ;'))).toHaveLength(1);
  expect(execFileSync(process.execPath, [snapshot.pathOf(place('app/main.mjs'))], { encoding: 'utf8' })).toBe('3\n');
});

it('an edit of any file that the loader has read reloads the code, even if the load failed', async () => {
  write('app/main.mjs', "import 'rates';");
  install('app/node_modules/rates', '1.0.0', "import './table.cjs';");
  write('app/node_modules/rates/table.cjs', "require('./broken.cjs');");
  write('app/node_modules/rates/broken.cjs', "throw new Error('broken');");
  const scratch = new Scratch();
  const build = new BuildProcess(scratch);
  onTestFinished(() => build.end('').then(() => scratch.close()));
  const loaded = new LoadedFiles();
  build.onRead = (file, stamp) => loaded.add(file, stamp);
  const snapshot = new Snapshot(join(scratch.directory, '1'), readSources(place('app/main.mjs')));
  await expect(build.ask('subjectIn', snapshot.pathOf(place('app/main.mjs')))).rejects.toThrow('broken');
  expect(watching(loaded)(() => write('app/node_modules/rates/broken.cjs', ''))).toHaveLength(1);
});
