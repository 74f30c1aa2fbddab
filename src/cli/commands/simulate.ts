/** `ironkeel simulate`: runs real host code in seeded, simulated clusters, and checks every step. */

import type { Command } from 'commander';
import {
  CampaignFailure,
  type CampaignOptions,
  type CampaignResult,
  SilentCanaries,
} from '../../checks/simulator/campaign/campaign.js';
import type { Simulation } from '../../checks/simulator/campaign/simulation.js';
import { type DeclaredLiveness, livenessDoubt } from '../../checks/simulator/checkers/declared-liveness.js';
import { type AnyFaultName, selectedFaults, selectFaults } from '../../checks/simulator/faults/faults.js';
import { type ExecutedScript, recordCoverage } from '../../checks/simulator/line-coverage/recorder.js';
import type { RunOptions } from '../../checks/simulator/simulator.js';
import { otherRunsWarning } from '../../checks/simulator/simulator-version.js';
import { subjectNamed } from '../../cluster/registry/subject.js';
import { simulationNamed, systemArgumentHelp, systemNamed } from '../../cluster/registry/systems.js';
import { runHelp, runnerOf } from '../../cluster/server/run-flag.js';
import { conclude, type ExitCode, exitCodes, UsageError, wholeFlag } from '../../platform/outcome.js';
import { checkName } from '../../refinement/check-kind.js';
import { PlantNeeded } from '../../tools/processes/planted-process.js';
import { violationWords } from '../../tools/status/violation-words.js';
import { cacheDirectory } from '../cache-directory.js';
import { withJunit } from '../output/junit.js';
import { faultLabel, goalLabel } from '../output/labels.js';
import { plantNamed, steeringOf } from '../plants/plants.js';
import { checkCommand } from './check/command.js';
import {
  makeCounterexample,
  type Saved,
  saveCounterexample,
  shrinkSecondsDefault,
} from './counterexamples/save-counterexample.js';
import { checksLine, coverageLines, scopeLines } from './simulate/coverage-lines.js';
import { type CoverageScope, coverageScope } from './simulate/coverage-scope.js';
import { faultOptionsFor } from './simulate/fault-flags.js';
import {
  addsLinkRuns,
  type CampaignFlags,
  faultsFor,
  isGuided,
  repeated,
  sameRun,
  stepsFor,
  withCampaignFlags,
} from './simulate/flags.js';
import { linkLine } from './simulate/link-flag.js';
import { runCampaign } from './simulate/run-campaign.js';
import { withServiceSearch } from './simulate/service-search.js';
import { parseSystemOptions } from './simulate/system-options.js';
import { tiersFor } from './simulate/tier-flag.js';
import {
  counterexampleReport,
  isEndless,
  lastStepReport,
  shrinkSecondsForTerminal,
  type ViolationReport,
} from './simulate/violation-report.js';

/** The flags of `simulate`. */
export interface SimulateFlags extends CampaignFlags {
  /** `host` or `protocol`. */
  readonly run?: string | undefined;
  readonly plant: string | undefined;
  readonly application?: string | undefined;
  readonly out: string | undefined;
  /** Whether to shrink the counterexample. By default true. */
  readonly shrink?: boolean | undefined;
  /** The CPU time limit for shrinking, in seconds. */
  readonly shrinkLimit?: number | undefined;
  readonly coverage?: boolean | undefined;
  readonly coverageInclude?: readonly string[] | undefined;
  readonly safetyOnly?: boolean | undefined;
  readonly json: boolean | undefined;
}

/** The command that reproduces a run. */
export const replayCommand = (
  system: string,
  { plant, application, run: runner }: Pick<SimulateFlags, 'plant' | 'application' | 'run'>,
  run: RunOptions,
  simulation: Simulation,
): string =>
  [
    `ironkeel simulate ${system} ${sameRun(run, simulation)}`,
    ...(application === undefined ? [] : [`--application ${application}`]),
    ...(plant === undefined ? [] : [`--plant ${plant}`]),
    ...(runner === 'protocol' ? ['--run protocol'] : []),
  ].join(' ');

/** The exit code of a campaign that was asked for `runs` seeds. */
export const exitCodeOf = (result: CampaignResult, runs: number): ExitCode => {
  // The checker itself threw, so the result is neither a pass nor a violation.
  if (result.found.some((found) => found.check === 'JUDGE')) return exitCodes.internal;
  if (result.found.length > 0) return exitCodes.violation;
  const undecided = result.differing.length > 0 || result.undecided.length > 0 || result.untried.length > 0;
  if (!result.complete || undecided || result.inconclusive !== undefined) return exitCodes.inconclusive;
  // A single run cannot reach every goal, but a campaign that misses one has a gap in its coverage.
  return runs > 1 && result.unreached.length > 0 ? exitCodes.inconclusive : exitCodes.ok;
};

