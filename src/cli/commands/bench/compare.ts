/**
 * `ironkeel bench compare`: runs `redis-benchmark` against Redis and the gateways of IronRSM and IronKV. The rounds are
 * interleaved, so that background noise on the machine affects all servers alike.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Command } from 'commander';
import { loadCluster } from '../../../cluster/registry/cluster-config.js';
import { benchSubjects } from '../../../cluster/registry/systems.js';
import { contextOf } from '../../../cluster/registry/tool-context.js';
import { checkLevelOf } from '../../../cluster/server/flags.js';
import { table } from '../../../define/tools/table.js';
import type { CheckLevel } from '../../../operations/real-node/serve.js';
import { conclude, exitCodes, UsageError, wholeFlag } from '../../../platform/outcome.js';
import { valueBytesMax } from '../../../replication/shared/applications/kv-commands.js';
import { medianOf } from '../../../tools/bench/median.js';
import { ProcessCluster, totalsOf } from '../../../tools/processes/process-cluster.js';
import { svgOf } from '../../output/plot.js';
import { assertRedisPrograms, loadRedis, type RedisLoad, type RedisMetrics, startRedis } from './redis-programs.js';
import { benchedSystem } from './run-bench.js';

interface CompareFlags {
  readonly connections: readonly number[];
  readonly pipeline: number;
  readonly op: string;
  readonly valueBytes: number;
  readonly check: string;
  readonly rounds: number;
  readonly seconds: number;
  readonly warmUp: number;
  readonly svg?: string;
  readonly profile?: string;
  readonly json?: boolean;
}

/** A server that speaks the Redis protocol. */
interface Contestant {
  readonly name: string;
  readonly port: number;
  /** Stops the server, and returns the number of violations that its nodes reported. */
  stop(): Promise<number>;
}

const redis = async (): Promise<Contestant> => {
  const { port, stop } = await startRedis();
  return { name: 'Redis', port, stop: () => stop().then(() => 0) };
};

const gateway = async (system: string, check: CheckLevel, profile: string | undefined): Promise<Contestant> => {
  const { bench, store } = await benchedSystem(system);
  const cluster = await ProcessCluster.start({
    name: 'compare',
    system,
    check,
    resp: true,
    nodes: bench.nodes ?? 3,
    application: store?.application,
    parameters: bench.parameters,
    profileDir: profile && join(profile, system),
  });
  const address = await bench.gateway?.node?.(contextOf(await loadCluster(cluster.configFile)));
  const asked = cluster.nodes.find((node) => address === undefined || node.address === address);
  return {
    name: bench.gateway?.label ?? system,
    port: asked?.respPort ?? 0,
    stop: async () => totalsOf((await cluster.stop()).map(({ stats }) => stats)).violations,
  };
};

/** The load settings for a given number of connections. */
type Loads = (connections: number) => Omit<RedisLoad, 'requests' | 'port'>;

/** One server's results at one connection count, with one entry per round. */
interface Row {
  readonly contestant: Contestant;
  readonly connections: number;
  readonly rounds: RedisMetrics[];
  /** The requests per second of the last run, used to size the next. */
  rate: number;
}

/** Runs the load for about `seconds`. */
const run = async (row: Row, loads: Loads, seconds: number): Promise<RedisMetrics> => {
  const load = loads(row.connections);
  const requests = Math.max(Math.ceil(row.rate * seconds), load.connections * load.pipeline);
  const figures = await loadRedis({ ...load, port: row.contestant.port, requests });
  row.rate = figures.requestsPerSecond;
  return figures;
};

/** Warms up the JIT compiler, estimates each row's rate, and writes keys for later reads. */
const warmUp = async (rows: readonly Row[], loads: Loads, seconds: number): Promise<void> => {
  const writes: Loads = (connections) => ({ ...loads(connections), op: 'set' });
  for (const row of rows) {
    const end = performance.now() + (seconds * 1000) / rows.length;
    await run(row, writes, 0.1);
    while (performance.now() < end) await run(row, loads, Math.min(1, (end - performance.now()) / 1000));
    await run(row, loads, 0.1);
  }
};

const mediansOf = ({ contestant, connections, rounds }: Row, first: Row) => {
  const median = (key: keyof RedisMetrics): number =>
    Number(medianOf(rounds.map((figures) => figures[key])).toFixed(3));
  const ratios = rounds.map((figures, i) => figures.requestsPerSecond / (first.rounds[i]?.requestsPerSecond ?? 0));
  return {
    ...{ server: contestant.name, connections },
    requestsPerSecond: Math.round(median('requestsPerSecond')),
    p50Ms: median('p50Ms'),
    p99Ms: median('p99Ms'),
    /** The median per-round ratio to Redis. It is truncated, so that rounding cannot overstate it. */
    ratio: Math.floor(medianOf(ratios) * 10_000) / 10_000,
    rounds,
  };
};

