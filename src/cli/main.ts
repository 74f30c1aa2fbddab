/** The command line: loads the command that was called, runs it, and turns its outcome into an exit code. */
import { Command, CommanderError } from 'commander';
import { addSystems } from '../cluster/registry/systems.js';
import { exitCodes, UsageError } from '../platform/outcome.js';
import { packageVersion } from '../platform/package-root.js';
import { printable } from '../platform/text/printable.js';
import { containDetachedErrors } from '../protocol/purity/detached-errors.js';
import { ImpureStep } from '../protocol/purity/pure.js';
import { ModuleFault } from '../services/modules/modules.js';
import { PlantNeeded, runPlanted } from '../tools/processes/planted-process.js';
import { type ProcessEnd, prepareNodeProcess } from './commands/serve/node-process.js';
import { environmentNotes, withEnvironmentFlags } from './environment-flags.js';
import { completeHelp } from './help/help.js';
import { listenForInterrupts } from './output/interrupt.js';
import { refuseToReplaceInput } from './own-input.js';

type LoadCommand = () => Promise<(program: Command, argv?: readonly string[]) => void | Promise<void>>;

/**
 * Every command, under its heading in the help text. Each is loaded on demand, so that a node does not load unrelated
 * code, such as benchmarks or host code that it does not run.
 */
const commandGroups: Readonly<Record<string, Readonly<Record<string, LoadCommand>>>> = {
  'Get started:': {
    demo: async () => (await import('./commands/demo.js')).registerDemo,
    new: async () => (await import('./commands/new.js')).registerNew,
    dev: async () => (await import('./commands/dev.js')).registerDev,
    completion: async () => (await import('./commands/completion.js')).registerCompletion,
  },
  'Operate a cluster:': {
    serve: async () => (await import('./commands/serve.js')).registerServe,
    init: async () => (await import('./commands/init.js')).registerInit,
    client: async () => (await import('./commands/client.js')).registerClient,
    events: async () => (await import('./commands/events.js')).registerEvents,
    status: async () => (await import('./commands/status.js')).registerStatus,
    dashboard: async () => (await import('./commands/dashboard.js')).registerDashboard,
    member: async () => (await import('./commands/member.js')).registerMember,
    group: async () => (await import('./commands/group.js')).registerGroup,
    parameter: async () => (await import('./commands/parameter.js')).registerParameter,
    resolve: async () => (await import('./commands/resolve.js')).registerResolve,
    snapshot: async () => (await import('./commands/snapshot.js')).registerSnapshot,
    config: async () => (await import('./commands/config.js')).registerConfig,
    credential: async () => (await import('./commands/credential.js')).registerCredential,
    keys: async () => (await import('./commands/keys.js')).registerKeys,
    bench: async () => (await import('./commands/bench.js')).registerBench,
  },
  'Check a system:': {
    check: async () => (await import('./commands/check.js')).registerCheck,
    simulate: async () => (await import('./commands/simulate.js')).registerSimulate,
    explore: async () => (await import('./commands/explore.js')).registerExplore,
    prove: async () => (await import('./commands/prove.js')).registerProve,
    scenario: async () => (await import('./commands/scenario.js')).registerScenario,
    plants: async () => (await import('./commands/plants.js')).registerPlants,
    campaign: async () => (await import('./commands/campaign.js')).registerCampaign,
    audit: async () => (await import('./commands/audit.js')).registerAudit,
    lincheck: async () => (await import('./commands/lincheck.js')).registerLincheck,
    maelstrom: async () => (await import('./commands/maelstrom.js')).registerMaelstrom,
  },
  'Debug:': {
    replay: async () => (await import('./commands/replay.js')).registerReplay,
    view: async () => (await import('./commands/view.js')).registerView,
    trace: async () => (await import('./commands/trace.js')).registerTrace,
    inspect: async () => (await import('./commands/inspect.js')).registerInspect,
    compile: async () => (await import('./commands/compile.js')).registerCompile,
  },
};

const commands = Object.fromEntries(Object.values(commandGroups).flatMap((group) => Object.entries(group)));

const systemsHeading = 'Commands of particular systems:';

/** Nests the groups in one "Commands:" section, because scripts read the list of commands from it. */
const nestedHeading = (title: string): string => {
  const index = [...Object.keys(commandGroups), systemsHeading].indexOf(title);
  return index < 0 ? title : `${index === 0 ? 'Commands:\n' : ''} ${title}`;
};

/** Joins Commander's "Did you mean" suggestion to the line of its error. */
const oneLine = (text: string): string => text.replace(/^error: /, '').replace('\n(', ' (');

