/** docs/tutorial.md, followed word by word in an empty folder, with the packed package. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { freePorts, releasePorts } from '../../src/tools/processes/free-ports.js';
import { isCampaign } from '../campaign-size.js';
import { type Ended, Outside } from './outside.js';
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

/** The tutorial's simulations take minutes of CPU time, so CI runs them with fewer seeds than a campaign. */
const shortened = (text: string): string =>
  isCampaign
    ? text
    : text
        .replace(/^npx ironkeel check .*/gm, '$& --seconds 3')
        .replace(/\{ runs: \d+,/, '{ runs: 6, lightRuns: 0, scheduleRuns: 2,');

/** Writes and patches the files of a section, and returns its commands. */
const write = (heading: string): readonly string[] => {
  const lines: string[] = [];
  for (const block of tutorial.filter((one) => one.heading === heading)) {
    const file = fileOf(block);
    if (file !== undefined) writeFileSync(join(folder(), file), `${shortened(block.text)}\n`);
    if (file === 'cluster.yaml') outside.usePorts(join(folder(), file), ports);
    if (block.language === 'diff') undo = applyDiff(folder(), block.text);
    if (block.language === '') lines.push(...shortened(block.text).split('\n'));
  }
  return lines;
};

const follow = (heading: string, then?: () => Promise<void>): Promise<readonly Ended[]> =>
  outside.follow(write(heading), 'tickets', then);

const buying = (last: number) => async (): Promise<void> =>
  expect(await outside.run('node out/buy.js', 'tickets')).toEqual({ code: 0, said: `${last}\n` });

const fine = { code: 0 };
const passed = { code: 0, said: expect.stringMatching(/^PASSED/) };

/** CI only writes the section's files, because the tutorial's last section simulates them too. */
const addLayer = async (heading: string): Promise<void> => {
  if (isCampaign) expect(await follow(heading)).toMatchObject([passed]);
  else write(heading);
};

it('leads from an empty directory to a replicated service, and then to all three layers', async () => {
  for (const ended of await follow('Tutorial: write a system')) expect(ended).toMatchObject(fine);
  expect(await follow('Declare the service')).toEqual([]);
  expect(await follow('Replicate it')).toMatchObject([{ said: '2\n' }, fine, { code: 0, said: '5\n' }]);
  await addLayer('Write the protocol');
  expect(await follow('Find a bug')).toMatchObject([{ code: 1, said: expect.stringMatching(/^FAILED/) }]);
  undo();
  await addLayer('Write the host');
  expect(await follow('Run all three layers', buying(7))).toEqual([{ code: 0, said: '4\n' }]);
  for (const ended of await follow('Add tests')) expect(ended).toMatchObject(fine);
});
