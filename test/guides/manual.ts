/** Tests that the commands on the manual's pages work as printed. page-steps.ts describes the conventions. */
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { isCampaign } from '../campaign-size.js';
import { type Step, stepsIn } from './page-steps.js';
import { follow } from './reader-shell.js';

/** The steps of a page, or of those under `headings`. `path` is relative to the repository. */
export const page = (path: string, ...headings: readonly string[]): readonly Step[] => {
  const steps = stepsIn(path, readFileSync(new URL(`../../${path}`, import.meta.url), 'utf8'));
  const unknown = headings.filter((wanted) => !steps.some(({ heading }) => heading === wanted));
  if (unknown.length > 0) throw new Error(`${path} has no commands under "${unknown.join('", "')}"`);
  return steps.filter(({ heading }) => headings.length === 0 || headings.includes(heading));
};

/** Starts the three nodes of examples/three-replicas.yaml, which many pages assume. */
export const localCluster = (): readonly Step[] => page('docs/deploy.md', 'Start a local cluster');

interface Walk {
  /** Programs that the commands need. The test is skipped without them. */
  readonly needs?: readonly string[];
  /** The tests that run the same commands in CI. If it is given, this is an extended test. */
  readonly coveredBy?: string;
}

/** Declares a test that performs the steps in one shell. */
export const itHasWorkingCommands = (task: string, stepsOf: () => readonly Step[], walk: Walk = {}): void =>
  it(`the manual has working commands for ${task}`, { timeout: 300_000 }, async ({ skip }) => {
    const missing = (walk.needs ?? []).filter((program) => spawnSync(program, ['--version']).error !== undefined);
    skip(missing.length > 0, `It needs ${missing.join(', ')}.`);
    skip(!isCampaign && walk.coveredBy !== undefined, `CI runs the same commands in ${walk.coveredBy}.`);
    const steps = stepsOf();
    expect(steps.some(({ output }) => output !== undefined)).toBe(true);
    const problems = await follow(steps);
    expect(problems, problems.join('\n\n')).toHaveLength(0);
  });
