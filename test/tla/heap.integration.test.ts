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
