/** Every bug and check fault, with its recorded seed. */
import { afterEach, beforeEach, it } from 'vitest';
import { Bench } from '../cli/command-line.js';
import { expectReplayed, seeded } from './corpus.js';

let bench: Bench;
beforeEach(() => {
  bench = new Bench();
});
afterEach(() => bench.clean());

const run = (...args: readonly string[]) => bench.run(...args);

for (const located of seeded)
  it(`${located.system}/${located.plant.id} is caught by its seed`, () => expectReplayed(run, located));
