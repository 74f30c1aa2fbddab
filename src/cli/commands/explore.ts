/** `ironkeel explore`: visits every state of a bounded model breadth first, and checks its properties. */

import { type Command, Option } from 'commander';
import { defaultThreads, exploreOnAllCores } from '../../checks/explorer/all-cores.js';
import {
  type ActionValue,
  type Exploration,
  ExploreRefusal,
  exploreInParallel,
  type StateModel,
} from '../../checks/explorer/index.js';
import {
  explorationNamed,
  fullModelName,
  loadExplorations,
  type ModelRequest,
  modelNamed,
} from '../../cluster/registry/explorations.js';
import type { ExplorationEntry, ModelNumber } from '../../define/checks/exploration-entry.js';
import { table } from '../../define/tools/table.js';
import { conclude, type ExitCode, exitCodes, UsageError, wholeFlag } from '../../platform/outcome.js';
import { networkNames } from '../../protocol/network.js';
import { stepMsMaxDefault } from '../../refinement/ends-within.js';
import { isModulePath } from '../../services/modules/modules.js';
import { PlantNeeded } from '../../tools/processes/planted-process.js';
import { withJunit } from '../output/junit.js';
import { goalLabel, modelLabel } from '../output/labels.js';
import { ProgressLine } from '../output/progress.js';
import type { Showing } from '../output/traces/model-lines.js';
import { explorationPlantNamed } from '../plants/plants.js';
import { type ExploreFlags, optionsOf, stopWords, workersFlag } from './explore/flags.js';
import { runInduction } from './explore/induction.js';
import { runRandom } from './explore/random.js';
import { scopeLines } from './explore/scope-lines.js';
import { plainTrace, printTrace, printViolations, writeTraces } from './explore/traces.js';
import { inconclusiveLine, safetyOnlyLine } from './explore/unexamined.js';

const say = (line: string): void => {
  process.stdout.write(`${line}\n`);
};

type Explorations = Awaited<ReturnType<typeof loadExplorations>>;

const entryOf = async (explorations: Explorations, model: string): Promise<ExplorationEntry> => {
  const entry = await explorationNamed(model);
  if (entry !== undefined) return entry;
  throw new UsageError(
    `There is no model "${model}" to explore: choose from ${Object.keys(explorations).join(', ')}, or name a module such as ./system.ts.`,
  );
};

const numberOf = (flag: string, given: number | undefined, known: ModelNumber | undefined, model: string): number => {
  if (known === undefined) {
    if (given !== undefined) throw new UsageError(`${flag} does not apply to the model ${model}. Remove it.`);
    return 0;
  }
  const { min, max, what } = known;
  if (given === undefined) return known.default;
  if (given >= min && given <= max) return given;
  throw new UsageError(
    `For ${model}, ${flag} is the number of ${what}. It must be from ${min} to ${max}, not ${given}.`,
  );
};

/** The flags that select a model. */
export type ModelFlags = Partial<ExploreFlags>;

/** The model that the flags select. Throws a `UsageError` if they do not fit it. */
export const requestOf = async (name: string, entry: ExplorationEntry, flags: ModelFlags): Promise<ModelRequest> => {
  const { hosts = false, property = '', network } = flags;
  const skips: Partial<ModelRequest> = flags.safetyOnly === true ? { safetyOnly: true } : {};
  if (network !== undefined && (hosts || flags.inductive === true || flags.symmetry === true))
    throw new UsageError('--network cannot be combined with --hosts, --inductive or --symmetry.');
  if (hosts && entry.hosts === undefined)
    throw new UsageError(`${name} has no model of its host code. Remove --hosts.`);
  if (hosts && (flags.inductive === true || flags.plant !== undefined))
    throw new UsageError('--hosts cannot be combined with --inductive or --plant.');
  if (hosts && entry.hosts !== undefined) {
    const size = numberOf('--size', flags.size, entry.hosts.size, name);
    const bound = numberOf('--bound', flags.bound, entry.hosts.bound, name);
    const operations = numberOf('--operations', flags.operations, undefined, name);
    return { size, bound, operations, hosts, property, ...skips };
  }
  const planted =
    flags.plant === undefined ? undefined : await explorationPlantNamed(await fullModelName(name), flags.plant);
  const asked =
    flags.bound ?? (entry.bound && planted?.bound) ?? (flags.inductive === true ? entry.induction?.bound : undefined);
  return {
    size: numberOf('--size', flags.size ?? planted?.size, entry.size, name),
    bound: numberOf('--bound', asked, entry.bound, name),
    operations: numberOf('--operations', flags.operations ?? planted?.operations, entry.operations, name),
    hosts,
    property,
    network,
    ...skips,
  };
};

