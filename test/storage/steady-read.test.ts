/** Whoever reads the folder of a node that runs either sees one moment of it, or says that it could not. */
import { expect, it } from 'vitest';
import { type Disk, systemDisk } from '../../src/host/disk.js';
import { readSteadily } from '../../src/node/storage/steady-read.js';
import { E } from '../../src/spec/prelude.js';

/** A folder that holds one thing after the other, each time when it is looked at. */
const folderOf = (...held: readonly (readonly string[])[]): Disk => {
  let looks = 0;
  return { ...systemDisk, names: () => held[Math.min(looks++, held.length - 1)] ?? [] };
};

/** Gives one result after the other. */
const reads = (...results: readonly E.Either<string, number>[]) => {
  let count = 0;
  return async () => results[Math.min(count++, results.length - 1)] as E.Either<string, number>;
};

const one = ['node.json', 'a.1.000001.journal'];
const two = ['node.json', 'a.1.000002.journal', 'state.1.2'];
const three = ['node.json', 'a.1.000003.journal', 'state.1.3'];

it('rereads if the node replaced its checkpoint meanwhile', async () => {
  const read = reads(E.right(1), E.left('not found'), E.right(3));
  expect(await readSteadily(folderOf(one, two, two, three, three, three), 'x', read)).toEqual(E.right(3));
});

it('keeps its result if the node only started a file or a checkpoint', async () => {
  const more = [...one, 'a.1.000002.journal', 'state.1.2.draft'];
  expect(await readSteadily(folderOf(one, more), 'x', reads(E.right(1)))).toEqual(E.right(1));
});

it('reports an error that occurs twice', async () => {
  expect(await readSteadily(folderOf(one), 'x', reads(E.left('torn'), E.right(2)))).toEqual(E.right(2));
  expect(await readSteadily(folderOf(one), 'x', reads(E.left('damaged')))).toEqual(E.left('damaged'));
});

it('gives up if the directory changes on every attempt', async () => {
  let file = 0;
  const restless = { ...systemDisk, names: () => [`state.1.${++file}`] };
  expect(await readSteadily(restless, 'x', reads(E.right(1)))).toEqual(E.left(expect.stringMatching(/Try again/)));
});
