/** The guide starts eleven nodes, too many for CI. */
import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { stepsIn } from './page-steps.js';
import { follow } from './reader-shell.js';

it('the manual has working commands for replicating IronKV', async () => {
  const path = 'docs/guides/replicate-ironkv.md';
  const problems = await follow(
    stepsIn(path, readFileSync(new URL(`../../${path}`, import.meta.url), 'utf8')),
    280_000,
  );
  expect(problems, problems.join('\n\n')).toHaveLength(0);
});
