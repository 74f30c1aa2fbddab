/** Which changes a start finds between two releases of the same code, each in its own directory. */
import { rmSync } from 'node:fs';
import { expect, it } from 'vitest';
import { changesBetween } from '../../src/operations/builds/guard/changed-inputs.js';
import { asking, configured } from './recorded.js';

const head = "import fs from 'node:fs'; const here = (name) => new URL(name, import.meta.url);";
const first = { 'days/2026.json': '1' };

const listed = ["const days = fs.readdirSync(here('da' + 'ys'));", 'days'];
const readLater = ['', "fs.readFileSync(here('./days/' + x))"];

it.each([
  ['nothing', listed, first, []],
  ['nothing', readLater, first, []],
  ['a listing', listed, { ...first, 'days/2027.json': '' }, ['the directory days']],
  ['a file for requests', readLater, { 'days/2026.json': '2' }, ['the file days/2026.json']],
  [
    'one file for another',
    readLater,
    { 'days/2027.json': '1' },
    ['the file days/2026.json', 'the file days/2027.json'],
  ],
  [
    'a presence',
    ["const has = fs.statSync(here('fl' + 'ag'), { throwIfNoEntry: false });", 'has'],
    { ...first, flag: '' },
    ['the presence of flag'],
  ],
])('a release changes %s (%#)', async (_, [loading, expression], files, expected) => {
  const recorded = async (data: Record<string, string>) => {
    const { record, directory } = await configured({ 'service.mjs': asking(head + loading, expression), ...data });
    return { directory, build: (await record()).right.build };
  };
  const before = await recorded(first);
  rmSync(before.directory, { recursive: true });
  expect(changesBetween(before.build, (await recorded(files)).build)).toEqual(expected);
});
