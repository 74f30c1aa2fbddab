/** ARCHITECTURE.md is a newcomer's map, so it must agree with the tree. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { expect, it } from 'vitest';

const { folders } = createRequire(import.meta.url)('../../scripts/source-folders.cjs');
const order = Object.keys(folders);

const sectionOf = (title: string): string =>
  readFileSync('ARCHITECTURE.md', 'utf8').split(`## ${title}\n`)[1].split('\n## ')[0];

it('the order has every folder of src', () => {
  const found = readdirSync('src', { withFileTypes: true }).filter((entry) => entry.isDirectory());
  expect(found.map(({ name }) => name).sort()).toEqual(order.toSorted());
});

it('the table lists the folders in their order', () => {
  const [table] = sectionOf('The folders of src').split('| Outside');
  expect([...table.matchAll(/^\| `([\w-]+)` \|/gm)].map(([, name]) => name)).toEqual(order);
});

it('the picture has the folders in their order, from its bottom row up', () => {
  const rows = readFileSync('docs/figures/folders.svg', 'utf8').split('<g ').slice(1).reverse();
  const names = rows.flatMap((row) => [...row.matchAll(/"bold">([a-z-]+)</g)].map(([, name]) => name));
  expect(names).toEqual(order);
});

it.each(['One write, step by step', 'The control channel'])('each path under "%s" exists', (title) => {
  const paths = [...sectionOf(title).matchAll(/`([\w-]+\/[\w./-]+)`/g)].map(([, path]) => path);
  expect(paths.length).toBeGreaterThan(10);
  expect(paths.filter((path) => !existsSync(path.startsWith('systems/') ? path : `src/${path}`))).toEqual([]);
});
