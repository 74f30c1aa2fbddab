/** Simulation seeds. Item 0 runs the checkers' self-tests, and item N runs the N-th seed, without guidance. */

import { writeCounterexample } from '../../../checks/counterexamples/counterexample.js';
import { SilentCanaries } from '../../../checks/simulator/campaign/failure.js';
import { type Mix, runAt } from '../../../checks/simulator/campaign/mix.js';
import { runsOf, sharedOptionsOf } from '../../../checks/simulator/campaign/plan.js';
import { runOnceOrTwice } from '../../../checks/simulator/campaign/run.js';
import { runSelfTests } from '../../../checks/simulator/campaign/self-test-cache.js';
import { CampaignSums } from '../../../checks/simulator/campaign/sums.js';
import type { DeclaredLiveness } from '../../../checks/simulator/checkers/declared-liveness.js';
import type { RunOptions, RunResult } from '../../../checks/simulator/run-result.js';
import { simulationNamed } from '../../../cluster/registry/systems.js';
import { runnerOf } from '../../../cluster/server/run-flag.js';
import { exitCodes, UsageError } from '../../../platform/outcome.js';
import { E } from '../../../spec/prelude.js';
import type { Kind, LocalNames, Outcome, Plan, Report, Tally } from '../../../tools/campaign/kind.js';
import { cacheDirectory } from '../../cache-directory.js';
import { makeCounterexample, shrinkSecondsDefault } from '../../commands/counterexamples/save-counterexample.js';
import { seedFlags } from '../../commands/simulate/flags.js';
import {
  exitCodeOf,
  planSimulation,
  replayCommand,
  requiredLiveness,
  type SimulateFlags,
  tell,
  tellIfInconclusive,
  withLivenessDoubt,
} from '../../commands/simulate.js';
import { plantNamed, steeringOf } from '../../plants/plants.js';
import { digestsOf, localName } from '../local-code.js';

interface Settings extends Mix {
  readonly system: string;
  readonly isModule: boolean;
  readonly flags: Pick<SimulateFlags, 'plant' | 'application' | 'run'>;
  readonly runs: number;
  /** The first seed with the options that all runs share, and the command for that. */
  readonly first: RunOptions;
  readonly firstReplay: string;
  readonly twice: boolean;
  readonly stepMsMax?: number | undefined;
  readonly shrinkSeconds?: number | undefined;
  readonly liveness?: DeclaredLiveness | undefined;
}

/** A run. Only one with a violation carries its options and its command. */
interface Ran {
  readonly result: RunResult;
  readonly same?: boolean | undefined;
  readonly options?: RunOptions;
  readonly replay?: string;
}

interface SelfTests {
  readonly silent: readonly string[];
  readonly untried: readonly string[];
  readonly violating?: Ran;
}

type Value = Ran | SelfTests;

/** Checks the flags against the system, and describes the campaign. */
export const planSeeds = async (system: string, flags: SimulateFlags): Promise<Plan> => {
  const { plant, application, run, shrink = true, shrinkLimit = shrinkSecondsDefault } = flags;
  const { simulation, seed, options } = await planSimulation(system, flags);
  if (plant !== undefined && (await plantNamed(`${system}/${plant}`)) === undefined)
    throw new UsageError(`The system ${system} has no plant "${plant}".`);
  const first = sharedOptionsOf(options);
  const { runs, mixed, drawLightSteps, someLinks } = options;
  const modules = digestsOf([system, application]);
  const settings: Settings = {
    system,
    isModule: Object.hasOwn(modules, system),
    flags: { plant, application, run },
    runs,
    mixed,
    drawLightSteps,
    someLinks,
    first,
    firstReplay: replayCommand(system, flags, first, simulation),
    twice: options.twice === true,
    stepMsMax: options.stepMsMax,
    shrinkSeconds: shrink ? shrinkLimit : undefined,
    liveness: requiredLiveness(simulation, flags),
  };
  return {
    kind: 'simulate',
    settings,
    items: runs + 1,
    modules,
    summary: `${runs} seeds of ${system} from seed ${seed}`,
  };
};

const runOf = (settings: Settings, item: number): RunOptions => runAt(settings.first, Math.max(0, item - 1), settings);

