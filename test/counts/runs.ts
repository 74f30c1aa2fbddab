/** The commands whose costs are counted. Each runs in a new process, with an empty cache and a probe as its preload. */
import { readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect } from 'vitest';
import type { Bench, Ended, RunOptions } from '../cli/command-line.js';
import type { Order } from './probe/meter.js';
import type { Figure } from './table.js';

/** Another built checkout can be measured against this table, to see since when a cost has changed. */
const root = `${resolve(process.env.IRONKEEL_COUNTS_ROOT ?? fileURLToPath(new URL('../..', import.meta.url)))}/`;

export type Run = (bench: Bench, name: string) => Promise<readonly Figure[]>;

type Probed = Ended & { readonly figures: readonly Figure[] };

const probeFile = (name: string): URL => new URL(`probe/${name}.ts`, import.meta.url);

type Program = Pick<RunOptions, 'program' | 'execArgv'>;

const withPreload = (probe: 'command' | 'node'): Program => ({
  program: `${root}bin/ironkeel.js`,
  // V8 leaves out a function without branches if only optimized code has run it, which depends on a compiler thread.
  execArgv: ['--no-turbofan', '--no-maglev', '--expose-gc', '--import', probeFile(probe).href],
});

const probed = async (
  bench: Bench,
  program: Program,
  given: Omit<Order, 'root' | 'figuresFile'>,
  words: readonly string[],
): Promise<Probed> => {
  const figuresFile = bench.file('figures.jsonl', '');
  const order: Order = { ...given, root, figuresFile };
  const options = {
    ...program,
    env: {
      COUNTS_ORDER: JSON.stringify(order),
      IRONKEEL_CACHE_DIR: join(bench.folder, 'cache'),
      IRONKEEL_BUNDLE: 'off',
    },
    cwd: bench.folder,
  };
  const ended = await bench.startWith(options, words).ended;
  const lines = readFileSync(figuresFile, 'utf8').split('\n').slice(0, -1);
  return { ...ended, figures: lines.map((line) => JSON.parse(line) as Figure) };
};

/** Counts a command, whose output must match `outcome`. A word that starts with `./` is a file of the checkout. */
const command =
  (line: string, outcome: RegExp): Run =>
  async (bench, name) => {
    const words = line.split(' ').map((word) => word.replace(/^\.\//, root));
    const { stdout, stderr, figures } = await probed(bench, withPreload('command'), { name }, words);
    expect(stdout, stderr).toMatch(outcome);
    return figures;
  };

/** Starts a durable node once for each workload, on the data that the kill of the previous one left. */
const node =
  (settings: string, flags: string, workloads: Readonly<Record<string, string>>): Run =>
  async (bench, run) => {
    const config = await bench.cluster(1, `${settings.replace(' ./', ` ${root}`)}\n`);
    const words = ['serve', '--config', config, '--node', 'a', ...flags.split(' ').filter(Boolean)];
    const all: Figure[] = [];
    for (const [workload, name] of Object.entries(workloads)) {
      const { stdout, stderr, figures } = await probed(
        bench,
        withPreload('node'),
        { name: name || run, workload, config },
        words,
      );
      expect(stdout, stderr).toBe('finished\n');
      all.push(...figures);
    }
    return all;
  };

/** Runs a workload of probe/cluster.ts. */
export const threeNodes =
  (given: Pick<Order, 'workload' | 'sizes' | 'requestCount'>): Run =>
  async (bench, name) => {
    const config = await bench.cluster(3, 'system: ironrsm\napplication: ./stock.mjs\n');
    const program = { program: fileURLToPath(probeFile('cluster')), execArgv: ['--max-old-space-size=4096'] };
    const { stdout, stderr, figures } = await probed(bench, program, { ...given, name, config }, []);
    expect(stdout, stderr).toBe('finished\n');
    return figures;
  };

// The default quota, and with it the size of the retained log, depends on the machine's memory.
const redisPort = '--resp 0 --max-memory 256MiB';
const etcdPort = '--etcd 0 --max-memory 256MiB';

const ironrsm = 'system: ironrsm\napplication: kv';
const etcd = 'system: ironrsm\napplication: etcd';
const ironkv = 'system: ironkv';
const bank = './templates/replicated/system.ts';

// Built-in systems skip the checks of purity, so the checkers get users' modules. No limit depends on the load.
export const explored = (subject: string, states: number): Run =>
  command(`explore ${subject} --max-states ${states} --step-limit 600 --json`, /"violations":0/);

const simulated = (subject: string): Run =>
  command(
    `simulate ${subject} --seed 1 --runs 1 --tier full --steps 400 --jobs 1 --step-limit 600 --json`,
    /"violations":0/,
  );

export const protocolStates = 1_000;

export const runs: Readonly<Record<string, Run>> = {
  'explore a protocol': explored('./templates/project/system.ts', protocolStates),
  'explore handlers': explored('./examples/abd.ts', 500),
  'explore a TLA+ spec': explored('./systems/ironrsm/proof/MultiPaxos.tla', 2_000),
  'explore a PlusCal spec with its translation': explored('./test/counts/Turns.tla', 100_000),
  'prove with inference': command('prove ./systems/lockserv/proof/LockServ.tla --infer --no-cache --json', /"ok":true/),
  'simulate a protocol and its host': simulated('./examples/election/system.ts'),
  'simulate ironrsm': simulated(`ironrsm --application ${bank}`),
  'simulate raft': simulated(`raft --application ${bank}`),
  'simulate wormpaxos': simulated('wormpaxos --application ./examples/accounts.mjs'),
  'simulate ironkv': simulated('ironkv-replicated'),
  'kv on ironrsm': node(ironrsm, redisPort, { requests: '', restart: 'kv on ironrsm: restart after writes' }),
  'kv on raft': node('system: raft\napplication: kv', redisPort, { requests: '' }),
  ironkv: node(ironkv, redisPort, { requests: '' }),
  etcd: node(etcd, etcdPort, { requests: '' }),
  service: node(`system: ironrsm\napplication: ${bank}`, '--http 0', { requests: '', restart: 'service: restart' }),
  'three nodes': threeNodes({ workload: 'requests' }),
  'restart after large reads': node(ironrsm, redisPort, { 'large reads': '', restart: '' }),
  'memory of kv': node(ironrsm, redisPort, { memory: '' }),
  'large heap': node(ironrsm, redisPort, { 'large heap': '' }),
  'memory of ironkv': node(ironkv, redisPort, { memory: '' }),
  'memory of etcd': node(etcd, etcdPort, { memory: '' }),
};
