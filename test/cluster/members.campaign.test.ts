/** Replicas come and go under load, and one is killed in the middle of each change; `npm run bench -- members`. */
import { spawnSync } from 'node:child_process';
import { expect, test } from 'vitest';
import { lastJson } from '../cli/command-line.js';

test('growing from three replicas to five and back loses no acknowledged write', { timeout: 240_000 }, () => {
  const words = ['scripts/bench.mjs', 'members'];
  const { status, stdout, stderr } = spawnSync(process.execPath, words, { encoding: 'utf8' });
  expect(status, stderr.slice(-2000)).toBe(0);
  expect(lastJson(stdout)).toMatchObject({ changes: 5, violations: 0, mistake: null });
});
