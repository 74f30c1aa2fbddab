/** Every bug of host code, on real processes. */
import { afterEach, beforeEach, expect, it } from 'vitest';
import { isOfHostAlone } from '../../src/checks/plants/plant.js';
import { Bench } from '../cli/command-line.js';
import { corpus } from './corpus.js';

let bench: Bench;
beforeEach(() => {
  bench = new Bench();
});
afterEach(() => bench.clean());

/** Most of the default's four minutes would go to the few bugs that the load rarely triggers. */
const brief = ['--seconds=3', '--patience=20'];

const run = (...args: readonly string[]) => bench.run(...args);

for (const { system, plant } of corpus.filter((located) => isOfHostAlone(located.plant)))
  it(`${system}/${plant.id} in every node of a real cluster does not harm its clients`, async ({ skip }) => {
    const { code, stdout, stderr } = await run('plants', system, '--everywhere', '--only', plant.id, ...brief);
    // Real time decides whether the load triggers the bug, and a run that did not has shown nothing.
    if (code === 4) skip('the load did not trigger the bug');
    expect(code, `${stderr}${stdout}`).toBe(0);
  });
