/** `ironkeel explore FILE.tla`. */

import { runInNewContext } from 'node:vm';
import { defaultThreads } from '../../../../checks/explorer/all-cores.js';
import { ExploreRefusal } from '../../../../checks/explorer/exploration.js';
import { ModelFault } from '../../../../checks/explorer/fault.js';
import { conclude, type ExitCode, exitCodes, UsageError } from '../../../../platform/outcome.js';
import { shellWord } from '../../../../platform/text/quote.js';
import { PreparedSpec } from '../../../../tla/model/check.js';
import type { Weakenings } from '../../../../tla/pluscal/program/weaken.js';
import { TlaError } from '../../../../tla/syntax/source.js';
import { ProgressLine } from '../../../output/progress.js';
import { type ExploreFlags, optionsOf, stopWords } from '../flags.js';
import { scopeLines } from '../scope-lines.js';
import { inconclusiveLine, safetyOnlyLine, unexaminedLines } from '../unexamined.js';
import { complain, exitCodeFor, printCounts, printViolations, say, violationFields, writeItfFiles } from './output.js';
import { weakeningsOf } from './weaken.js';

interface Request {
  readonly path: string;
  readonly flags: ExploreFlags;
  readonly weakenings: Weakenings | undefined;
  readonly stepMsMax: number | undefined;
  /** When `--time-limit` ends the command, on `performance.now()`. */
  readonly endMs: number;
  /** The command that reproduces this search. */
  readonly replay: string;
  readonly progress: ProgressLine;
}

interface Outcome {
  readonly exitCode: ExitCode;
  readonly fields: Readonly<Record<string, unknown>>;
}

const refuseOtherFlags = (flags: ExploreFlags): void => {
  const other = (['size', 'bound', 'operations', 'plant', 'inductive', 'hosts', 'network', 'priorities'] as const).find(
    (flag) => flags[flag] !== undefined,
  );
  if (other !== undefined)
    throw new UsageError(`--${other} does not apply to a .tla file. Set constants in its configuration.`);
  if (flags.symmetry === true)
    throw new UsageError('--symmetry does not apply to a .tla file. Write SYMMETRY in its configuration.');
  if (flags.random === undefined && flags.steps !== undefined) throw new UsageError('--steps requires --random.');
};

const replayOf = (
  path: string,
  {
    config,
    library = [],
    env = [],
    data = [],
    translate,
    stored,
    weaken,
    assumption = [],
    inFlight,
    deadlock,
    safetyOnly,
    property,
    random,
    seed = 1,
    steps = 200,
  }: ExploreFlags,
): string =>
  [
    ['ironkeel', 'explore', path],
    config === undefined ? [] : ['--config', config],
    library.flatMap((directory) => ['--library', directory]),
    env.flatMap((variable) => ['--env', variable]),
    data.flatMap((file) => ['--data', file]),
    random === undefined && seed !== 1 ? ['--seed', `${seed}`] : [],
    translate === true ? ['--translate'] : [],
    stored === true ? ['--stored'] : [],
    weaken === undefined ? [] : ['--weaken', weaken],
    assumption.flatMap((name) => ['--assumption', name]),
    inFlight === undefined ? [] : ['--in-flight', `${inFlight}`],
    deadlock === false ? ['--no-deadlock'] : [],
    safetyOnly === true ? ['--safety-only'] : [],
    property === undefined ? [] : ['--property', property],
    random === undefined ? [] : ['--random', `${random}`, '--seed', `${seed}`, '--steps', `${steps}`],
  ]
    .flat()
    .map(shellWord)
    .join(' ');

/** The name and value of one `--env`. */
const variableOf = (flag: string): [string, string] => {
  const [name = '', ...parts] = flag.split('=');
  const value = parts.length > 0 ? parts.join('=') : process.env[name];
  if (typeof value !== 'string')
    throw new UsageError(`The environment variable "${name}" is not set. Set it, or pass --env NAME=VALUE.`);
  return [name, value];
};

