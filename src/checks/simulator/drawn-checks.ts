/**
 * The expensive checks. A run may make only a subset, which its seed selects. No check affects the run, so a seed has
 * the same trace with any subset.
 */

import { type Mutation, ownSeedOf } from './guidance/mutation.js';

/**
 * - `fullComparison`: compare all of the host's state with the protocol's after every step. Without it, the judge
 *   compares what changed and a rotating slice, as on a real node.
 * - `crashPoints`: test recovery at a sample of the disk calls. Without it, only restarts replay a WAL.
 * - `differentialTests`: give restored hosts the input of faulty peers after the run.
 */
export const expensiveChecks = ['fullComparison', 'crashPoints', 'differentialTests'] as const;

/** One of `expensiveChecks`. */
export type ExpensiveCheck = (typeof expensiveChecks)[number];

/**
 * Each check runs in one of this many consecutive seeds. The period is prime, so that for most shard counts every shard
 * makes every check.
 */
export const drawPeriod = 5;

/** What decides the checks of a run. */
interface CheckOptions {
  readonly seed: number;
  readonly mutations?: readonly Mutation[] | undefined;
  readonly drawChecks?: boolean | undefined;
  readonly everyCrashPoint?: boolean | undefined;
}

/**
 * Whether the seed selects the check against the proved modules: always, or with `drawChecks` one seed per
 * `drawPeriod`. A run's faults or steering can override this.
 */
export const checksProvedModules = (run: CheckOptions): boolean =>
  run.drawChecks !== true || ownSeedOf(run) % drawPeriod === expensiveChecks.length + 1;

/** The expensive checks that a run makes. */
export const checksOf = (run: CheckOptions): readonly ExpensiveCheck[] =>
  expensiveChecks.filter(
    (check, i) =>
      run.drawChecks !== true ||
      ownSeedOf(run) % drawPeriod === i + 1 ||
      (check === 'crashPoints' && run.everyCrashPoint === true),
  );
