/** `ironkeel bench`: measures a system's throughput and latency on this machine. */

import type { Command } from 'commander';
import { benchSubjects, loadSystem } from '../../cluster/registry/systems.js';
import { checkLevelOf } from '../../cluster/server/flags.js';
import { runHelp, runnerOf } from '../../cluster/server/run-flag.js';
import type { LoadFlag, LoadSettings } from '../../define/tools/bench.js';
import { conclude, exitCodes, UsageError, wholeFlag } from '../../platform/outcome.js';
import { valueBytesMax } from '../../replication/shared/applications/kv-commands.js';
import { requestTimeoutMs } from '../../tools/bench/closed-loop.js';
import { recordBytes, recordsDefault, workloadOf } from '../../tools/bench/workload.js';
import { timeoutFlag } from '../duration-flag.js';
import { printLine } from '../output/tool-result.js';
import { registerCompare } from './bench/compare.js';
import { type BenchedSystem, benchedSystem, runBenchmark } from './bench/run-bench.js';

interface BenchFlags {
  readonly system?: string;
  readonly nodes: number;
  readonly groups?: number;
  readonly clients: number;
  readonly check: string;
  readonly run: string;
  readonly seconds: number;
  readonly warmUp: number;
  readonly workload?: string;
  readonly records: number;
  readonly rate?: number;
  readonly timeout?: number;
  readonly valueBytes: number;
  readonly app: string;
  readonly op?: string;
  readonly bundle: number;
  readonly sockets?: number;
  readonly datagramBytes?: number;
  readonly durable?: boolean;
  readonly profile?: string;
  readonly journal?: string;
  readonly keys?: boolean;
  readonly json?: boolean;
}

/** Throws a `UsageError` if any of `flags` was given. Silently ignoring a flag would mislabel the result. */
const refuseFlags = (flags: readonly string[], given: (flag: string) => boolean, why: string): void => {
  const flag = flags.find(given);
  if (flag !== undefined) throw new UsageError(`${flag} ${why}. Remove it.`);
};

const loadFlags: readonly string[] = [
  ...'--nodes --clients --check --run --seconds --warm-up --value-bytes --app --op --workload --records'.split(' '),
  ...'--bundle --sockets --datagram-bytes --rate --timeout --profile --journal --durable --keys --groups'.split(' '),
];

/** The largest `--bundle` of any system; a system may have a lower limit. */
const bundleMax = 1024;

/** Whether the caller gave a flag. */
type Given = (flag: string) => boolean;

const loadSettings = (flags: BenchFlags, given: Given, { bench }: BenchedSystem): LoadSettings => {
  const { clients, sockets, bundle, seconds, warmUp, records, rate, timeout } = flags;
  if (sockets !== undefined && sockets > clients)
    throw new UsageError(`--sockets ${sockets} exceeds the number of clients. Use at most ${clients}.`);
  if (bench.bundleMax !== undefined) wholeFlag('--bundle', 1, bench.bundleMax)(String(bundle));
  if (rate !== undefined)
    refuseFlags(['--bundle'], given, 'cannot be combined with --rate, where clients do not wait for replies');
  const workload = flags.workload === undefined ? undefined : workloadOf(flags.workload);
  if (workload !== undefined)
    refuseFlags(['--op'], given, 'cannot be combined with --workload, which chooses the operations');
  return {
    ...{ clients, sockets, bundle, seconds, warmUpSeconds: warmUp, workload, records, rate, timeoutMs: timeout },
    datagramBytesMax: flags.datagramBytes,
    op: oneOfWords('--op', flags.op ?? bench.op ?? 'set', ['set', 'get']),
    valueBytes: workload !== undefined && !given('--value-bytes') ? recordBytes : flags.valueBytes,
  };
};

/** Throws a `UsageError` unless `text` is one of `words`. */
const oneOfWords = <W extends string>(flag: string, text: string, words: readonly W[]): W => {
  const word = words.find((w) => w === text);
  if (word === undefined) throw new UsageError(`${flag} takes ${words.join(' or ')}, not "${text}".`);
  return word;
};