const prepare = ({ path, flags, weakenings, progress }: Request): PreparedSpec | 'time' | 'interrupted' => {
  const { config, library: libraries, translate, stored, property, deadlock, timeLimit } = flags;
  const { data, seed, workers, random, steps = 200 } = flags;
  const walks = random === undefined ? undefined : { count: random, steps };
  const runtime = {
    env: Object.fromEntries((flags.env ?? []).map(variableOf)),
    data,
    seed,
    workers,
    walks,
    safetyOnly: flags.safetyOnly,
    print: say,
    warn: (warning: string): void => {
      progress.clear();
      complain(`warning: ${warning}`);
    },
  };
  const work = (): PreparedSpec =>
    new PreparedSpec(path, { config, libraries, translate, stored, weakenings, property, deadlock, ...runtime });
  return preparedWithin(work, timeLimit);
};

/** Assumptions and initial states are computed in one piece, so V8 itself must watch for Ctrl-C and the time limit. */
export const preparedWithin = (work: () => PreparedSpec, seconds?: number): PreparedSpec | 'time' | 'interrupted' => {
  const limit = seconds === undefined ? {} : { timeout: Math.min(seconds * 1_000, 2 ** 31 - 1) };
  try {
    return runInNewContext('work()', { work }, { breakOnSigint: true, displayErrors: false, ...limit }) as PreparedSpec;
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === 'ERR_SCRIPT_EXECUTION_TIMEOUT') return 'time';
    if (code === 'ERR_SCRIPT_EXECUTION_INTERRUPTED') return 'interrupted';
    throw error;
  }
};

/** The bounds of a search, as its configuration names them. */
const constraintsOf = ({ spec }: PreparedSpec): string =>
  (['CONSTRAINT', 'ACTION_CONSTRAINT'] as const)
    .flatMap((section) => spec.config.sections[section].map(({ text }) => `${section} ${text}`))
    .join(', ');

const search = async (
  prepared: PreparedSpec,
  { flags, stepMsMax, endMs, replay, progress }: Request,
): Promise<Outcome> => {
  const { traces } = flags;
  const threads = flags.workers === undefined ? { workersMax: defaultThreads() } : { workers: flags.workers };
  const timeLimitMs = endMs - performance.now();
  const options = { ...optionsOf(flags, progress), timeLimitMs, stepMsMax, ...threads };
  const result = await prepared.explore(options).finally(() => progress.clear());
  const { found, fault, actions, ...counts } = result;
  const { complete, stopped, cut, generated, model } = counts;
  // A postcondition says whether a search that the spec has ended went far enough, but it cannot decide liveness.
  const mayExit = prepared.spec.config.sections.POSTCONDITION.length > 0 && prepared.livenessProperties.length === 0;
  const isDecided = complete || (result.exited && mayExit);
  const reason = result.exited ? 'the spec set TLCSet("exit", TRUE)' : undefined;
  if (found.length === 0 && fault === undefined && !isDecided) say(inconclusiveLine(result, reason));
  if (flags.safetyOnly === true) say(safetyOnlyLine);
  printCounts(result);
  printViolations(found, replay);
  if (traces !== undefined) writeItfFiles(model, found, traces);
  if (fault !== undefined) complain(`the spec cannot be explored: ${fault}`);
  if (found.length === 0 && fault === undefined && generated > 0)
    for (const line of scopeLines({ ...result, inconclusive: undefined }, constraintsOf(prepared))) say(line);
  if (found.length === 0 && complete)
    say(
      generated === 0
        ? `${model}: the assumptions hold; the configuration names no behavior`
        : `0 violations; complete${cut === 0 ? '' : ' within the constraints'}`,
    );
  else if (found.length === 0 && result.exited)
    say('0 violations; incomplete: the spec ended the search with TLCSet("exit", TRUE)');
  else if (found.length === 0 && stopped !== undefined) say(`incomplete: ${result.diskFailure ?? stopWords[stopped]}`);
  const unfinished = stopped === 'interrupted' && !result.exited ? exitCodes.interrupted : exitCodes.inconclusive;
  const symmetry = prepared.spec.config.sections.SYMMETRY.length > 0;
  const fields = {
    workers: 1,
    symmetry,
    ...counts,
    ...violationFields(found, replay),
    fault: fault === undefined ? null : { sentence: fault },
    rows: actions,
  };
  return { exitCode: exitCodeFor(found) ?? (isDecided ? exitCodes.ok : unfinished), fields };
};

