/** Model names are scoped by system, so a further system cannot replace the model or the plants of another. */
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { afterAll, describe, expect, it } from 'vitest';
import { packageRoot } from '../../src/platform/package-root.js';
import { campaignOnly } from '../campaign-size.js';
import { Bench, type Ended, lastJson, Running } from './command-line.js';

const bench = new Bench();
afterAll(() => bench.clean());

/** A system whose models count up to `limit`, with a plant that makes them count further. */
const systemIn = (name: string, limit: number, models: readonly string[]): string => {
  mkdirSync(join(bench.folder, name));
  const plant = { id: 'X1', title: name, seenIn: '', size: 1, bound: 0 };
  const patches = [{ file: 'system.mjs', find: `limit = ${limit}`, replace: `limit = ${limit + 10}` }];
  const plants = Object.fromEntries(models.map((model) => [model, [{ ...plant, patches }]]));
  bench.file(`${name}/plants.mjs`, `export const explorationPlants = ${JSON.stringify(plants)};`);
  const module = bench.file(
    `${name}/system.mjs`,
    `import { entry, systemOf } from 'ironkeel';
     import { lock } from 'ironkeel/systems/lock';
     const limit = ${limit};
     const successors = (n, emit) => emit('count', n < limit ? n + 1 : 1);
     const make = async () => ({ name: '${name}', init: () => [1], successors, properties: [] });
     const model = entry({ size: { what: 'counters', min: 1, max: 1, default: 1 }, bound: { what: 'nothing', min: 0, max: 0, default: 0 }, make });
     const explorations = () => Object.fromEntries(${JSON.stringify(models)}.map((name) => [name, model]));
     export default systemOf({ ...lock.parts, explorations });`,
  );
  return `${name}: new URL('${pathToFileURL(module)}')`;
};

const systems = [systemIn('one', 3, ['age', 'shared', 'unique']), systemIn('two', 5, ['shared'])];
const main = pathToFileURL(join(packageRoot, 'dist/src/cli/main.js'));
const program = bench.file(
  'cli.mjs',
  `import { main } from '${main}';\nawait main(process.argv.slice(2), { ${systems} });`,
);

const explore = (...args: readonly string[]): Promise<Ended> =>
  new Running(['explore', ...args, '--json'], { program }).ended;

describe('ironkeel explore', () => {
  it.each([
    ...campaignOnly([['one/age'], 3]),
    [['unique'], 3],
    [['two/shared', '--workers', '2'], 5],
    [['two/shared', '--plant', 'X1'], 15],
  ])('%j explores the model of that system', async (args, distinct) => {
    const { code, stdout, stderr } = await explore(...args);
    expect({ code, stderr }).toEqual({ code: 0, stderr: '' });
    expect(lastJson(stdout)).toMatchObject({ system: args[0], distinct });
  });

  it('refuses an ambiguous name, and lists the choices', async () => {
    const stderr = 'ironkeel: Several systems have a model "shared": choose from one/shared, two/shared.\n';
    expect(await explore('shared')).toMatchObject({ code: 2, stderr });
  });

  it('resumes the checkpoint of a short name under the full name', async () => {
    const checkpoint = join(bench.folder, 'sessions.checkpoint');
    const size = ['--size', '1', '--bound', '2'];
    const bare = await explore('sessions', ...size, '--max-states', '20', '--checkpoint', checkpoint);
    expect(bare).toMatchObject({ code: 4 });
    const resumed = await explore('ironrsm/sessions', ...size, '--resume', checkpoint);
    expect(lastJson(resumed.stdout)).toMatchObject({ ok: true, complete: true, model: lastJson(bare.stdout).model });
  });
});
