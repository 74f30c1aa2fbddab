/** The lease example passes the simulator, and its plant is caught. */
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { packageRoot } from '../../src/platform/package-root.js';
import { sized } from '../campaign-size.js';
import { Bench } from '../cli/command-line.js';

const bench = new Bench();
afterAll(() => bench.clean());

const simulate = (...flags: readonly string[]) =>
  bench.start(
    'simulate',
    join(packageRoot, 'examples/lease/system.ts'),
    '--seed',
    '1',
    '--jobs',
    '1',
    '--steps',
    '1000',
    ...flags,
  ).ended;

it('two holders never overlap', async () => {
  const { code, stdout } = await simulate('--runs', `${sized(3, 300)}`);
  expect(code, stdout).toBe(0);
});

it('two holders overlap without a margin', async () => {
  const { code, stdout } = await simulate('--plant', 'margin', '--runs', '100', '--no-shrink');
  expect([code, stdout]).toEqual([1, expect.stringContaining('two holders never overlap')]);
});
