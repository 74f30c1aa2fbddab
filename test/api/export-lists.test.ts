/** With `export *`, every new helper would become public. Entry points therefore list their exports by name. */
import { globSync, readFileSync } from 'node:fs';
import { posix } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';

const root = fileURLToPath(new URL('../..', import.meta.url));
const read = (path: string): string => readFileSync(root + path, 'utf8');

const { exports } = JSON.parse(read('package.json')) as { exports: Record<string, { types?: string }> };
const entryPoints = Object.values(exports)
  .flatMap(({ types }) => types?.replace('./dist/', '').replace('.d.ts', '.ts') ?? [])
  .flatMap((path) => {
    const [directory = '', rest] = path.split('*');
    return rest === undefined
      ? [path]
      : globSync('*', { cwd: root + directory }).map((name) => directory + name + rest);
  });

/** The layers share one list, which is no entry point itself. */
const lists = [...entryPoints, 'src/spec/index.ts'];

/** The files that `text` re-exports whole, other than lists. */
const internalStars = (path: string, text: string): readonly string[] =>
  [...text.matchAll(/^export (?:type )?\* from '(.*)\.js';/gm)]
    .map(([, target]) => posix.join(posix.dirname(path), `${target}.ts`))
    .filter((target) => !lists.includes(target));

it.each(lists)('%s re-exports no internal file whole', (path) => {
  expect(internalStars(path, read(path))).toEqual([]);
});

it('finds an internal file that is re-exported whole', () => {
  const text = "export * from '../spec/index.js';\nexport * from './bare-node.js';\n";
  expect(internalStars('src/host/index.ts', text)).toEqual(['src/host/bare-node.ts']);
});