/** The liveness properties that a pass must have examined. */
export const requiredLiveness = (simulation: Simulation, flags: SimulateFlags): DeclaredLiveness | undefined =>
  flags.safetyOnly === true ? undefined : simulation.liveness;

/** Makes a campaign without a violation inconclusive if it has not examined the `required` properties. */
export const withLivenessDoubt = (result: CampaignResult, required: DeclaredLiveness | undefined): CampaignResult => {
  const { runs, checked, found, inconclusive } = result;
  const doubt = livenessDoubt(required, 'pass --safety-only', { runs, livenessRuns: checked?.liveness ?? 0 });
  if (doubt === undefined || found.length > 0) return result;
  return { ...result, inconclusive: inconclusive === undefined ? doubt : `${inconclusive}. ${doubt}` };
};

const counts = (record: Readonly<Record<string, number>>, label = (name: string): string => name): string =>
  Object.entries(record)
    .map(([name, count]) => `${label(name)} ${count}`)
    .join(', ');

interface Doubt {
  /** Absent for a doubt about the whole campaign. */
  readonly seed?: number;
  readonly why: string;
}

/** The reasons why a campaign without a violation is inconclusive, with advice. */
const doubts = ({ undecided, untried, complete, givenUpIn, runs, unreached }: CampaignResult): readonly Doubt[] => [
  ...undecided,
  ...untried.map((why) => ({ why })),
  ...(complete
    ? []
    : [
        {
          why: `out of time${givenUpIn.length === 0 ? '' : ` in ${givenUpIn.join('; in ')}`}; raise --time-limit, or lower --runs`,
        },
      ]),
  ...(runs > 1 && unreached.length > 0
    ? [{ why: `never reached ${unreached.map(goalLabel).join(', ')}; raise --runs or --steps` }]
    : []),
];

const doubtWords = ({ seed, why }: Doubt): string => (seed === undefined ? why : `in seed ${seed}: ${why}`);

const doubtLine = (doubt: Doubt): string => `inconclusive${doubt.seed === undefined ? ':' : ''} ${doubtWords(doubt)}`;

/** Prints the first line of an inconclusive campaign's report: what it left unexamined. */
export const tellIfInconclusive = (result: CampaignResult, runs: number): void => {
  if (exitCodeOf(result, runs) !== exitCodes.inconclusive) return;
  const reason = result.inconclusive ?? doubts(result).map(doubtWords)[0];
  if (reason !== undefined) process.stdout.write(`INCONCLUSIVE: ${reason.split('\n')[0]}\n`);
};

/** Prints the report of a campaign. */
export const tell = (
  system: string,
  result: CampaignResult,
  seed: number,
  replay: string | undefined,
  report?: ViolationReport,
): void => {
  const say = (line: string): void => {
    process.stdout.write(`${line}\n`);
  };
  const { runs, steps, stepsChecked, simulatedMs } = result;
  const [found] = result.found;
  say(
    `${system}: ${runs} runs from seed ${seed}, ${steps} steps, ${stepsChecked} checked, ${Math.round(simulatedMs / 1000)} simulated seconds`,
  );
  if (result.lightRuns !== undefined)
    say(`tiers: ${result.lightRuns} light runs, ${runs - result.lightRuns} full runs`);
  say(`faults: ${counts(result.faultsFired, faultLabel)}`);
  for (const line of checksLine(result)) say(line);
  if (result.linkCosts !== undefined) say(linkLine(result.linkCosts));
  if (result.crashPoints > 0) say(`crash points: ${result.crashPoints}${found ? '' : ', all recoverable'}`);
  say(`reached: ${counts(result.reached, goalLabel)}`);
  for (const line of coverageLines(result)) say(line);
  if (found === undefined && result.checked?.liveness !== 0)
    say(
      `liveness: met within ${result.livenessStepsMax} steps and ${result.livenessMsMax} simulated ms after the faults healed`,
    );
  if (result.differing.length > 0)
    say(`not deterministic: a second run of seed ${result.differing.join(', ')} differs`);
  if (found === undefined) {
    for (const line of [...scopeLines(result), '0 violations', ...doubts(result).map(doubtLine)]) say(line);
    if (result.inconclusive !== undefined) say(`inconclusive: ${result.inconclusive}`);
    if (replay !== undefined) say(`reproduce: ${replay}`);
    return;
  }
  const { violation, trace, shorten } = report ?? lastStepReport(found);
  const where = violation.node === 'cluster' ? '' : `, at ${violation.node}`;
  const faults = result.foundIn && selectedFaults(result.foundIn).length === 0 ? ', without faults' : '';
  const mutated = result.foundIn?.mutations === undefined ? '' : ' (mutated)';
  const run = `seed ${found.seed}${mutated}${faults}`;
  say(shorten(`VIOLATION (${checkName(violation.check)}) in ${run}${where}: ${violationWords(violation)}`));
  for (const line of trace) say(line);
  say(`reproduce: ${replay}`);
};

