import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { Bench, lastJson, Running } from './command-line.js';
import { longHistory } from './long-history.js';

it('a history of 1,000,000 operations is judged within a heap of 1 GB', async () => {
  const bench = new Bench();
  onTestFinished(() => bench.clean());
  const path = join(bench.folder, 'history.edn');
  writeFileSync(path, longHistory(1_000_000));
  const words = ['lincheck', path, '--model', 'register', '--time-limit', '500', '--json'];
  const { stdout } = await new Running(words, { execArgv: ['--max-old-space-size=1000'] }).ended;
  expect(lastJson(stdout)).toMatchObject({ answer: 'linearizable', operations: 1_000_000 });
});
