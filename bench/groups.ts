/**
 * What replication costs IronKV: one group beside IronRSM, and the nodes' CPU time per request as groups are added.
 * The runs of a round alternate, so that a busy machine disturbs all alike. `npm run bench -- groups --rounds 3`.
 */
import { parseArgs } from 'node:util';
import { benchedSystem, runBenchmark } from '../src/cli/commands/bench/run-bench.js';
import { table } from '../src/define/tools/table.js';
import { medianOf } from '../src/tools/bench/median.js';

const { values: flags } = parseArgs({
  options: {
    /** The largest number of groups. */
    groups: { type: 'string', default: '4' },
    /** For each group, so that all groups fill their batches equally at every size. */
    clients: { type: 'string', default: '64' },
    /** Requests a second for each group; by default a closed loop. */
    rate: { type: 'string' },
    op: { type: 'string', default: 'set' },
    durable: { type: 'boolean', default: false },
    rounds: { type: 'string', default: '3' },
    seconds: { type: 'string', default: '5' },
    'warm-up': { type: 'string', default: '3' },
  },
});

const { op } = flags;
if (op !== 'set' && op !== 'get') throw new Error(`--op takes set or get, not "${op}"`);

interface Subject {
  readonly label: string;
  readonly system: string;
  readonly groups?: number;
  readonly results: Awaited<ReturnType<typeof runBenchmark>>[];
}

const subjects: readonly Subject[] = [
  { label: 'IronRSM', system: 'ironrsm', results: [] },
  ...Array.from({ length: Number(flags.groups) }, (_, i) => ({
    label: `IronKV, ${i + 1} ${i === 0 ? 'group' : 'groups'}`,
    system: 'ironkv-replicated',
    groups: i + 1,
    results: [],
  })),
];

for (let round = 0; round < Number(flags.rounds); round++)
  for (const { system, groups, results } of subjects) {
    const scale = groups ?? 1;
    const result = await runBenchmark(await benchedSystem(system), {
      nodes: 3,
      groups,
      application: groups === undefined ? 'kv' : undefined,
      check: 'inline',
      run: 'host',
      durable: flags.durable,
      clients: Number(flags.clients) * scale,
      rate: flags.rate === undefined ? undefined : Number(flags.rate) * scale,
      bundle: 1,
      timeoutMs: undefined,
      op,
      workload: undefined,
      records: 1000,
      valueBytes: 128,
      seconds: Number(flags.seconds),
      warmUpSeconds: Number(flags['warm-up']),
    });
    if (result.violations > 0) throw new Error(`${system} had ${result.violations} violations`);
    results.push(result);
  }

const summaries = subjects.map(({ label, results }) => ({
  label,
  rate: medianOf(results.map((result) => result.requestsPerSecond)),
  cpuMicros: medianOf(results.map((result) => result.replicaCpuMicrosPerRequest)),
  errors: results.reduce((sum, { errors }) => sum + errors, 0),
}));
const rows = summaries.map(({ label, rate, cpuMicros, errors }) => [
  label,
  rate.toFixed(0),
  cpuMicros.toFixed(1),
  String(errors),
]);
process.stdout.write(table(['medians', `${op} per second`, 'CPU µs per request, all nodes', 'errors'], rows));
const [rsm, one] = summaries;
const most = summaries.at(-1);
if (rsm !== undefined && one !== undefined && most !== undefined) {
  console.log(`One group reaches ${(one.rate / rsm.rate).toFixed(2)} of IronRSM's rate.`);
  console.log(
    `With ${flags.groups} groups, a request takes ${(most.cpuMicros / one.cpuMicros).toFixed(2)} times the CPU time.`,
  );
}