/** The command that reproduces this search. */
export const again = (model: string, request: ModelRequest, entry: ExplorationEntry, flags: ModelFlags): string => {
  const { size, bound, operations, hosts, property } = request;
  return [
    `ironkeel explore ${model} --size ${size}`,
    entry.bound === undefined ? '' : `--bound ${bound}`,
    entry.operations === undefined || hosts ? '' : `--operations ${operations}`,
    hosts ? '--hosts' : '',
    flags.network === undefined ? '' : `--network ${flags.network}`,
    property === '' ? '' : `--property ${JSON.stringify(property)}`,
    flags.plant === undefined ? '' : `--plant ${flags.plant}`,
    flags.deadlock === false ? '--no-deadlock' : '',
    request.safetyOnly ? '--safety-only' : '',
    flags.symmetry === true ? '--symmetry' : '',
    (flags.workers ?? 1) === 1 ? '' : `--workers ${flags.workers}`,
  ]
    .filter((part) => part !== '')
    .join(' ');
};

const tell = (result: Exploration, replay: string, model: Showing): void => {
  const { generated, distinct, depth, seconds, cut, collisionProbability: chance } = result;
  const bounds = cut === 0 ? '' : ` within bounds, ${cut} cut off beyond them`;
  say(
    `${modelLabel(result.model)}: ${generated} states generated, ${distinct} distinct${bounds}, depth ${depth}, ${seconds.toFixed(1)} s`,
  );
  say(
    table(
      ['action', 'generated', 'new'],
      result.actions.map((r) => [r.action, `${r.generated}`, `${r.distinct}`]),
    ).trimEnd(),
  );
  for (const [name, count] of Object.entries(result.reached)) {
    const steps = (result.witnesses[name]?.length ?? 1) - 1;
    say(`reached: ${goalLabel(name)}: in ${count} states${count === 0 ? '' : `, first after ${steps} steps`}`);
  }
  say(
    chance === 0
      ? 'state keys are exact: no state was missed'
      : `probability that a hash collision hid a state: at most ${chance.toExponential(1)}`,
  );
  for (const warning of result.warnings ?? []) process.stderr.write(`ironkeel: warning: ${warning}\n`);
  printViolations(result.found, replay, model);
  if (result.fault !== undefined) {
    process.stderr.write(`ironkeel: the model cannot be explored: ${result.fault.sentence}\n`);
    printTrace({ trace: result.fault.trace, loopFrom: undefined }, model);
  }
  for (const { rule, trace } of result.open) {
    say(
      `INCONCLUSIVE: "${rule}": in the second-to-last state, every step that fairness requires leads outside the bounds`,
    );
    printTrace({ trace, loopFrom: undefined }, model);
  }
  if (result.found.length === 0 && result.fault === undefined) for (const line of scopeLines(result)) say(line);
  if (result.found.length === 0 && result.complete) say(`0 violations; complete${cut === 0 ? '' : ' within bounds'}`);
  else if (result.found.length === 0 && result.open.length > 0)
    say(`0 violations; properties undecided within these bounds: ${result.open.length}`);
  else if (result.stopped !== undefined) say(`incomplete: ${result.diskFailure ?? stopWords[result.stopped]}`);
};

