/** Every control. */
import { afterEach, beforeEach, expect, it } from 'vitest';
import { Bench } from '../cli/command-line.js';
import { corpus, seeded } from './corpus.js';

let bench: Bench;
beforeEach(() => {
  bench = new Bench();
});
afterEach(() => bench.clean());

const run = (...args: readonly string[]) => bench.run(...args);

for (const { system, plant } of corpus.filter((located) => !seeded.includes(located)))
  it(`the control ${system}/${plant.id} raises no alarm`, async () => {
    const { code, stdout } = await run('plants', system, '--only', plant.id);
    expect(code, stdout).toBe(0);
  });
