/** Input that does not fit the heap ends with a sentence instead of an abort. */

import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';
import { directoryWith, moduleText } from './specs.js';

const program = fileURLToPath(new URL('../../bin/ironkeel.js', import.meta.url));
const numbers = Array.from({ length: 700_000 }, (_, i) => i).join();

it.each([
  ['a set', 'x = 0', 'Cardinality({s \\in SUBSET (1..22) : x \\notin s})', ''],
  ['the initial states', '\\E a, b \\in 1..9999 : x = a * b', 'x', ''],
  ['a configuration', 'x = 0', 'x', `CONSTANT N = {${numbers}}`],
])('%s can be too large', { timeout: 120_000 }, (_, init, next, config) => {
  const cwd = directoryWith({
    'M.tla': moduleText('M', `EXTENDS Naturals, FiniteSets VARIABLE x\nInit == ${init}\nNext == x' = ${next}`),
    'M.cfg': `INIT Init NEXT Next ${config}`,
  });
  const { status, stdout, stderr } = spawnSync(
    process.execPath,
    ['--max-old-space-size=64', program, 'explore', 'M.tla'],
    { cwd, encoding: 'utf8', timeout: 100_000 },
  );
  expect(stdout + stderr).toContain('does not fit a heap of 64 MB');
  expect(status).toBe(2);
});

it('a search ends with its counts if the heap of a worker thread fills', { timeout: 120_000 }, () => {
  // The queue leaves a full heap, so the model itself must fill it. The main thread is slow, and hoards nothing.
  const cwd = directoryWith({
    'hoard.mjs': `import { isMainThread } from 'node:worker_threads';
const [hoard, sleeper] = [[], new Int32Array(new SharedArrayBuffer(4))];
const next = (n, digit) => {
  if (isMainThread) Atomics.wait(sleeper, 0, 0, 1);
  else hoard.push(new Array(200).fill(n));
  return 2 * n + digit;
};
export const model = { name: 'hoard', init: () => [1], actions: () => [0, 1], next, properties: [] };`,
  });
  const words = ['--max-old-space-size=100', program, 'explore', './hoard.mjs', '--workers', '2', '--json'];
  const { status, stdout } = spawnSync(process.execPath, words, { cwd, encoding: 'utf8', timeout: 100_000 });
  expect(stdout).toContain('incomplete: out of memory');
  expect(JSON.parse(stdout.trim().split('\n').at(-1) as string).distinct).toBeGreaterThan(10_000);
  expect(status).toBe(4);
});
