/** The campaign of rolling upgrades, from the last commit to what is built here. */
import { spawnSync } from 'node:child_process';
import { expect, it } from 'vitest';
import { lastJson } from './command-line.js';

it.each(['ironrsm', 'ironkv'])('nodes of %s are replaced under load, and nothing is lost', (system) => {
  const words = ['scripts/bench.mjs', 'upgrade', '--from', 'HEAD', '--system', system, '--operations', '2000'];
  const { status, stdout, stderr } = spawnSync(process.execPath, words, { encoding: 'utf8' });
  expect([status, stderr]).toEqual([0, '']);
  expect(lastJson(stdout)).toMatchObject({ lost: 0, violations: 0, mistake: null });
  expect(lastJson(stdout).answered).toBeGreaterThanOrEqual(2000);
});
