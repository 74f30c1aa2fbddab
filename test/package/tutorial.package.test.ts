/** docs/tutorial.md, followed word by word in an empty directory, with the packed package. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { binFile, packageRoot } from '../../src/platform/package-root.js';
import { freePorts, releasePorts } from '../../src/tools/processes/free-ports.js';
import { isCampaign } from '../campaign-size.js';
import { page } from '../guides/manual.js';
import type { Step } from '../guides/page-steps.js';
import { follow } from '../guides/reader-shell.js';
import { type Ended, Outside } from './outside.js';
import { linkPackages } from './packed.js';
import { applyDiff, blocksIn } from './read-document.js';
import { expectSuccess } from './templates.js';

const path = 'docs/tutorial.md';
const blocks = blocksIn(readFileSync(join(packageRoot, path), 'utf8'));

let outside: Outside;
let configuration = '';
const project = (): string => join(outside.folder, 'bank');

beforeAll(async () => {
  outside = await Outside.make();
});
afterAll(() => outside.clean());

const under = (heading: string, language: string): readonly string[] =>
  blocks.filter((block) => block.heading === heading && block.language === language).map(({ text }) => text);

/** Applies the diffs of a section, and returns the functions that undo them. */
const edit = (heading: string): readonly (() => void)[] =>
  under(heading, 'diff').map((diff) => applyDiff(project(), diff));

/** Runs one step, which may fail. */
const run = (step: Step | undefined): Promise<Ended> => outside.run(step?.command ?? 'false', 'bank');

/** Performs the steps of a section in one shell, with free ports in place of 7501 to 7503. */
const expectToWork = async (heading: string): Promise<void> => {
  const ports = await freePorts(3);
  // A node serves HTTP on the TCP port that reserves its number.
  releasePorts(ports);
  const onFreePorts = (text: string): string => text.replace(/750(\d)/g, (_, i) => String(ports[Number(i) - 1]));
  writeFileSync(join(project(), 'cluster.yaml'), onFreePorts(configuration));
  const command = `cd '${project()}'; PATH="$PWD/node_modules/.bin:$PATH"; rm -f *.log; trap 'cat *.log' ERR`;
  const steps = page(path, heading).map((step) => ({ ...step, command: onFreePorts(step.command) }));
  const problems = await follow([{ place: path, heading, command, varies: false }, ...steps]);
  expect(problems, problems.join('\n\n')).toHaveLength(0);
};

it('leads from an empty directory to a service that answers curl', async () => {
  if (isCampaign) await expectSuccess(outside, `set -e\n${under('Create a project', 'sh').join('\n')}`);
  else {
    // In CI, new.package.test.ts creates and installs a project with npm.
    await expectSuccess(outside, `node '${binFile}' new bank --from ${outside.packageFile}`);
    await linkPackages(project());
  }
  const source = readFileSync(join(project(), 'system.ts'), 'utf8');
  const [excerpt = ''] = under('Create a project', 'text');
  for (const line of excerpt.split('\n')) if (line.trim() !== '...') expect(source).toContain(line);
  configuration = readFileSync(join(project(), 'cluster.yaml'), 'utf8');
  edit('Add a request');
  await expectToWork('Run it');
});

// In CI, test/prover proves the template, and test/cluster kills leaders.
it.runIf(isCampaign)('finds the bug, proves the fix, and survives a killed leader', async () => {
  const [refuted, proved] = page(path, 'Prove it');
  expect(await run(refuted)).toEqual({ code: 1, said: `${refuted?.output}\n` });
  edit('Prove it');
  expect(await run(proved)).toEqual({ code: 0, said: `${proved?.output}\n` });
  await expectToWork('Kill the leader');
});

// In CI, new.package.test.ts runs a project with all three layers.
it.runIf(isCampaign)('goes on to all three layers', async () => {
  await expectToWork('Look beneath: the three layers');
  await expectToWork('Write the protocol');
  const undo = edit('Find a bug');
  expect(await run(page(path, 'Find a bug')[0])).toEqual({ code: 1, said: expect.stringMatching(/^FAILED/) });
  for (const one of undo) one();
  edit('Write the host');
  await expectToWork('Write the host');
  await expectToWork('Run all three layers');
  await expectSuccess(outside, 'npx tsc', 'bank');
});
