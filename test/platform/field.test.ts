/** The code of nodes reads the fields of `for...in` loops through `fieldAt`, which says why. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { packageRoot } from '../../src/platform/package-root.js';
import { loopReadsIn } from './loop-reads.js';

it('no loop of a node reads a field directly', () => {
  const reads = ['src', 'systems']
    .flatMap((top) => readdirSync(join(packageRoot, top), { recursive: true }).map((name) => `${top}/${name}`))
    .filter((path) => path.endsWith('.ts') && !path.includes('/checks/'))
    .map((path) => ({ path, text: readFileSync(join(packageRoot, path), 'utf8') }))
    .filter(({ text }) => /for \(\w+ \w+ in /.test(text))
    .flatMap(({ path, text }) => loopReadsIn(text).map((read) => `${path}: ${read.getText()}`));
  expect(reads).toEqual([]);
});

it('finds a direct read, but no write and no read outside a loop', () => {
  const reads = loopReadsIn('for (const key in a) b[key] = c?.[key as string] + fieldAt(a, key); d[key];');
  expect(reads.map((read) => read.getText())).toEqual(['c?.[key as string]']);
});