/** Makes the counterexample of a violation, if it is saved or a person reads it. */
const counterexampleOf = async (
  system: string,
  { out: path, plant, application, shrink = true, shrinkLimit, json, run: runner }: SimulateFlags,
  { found: [found], foundIn: run }: CampaignResult,
): Promise<{ readonly report?: ViolationReport | undefined; readonly save?: () => Saved | undefined }> => {
  const isRead = found !== undefined && json !== true && runner !== 'protocol' && !isEndless(found);
  if (run === undefined || (path === undefined && !isRead)) return {};
  const seconds = shrinkLimit ?? (path === undefined ? shrinkSecondsForTerminal : shrinkSecondsDefault);
  const options = { system, application, run, plant, shrinkSeconds: shrink ? seconds : undefined };
  const made = await makeCounterexample(options);
  return {
    report: isRead ? await counterexampleReport(found, made, options) : undefined,
    ...(path !== undefined && { save: () => saveCounterexample(made, { ...options, path }) }),
  };
};

const campaignOf = (
  flags: SimulateFlags,
  seed: number,
  faults: readonly AnyFaultName[],
): Omit<CampaignOptions, 'runs'> => {
  const { simulatedMs, nodes, rate, shard, timeLimit, stepLimit, everyCrashPoint } = flags;
  const { checkDeterminism: twice } = flags;
  const ms = (seconds: number | undefined): number | undefined => (seconds === undefined ? undefined : seconds * 1000);
  const limits = { timeLimitMs: ms(timeLimit), stepMsMax: ms(stepLimit) };
  return {
    seed,
    steps: stepsFor(flags),
    simulatedMs,
    nodes,
    rate,
    shard,
    ...limits,
    twice,
    ...selectFaults(faults),
    everyCrashPoint,
    link: flags.link,
    holdVersion: flags.holdVersion,
    drawChecks: flags.thorough !== true,
    guided: isGuided(flags),
    mutations: flags.mutations,
  };
};

/** Awaits a campaign. If the campaign itself fails, reports an internal error and returns `undefined`. */
const orFailure = async (
  command: string,
  { json }: SimulateFlags,
  running: Promise<CampaignResult>,
): Promise<CampaignResult | undefined> => {
  try {
    return await running;
  } catch (error) {
    if (!(error instanceof CampaignFailure)) throw error;
    process.stderr.write(`ironkeel: ${error.message}\n`);
    const canaries = error instanceof SilentCanaries ? error.canaries : [];
    const fields = { failure: error.message, silentCanaries: canaries, runs: 0, steps: 0, violations: 0, found: [] };
    conclude({ command, exitCode: exitCodes.internal, json: json === true, fields });
    return undefined;
  }
};

/** The simulation and the campaign that the flags select. */
export const planSimulation = async (system: string, flags: SimulateFlags) => {
  const runner = runnerOf(flags.run);
  const steering = await steeringOf(system, flags.plant);
  const named: Parameters<typeof simulationNamed> = [system, runner, flags.application, steering];
  const simulation = await simulationNamed(...named);
  const seed = flags.seed ?? Math.floor(Math.random() * 2 ** 31);
  const systemOptions = parseSystemOptions(await systemNamed(system), flags);
  const faults = faultsFor(flags, simulation.claims);
  const ofFaults = faultOptionsFor(flags, faults, simulation.events ?? []);
  // The self-tests execute code too, so a cached pass would change the coverage.
  const directory = flags.thorough === true || flags.coverage === true ? undefined : cacheDirectory('self-tests');
  const selfTestCache = directory === undefined ? undefined : { directory, subject: named };
  const shared = { ...campaignOf(flags, seed, faults), ...ofFaults, systemOptions, selfTestCache };
  const tiers = tiersFor(flags, shared, steering !== undefined && steering.mixed !== true);
  const someLinks =
    tiers.mixed && flags.plant === undefined && runner !== 'protocol' && addsLinkRuns(flags, shared, simulation);
  const options = { ...shared, ...tiers, someLinks };
  if (flags.shard !== undefined && flags.shard.index >= options.runs)
    throw new UsageError(`This --shard contains none of the ${options.runs} seeds. Raise --runs, or use fewer shards.`);
  return { named, simulation, seed, options };
};

/** Prints and returns the line coverage of this thread and its workers. */
const reportCoverage = async (scope: CoverageScope, ofWorkers: readonly ExecutedScript[]) => {
  const finish = await recordCoverage();
  const scripts = [...(await finish()), ...ofWorkers];
  const { lineCoverageOf, lineCoverageText } = await import('./simulate/line-coverage.js');
  const coverage = lineCoverageOf(scripts, scope);
  process.stdout.write(lineCoverageText(coverage));
  return coverage;
};