const runJudge = async (names: readonly string[], json: boolean): Promise<void> => {
  let fields: Readonly<Record<string, unknown>> = {};
  for (const [place, name] of names.entries()) {
    const report = await (await benchedSystem(name)).bench.judge?.();
    if (report === undefined)
      throw new UsageError(`${name} has no benchmark of its judge: add "judge" to its "bench" tool.`);
    printLine(`${place === 0 ? '' : '\n'}${report.text ?? ''}`);
    fields = { ...fields, ...report.fields };
  }
  conclude({ command: 'bench', exitCode: exitCodes.ok, json, fields: { bench: 'judge', ...fields } });
};

/** The runner and the check level. A node that runs the protocol directly has no host code to check. */
const actors = (flags: BenchFlags) => {
  const run = runnerOf(flags.run);
  return { run, check: run === 'protocol' ? 'off' : checkLevelOf(flags.check) } as const;
};

const keyValueFlags: readonly LoadFlag[] = ['--op', '--value-bytes', '--workload', '--records'];
const optionalFlags: readonly LoadFlag[] = [...keyValueFlags, '--sockets', '--keys', '--nodes'];

/** The application that the cluster replicates; `undefined` for a system that has none. */
const applicationOf = (
  subject: string,
  { system, store }: BenchedSystem,
  { app }: BenchFlags,
  given: Given,
): string | undefined => {
  const { applications } = system;
  if (applications.length > 0)
    return given('--app') ? oneOfWords('--app', app, applications) : (store?.application ?? applications[0]);
  if (store === undefined) refuseFlags(['--app'], given, `names an application, and ${system.name} has none`);
  else if (app !== 'kv')
    throw new UsageError(`bench ${subject} supports only the application kv, not "${app}". Remove --app.`);
  return undefined;
};

const runLoad = async (subject: string, name: string, flags: BenchFlags, given: Given) => {
  const benched = await benchedSystem(name);
  const { system, bench, store } = benched;
  const application = applicationOf(subject, benched, flags, given);
  if (store?.application !== undefined && store.application !== application)
    refuseFlags(keyValueFlags, given, `requires --app ${store.application}, but the application is ${application}`);
  const unsupported = optionalFlags.filter((flag) => !benched.flags.includes(flag));
  refuseFlags(unsupported, given, `is not supported by the benchmark of ${system.name}`);
  if (system.groups !== true) refuseFlags(['--groups'], given, `does not apply to ${system.name}, which has no groups`);
  const { profile: profileDir, journal, durable, keys, groups } = flags;
  const nodes = given('--nodes') ? flags.nodes : (bench.nodes ?? flags.nodes);
  const settings = {
    ...loadSettings(flags, given, benched),
    ...actors(flags),
    nodes,
    groups,
    application,
    profileDir,
    journal,
    durable,
    keys,
  };
  return { bench: subject, system: system.name, ...(await runBenchmark(benched, settings)) };
};

/** The name or module of the system that `subject` and `--system` select. */
const systemFor = async (subject: string, { system }: BenchFlags, given: Given): Promise<string> => {
  const named = Object.hasOwn(benchSubjects, subject) ? benchSubjects[subject] : undefined;
  if (named !== undefined) return system ?? named;
  if ((await loadSystem(subject)) === undefined)
    throw new UsageError(
      `The benchmark "${subject}" is not available: use ${Object.keys(benchSubjects).join(', ')}, judge, the name of a system, or a module such as ./system.ts.`,
    );
  refuseFlags(['--system'], given, `is redundant, because "${subject}" already names a system`);
  return subject;
};

