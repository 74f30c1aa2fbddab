/** Every bug and check fault, with its recorded seed. */
import { afterEach, beforeEach, expect, it } from 'vitest';
import { Bench, lastJson } from '../cli/command-line.js';
import { seeded } from './corpus.js';

let bench: Bench;
beforeEach(() => {
  bench = new Bench();
});
afterEach(() => bench.clean());

/** The smallest come first, so that a failure shows early. */
const systems = [...Map.groupBy(seeded, ({ system }) => system)]
  .sort(([, a], [, b]) => a.length - b.length)
  .map(([name]) => name);

it.each(systems)('each plant of %s is caught by its seed, with a trace', async (name) => {
  const ids = seeded.filter(({ system }) => system === name).map(({ plant }) => plant.id);
  const { code, stdout, stderr } = await bench.run(
    'plants',
    name,
    '--only',
    ids.join(),
    '--replay-only',
    '--traces',
    '--json',
  );
  expect(code, `${stderr}${stdout}`).toBe(0);
  expect(lastJson(stdout).rows).toHaveLength(ids.length);
});
