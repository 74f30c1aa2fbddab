/**
 * The evaluation of PGo (Hackett et al., ASPLOS 2023), repeated for examples/mpcal/raftkvs. It prints each result, and
 * writes plots to `--out`.
 *
 * `--only` selects parts: workloads (`--workloads`, and workload A on `--nodes`), latency (`--clients`), failover and
 * growth (`--records`). `--seconds` is the length of a run or a failover phase. `--etcd` also runs workload A on three
 * etcd nodes, and needs Debian's etcd-server, golang-go and golang-etcd-server-dev. `--durable` keeps the data of both
 * systems in the working directory. After a failed measurement the others still run, and the exit code is 1.
 */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { svgOf } from '../src/cli/output/plot.js';
import { recordBytes, recordsDefault } from '../src/tools/bench/workload.js';
import { buildEtcdLoad, measureEtcd } from './peers/etcd.js';
import { type Bar, barsSvgOf } from './raftkvs/bars.js';
import { measureFailover } from './raftkvs/failover.js';
import { type Measurement, measure, type Run } from './raftkvs/measure.js';

const { values: flags } = parseArgs({
  options: {
    only: { type: 'string', default: 'workloads,latency,failover,growth' },
    etcd: { type: 'boolean', default: false },
    durable: { type: 'boolean', default: false },
    seconds: { type: 'string', default: '5' },
    'warm-up': { type: 'string', default: '8' },
    workloads: { type: 'string', default: 'a,b,c,d,f' },
    nodes: { type: 'string', default: '5,7' },
    clients: { type: 'string', default: '1,4,16,64,256' },
    records: { type: 'string', default: '1000,10000,100000' },
    out: { type: 'string', default: '.ironkeel/figures' },
  },
});

const refuse = (sentence: string): never => {
  console.error(sentence);
  process.exit(2);
};

const listOf = <A>(flag: keyof typeof flags, expected: string, read: (word: string) => A | undefined): readonly A[] =>
  String(flags[flag])
    .split(',')
    .filter((word) => word !== '')
    .map((word) => read(word) ?? refuse(`--${flag} takes ${expected}, not "${word}".`));

const countsOf = (flag: keyof typeof flags): readonly number[] =>
  listOf(flag, 'positive whole numbers', (word) => (/^[1-9]\d*$/.test(word) ? Number(word) : undefined));

const choicesOf = <const A extends string>(flag: keyof typeof flags, choices: readonly A[]): readonly A[] =>
  listOf(flag, `some of ${choices.join(', ')}`, (word) => choices.find((choice) => choice === word));

const secondsOf = (flag: 'seconds' | 'warm-up', min: number): number =>
  Number(flags[flag]) >= min ? Number(flags[flag]) : refuse(`--${flag} takes at least ${min}, not "${flags[flag]}".`);

const standard: Run = {
  workload: 'a',
  nodes: 3,
  clients: 64,
  connections: 8,
  records: recordsDefault,
  valueBytes: recordBytes,
  durable: flags.durable,
  seconds: secondsOf('seconds', 0.1),
  warmUpSeconds: secondsOf('warm-up', 0),
};
const wanted = choicesOf('only', ['workloads', 'latency', 'failover', 'growth']);
const workloads = choicesOf('workloads', ['a', 'b', 'c', 'd', 'f']);
const [nodeCounts, clientCounts, recordCounts] = [countsOf('nodes'), countsOf('clients'), countsOf('records')];
const uneven = clientCounts.find((clients) => clients > standard.connections && clients % standard.connections !== 0);
if (uneven !== undefined) refuse(`--clients has ${uneven}. Above 8, give multiples of 8: the clients share 8 sockets.`);
if (flags.etcd) buildEtcdLoad();

const results: object[] = [];

const report = <R extends object>(name: string, result: R): R => {
  console.log(`${name}: ${JSON.stringify(result)}`);
  results.push({ name, ...result });
  return result;
};

/** Reports a failure instead of throwing it, so that the remaining measurements still run. */
const attempt = async <R>(name: string, run: () => Promise<R>): Promise<R | undefined> => {
  try {
    return await run();
  } catch (error) {
    report(name, { failed: error instanceof Error ? error.message : String(error) });
    process.exitCode = 1;
    return undefined;
  }
};

const measureAs = (name: string, run: Run, measureRun = measure): Promise<Measurement | undefined> =>
  attempt(name, async () => report(name, await measureRun(run)));