const walk = async (
  prepared: PreparedSpec,
  walks: number,
  { flags, stepMsMax, endMs, replay }: Request,
): Promise<Outcome> => {
  const { seed = 1, steps = 200, traces } = flags;
  const signal = optionsOf(flags).signal as AbortSignal;
  const timeLimitMs = endMs - performance.now();
  const { found, ...counts } = await prepared.walk({ seed, walks, steps, stepMsMax, timeLimitMs, signal });
  const { name } = prepared.spec;
  if (found.length === 0) for (const line of unexaminedLines(counts.unexamined, 'remove --random')) say(line);
  if (flags.safetyOnly === true) say(safetyOnlyLine);
  say(`${name}: ${counts.walks} random behaviors, ${counts.steps} steps, from seed ${seed}`);
  printViolations(found, replay);
  if (traces !== undefined) writeItfFiles(name, found, traces);
  if (found.length === 0) for (const line of scopeLines(counts)) say(line);
  if (found.length === 0) say('0 violations; random sampling does not cover every state');
  if (counts.stopped === 'time') say(`incomplete: ${stopWords.time}`);
  const isOpen = counts.stopped === 'time' || (counts.unexamined ?? counts.inconclusive) !== undefined;
  const ended = isOpen ? exitCodes.inconclusive : exitCodes.ok;
  const fields = { seed, random: true, ...counts, ...violationFields(found, replay) };
  return { exitCode: exitCodeFor(found) ?? (signal.aborted ? exitCodes.interrupted : ended), fields };
};

const run = async (request: Request): Promise<Outcome> => {
  const prepared = prepare(request);
  if (typeof prepared === 'string') {
    say(`incomplete: ${stopWords[prepared]} while evaluating the assumptions and initial states`);
    const fields = { complete: false, stopped: prepared, generated: 0, distinct: 0, violations: 0, found: [] };
    return { exitCode: prepared === 'time' ? exitCodes.inconclusive : exitCodes.interrupted, fields };
  }
  const { random } = request.flags;
  return random === undefined ? search(prepared, request) : walk(prepared, random, request);
};

/** Checks the spec and concludes the command. Without `--step-limit`, a step may take longer than in other models. */
export const runTla = async (path: string, flags: ExploreFlags, hasStepLimit: boolean): Promise<void> => {
  refuseOtherFlags(flags);
  const weakenings = await weakeningsOf(flags);
  const stepMsMax = hasStepLimit ? flags.stepLimit * 1_000 : undefined;
  const endMs = performance.now() + (flags.timeLimit ?? Number.POSITIVE_INFINITY) * 1_000;
  const { exitCode: ofSearch, fields } = await run({
    path,
    flags,
    weakenings,
    stepMsMax,
    endMs,
    replay: replayOf(path, flags),
    progress: new ProgressLine(),
  }).catch((error: unknown): Outcome => {
    if (error instanceof ExploreRefusal) throw new UsageError(error.message);
    if (!(error instanceof TlaError || error instanceof ModelFault)) throw error;
    complain(error.message);
    return {
      exitCode: error instanceof TlaError ? exitCodes.usage : exitCodes.inconclusive,
      fields: { violations: 0, found: [], error: error.message },
    };
  });
  const exitCode = ofSearch === exitCodes.ok && weakenings?.keepsAssumption ? exitCodes.inconclusive : ofSearch;
  conclude({ command: 'explore', exitCode, json: flags.json === true, fields: { system: path, ...fields } });
};