const exitCodeOf = ({ found, fault, complete, stopped }: Exploration): ExitCode => {
  if (fault !== undefined) return fault.kind === 'not-deterministic' ? exitCodes.inconclusive : exitCodes.internal;
  if (found.length > 0) return exitCodes.violation;
  if (stopped === 'interrupted') return exitCodes.interrupted;
  return complete ? exitCodes.ok : exitCodes.inconclusive;
};

/** Throws a `UsageError` if the request selects no property. */
export const modelOf = async (name: string, request: ModelRequest): ReturnType<typeof modelNamed> => {
  const model = await modelNamed(name, JSON.stringify(request));
  if (model.properties.length === 0 && request.property !== '')
    throw new UsageError(`No property of ${model.name} has "${request.property}" in its name.`);
  return model;
};

const run = async (
  name: string,
  model: StateModel<never, ActionValue>,
  request: ModelRequest,
  flags: ExploreFlags,
): Promise<Exploration & { readonly workers: number }> => {
  const line = new ProgressLine();
  try {
    const options = optionsOf(flags, line);
    const module = new URL('../../cluster/registry/explorations.js', import.meta.url).href;
    // With the full name, each thread loads only one system.
    const args = [await fullModelName(name), JSON.stringify(request)];
    const source = { module, name: 'modelNamed', args };
    const { workers, plant } = flags;
    if (workers !== undefined && workers > 1)
      return { ...(await exploreInParallel(source, workers, options)), workers };
    // A model's own key may merge states with different successors. The counts
    // would then depend on the threads' timing.
    const staysOnOne = plant !== undefined || (model.key !== undefined && !request.hosts);
    return await exploreOnAllCores(model, source, workers ?? (staysOnOne ? 1 : defaultThreads()), options);
  } catch (error) {
    if (error instanceof ExploreRefusal) throw new UsageError(error.message);
    throw error;
  } finally {
    line.clear();
  }
};

