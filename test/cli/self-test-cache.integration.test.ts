/** `ironkeel simulate` runs the checkers' self-tests once for each build of a user's system. */
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { isCampaign } from '../campaign-size.js';
import { Bench } from './command-line.js';

const built = (path: string): string => new URL(`../../dist/${path}`, import.meta.url).href;

/** The lock, with self-tests that announce themselves, and whose report comes from other files. */
const system = `
  import { lock } from '${built('systems/lock/system.js')}';
  import { readSource } from '${built('src/tla/modules/files.js')}';
  import { untried } from './report.mjs';
  import './data.cjs';
  readSource(new URL('./Spec.tla', import.meta.url).pathname);
  const tryCanaries = async () => {
    process.stderr.write('self-tests ran');
    return { silent: [], untried, violating: undefined };
  };
  const simulation = lock.simulation.bind(lock);
  lock.simulation = async (...args) => ({ ...(await simulation(...args)), tryCanaries });
  export default lock;`;

let bench: Bench;

beforeEach(() => {
  bench = new Bench();
  mkdirSync(join(bench.folder, 'cache'));
  bench.file('system.mjs', system);
  bench.file('report.mjs', 'export const untried = [];');
  bench.file('data.cjs', 'exports.value = 1;');
  bench.file('Spec.tla', 'a spec');
});

afterEach(() => bench.clean());

/** The exit code, and whether the self-tests ran. */
const simulate = async (cache: string, ...flags: readonly string[]): Promise<readonly [number | null, boolean]> => {
  const args = ['simulate', join(bench.folder, 'system.mjs'), '--seed', '1', '--runs', '1', '--steps', '5', ...flags];
  const { code, stderr } = await bench.startWith({ env: { IRONKEEL_CACHE_DIR: join(bench.folder, cache) } }, args)
    .ended;
  return [code, stderr.includes('self-tests ran')];
};

describe('the self-test cache', () => {
  it('skips them for the same code, but not with --thorough or after any file has changed', async () => {
    expect(await simulate('cache')).toEqual([0, true]);
    expect(await simulate('cache')).toEqual([0, false]);
    expect(await simulate('cache', '--thorough')).toEqual([0, true]);
    const edits = {
      'report.mjs': 'export const untried = []; // new',
      'data.cjs': 'exports.value = 2;',
      'Spec.tla': 'new',
    };
    for (const [name, text] of Object.entries(edits)) {
      bench.file(name, text);
      expect([name, await simulate('cache')]).toEqual([name, [0, true]]);
    }
  });

  it.runIf(isCampaign)('does not remember self-tests that were inconclusive', async () => {
    bench.file('report.mjs', 'export const untried = ["a check could not be tested"];');
    expect([await simulate('cache'), await simulate('cache')]).toEqual([
      [4, true],
      [4, true],
    ]);
  });

  it.runIf(isCampaign)('is no error if it cannot be written', async () => {
    expect(await simulate('data.cjs/cache')).toEqual([0, true]);
  });
});
