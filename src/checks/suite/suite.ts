/**
 * The refinement suite of a system: the simulator's checks and the codec's properties, as named cases that a test
 * runner calls. It knows no test runner; `ironkeel/vitest` puts it into one.
 */
import type { SystemTypes } from '../../refinement/system-types.js';
import { counterexamplesOf } from '../counterexamples/counterexamples.js';
import type { PlainConstants } from '../counterexamples/plain-constants.js';
import { fullRunsMin, runsPerFullRun } from '../simulator/campaign/mix.js';
import { declaredLiveness } from '../simulator/checkers/declared-liveness.js';
import { sureOfTheEnd } from '../simulator/endless.js';
import { allFaultNames } from '../simulator/faults/faults.js';
import { safeFaults } from '../simulator/faults/faults-of-network.js';
import type { RunOptions, RunResult } from '../simulator/run-result.js';
import { tryCanaries } from '../simulator/self-tests/self-tests.js';
import type { SimulatedSystem } from '../simulator/simulated-system.js';
import { simulate } from '../simulator/simulator.js';
import { stepMsMaxDefault } from '../simulator/watchdog.js';
import { codecCase } from './codec-case.js';
import { episodeCase } from './episode-case.js';
import { IdleActions, idleCase } from './idle-case.js';
import { initCase } from './init-case.js';
import { livenessCase } from './liveness-case.js';
import { monitorCase } from './monitor-case.js';
import { regressionCases, saveFailure } from './regression-cases.js';
import { type Regressions, readRegressions } from './regressions.js';
import { Runs, type RunsPlan } from './runs.js';
import { scheduleCase } from './schedule-case.js';
import { partsCase, SeenParts } from './seen-parts.js';
import { type SuiteBudget, type SuiteCase, SuiteFailure } from './suite-case.js';

export { type Regression, type Regressions, readRegressions } from './regressions.js';
export { type SuiteBudget, type SuiteCase, SuiteFailure } from './suite-case.js';

/** Options for a refinement suite. */
export interface SuiteOptions extends Partial<Omit<SuiteBudget, 'seed'>> {
  /** The seed of the first simulated run, and of fast-check. Default 1. */
  readonly seed?: number | undefined;
  /** Light runs, in addition to the full `runs`. Default 210, or two for each full run if `runs` is set. */
  readonly lightRuns?: number | undefined;
  /**
   * The steps of the episode search. `refinementSuite` also searches a service's own logic, with half as many requests.
   * The default is three times `runs` times `steps`, and 0 turns both searches off.
   */
  readonly searchSteps?: number | undefined;
  /** Path of the file of runs that once failed; they run first. Without it none are kept. */
  readonly regressions?: string | undefined;
  /** Whether a run that fails is added to that file. */
  readonly saveRegressions?: boolean | undefined;
  /** The coverage goals that the runs must reach, for a suite that is too short to reach all of them. */
  readonly goals?: readonly string[] | undefined;
  /**
   * Whether each seed selects its expensive checks, as in `ironkeel simulate`. By default, a run makes all that its
   * tier supports.
   */
  readonly drawChecks?: boolean | undefined;
  /** Whether the suite passes although no run checks the system's `eventually`. */
  readonly safetyOnly?: boolean | undefined;
}

/** A suite, ready to be run. */
export interface Suite {
  /** With the seed: `lock refines its service (seed 1)`. */
  readonly title: string;
  readonly cases: readonly SuiteCase[];
}

const defaults: SuiteBudget = {
  seed: 1,
  runs: fullRunsMin,
  steps: 1000,
  codecRuns: 1000,
  scheduleRuns: 10,
  stepMsMax: stepMsMaxDefault,
};

const withoutUndefined = (options: SuiteOptions): Partial<SuiteBudget> =>
  Object.fromEntries(Object.entries(options).filter(([key, value]) => key in defaults && value !== undefined));

/** The size of the searches. Throws a `RangeError` if it is invalid. */
export const searchStepsOf = (options: SuiteOptions): number => {
  const { runs = defaults.runs, steps = defaults.steps, searchSteps = Math.ceil(3 * runs * steps) } = options;
  if (Number.isInteger(searchSteps) && searchSteps >= 0) return searchSteps;
  throw new RangeError(`searchSteps must be a whole number of at least 0, not ${searchSteps}`);
};

/**
 * The refinement suite of `system`. Its cases share the light and full runs from `seed` on, which are made on
 * first use. Throws if the regressions file cannot be read.
 */
export const suiteOf = <T extends SystemTypes>(
  system: SimulatedSystem<T> & { readonly plain?: PlainConstants<T['constants']> | undefined },
  options: SuiteOptions = {},
): Suite => {
  const { name } = system.definition;
  const { goals, drawChecks } = options;
  // A suite that sets `runs` has chosen its duration, so it gets fewer light runs than a campaign.
  const { lightRuns = options.runs === undefined ? fullRunsMin * (runsPerFullRun - 1) : 2 * Math.ceil(options.runs) } =
    options;
  if (!Number.isInteger(lightRuns) || lightRuns < 0)
    throw new RangeError(`lightRuns must be a whole number of at least 0, not ${lightRuns}`);
  const budget: RunsPlan = {
    ...defaults,
    ...withoutUndefined(options),
    faults: safeFaults(system.claims, allFaultNames),
    lightRuns,
    goals,
    drawChecks,
    protocolVersion: system.definition.versions?.current,
  };
  const regressions: Regressions | undefined =
    options.regressions === undefined ? undefined : readRegressions(options.regressions, name);
  const counterexamples = counterexamplesOf(system, system.plain);
  const file = regressions && { ...regressions, protocolVersion: budget.protocolVersion };
  const save =
    options.saveRegressions === true && file !== undefined
      ? (run: RunOptions, { endless }: RunResult): Promise<void> =>
          saveFailure(file, run, endless ? undefined : counterexamples)
      : undefined;
  const liveness = options.safetyOnly === true ? undefined : declaredLiveness(system);
  const parts = new SeenParts(system);
  const idle = new IdleActions(parts.watched);
  const runs = new Runs(name, (run) => sureOfTheEnd((given) => simulate(idle.watched, given), run), budget, save);
  return {
    title: `${name} refines its service (seed ${budget.seed})`,
    cases: [
      ...(regressions === undefined ? [] : regressionCases(regressions, runs, counterexamples)),
      {
        name: 'the checks pass their self-tests',
        run: async () => {
          const patience = { stepMsMax: budget.stepMsMax };
          const tiers = lightRuns > 0 ? undefined : (['full'] as const);
          const { silent, untried, violating } = await tryCanaries(system, simulate, patience, tiers);
          // Every suite repeats this run, so it need not be saved as a regression.
          if (violating?.result.found !== undefined) throw runs.failure(violating.options, violating.result.found);
          if (silent.length + untried.length > 0) throw new SuiteFailure([...silent, ...untried].join('\n'));
        },
      },
      initCase(system, budget),
      ...codecCase(name, system.definition.refinement.codec, system.strangers, budget),
      ...runs.cases(),
      ...(liveness === undefined ? [] : [livenessCase(liveness, runs)]),
      ...(system.declaresMonitor === true || system.definition.monitor ? [monitorCase(name, runs)] : []),
      partsCase(parts, runs),
      idleCase(idle, runs),
      ...episodeCase(system, budget, searchStepsOf(options)),
      ...(budget.scheduleRuns > 0 ? [scheduleCase(runs, budget)] : []),
    ],
  };
};
