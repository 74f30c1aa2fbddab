/**
 * Self-tests of the checks that a generated cluster supplies itself, such as the models of the stores. The other
 * self-tests replace these checks or fail before them, so they would not notice if a verdict were ignored.
 */

import { Random } from '../../../platform/random.js';
import type { SystemTypes } from '../../../refinement/system-types.js';
import type { StoreUnderTest } from '../checkers/store-checks.js';
import type { RunOptions, RunResult } from '../run-result.js';
import { drawSetup } from '../run-setup.js';
import type { SimulatedCluster, SimulatedSystem } from '../simulated-system.js';
import { withoutLiveness } from './optional-checks.js';

type SelfTests = Readonly<Record<string, () => void>>;

const lostKey = 'a restore that loses a key';

const selfTestsOfStore = ({ acknowledged }: StoreUnderTest): SelfTests => {
  const acknowledge = (): void => {
    acknowledged.setExact(true, 0);
    acknowledged.saw('self-test', 1e12, 0, 0);
  };
  return {
    [lostKey]: acknowledge,
    'a TTL that ends early': () => {
      acknowledge();
      acknowledged.saw('self-test', null, 0, 0);
    },
  };
};

const selfTestsOf = <T extends SystemTypes>({ history, store, selfTests }: SimulatedCluster<T>): SelfTests => ({
  ...history?.selfTests,
  ...(store && selfTestsOfStore(store)),
  ...selfTests,
});

/**
 * Runs each self-test in the first of `runs` whose cluster has it, and returns the rule that it broke, if any. With
 * neither clients nor steps, such a run costs little, and no bug of the system interferes.
 */
export const tryClusterChecks = async <T extends SystemTypes>(
  system: SimulatedSystem<T>,
  simulate: (system: SimulatedSystem<T>, options: RunOptions) => Promise<RunResult>,
  runs: readonly RunOptions[],
): Promise<ReadonlyMap<string, string | undefined>> => {
  const rules = new Map<string, string | undefined>();
  for (const run of runs)
    for (const planted of Object.keys(selfTestsOf(drawSetup(system, run, new Random(run.seed)).cluster))) {
      if (rules.has(planted)) continue;
      const draw: typeof system.draw = (random, options) => {
        const cluster = system.draw(random, options);
        selfTestsOf(cluster)[planted]?.();
        return { ...cluster, clients: [] };
      };
      const { found, reached } = await simulate(withoutLiveness({ ...system, draw }), { ...run, steps: 0 });
      // Not every store can be restored.
      if (planted !== lostKey || 'restore checked' in reached) rules.set(planted, found?.rule);
    }
  return rules;
};
