/** docs/tutorial.md, followed word by word in an empty folder, with the packed package. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { freePorts, releasePorts } from '../../src/tools/processes/free-ports.js';
import { isCampaign } from '../campaign-size.js';
import { type Ended, Outside } from './outside.js';
import { linkPackages } from './packed.js';
import { applyDiff } from './read-document.js';
import { fileOf, tutorial } from './tutorial.js';

let outside: Outside;
let undo: () => void;
let ports: readonly number[] = [];
const folder = (): string => join(outside.folder, 'tickets');

beforeAll(async () => {
  outside = await Outside.make();
  mkdirSync(folder());
  ports = await freePorts(3);
});
afterAll(() => {
  releasePorts(ports);
  outside.clean();
});

/** Writes and patches the files of a section, and returns its commands. */
const write = (heading: string): readonly string[] => {
  const lines: string[] = [];
  for (const block of tutorial.filter((one) => one.heading === heading)) {
    const file = fileOf(block);
    if (file !== undefined) writeFileSync(join(folder(), file), `${block.text}\n`);
    if (file === 'cluster.yaml') outside.usePorts(join(folder(), file), ports);
    if (block.language === 'diff') undo = applyDiff(folder(), block.text);
    if (block.language === '') lines.push(...block.text.split('\n'));
  }
  return lines;
};

const follow = (heading: string, then?: () => Promise<void>): Promise<readonly Ended[]> =>
  outside.follow(write(heading), 'tickets', then);

const buying = (last: number) => async (): Promise<void> =>
  expect(await outside.run('node out/buy.js', 'tickets')).toEqual({ code: 0, said: `${last}\n` });

const fine = { code: 0 };
const passed = { code: 0, said: expect.stringMatching(/^PASSED/) };

it('leads from an empty directory to a replicated service', async () => {
  // In CI, new.package.test.ts installs the same packages with npm.
  const lines = write('Tutorial: write a system').filter((line) => isCampaign || !line.startsWith('npm install'));
  for (const ended of await outside.follow(lines, 'tickets')) expect(ended).toMatchObject(fine);
  if (!isCampaign) await linkPackages(folder());
  expect(await follow('Declare the service')).toEqual([]);
  expect(await follow('Replicate it')).toMatchObject([{ said: '2\n' }, fine, { code: 0, said: '5\n' }]);
});

// In CI, new.package.test.ts runs a project with all three layers.
it.runIf(isCampaign)('goes on to all three layers', async () => {
  expect(await follow('Write the protocol')).toMatchObject([passed]);
  expect(await follow('Find a bug')).toMatchObject([{ code: 1, said: expect.stringMatching(/^FAILED/) }]);
  undo();
  expect(await follow('Write the host')).toMatchObject([passed]);
  expect(await follow('Run all three layers', buying(7))).toEqual([{ code: 0, said: '4\n' }]);
  for (const ended of await follow('Add tests')) expect(ended).toMatchObject(fine);
});
