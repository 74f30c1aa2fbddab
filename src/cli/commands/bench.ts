/** `ironkeel bench`: how fast the system is on this machine. */

import type { Command } from 'commander';
import { benchKv } from '../../../systems/ironkv/tools/bench.js';
import { benchKvJudge, kvValueBytes } from '../../../systems/ironkv/tools/bench-judge.js';
import * as rsm from '../../../systems/ironrsm/index.js';
import { benchRsm } from '../../../systems/ironrsm/tools/bench.js';
import { benchJudge, requestsPerStep, valueBytes } from '../../../systems/ironrsm/tools/bench-judge.js';
import { bundleMax } from '../../../systems/ironrsm/tools/closed-loop.js';
import { requestTimeoutMs } from '../../harness/bench/closed-loop.js';
import type { StoreLoad } from '../../harness/bench/store-load.js';
import { recordBytes, recordsDefault, workloadOf } from '../../harness/bench/workload.js';
import { conclude, exitCodes, UsageError, wholeFlag } from '../../system/tools/outcome.js';
import { table } from '../../system/tools/table.js';
import { registerCompare } from './bench/compare.js';
import { runHelp, runnerOf } from './run-flag.js';
import { checkLevelOf } from './serve.js';

interface BenchFlags {
  readonly nodes: number;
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

/**
 * Flags that mean something only to some benchmarks: why the others refuse them. A flag that was ignored would make a
 * figure say what was not measured.
 */
const refuseFlags = (flags: readonly string[], given: (flag: string) => boolean, why: string): void => {
  const flag = flags.find(given);
  if (flag !== undefined) throw new UsageError(`${flag} ${why}: leave it out.`);
};

const loadFlags: readonly string[] = [
  ...'--nodes --clients --check --run --seconds --warm-up --value-bytes --app --op --workload --records'.split(' '),
  ...'--bundle --sockets --datagram-bytes --rate --timeout --profile --journal --durable --keys'.split(' '),
];

/** Whether the caller gave a flag. */
type Given = (flag: string) => boolean;

/** The load of both stores. `opDefault`: what is asked where nothing is said. */
const storeLoad = (flags: BenchFlags, given: Given, opDefault: 'get' | 'set'): StoreLoad => {
  const { clients, sockets, bundle, seconds, warmUp, records, rate, timeout } = flags;
  if (sockets !== undefined && sockets > clients)
    throw new UsageError(`--sockets ${sockets} is more than the ${clients} clients: name at most as many.`);
  if (rate !== undefined)
    refuseFlags(['--bundle'], given, 'says how many wait for answers, and with --rate nobody does');
  const workload = flags.workload === undefined ? undefined : workloadOf(flags.workload);
  if (workload !== undefined) refuseFlags(['--op'], given, 'says what is asked, and so does --workload');
  return {
    ...{ clients, sockets, bundle, seconds, warmUpSeconds: warmUp, workload, records, rate, timeoutMs: timeout },
    datagramBytesMax: flags.datagramBytes,
    op: oneOfWords('--op', flags.op ?? opDefault, ['set', 'get']),
    valueBytes: workload !== undefined && !given('--value-bytes') ? recordBytes : flags.valueBytes,
  };
};

/** Refuses a word that is not one of `words`. */
const oneOfWords = <W extends string>(flag: string, text: string, words: readonly W[]): W => {
  const word = words.find((w) => w === text);
  if (word === undefined) throw new UsageError(`${flag} takes ${words.join(' or ')}, and not "${text}".`);
  return word;
};

const runJudge = (json: boolean): void => {
  const rows = benchJudge();
  const head = ['log', 'sessions', 'state MB', 'µs a step', 'µs a request', "host's µs a step"];
  const cells = rows.map((r) =>
    [r.logLength, r.sessions, r.stateBytes / 1e6, r.microsPerStep, r.microsPerRequest, r.hostMicrosPerStep].map(String),
  );
  process.stdout.write(
    `A leader's judge, steps of ${requestsPerStep} requests of ${valueBytes} bytes:\n${table(head, cells)}`,
  );
  const tables = benchKvJudge();
  const kvHead = ['keys', 'µs a Set', 'p99', "host's µs a Set"];
  const kvCells = tables.map((r) => [r.keys, r.microsPerSet, r.microsPerSetP99, r.hostMicrosPerSet].map(String));
  process.stdout.write(
    `\nThe judge of a host of IronKV, steps of one Set of ${kvValueBytes} bytes:\n${table(kvHead, kvCells)}`,
  );
  const fields = {
    bench: 'judge',
    requestsPerStep,
    valueBytes,
    rows,
    ironkv: { valueBytes: kvValueBytes, rows: tables },
  };
  conclude({ command: 'bench', exitCode: exitCodes.ok, json, fields });
};

/** Who acts, and what is judged. */
const actors = (flags: BenchFlags) => {
  const run = runnerOf(flags.run);
  return { run, check: run === 'protocol' ? 'off' : checkLevelOf(flags.check) } as const;
};

const runRsm = (flags: BenchFlags, given: Given): Promise<Readonly<Record<string, unknown>>> => {
  const app = oneOfWords('--app', flags.app, ['kv', 'counter']);
  if (app === 'counter') {
    const ofStores = ['--op', '--value-bytes', '--workload', '--records'];
    refuseFlags(ofStores, given, 'goes with --app kv, and the counter does nothing but increment');
  }
  const { nodes, profile: profileDir, journal, durable, keys } = flags;
  const load = storeLoad(flags, given, 'set');
  return benchRsm({ ...load, ...actors(flags), nodes, app, profileDir, journal, durable, keys });
};

const runKv = (flags: BenchFlags, given: Given): Promise<Readonly<Record<string, unknown>>> => {
  if (flags.app !== 'kv') {
    throw new UsageError(
      `bench kv has the application kv alone, and not "${flags.app}": leave --app out, or use bench rsm.`,
    );
  }
  refuseFlags(['--keys', '--nodes'], given, 'is of bench rsm');
  const { profile: profileDir, journal, durable } = flags;
  return benchKv({ ...storeLoad(flags, given, 'get'), ...actors(flags), profileDir, journal, durable });
};

const runBench = async (subject: string, flags: BenchFlags, command: Command): Promise<void> => {
  if (subject !== 'rsm' && subject !== 'kv' && subject !== 'judge') {
    throw new UsageError(`The benchmark "${subject}" is not available: use rsm, kv or judge.`);
  }
  const given = (flag: string): boolean => {
    const option = command.options.find(({ long }) => long === flag);
    return option !== undefined && command.getOptionValueSource(option.attributeName()) === 'cli';
  };
  if (subject === 'judge') {
    refuseFlags(loadFlags, given, 'is of rsm and kv, and bench judge has sizes of its own');
    runJudge(flags.json === true);
    return;
  }
  const fields = await (subject === 'kv' ? runKv(flags, given) : runRsm(flags, given));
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
  // `compare` has flags of its own, some of the same names: whatever stands behind it is its own.
  const bench = program
    .enablePositionalOptions()
    .command('bench')
    .enablePositionalOptions()
    .description(
      "measure three replica processes, or one host of IronKV, under a closed loop of clients, or a judge's cost at several sizes",
    )
    .argument('<subject>', 'rsm, kv or judge')
    .option('--nodes <n>', 'of bench rsm: replicas', wholeFlag('--nodes', 1, 9), 3)
    .option('--clients <n>', 'clients, each a session on a socket of its own', wholeFlag('--clients', 1, 4096), 64)
    .option('--check <level>', 'what the replicas judge before packets leave: inline or off', 'inline')
    .option('--run <who>', runHelp, 'host')
    .option('--seconds <n>', 'how long to measure, after a warm-up', wholeFlag('--seconds', 1, 3600), 10)
    .option('--warm-up <n>', 'seconds of load before that', wholeFlag('--warm-up', 0, 3600), 2)
    .option('--workload <name>', 'what is asked, as the core workloads of YCSB: a, b, c, d, e or f')
    .option('--records <n>', 'keys that are used', wholeFlag('--records', 1, 100_000_000), recordsDefault)
    .option(
      '--rate <n>',
      'requests a second, made whether or not earlier ones are answered; unless told, whoever is answered asks again',
      wholeFlag('--rate', 1, 10_000_000),
    )
    .option(
      '--timeout <ms>',
      `after which a request is given up (${requestTimeoutMs} unless told)`,
      wholeFlag('--timeout', 1),
    )
    .option(
      '--value-bytes <n>',
      `bytes of each value (with --workload ${recordBytes})`,
      wholeFlag('--value-bytes', 0, rsm.valueBytesMax),
      128,
    )
    .option('--app <app>', 'kv, or of rsm counter', 'kv')
    .option('--op <op>', 'set or get, of the application kv: of bench rsm set, of bench kv get unless told')
    .option('--bundle <n>', 'requests that each client keeps outstanding', wholeFlag('--bundle', 1, bundleMax), 1)
    .option(
      '--sockets <n>',
      'so many sockets are shared by the clients; unless told each has its own',
      wholeFlag('--sockets', 1, 65_535),
    )
    .option(
      '--datagram-bytes <n>',
      'the largest datagram of clients and nodes: 8192 unless told, 1200 as across networks',
      wholeFlag('--datagram-bytes', 512, 65_507),
    )
    .option('--durable', 'what nodes answer is on the disk, in a fresh folder of the working directory')
    .option('--keys', 'of bench rsm: replicas and clients have keys, and seal what they send')
    .option('--profile <dir>', 'write a CPU profile of each replica into this folder')
    .option('--journal <dir>', 'the replicas write journals into this folder')
    .option('--json', 'print one JSON object as the last line')
    .action(runBench);
  registerCompare(bench);
};