const runExplore = async (explorations: Explorations, name: string, flags: ExploreFlags): Promise<void> => {
  if (flags.config !== undefined || flags.library !== undefined || flags.translate === true || flags.stored === true)
    throw new UsageError('--config, --library, --translate and --stored apply only to a .tla file. Remove them.');
  if ((flags.env ?? flags.data) !== undefined)
    throw new UsageError('--env and --data apply only to a .tla file. Remove them.');
  if ((flags.weaken ?? flags.assumption ?? flags.inFlight) !== undefined)
    throw new UsageError('--weaken, --assumption and --in-flight apply only to a .tla file. Remove them.');
  const entry = await entryOf(explorations, name);
  if (flags.plant !== undefined && process.env.IRONKEEL_PLANT === undefined) {
    if ((await explorationPlantNamed(await fullModelName(name), flags.plant)) === undefined)
      throw new UsageError(`The model ${name} has no plant "${flags.plant}".`);
    throw new PlantNeeded(`explore/${await fullModelName(name)}/${flags.plant}`);
  }
  const request: ModelRequest = {
    ...(await requestOf(name, entry, flags)),
    ...(flags.deadlock === false && { deadlock: false }),
  };
  const { size, bound, operations, hosts } = request;
  if (flags.inductive === true) return runInduction(name, entry, size, bound, flags.json === true);
  const replay = again(name, request, entry, flags);
  if (flags.random === undefined && (flags.seed ?? flags.steps) !== undefined)
    throw new UsageError('--seed and --steps require --random.');
  if (flags.random === undefined && flags.priorities) throw new UsageError('--priorities requires --random.');
  const model = await modelOf(name, request);
  if (flags.random !== undefined) {
    const [walks, seed, steps] = [flags.random, flags.seed ?? 1, flags.steps ?? 200];
    const same = `${replay} --random ${walks} --seed ${seed} --steps ${steps}${flags.priorities ? ' --priorities' : ''}`;
    return runRandom(name, model, {
      stepMsMax: flags.stepLimit * 1_000,
      timeLimitMs: flags.timeLimit === undefined ? undefined : flags.timeLimit * 1_000,
      seed,
      walks,
      priorities: flags.priorities,
      safetyOnly: flags.safetyOnly === true,
      steps,
      json: flags.json === true,
      replay: same,
      traces: flags.traces,
    });
  }
  const result = await run(name, model, request, flags);
  if (result.found.length === 0 && result.fault === undefined && !result.complete) say(inconclusiveLine(result));
  if (flags.safetyOnly === true) say(safetyOnlyLine);
  tell(result, replay, model);
  if (flags.traces !== undefined) await writeTraces(name, result, flags.traces);
  const { actions, found, fault, open, witnesses, ...counts } = result;
  const fields = {
    system: name,
    size,
    ...(entry.bound === undefined ? {} : { bound }),
    ...(entry.operations === undefined || hosts ? {} : { operations }),
    ...(hosts ? { hosts } : {}),
    ...(flags.network === undefined ? {} : { network: flags.network }),
    ...(flags.plant === undefined ? {} : { plant: flags.plant }),
    symmetry: flags.symmetry === true,
    ...counts,
    violations: found.length,
    found: found.map((violation) => ({ ...violation, trace: plainTrace(violation.trace), replay })),
    open: open.map(({ rule, trace }) => ({ rule, trace: plainTrace(trace) })),
    witnesses: Object.fromEntries(Object.entries(witnesses).map(([name, trace]) => [name, plainTrace(trace)])),
    fault: fault === undefined ? null : { ...fault, trace: plainTrace(fault.trace) },
    rows: actions,
  };
  conclude({ command: 'explore', exitCode: exitCodeOf(result), json: flags.json === true, fields });
};

/** Lists the unit of `--size` or `--bound` for each model, for the help text. */
const meanings = (explorations: Explorations, number: 'size' | 'bound'): string =>
  Object.entries(explorations)
    .flatMap(([name, { [number]: known }]) => (known === undefined ? [] : [`${name}: ${known.what}`]))
    .join(', ');

const isTlaFile = (name: string): boolean => /\.tla$/i.test(name);

const appended = (item: string, earlier: readonly string[] = []): readonly string[] => [...earlier, item];

const addTlcOptions = (command: Command): Command =>
  command
    .option('--no-deadlock', "do not report deadlocks, like TLC's -deadlock")
    .option('--safety-only', 'skip the liveness properties, which only a complete search decides')
    .addOption(
      new Option('--dot <file>', 'write the graph of the explored states to this file, for Graphviz').conflicts([
        'random',
        'inductive',
      ]),
    );

const addInputOptions = (command: Command): Command =>
  command
    .option('--translate', 'for FILE.tla: check only its PlusCal algorithm, and ignore the translation in the file')
    .option('--stored', 'for FILE.tla: check only the translation in the file, and ignore its PlusCal algorithm')
    .option(
      '--env <name[=value]>',
      'for FILE.tla: a variable of IOEnv; without a value, that of the environment (repeatable)',
      appended,
    )
    .option('--data <path>', 'for FILE.tla: a file or directory that the spec may read (repeatable)', appended);

const addWeakeningOptions = (command: Command): Command =>
  command
    .option(
      '--weaken <file>',
      'for FILE.tla: replace its mapping macros by what the resources in this cluster configuration offer',
    )
    .option('--assumption <name>', 'with --weaken: remove only this assumption (repeatable)', appended)
    .option(
      '--in-flight <n>',
      'with --weaken: the most messages in flight from one process to one mailbox (default: 3)',
      wholeFlag('--in-flight', 1),
    );

