/** Every plant for the model checker. */
import { afterEach, beforeEach, it } from 'vitest';
import { Bench } from '../cli/command-line.js';
import { expectExplored, explored } from './corpus.js';

let bench: Bench;
beforeEach(() => {
  bench = new Bench();
});
afterEach(() => bench.clean());

const run = (...args: readonly string[]) => bench.run(...args);

for (const { model, id } of explored) it(`${id} is found in the model ${model}`, () => expectExplored(run, model, id));
