/** Saves a suite's failing runs with their shrunk schedules, and turns the saved ones into cases. */
import { checkName } from '../../refinement/check-kind.js';
import { E } from '../../spec/prelude.js';
import type { Counterexample } from '../counterexamples/counterexample.js';
import type { Counterexamples } from '../counterexamples/counterexamples.js';
import { faultNames, selectedFaults } from '../simulator/faults/faults.js';
import type { RunOptions } from '../simulator/run-result.js';
import { otherRunsWarning } from '../simulator/simulator-version.js';
import { realNowMs } from '../simulator/watchdog.js';
import { type Regression, type Regressions, saveRegression } from './regressions.js';
import type { Runs } from './runs.js';
import { type SuiteCase, SuiteFailure } from './suite-case.js';

const shrinking = { stepsMax: 200_000, msMax: 10_000, nowMs: realNowMs };

/** Adds a failing run to the file. Without `counterexamples`, as for a step that hangs, it saves only the seed. */
export const saveFailure = async (
  file: Regressions,
  run: RunOptions,
  counterexamples: Counterexamples | undefined,
): Promise<void> => {
  const { seed, steps, tier, nodes = null } = run;
  const made = await counterexamples?.make(run, { plant: undefined, shrink: shrinking });
  const counterexample = made !== undefined && E.isRight(made) ? made.right.counterexample : undefined;
  saveRegression(
    file,
    { seed, steps, faults: selectedFaults(run), nodes, ...(tier === 'light' && { tier }) },
    counterexample?.schedule ? counterexample : undefined,
  );
};

const schedulePasses = async (path: string, file: Counterexample, counterexamples: Counterexamples): Promise<void> => {
  const replayed = await counterexamples.replay(file);
  const saved = `the schedule that ${path} holds for seed ${file.run.seed}`;
  if (E.isLeft(replayed))
    throw new SuiteFailure(
      `${saved} no longer fits the system: ${replayed.left}. To keep only the seed, delete the run's "counterexample".`,
    );
  const { found, steps } = replayed.right;
  if (found !== undefined)
    throw new SuiteFailure(`${found.code} (${checkName(found.check)}) after ${steps} steps of ${saved}: ${found.rule}`);
};

const nameOf = (run: Regression): string => {
  const faults = run.faults.length === faultNames.length ? '' : `, faults ${selectedFaults(run).join(' ') || 'none'}`;
  return `a run that once failed now passes (seed ${run.seed}, ${run.steps} steps${faults}${run.tier === 'light' ? ', light' : ''})`;
};

/** One case for each saved run, which replays its schedule and runs its seed. */
export const regressionCases = (
  { path, runs: saved }: Regressions,
  runs: Pick<Runs, 'passes'>,
  counterexamples: Counterexamples,
): readonly SuiteCase[] => {
  const outdated = saved.filter((run) => !run.counterexample && otherRunsWarning(run.simulatorVersion) !== undefined);
  return saved.map((run) => ({
    name: nameOf(run),
    run: async () => {
      if (run === outdated[0])
        console.warn(
          `${path}: warning: ${otherRunsWarning(run.simulatorVersion)}. The file has no schedule for ${outdated.length} of its runs, so they may miss their bugs.`,
        );
      const { counterexample, simulatorVersion: _, ...options } = run;
      if (counterexample !== undefined) await schedulePasses(path, counterexample, counterexamples);
      await runs.passes(options);
    },
  }));
};