/** The command line as far as `argv` needs it: all of it if `argv` names no command, or `completion`. */
const newProgram = async (argv: readonly string[]): Promise<Command> => {
  const program = new Command('ironkeel')
    .description('Build, test and run distributed systems that check every step against their protocol.')
    .version(packageVersion())
    .showSuggestionAfterError(true)
    .configureOutput({ outputError: (text, write) => write(`ironkeel: ${printable(oneLine(text).trimEnd())}\n`) })
    .hook('preAction', (_, command) => refuseToReplaceInput(command))
    .exitOverride();
  const [called = ''] = argv;
  if (called === '--version' || called === '-V') return program;
  // V8 counts only the code that it compiles from now on, and the command itself loads some that may be reported.
  if (called === 'simulate' && argv.some((word) => word.startsWith('--coverage')))
    await (await import('../checks/simulator/line-coverage/recorder.js')).recordCoverage();
  const needsAll = called === 'completion';
  if (Object.hasOwn(commands, called) && !needsAll) {
    await (await commands[called]?.())?.(program, argv);
    return program;
  }
  const { registerCalledCommand, registerSystemCommands } = await import('./system-commands.js');
  if (!needsAll && (await registerCalledCommand(program, argv))) return program;
  for (const [heading, group] of Object.entries(commandGroups)) {
    program.commandsGroup(heading);
    for (const load of Object.values(group)) await (await load())(program);
  }
  await registerSystemCommands(program.commandsGroup(systemsHeading));
  // Without their arguments, the names leave room for the summaries. Subcommands keep their own help settings.
  return program
    .configureHelp({ subcommandTerm: (command) => command.name(), styleTitle: nestedHeading })
    .commandsGroup('Get started:')
    .helpCommand('help [command]', "Show a command's arguments, options and examples");
};

/** Indented lines, such as an excerpt of a spec, stay lines. Any other line break is the user's, and is escaped. */
const printError = (sentence: string): void => {
  process.stderr.write(`ironkeel: ${sentence.split('\n  ').map(printable).join('\n  ')}\n`);
};

const exitWith = (code: number): void => {
  // Flush stdout first, or piped output could be truncated.
  process.stdout.write('', () => process.exit(code));
};

const internal = (error: unknown): void => {
  const text = error instanceof Error ? (error.stack ?? error.message) : String(error);
  process.stderr.write(`ironkeel: internal error: ${text}\n`);
  process.exit(exitCodes.internal);
};

/** The messages of a user error, or `undefined` for an internal error. */
const mistakesIn = (error: unknown): readonly string[] | undefined => {
  if (error instanceof UsageError) return error.sentences;
  return error instanceof ModuleFault || error instanceof ImpureStep ? [`${error.message}.`] : undefined;
};

/**
 * Runs the command in `argv` (without the program name) in this process, and returns its exit code. Internal errors are
 * thrown. `planted` reruns a command that needs a plant.
 */
export const runCommand = async (argv: readonly string[], planted = runPlanted): Promise<number> => {
  let program: Command | undefined;
  try {
    program = withEnvironmentFlags(completeHelp(await newProgram(argv)));
    await program.parseAsync(argv as string[], { from: 'user' });
    return Number(process.exitCode ?? exitCodes.ok);
  } catch (error) {
    if (error instanceof PlantNeeded) return planted(error.plant, argv);
    if (error instanceof CommanderError && error.exitCode === 0) return exitCodes.ok;
    if (argv.some((word) => word.startsWith('--junit')))
      await import('./output/junit.js')
        .then(({ invalidateReport }) => invalidateReport(argv))
        .catch(({ message }: Error) => printError(message));
    if (error instanceof CommanderError) return exitCodes.usage;
    const mistakes = mistakesIn(error);
    if (mistakes === undefined) throw error;
    const notes = program === undefined ? [] : environmentNotes(program, mistakes.join(' '));
    for (const sentence of [...mistakes, ...notes]) printError(sentence);
    return exitCodes.usage;
  }
};

/**
 * Runs the command in `argv` (without the program name), and exits the process with its exit code. `systems` adds named
 * systems, each as the URL of the module that exports it: `{ queue: new URL('./system.js', import.meta.url) }`.
 */
export const main = async (argv: readonly string[], systems: Readonly<Record<string, URL>> = {}): Promise<void> => {
  const { exit, fail }: ProcessEnd =
    argv[0] === 'serve' ? prepareNodeProcess(argv) : { exit: exitWith, fail: internal };
  process.on('uncaughtException', fail);
  process.on('unhandledRejection', fail);
  // A checker must not pass code whose asynchronous work fails.
  if (!['check', 'simulate', 'explore'].includes(argv[0] ?? '')) containDetachedErrors();
  listenForInterrupts();
  addSystems(systems);
  // A few datagrams do not repay the time that the direct socket takes to load.
  if (argv[0] === 'client' || argv[0] === 'status') process.env.IRONKEEL_SOCKET ??= 'node';
  try {
    exit(await runCommand(argv));
  } catch (error) {
    fail(error);
  }
};
