/** These guides do not suit CI: one starts eleven nodes, and the other writes at a fixed rate. */
import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { stepsIn } from './page-steps.js';
import { follow } from './reader-shell.js';

it.for(['replicate-ironkv', 'grow-ironkv'])('the guide %s has working commands', async (name) => {
  const path = `docs/guides/${name}.md`;
  const problems = await follow(
    stepsIn(path, readFileSync(new URL(`../../${path}`, import.meta.url), 'utf8')),
    280_000,
  );
  expect(problems, problems.join('\n\n')).toHaveLength(0);
});
