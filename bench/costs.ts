/**
 * What a request costs, by the size of what is there: processor time of all nodes, since that depends less on what else
 * runs than a rate does. Rounds of all cases, one after the other, and medians, with plots.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { benchedSystem, runBenchmark } from '../src/cli/commands/bench/run-bench.js';
import { svgOf } from '../src/cli/output/plot.js';
import type { LoadSettings } from '../src/define/tools/bench.js';
import { medianOf } from '../src/tools/bench/median.js';
import { measureJudge } from '../systems/ironrsm/tools/bench-judge.js';

const { values: flags } = parseArgs({
  options: {
    rounds: { type: 'string', default: '3' },
    seconds: { type: 'string', default: '3' },
    'warm-up': { type: 'string', default: '3' },
    'records-max': { type: 'string', default: '1000000' },
    /** Records of IronRSM, whose three replicas take a gigabyte each for a million. */
    'replicated-max': { type: 'string', default: '1000000' },
    /** Only these plots, as `replicas,values`. */
    only: { type: 'string' },
    /** Where the figures and the plots go. */
    out: { type: 'string', default: '.ironkeel' },
  },
});

/** One size of something. */
type Change = Partial<LoadSettings> & { readonly nodes?: number };

type System = 'rsm' | 'kv';

const measure = async (system: System, { nodes = 3, ...change }: Change): Promise<number> => {
  const load: LoadSettings = {
    ...{ clients: 64, bundle: 1, rate: undefined, timeoutMs: undefined, op: 'set', workload: undefined },
    ...{ records: 1000, valueBytes: 128, seconds: Number(flags.seconds), warmUpSeconds: Number(flags['warm-up']) },
    ...change,
  };
  const cluster = system === 'kv' ? { nodes: 1 } : { nodes, application: 'kv' };
  const told = await runBenchmark(await benchedSystem(`iron${system}`), {
    ...load,
    ...cluster,
    check: 'inline',
    run: 'host',
  });
  if (Number(told.violations) > 0) throw new Error('a node reported a violation');
  return Number(told.replicaCpuMicrosPerRequest);
};

interface Case {
  readonly name: string;
  readonly title: string;
  readonly label: string;
  readonly sizes: readonly number[];
  /** Microseconds of a request, and whose they are where they are not those of all nodes. */
  readonly micros: (system: System, size: number) => Promise<number> | number;
  readonly whose?: string;
  /** IronKV is one host, and knows no replicas. */
  readonly systems: readonly System[];
}

const both = ['rsm', 'kv'] as const;

const cases: readonly Case[] = [
  {
    ...{ name: 'replicas', title: 'Cost of a Set, by replicas', label: 'replicas', systems: ['rsm'] },
    ...{ sizes: [3, 5, 7], micros: (system, nodes) => measure(system, { nodes }) },
  },
  {
    ...{ name: 'values', title: 'Cost of a Set, by the size of its value', label: 'bytes of a value', systems: both },
    ...{ sizes: [16, 128, 1024, 8192, 65_536], micros: (system, valueBytes) => measure(system, { valueBytes }) },
  },
  {
    ...{ name: 'sessions', title: 'Cost of a Set, by sessions in use', label: 'sessions', systems: both },
    ...{ sizes: [1, 8, 64, 512], micros: (system, clients) => measure(system, { clients }) },
  },
  {
    ...{ name: 'keys', title: 'Cost of a Get, by keys that are there', label: 'keys', systems: both },
    sizes: [1000, 10_000, 100_000, 1_000_000, 10_000_000].filter((size) => size <= Number(flags['records-max'])),
    micros: (system, records) => measure(system, { records, op: 'get' }),
  },
  {
    // A cluster truncates its log as soon as it can: here the followers are made up, and lag.
    ...{ name: 'log', title: 'Cost of judging a Set, by the length of the log', label: 'batches', systems: ['rsm'] },
    ...{ sizes: [10, 100, 1000, 10_000, 30_000], whose: "the leader's judge" },
    micros: (_, logLength) => measureJudge({ logLength, sessions: 10, stateBytes: 1_000_000 }).microsPerRequest,
  },
];

const wanted = cases.filter(({ name }) => flags.only === undefined || flags.only.split(',').includes(name));
const runs = wanted
  .flatMap((one) =>
    one.systems.flatMap((system) => one.sizes.map((size) => ({ one, system, size, micros: [] as number[] }))),
  )
  .filter(({ one, system, size }) => one.name !== 'keys' || system === 'kv' || size <= Number(flags['replicated-max']));
const names = { rsm: 'IronRSM', kv: 'IronKV, 1 host' } as const;

const draw = ({ name, title, label, systems, whose = 'all nodes' }: Case): void => {
  const series = systems.map((system) => ({
    name: names[system],
    points: runs
      .filter((run) => run.one.name === name && run.system === system)
      .map((run) => [run.size, medianOf(run.micros)] as const),
  }));
  const x = { label, log: name !== 'replicas' };
  const y = { label: `µs of processor time of ${whose}`, log: name !== 'replicas' };
  writeFileSync(join(flags.out, `cost-by-${name}.svg`), svgOf({ title, x, y, series }));
};

for (let round = 1; round <= Number(flags.rounds); round++) {
  for (const run of runs) {
    run.micros.push(await run.one.micros(run.system, run.size));
    console.log(`round ${round}: ${run.one.name} ${run.size}, ${run.system}: ${run.micros.at(-1)} µs a request`);
  }
  // After each round: whoever has waited long enough may end it.
  for (const one of wanted) draw(one);
  const results = runs.map(({ one, ...run }) => ({ by: one.name, ...run, median: medianOf(run.micros) }));
  console.log(JSON.stringify({ ok: true, command: 'bench:costs', rounds: round, results }));
}
