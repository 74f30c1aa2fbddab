import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { stepsIn } from '../../guides/page-steps.js';
import { follow } from '../../guides/reader-shell.js';

it('the guide from an empty file to three nodes works as printed', async () => {
  const path = 'docs/pluscal.md';
  const steps = stepsIn(path, readFileSync(new URL(`../../../${path}`, import.meta.url), 'utf8'));
  expect(steps.some(({ output }) => output !== undefined)).toBe(true);
  const problems = await follow(steps);
  expect(problems, problems.join('\n\n')).toHaveLength(0);
});