const plot = (name: string, svg: string): void => {
  mkdirSync(flags.out, { recursive: true });
  writeFileSync(join(flags.out, `raftkvs-${name}.svg`), svg);
};

const throughputByWorkload = async (): Promise<void> => {
  const bars: Bar[] = [];
  const add = async (name: string, run: Run, measurePeer?: typeof measure): Promise<number | undefined> => {
    const value = (await measureAs(name, run, measurePeer))?.requestsPerSecond;
    if (value !== undefined) bars.push({ name, value, isPeer: measurePeer !== undefined });
    return value;
  };
  // etcd runs right before workload A, because a shared machine changes its speed within minutes.
  const etcd = flags.etcd && (await add('etcd, A, 3 nodes', standard, measureEtcd));
  for (const workload of workloads) {
    const rate = await add(`${workload.toUpperCase()}, 3 nodes`, { ...standard, workload });
    if (workload === 'a' && rate && etcd) report('A against etcd', { ratio: Number((rate / etcd).toFixed(2)) });
  }
  for (const nodes of nodeCounts) await add(`A, ${nodes} nodes`, { ...standard, nodes });
  if (bars.length > 0) plot('workloads', barsSvgOf('raftkvs: YCSB operations per second, 64 clients', bars));
};

const latencyByThroughput = async (): Promise<void> => {
  const runs: (Measurement & { readonly clients: number })[] = [];
  for (const clients of clientCounts) {
    const run = await measureAs(`A, ${clients} clients`, { ...standard, clients });
    if (run !== undefined) runs.push({ ...run, clients });
  }
  plot(
    'latency',
    svgOf({
      title: `raftkvs: YCSB A with ${runs.map(({ clients }) => clients).join(', ')} clients`,
      x: { label: 'operations per second' },
      y: { label: 'latency in ms', log: true },
      series: [
        { name: 'median', points: runs.map((run) => [run.requestsPerSecond, run.p50Ms]) },
        { name: '99th percentile', points: runs.map((run) => [run.requestsPerSecond, run.p99Ms]) },
      ],
    }),
  );
};

const throughputDuringFailover = async (): Promise<void> => {
  const { replyTimes, ...result } = await measureFailover({
    ...standard,
    phaseSeconds: standard.seconds,
    phaseRequests: standard.clients,
  });
  const longestStallSeconds = replyTimes.reduce((max, time, i) => Math.max(max, time - (replyTimes[i - 1] ?? 0)), 0);
  report('failover', { ...result, longestStallSeconds });
  if (result.history !== 'linearizable' || result.violations > 0) process.exitCode = 1;
  const bucketSeconds = 0.25;
  // The last bucket is incomplete, and is left out.
  const rates = new Array<number>(Math.floor((replyTimes.at(-1) ?? 0) / bucketSeconds)).fill(0);
  for (const time of replyTimes) {
    const bucket = Math.floor(time / bucketSeconds);
    if (bucket < rates.length) rates[bucket] = (rates[bucket] as number) + 1 / bucketSeconds;
  }
  const top = Math.max(...rates);
  plot(
    'failover',
    svgOf({
      title: 'raftkvs: YCSB A while nodes are killed and restarted',
      x: { label: 'seconds' },
      y: { label: 'operations per second' },
      series: [
        { name: 'throughput', points: rates.map((rate, i) => [(i + 0.5) * bucketSeconds, rate]) },
        ...result.events.map(({ name, time }) => ({ name, points: [0, top].map((y) => [time, y] as const) })),
      ],
    }),
  );
};

const costBySize = async (): Promise<void> => {
  const points: [number, number][] = [];
  for (const records of recordCounts) {
    // Each record is one log entry, and the log never shrinks below half of `logMax`.
    const run = { ...standard, records, valueBytes: 128, logMax: 2 * records };
    const cpuMicros = (await measureAs(`A, ${records} records and log entries`, run))?.cpuMicros;
    if (cpuMicros !== undefined) points.push([records, cpuMicros]);
  }
  plot(
    'growth',
    svgOf({
      title: 'raftkvs: cost of a YCSB A operation',
      x: { label: 'keys in the store, and entries kept in the log', log: true },
      y: { label: 'µs of CPU time of all nodes' },
      series: [{ name: 'raftkvs', points }],
    }),
  );
};

const parts = {
  workloads: throughputByWorkload,
  latency: latencyByThroughput,
  failover: throughputDuringFailover,
  growth: costBySize,
};
for (const name of wanted) await attempt(name, parts[name]);
console.log(JSON.stringify({ ok: process.exitCode !== 1, command: 'bench:raftkvs', results }));