const runBench = async (subject: string, flags: BenchFlags, command: Command): Promise<void> => {
  const given = (flag: string): boolean => {
    const option = command.options.find(({ long }) => long === flag);
    return option !== undefined && command.getOptionValueSource(option.attributeName()) === 'cli';
  };
  if (subject === 'judge') {
    refuseFlags(loadFlags, given, 'does not apply to bench judge, which uses fixed workloads');
    await runJudge(flags.system === undefined ? Object.values(benchSubjects) : [flags.system], flags.json === true);
    return;
  }
  const fields = await runLoad(subject, await systemFor(subject, flags, given), flags, given);
  const exitCode = Number(fields.violations) > 0 ? exitCodes.violation : exitCodes.ok;
  const json = flags.json === true;
  if (!json) {
    for (const [name, value] of Object.entries(fields)) {
      const shown = typeof value === 'string' ? value : JSON.stringify(value);
      process.stdout.write(`${name.padEnd(27)} ${shown}\n`);
    }
  }
  conclude({ command: 'bench', exitCode, json, fields });
};

/** Adds `bench` to the command line. */
export const registerBench = (program: Command): void => {
  // `compare` reuses some flag names. Positional options give it every flag that follows it.
  const bench = program
    .enablePositionalOptions()
    .command('bench')
    .enablePositionalOptions()
    .description(
      'Benchmark a local cluster. The subject "judge" instead measures the cost of the runtime refinement checker at several state sizes.',
    )
    .argument('<subject>', 'rsm (IronRSM), kv (IronKV), judge, a system name or a module path')
    .option('--system <name>', 'with rsm, kv or judge: measure this system or module instead')
    .option(
      '--nodes <n>',
      'number of nodes, if the benchmark supports several cluster sizes',
      wholeFlag('--nodes', 1, 9),
      3,
    )
    .option('--groups <n>', 'number of replicated groups, each of --nodes nodes', wholeFlag('--groups', 1, 32))
    .option('--clients <n>', 'number of clients, each with its own session', wholeFlag('--clients', 1, 4096), 64)
    .option('--check <level>', 'refinement check of each step before its packets are sent: inline or off', 'inline')
    .option('--run <who>', runHelp, 'host')
    .option('--seconds <n>', 'duration of the measurement', wholeFlag('--seconds', 1, 3600), 10)
    .option('--warm-up <n>', 'seconds of load before the measurement', wholeFlag('--warm-up', 0, 3600), 2)
    .option('--workload <name>', 'YCSB core workload: a, b, c, d, e or f')
    .option('--records <n>', 'number of distinct keys', wholeFlag('--records', 1, 100_000_000), recordsDefault)
    .option(
      '--rate <n>',
      'send this many requests per second without waiting for replies (default: closed loop)',
      wholeFlag('--rate', 1, 10_000_000),
    )
    .option('--timeout <ms>', `request timeout (default: ${requestTimeoutMs})`, timeoutFlag)
    .option(
      '--value-bytes <n>',
      `value size; with --workload the default is ${recordBytes}`,
      wholeFlag('--value-bytes', 0, valueBytesMax),
      128,
    )
    .option('--app <app>', 'replicated application: kv, or counter (rsm only)', 'kv')
    .option('--op <op>', 'operation of the kv application: set or get (default: set for rsm, get for kv)')
    .option('--bundle <n>', 'requests that each client keeps in flight', wholeFlag('--bundle', 1, bundleMax), 1)
    .option(
      '--sockets <n>',
      'number of sockets that the clients share (default: one per client)',
      wholeFlag('--sockets', 1, 65_535),
    )
    .option(
      '--datagram-bytes <n>',
      'maximum datagram size; clusters that span machines use 1200 (default: 8192)',
      wholeFlag('--datagram-bytes', 512, 65_507),
    )
    .option('--durable', 'write to disk before replying, in a new directory under the working directory')
    .option('--keys', 'encrypt and authenticate all traffic')
    .option('--profile <dir>', 'write a CPU profile of each node to this directory')
    .option('--journal <dir>', "write the nodes' journals to this directory")
    .option('--json', 'print one JSON object as the last line')
    .action(runBench);
  registerCompare(bench);
};