const measure = async (contestants: readonly Contestant[], flags: CompareFlags, op: 'get' | 'set') => {
  const { pipeline, valueBytes, rounds, seconds } = flags;
  const loads: Loads = (connections) => ({ connections, pipeline, valueBytes, op });
  const groups = contestants.map((contestant) =>
    flags.connections.map((connections): Row => ({ contestant, connections, rounds: [], rate: 1000 })),
  );
  for (const rows of groups) await warmUp(rows, loads, flags.warmUp);
  for (let round = 0; round < rounds; round++) {
    for (const [place] of flags.connections.entries()) {
      for (const rows of groups) {
        const row = rows[place] as Row;
        row.rounds.push(await run(row, loads, seconds));
      }
    }
  }
  return groups.flatMap((rows) => rows.map((row, place) => mediansOf(row, groups[0]?.[place] as Row)));
};

type Result = Awaited<ReturnType<typeof measure>>;

const plotOf = (results: Result, op: string, pipeline: number): string =>
  svgOf({
    title: `redis-benchmark, ${op}, pipeline of ${pipeline}: throughput against latency`,
    x: { label: 'requests per second', log: true },
    y: { label: 'median latency, ms', log: true },
    series: [...new Set(results.map(({ server }) => server))].map((name) => ({
      name,
      points: results
        .filter(({ server }) => server === name)
        // redis-benchmark has a resolution of 0.001 ms, and a logarithmic axis cannot show 0.
        .map(({ requestsPerSecond, p50Ms }) => [requestsPerSecond, Math.max(p50Ms, 0.001)] as const),
    })),
  });

const runCompare = async (flags: CompareFlags): Promise<void> => {
  const { op, pipeline, valueBytes, svg } = flags;
  if (op !== 'get' && op !== 'set') throw new UsageError(`--op takes get or set, not "${op}".`);
  const check = checkLevelOf(flags.check);
  await assertRedisPrograms();
  const contestants: Contestant[] = [];
  let results: Result;
  let violations = 0;
  try {
    contestants.push(await redis());
    for (const system of Object.values(benchSubjects)) contestants.push(await gateway(system, check, flags.profile));
    results = await measure(contestants, flags, op);
  } finally {
    for (const contestant of contestants) violations += await contestant.stop();
  }
  if (svg !== undefined) writeFileSync(svg, plotOf(results, op, pipeline));
  const json = flags.json === true;
  const head = ['server', 'connections', 'requests/s', 'median ms', 'p99 ms', 'of Redis'];
  const cells = results.map(({ server, connections, requestsPerSecond, p50Ms, p99Ms, ratio }) =>
    [server, connections, requestsPerSecond, p50Ms, p99Ms, ratio].map(String),
  );
  if (!json) process.stdout.write(table(head, cells));
  const exitCode = violations > 0 ? exitCodes.violation : exitCodes.ok;
  const fields = { bench: 'compare', op, pipeline, valueBytes, check, violations, results };
  conclude({ command: 'bench', exitCode, json, fields });
};

/** Numbers of connections, as `1,10,50`. */
const connectionsOf = (text: string): readonly number[] =>
  text
    .split(',')
    .map(wholeFlag('--connections', 1, 1000))
    .sort((a, b) => a - b);

/** Adds `bench compare` to the command line. */
export const registerCompare = (bench: Command): void => {
  bench
    .command('compare')
    .description(
      'Compare Redis with the Redis gateways of IronRSM and IronKV. Requires redis-server and redis-benchmark on the PATH.',
    )
    .option('--connections <list>', 'comma-separated connection counts to measure', connectionsOf, [1, 10, 50])
    .option(
      '--pipeline <n>',
      'commands that each connection sends before it reads replies',
      wholeFlag('--pipeline', 1, 1000),
      1,
    )
    .option('--op <op>', 'set or get', 'set')
    .option('--value-bytes <n>', 'value size', wholeFlag('--value-bytes', 1, valueBytesMax), 128)
    .option('--check <level>', 'refinement check of each step before its packets are sent: inline or off', 'inline')
    .option('--rounds <n>', 'number of measurements per server and connection count', wholeFlag('--rounds', 1, 1000), 3)
    .option('--seconds <n>', 'duration of each measurement', wholeFlag('--seconds', 1, 3600), 5)
    .option(
      '--warm-up <n>',
      'seconds of load on each server before the measurements',
      wholeFlag('--warm-up', 0, 3600),
      10,
    )
    .option('--svg <file>', 'plot throughput against latency in this file')
    .option('--profile <dir>', 'write a CPU profile of each node to DIR/SYSTEM')
    .option('--json', 'print one JSON object as the last line')
    .action((flags: CompareFlags) => runCompare(flags));
};