/** Runs a campaign, prints its report and sets the exit code. `replay --seed` also uses it. */
export const runSimulation = async (
  command: string,
  system: string,
  flags: SimulateFlags,
  check = checkCommand(system, flags.application),
): Promise<void> => {
  const { named, simulation, seed, options } = await planSimulation(system, flags);
  const otherRuns = otherRunsWarning(flags.simulatorVersion);
  if (otherRuns !== undefined) process.stderr.write(`ironkeel: warning: ${otherRuns}.\n`);
  const scope = flags.coverage ? coverageScope(system, flags.application, flags.coverageInclude ?? []) : undefined;
  const executed: ExecutedScript[] = [];
  const running = runCampaign(named, simulation, options, flags.jobs, scope && executed);
  const simulated = await orFailure(command, flags, running);
  if (simulated === undefined) return;
  const { result: searched, replay: ofService } = await withServiceSearch(
    simulated,
    system,
    flags.application,
    seed,
    check,
  );
  const result = withLivenessDoubt(searched, requiredLiveness(simulation, flags));
  const { found: violations, foundIn, selfTestsCached, ...sums } = result;
  // Not part of the report, which is the same whenever the command is repeated.
  if (selfTestsCached === true && process.stderr.isTTY)
    process.stderr.write('self-tests skipped: this build has passed them before\n');
  const ofRun = foundIn && replayCommand(system, flags, foundIn, simulation);
  const replay = ofService ?? ofRun;
  const { report, save } = await counterexampleOf(system, flags, result);
  tellIfInconclusive(result, options.runs);
  const lineCoverage = scope && violations.length === 0 ? await reportCoverage(scope, executed) : undefined;
  tell(system, result, seed, replay, report);
  const found = violations.map((violation) => ({ ...violation, replay }));
  const fields = { system, seed, ...sums, violations: found.length, found, ...(lineCoverage && { lineCoverage }) };
  const saved = save?.();
  conclude({
    command,
    exitCode: exitCodeOf(result, options.runs),
    json: flags.json === true,
    fields: saved === undefined ? fields : { ...fields, saved },
  });
};

/** Adds `simulate` to the command line. */
export const registerSimulate = (program: Command): void => {
  const command = withCampaignFlags(
    program
      .command('simulate')
      .argument('<system>', systemArgumentHelp())
      .description(
        'Test a system in a deterministic simulator. Each seed runs a cluster with injected faults, and every step is checked. Exits with 1 on a violation, and with 4 if the result is inconclusive.',
      ),
  )
    .option('--run <who>', runHelp)
    .option(
      '--application <module>',
      'for a replication engine: the module of your own application, including its simulated requests; or etcd',
    )
    .option('--plant <bug>', 'inject a known bug (a plant), by ID')
    .option('--out <file>', 'shrink the counterexample of a violation, and save it for replay and trace export')
    .option('--no-shrink', 'do not shrink the counterexample')
    .option(
      '--shrink-limit <s>',
      `CPU seconds to spend on shrinking (default: ${shrinkSecondsForTerminal}, or ${shrinkSecondsDefault} with --out)`,
      wholeFlag('--shrink-limit', 1),
    )
    .option('--safety-only', 'pass even if no run checks the system\'s "eventually"')
    .option('--coverage', 'list the source lines of the protocol, the host and the application that never ran')
    .option(
      '--coverage-include <path>',
      'also report the coverage of this file or directory; may be repeated',
      repeated,
    )
    .option('--json', 'print one JSON object as the last line')
    .action(async (subject: string, given: SimulateFlags) => {
      const coverage = given.coverage === true || given.coverageInclude !== undefined;
      if (coverage && given.plant !== undefined)
        throw new UsageError('--coverage cannot be combined with --plant, whose patches have no source lines.');
      if (coverage) await recordCoverage();
      const { system, application } = await subjectNamed(subject, given.application);
      const flags = { ...given, application, coverage };
      await simulationNamed(system, runnerOf(flags.run), flags.application);
      if (flags.run === 'protocol' && flags.out !== undefined)
        throw new UsageError('--out records steps of the host code, so it cannot be combined with --run protocol.');
      if (flags.plant !== undefined && process.env.IRONKEEL_PLANT === undefined) {
        const name = `${system}/${flags.plant}`;
        if ((await plantNamed(name)) === undefined)
          throw new UsageError(`The system ${system} has no plant "${flags.plant}".`);
        throw new PlantNeeded(name);
      }
      await runSimulation('simulate', system, flags, checkCommand(subject, given.application));
    });
  withJunit(command);
};
