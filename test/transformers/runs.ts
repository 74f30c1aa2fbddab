/** Runs of the simulator and the model checker, for the tests of transformers. */
import { expect } from 'vitest';
import { type Exploration, explore } from '../../src/checks/explorer/index.js';
import type { FaultName } from '../../src/checks/simulator/faults/faults.js';
import type { Found, RunOptions } from '../../src/checks/simulator/run-result.js';
import type { SimulatedSystem } from '../../src/checks/simulator/simulated-system.js';
import { simulate } from '../../src/checks/simulator/simulator.js';
import type { System } from '../../src/define/define-system.js';
import type { NetworkSemantics } from '../../src/protocol/network.js';
import type { SystemTypes } from '../../src/refinement/system-types.js';

export const runOf = (seed: number, faults: readonly FaultName[], more: Partial<RunOptions> = {}): RunOptions => ({
  seed,
  steps: 300,
  faults,
  nodes: undefined,
  ...more,
});

/** What `seeds` runs reached, by goal; each without a violation. One in twenty may be undecided. */
export const goodRuns = async <T extends SystemTypes>(
  system: SimulatedSystem<T>,
  countOrSeeds: number | readonly number[],
  faults: readonly FaultName[],
  more: Partial<RunOptions> = {},
): Promise<Readonly<Record<string, number>>> => {
  const sums: Record<string, number> = {};
  const seeds = typeof countOrSeeds === 'number' ? Array.from({ length: countOrSeeds }, (_, i) => i + 1) : countOrSeeds;
  let undecided = 0;
  for (const seed of seeds) {
    const { found, inconclusive, reached } = await simulate(system, runOf(seed, faults, more));
    // The search for a linearization is exponential, for example in the concurrent pushes of a queue.
    const isExcused = inconclusive === 'the linearizability check ran out of steps' && ++undecided <= seeds.length / 20;
    expect([seed, found, isExcused ? undefined : inconclusive]).toEqual([seed, undefined, undefined]);
    for (const [goal, count] of Object.entries(reached)) sums[goal] = (sums[goal] ?? 0) + count;
  }
  return sums;
};

/** The first of up to 40 runs that reaches `goal`. Those before it must pass too. */
export const firstReaching = async <T extends SystemTypes>(
  system: SimulatedSystem<T>,
  goal: string,
  faults: readonly FaultName[],
  more: Partial<RunOptions> = {},
  stride = 1,
): Promise<RunOptions> => {
  for (let seed = 1; seed <= 40 * stride; seed += stride)
    if ((await goodRuns(system, [seed], faults, more))[goal] > 0) return runOf(seed, faults, more);
  throw new Error(`no run has reached "${goal}"`);
};

/** The first violation in up to 20 runs. */
export const firstFound = async <T extends SystemTypes>(
  system: SimulatedSystem<T>,
  faults: readonly FaultName[],
  more: Partial<RunOptions> = {},
): Promise<Found | undefined> => {
  for (let seed = 1; seed <= 20; seed++) {
    const { found } = await simulate(system, runOf(seed, faults, more));
    if (found !== undefined) return found;
  }
  return undefined;
};

/** Explores a model of `system`, under its own network by default. */
export const explored = async (
  system: System,
  name: string,
  [size, bound = 4]: readonly [number, number?],
  network?: NetworkSemantics,
): Promise<Exploration> => {
  const entry = system.explorations[name];
  const model = await (network === undefined ? entry?.make(size, bound, 0) : entry?.under?.(network, size, bound, 0));
  if (model === undefined) throw new Error(`${system.name} has no such model ${name}`);
  return explore(model, { stepMsMax: 120_000 });
};
