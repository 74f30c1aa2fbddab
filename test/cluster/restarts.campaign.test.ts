/** Durable nodes end and come back under load, in turn and all at once; `npm run bench -- restarts` does more. */
import { spawnSync } from 'node:child_process';
import { expect, test } from 'vitest';
import { lastJson } from '../cli/command-line.js';

test.each(['ironrsm', 'ironkv'])('nodes of %s restart without losing data', { timeout: 240_000 }, (system) => {
  const words = ['scripts/bench.mjs', 'restarts', '--system', system, '--restarts', '6', '--operations', '5000'];
  const { status, stdout, stderr } = spawnSync(process.execPath, words, { encoding: 'utf8' });
  expect(status, stderr.slice(-2000)).toBe(0);
  expect(lastJson(stdout)).toMatchObject({ restarts: 6, violations: 0, mistake: null });
});
