/** docs/tutorial.md, followed word by word in an empty folder, with the packed package. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { freePorts, releasePorts } from '../../src/harness/processes/free-ports.js';
import { isCampaign, sized } from '../campaign-size.js';
import { type Ended, Outside } from './outside.js';
import { applyDiff } from './read-document.js';
import { fileOf, tutorial } from './tutorial.js';

let outside: Outside;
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
    : text.replace(/^npx ironkeel simulate .*/gm, '$& --runs 6 --seed 1').replace('{ runs: 30,', '{ runs: 6,');

/** Does what stands under a heading, from top to bottom; how its commands ended. */
const follow = async (heading: string, then?: () => Promise<void>): Promise<readonly Ended[]> => {
  const lines: string[] = [];
  for (const block of tutorial.filter((one) => one.heading === heading)) {
    const file = fileOf(block);
    if (file !== undefined) writeFileSync(join(folder(), file), `${shortened(block.text)}\n`);
    if (file === 'cluster.yaml') outside.usePorts(join(folder(), file), ports);
    if (block.language === 'diff') applyDiff(folder(), block.text);
    if (block.language === '') lines.push(...shortened(block.text).split('\n'));
  }
  return outside.follow(lines, 'tickets', then);
};

const fine = { code: 0 };
const take = (): Promise<Ended> => outside.run('npx ironkeel client --config cluster.yaml take', 'tickets');

it('leads from an empty folder to a system whose protocol runs, and then its host', async () => {
  for (const ended of await follow('Tutorial: write a system')) expect(ended).toMatchObject(fine);
  for (const heading of ['Define the messages', 'Write the spec', 'Write the protocol', 'State the invariants'])
    expect(await follow(heading)).toEqual([]);
  const [first, explored, simulated] = await follow('Run the protocol');
  expect(first).toEqual({ code: 0, said: '1\n' });
  expect(explored).toMatchObject({ code: 0, said: expect.stringContaining('0 violations; complete') });
  expect(simulated).toMatchObject({ code: 0, said: expect.stringContaining(sized('6 runs', '240 runs')) });
  const [again] = await follow('Write the host');
  expect(again).toMatchObject(fine);
  for (const ended of await follow('Add tests')) expect(ended).toMatchObject(fine);
  const nodes =
    tutorial.find(({ heading, text }) => heading === 'Run the protocol' && text.includes(' serve '))?.text ?? '';
  await outside.follow(nodes.split('\n'), 'tickets', async () => {
    expect(await take()).toEqual({ code: 0, said: '2\n' });
  });
});