const open = async (settings: Settings, names: LocalNames): Promise<(item: number) => Promise<Outcome<Value>>> => {
  const { flags, first, twice, stepMsMax, shrinkSeconds } = settings;
  const { plant } = flags;
  const system = localName(names, settings.system);
  const application = flags.application && localName(names, flags.application);
  const named = [system, runnerOf(flags.run), application, await steeringOf(system, plant)] as const;
  const simulation = await simulationNamed(...named);

  const withCounterexample = async (ran: Ran, run: RunOptions): Promise<Outcome<Ran>> => {
    const value = { ...ran, options: run, replay: replayCommand(settings.system, flags, run, simulation) };
    // A counterexample records steps of the host code.
    if (flags.run === 'protocol') return { value };
    const made = await makeCounterexample({ system, application, run, plant, shrinkSeconds });
    return { value, counterexample: E.isRight(made) ? writeCounterexample(made.right.counterexample) : undefined };
  };

  const selfTests = async (): Promise<Outcome<SelfTests>> => {
    const directory = first.drawChecks === true ? cacheDirectory('self-tests') : undefined;
    const cache = directory === undefined ? undefined : { directory, subject: named };
    const { silent, untried, violating } = await runSelfTests(simulation, { stepMsMax }, cache);
    if (violating === undefined) return { value: { silent, untried }, lastItem: silent.length > 0 ? 0 : undefined };
    const { value, counterexample } = await withCounterexample({ result: violating.result }, violating.options);
    const lastItem = runsOf({ ...first, runs: 1 }, [], violating).length;
    return { value: { silent, untried, violating: value }, counterexample, lastItem };
  };

  return async (item) => {
    if (item === 0) return selfTests();
    const run = runOf(settings, item);
    const ran = await runOnceOrTwice(simulation, { options: { ...run, stepMsMax }, twice });
    return ran.result.found === undefined
      ? { value: ran }
      : { ...(await withCounterexample(ran, run)), lastItem: item };
  };
};

class SeedTally implements Tally<Value> {
  readonly #settings: Settings;
  #selfTests: SelfTests = { silent: [], untried: [] };
  #sums = new CampaignSums(Number.POSITIVE_INFINITY);
  #violation: { readonly item: number; readonly replay: string | undefined } | undefined;

  constructor(settings: Settings) {
    this.#settings = settings;
  }

  add(item: number, value: Value): void {
    if ('silent' in value) {
      this.#selfTests = value;
      this.#sums = new CampaignSums(Number.POSITIVE_INFINITY, value.untried);
      return;
    }
    const { result, same, options = this.#settings.first, replay } = value;
    this.#sums.add(this.#sums.runs, { options, result, same });
    if (result.found !== undefined) this.#violation ??= { item, replay };
  }

  report(): Report {
    const { system, isModule, first, runs, liveness } = this.#settings;
    const { silent, violating } = this.#selfTests;
    if (silent.length > 0) {
      const failure = new SilentCanaries(silent).message;
      process.stderr.write(`ironkeel: ${failure}\n`);
      const fields = { system, failure, silentCanaries: silent, runs: 0, steps: 0, violations: 0, found: [] };
      return { exitCode: exitCodes.internal, fields };
    }
    if (violating !== undefined) this.add(0, violating);
    // Only the watcher knows whether results are missing, and it says so itself.
    const result = withLivenessDoubt({ ...this.#sums.result(), complete: true }, liveness);
    const { found: violations, foundIn: _foundIn, selfTestsCached: _cached, ...sums } = result;
    const { item, replay } = this.#violation ?? {};
    tellIfInconclusive(result, runs);
    tell(system, result, first.seed, replay);
    const found = violations.map((violation) => ({ ...violation, replay }));
    const replayFlags = isModule ? ` --system ${system}` : '';
    return {
      exitCode: exitCodeOf(result, runs),
      fields: { system, seed: first.seed, ...sums, violations: found.length, found },
      ...(item !== undefined && { counterexample: { item, suffix: '.json', replayFlags } }),
    };
  }
}

/** Simulation seeds. */
export const simulateKind: Kind<Settings, Value> = {
  unit: 'runs',
  preparatoryItems: 1,
  startsProcesses: false,
  label: (settings, item) => (item === 0 ? 'self-tests' : `seed ${runOf(settings, item).seed}`),
  replay: (settings, item) => settings.firstReplay.replace(seedFlags(settings.first), seedFlags(runOf(settings, item))),
  plantOf: ({ system, flags: { plant } }, names) => {
    // The loader takes everything before the last slash for a module.
    if (plant?.includes('/')) throw new UsageError(`it names "${plant}", which is not the ID of a plant.`);
    return plant && `${localName(names, system)}/${plant}`;
  },
  open,
  tally: (settings) => new SeedTally(settings),
};
