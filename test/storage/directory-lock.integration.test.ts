/** A data directory is locked, or the node refuses it. */
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { DirectoryLock } from '../../src/node/storage/directory-lock.js';
import { Bench } from '../cli/command-line.js';

let bench: Bench;
beforeEach(() => {
  bench = new Bench();
});
afterEach(() => bench.clean());

it('a lock excludes another until it is released', () => {
  const [first, second] = [new DirectoryLock(), new DirectoryLock()];
  const outcomes = [first.take(bench.folder), second.take(bench.folder)];
  first.release();
  second.release();
  outcomes.push(second.take(bench.folder));
  second.release();
  expect(outcomes).toEqual(['taken', 'held', 'taken']);
});

it('a node that cannot lock starts only with --accept-unlocked', async () => {
  const hook = bench.file(
    'no-koffi.cjs',
    `const Module = require('node:module');
    const load = Module._load;
    Module._load = (name, ...rest) => load(name === 'koffi' ? 'not-installed' : name, ...rest);`,
  );
  const place = ['--data-dir', join(bench.folder, 'a'), '--trace-dir', bench.folder];
  const words = ['serve', '--config', await bench.cluster(1), '--node', 'a', ...place];
  const bare = { execArgv: ['--require', hook] };
  const refused = { code: 2, stderr: expect.stringMatching(/cannot be locked.*--accept-unlocked/) };
  expect(await bench.startWith(bare, words).ended).toMatchObject(refused);
  const node = bench.startWith(bare, [...words, '--accept-unlocked']);
  await node.printed('"event":"ready"');
  expect(node.stderr).toContain('"event":"unlocked"');
});
