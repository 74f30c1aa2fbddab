/** The plants of the built-in systems, and what tests demand of them. */

import { expect } from 'vitest';
import { kindOf } from '../../src/checks/plants/plant.js';
import { explorationPlants, locatedPlants, plants } from '../../src/cli/plants/plants.js';
import type { LocatedPlant } from '../../src/tools/campaign/plants/located-plant.js';

/** All simulation plants. */
export const corpus: readonly LocatedPlant[] = (await Promise.all(Object.keys(plants).map(locatedPlants))).flatMap(
  (list) => list ?? [],
);

/** Those that have a recorded seed: bugs and check faults. */
export const seeded: readonly LocatedPlant[] = corpus.filter(({ plant }) => kindOf(plant) !== 'control');

/** All plants for the model checker. */
export const explored: readonly { readonly model: string; readonly id: string }[] = Object.entries(
  explorationPlants,
).flatMap(([model, list]) => list.map(({ id }) => ({ model, id })));

/** Runs a command of `ironkeel`. */
type Run = (...args: readonly string[]) => Promise<{ code: number | null; stdout: string; stderr: string }>;

/** The recorded seed catches the plant. On a miss, the command's output says how to record again. */
export const expectReplayed = async (
  run: Run,
  { system, plant }: LocatedPlant,
  ...flags: readonly string[]
): Promise<void> => {
  const { code, stdout, stderr } = await run('plants', system, '--only', plant.id, '--replay-only', ...flags);
  expect(code, `${stderr}${stdout}`).toBe(0);
};

/** Ends the search in a large model whose bug is no longer found. */
const statesMax = 2_000_000;

/** The model checker finds a violation within the plant's bounds. It needs no seed, since it tries every state. */
export const expectExplored = async (run: Run, model: string, id: string): Promise<void> => {
  const { code, stdout, stderr } = await run('explore', model, '--plant', id, '--max-states', String(statesMax));
  expect(code, `${stderr}${stdout}`).toBe(1);
  expect(stdout).toContain(`--plant ${id}`);
};