const subjectHelp = (explorations: Explorations): string =>
  `FILE.tla, SYSTEM/MODEL, a module path, or one of: ${Object.keys(explorations).join(', ')}. The model birth is the bootstrap of a cluster`;

/** Adds `explore` to the command line. */
export const registerExplore = async (program: Command, argv: readonly string[] = []): Promise<void> => {
  // Loading every system's models takes longer than checking a small spec or module.
  const [, subject = ''] = argv;
  const needsModels = !(isTlaFile(subject) || isModulePath(subject)) || argv.includes('--help') || argv.includes('-h');
  const explorations = needsModels ? await loadExplorations() : {};
  const command = program
    .command('explore')
    .argument('<system>', subjectHelp(explorations))
    .description(
      'Model-check a protocol or a TLA+ spec. Visits every state of a bounded model, and checks its properties.',
    )
    .option(
      '--size <n>',
      `model size. The unit depends on the model (${meanings(explorations, 'size')})`,
      wholeFlag('--size', 1),
    )
    .option(
      '--bound <n>',
      `search bound. The unit depends on the model (${meanings(explorations, 'bound')})`,
      wholeFlag('--bound', 0),
    )
    .option(
      '--operations <n>',
      'number of client requests, log positions (ironrsm) or sessions (ironkv-sessions)',
      wholeFlag('--operations', 1),
    )
    .option('--config <file>', "for FILE.tla: TLC's configuration file (default: FILE.cfg)")
    .option('--library <dir>', 'for FILE.tla: a directory with other modules (repeatable)', appended)
    .option('--plant <bug>', 'inject a known protocol bug (a plant), and use bounds large enough to find it')
    .option('--workers <n>', 'threads, or auto for one per core (default: all cores in a long search)', workersFlag)
    .option('--symmetry', 'merge states that differ only in the names of interchangeable parts')
    .option(
      '--inductive',
      'check that the invariants are inductive: take one step from every state of a small domain that satisfies them',
    )
    .option('--hosts', 'explore real host code in small clusters instead of the protocol')
    .addOption(
      new Option(
        '--network <name>',
        'explore under this network model (default: any packet that was sent may arrive at any time)',
      ).choices(networkNames),
    )
    .option('--property <text>', 'check only the properties whose names contain this text')
    .option('--random <n>', 'check this many random behaviors instead of every state', wholeFlag('--random', 1))
    .option('--seed <n>', 'the seed of --random, and of RandomElement in TLA+ (default: 1)', wholeFlag('--seed', 0))
    .option('--steps <n>', 'with --random: steps per behavior (default: 200)', wholeFlag('--steps', 1))
    .option('--priorities', 'with --random: give packets random priorities, so that some are delayed for long')
    .option('--all', 'continue after a violation, to find every violated property')
    .option(
      '--traces <dir>',
      'write the traces of violations and goals to this directory as ITF, and violations also as tests',
    )
    .option('--max-states <n>', 'stop after this many distinct states', wholeFlag('--max-states', 1))
    .option('--time-limit <seconds>', 'stop after this long', wholeFlag('--time-limit', 1))
    .option(
      '--step-limit <seconds>',
      'treat model code that runs for this long as an infinite loop',
      wholeFlag('--step-limit', 1, 86_400),
      stepMsMaxDefault / 1_000,
    )
    .option('--checkpoint <file>', 'save progress to this file every minute, and when a limit is reached')
    .option('--resume <file>', 'continue from a file that --checkpoint wrote')
    .option('--json', 'print one JSON object as the last line')
    .action(async (name: string, flags: ExploreFlags) => {
      if (!isTlaFile(name)) return runExplore(explorations, name, flags);
      const { runTla } = await import('./explore/tla/run.js');
      return runTla(name, flags, command.getOptionValueSource('stepLimit') !== 'default');
    });
  addTlcOptions(command);
  addInputOptions(command);
  addWeakeningOptions(command);
  withJunit(command);
};
