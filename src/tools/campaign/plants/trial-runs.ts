/** The simulations of a trial, inside its child process. */

import type { Hunt } from '../../../checks/plants/plant.js';
import { runAt } from '../../../checks/simulator/campaign/mix.js';
import type { Simulation } from '../../../checks/simulator/campaign/simulation.js';
import { type AnyFaultName, allFaultNames, selectFaults } from '../../../checks/simulator/faults/faults.js';
import { safeFaults } from '../../../checks/simulator/faults/faults-of-network.js';
import { Guide } from '../../../checks/simulator/guidance/guide.js';
import type { RunOptions, RunResult } from '../../../checks/simulator/run-result.js';
import type { System } from '../../../define/define-system.js';
import { checkedAlone } from '../../../define/layers/checked-alone.js';
import { type Catch, isCaughtBy, type SeedScope, type SystemRegistry, type Trial, type TrialResult } from './trial.js';

/** A run of this many steps costs less than starting its process, so a shorter one is not worth looking for. */
const cheapSteps = 1000;

const cpuSeconds = (): number => {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1e6;
};

const faultNamed = (name: string): AnyFaultName => {
  const fault = allFaultNames.find((known) => known === name);
  if (fault === undefined)
    throw new Error(`hunt.faults names the unknown fault "${name}": choose from ${allFaultNames.join(', ')}`);
  return fault;
};

const runOf = (hunt: Hunt, { claims }: Simulation, scope: SeedScope): Omit<RunOptions, 'seed'> => ({
  steps: hunt.steps,
  nodes: hunt.nodes,
  tier: scope.tier,
  ...selectFaults(hunt.faults?.map(faultNamed) ?? safeFaults(claims, allFaultNames)),
  systemOptions: hunt.systemOptions,
});

const catchIn = ({ seed, steps, found, tier }: RunResult, scope: SeedScope): Catch | undefined =>
  found && {
    seed,
    steps,
    scope: { ...scope, ...(tier && { tier }) },
    check: found.check,
    rule: found.rule,
    stoppedBeforeRelease: found.stoppedBeforeRelease,
  };

const runSeed = async (simulation: Simulation, run: RunOptions, trial: Trial, scope: SeedScope): Promise<RunResult> => {
  const { drawChecks = false, expected = [] } = trial;
  const result = await simulation.run({ ...run, drawChecks });
  if (!drawChecks || result.found === undefined || isCaughtBy(expected, catchIn(result, scope))) return result;
  // The expected check may be one that this seed left out.
  const thorough = await simulation.run(run);
  return thorough.found === undefined ? result : thorough;
};

/** Throws if the run's violation has no trace. A step that never ends has none, because each execution would hang. */
const checkTrace = async (
  system: System,
  { steering }: Trial,
  run: RunOptions,
  { found }: RunResult,
): Promise<void> => {
  if (found === undefined || found.code === 'HOST_ENDLESS') return;
  const { traceProblemOf } = await import('./trace-check.js');
  const problem = await traceProblemOf(await system.counterexamples(undefined, steering), run);
  if (problem !== undefined) throw new Error(`${found.check} has no trace: ${problem}`);
};

const runSeeds = async (
  system: System,
  simulation: Simulation,
  trial: Trial,
  scope: SeedScope,
): Promise<TrialResult> => {
  const { cheapestOf, cpuSecondsMax = Infinity } = trial;
  const mix = { runs: trial.runs, mixed: trial.scope === undefined && trial.hunt.mixed, drawLightSteps: true };
  const run = runOf(trial.hunt, simulation, scope);
  const guide = trial.guided === true ? new Guide() : undefined;
  let first: Catch | undefined;
  let best: Catch | undefined;
  let runs = 0;
  let steps = 0;
  let stepsSinceCatch = 0;
  while (runs < trial.runs && (runs === 0 || cpuSeconds() < cpuSecondsMax)) {
    const plain = runAt({ ...run, seed: trial.seed }, runs, mix);
    const planned = guide?.plan(runs, plain) ?? plain;
    const result = await runSeed(simulation, planned, trial, scope);
    if (trial.checksTrace === true) await checkTrace(system, trial, planned, result);
    guide?.add(runs, planned, result.coverage);
    const found = catchIn(result, scope);
    runs++;
    steps += result.steps;
    first ??= found;
    if (best !== undefined) stepsSinceCatch += result.steps;
    if (cheapestOf === undefined) {
      if (found !== undefined) break;
    } else {
      if (isCaughtBy(cheapestOf, found) && result.steps < (best?.steps ?? Infinity)) best = found;
      if (best !== undefined && (best.steps <= cheapSteps || stepsSinceCatch >= best.steps)) break;
    }
    // Lets the process notice that its parent has gone.
    await new Promise(setImmediate);
  }
  return { runs, steps, found: best ?? first, selfTestFailed: false, cpuSeconds: cpuSeconds() };
};

/** The self-tests simulate clusters of their own, in which the planted bug may show too. */
const runSelfTests = async (
  simulation: Simulation,
  scope: SeedScope,
): Promise<Pick<TrialResult, 'found' | 'selfTestFailed'>> => {
  const { silent, violating } = await simulation.tryCanaries();
  return { found: violating && catchIn(violating.result, scope), selfTestFailed: silent.length > 0 };
};

/** Runs the trial in this process, which must have the trial's patches applied. */
export const runTrial = async (trial: Trial): Promise<TrialResult> => {
  const { systemNamed }: SystemRegistry = await import(trial.registry);
  const system = await checkedAlone(await systemNamed(trial.system));
  const simulation = await system.simulation('host', undefined, trial.steering);
  const scope = trial.scope ?? {};
  const before = trial.selfTests === 'first' ? await runSelfTests(simulation, scope) : undefined;
  if (before?.selfTestFailed === true) return { runs: 0, steps: 0, ...before };
  const result = await runSeeds(system, simulation, trial, scope);
  if (result.found !== undefined || trial.selfTests === 'never') return result;
  return { ...result, ...(before ?? (await runSelfTests(simulation, scope))) };
};
