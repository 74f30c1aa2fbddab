/** How long short commands take, beside a Node.js process that does nothing. */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { medianOf } from '../../src/harness/bench/median.js';
import { binFile } from '../../src/harness/package-root.js';
import { ProcessCluster } from '../../src/harness/processes/process-cluster.js';
import type { Figure, Pair } from './table.js';
import { childrenCpuMs } from './usage.js';

const repeats = 9;

/** Loading extra certificates can triple the time of an empty process, which would flatter the ratios. */
const { NODE_EXTRA_CA_CERTS: _, ...env } = process.env;

const runNode = (args: readonly string[]): Promise<unknown> => promisify(execFile)(process.execPath, args, { env });

const timeOf = async (args: readonly string[]): Promise<Figure> => {
  const cpuBefore = childrenCpuMs();
  const times: number[] = [];
  for (let i = 0; i < repeats; i++) {
    const start = performance.now();
    await runNode(args);
    times.push(performance.now() - start);
  }
  return { value: medianOf(times), cpuMicros: (1000 * (childrenCpuMs() - cpuBefore)) / repeats };
};

const besideEmptyProcess = async (args: readonly string[]): Promise<Pair> => ({
  ours: await timeOf([binFile, ...args]),
  peer: await timeOf(['-e', '0']),
});

/** `ironkeel --version`. */
export const measureVersion = (): Promise<Pair> => besideEmptyProcess(['--version']);

/** `ironkeel client get` on three IronRSM replicas. */
export const measureClientGet = async (): Promise<Pair> => {
  const options = { name: 'report', system: 'ironrsm', application: 'kv', nodes: 3, check: 'inline' } as const;
  const cluster = await ProcessCluster.start(options);
  try {
    const client = ['client', '--config', cluster.configFile];
    await runNode([binFile, ...client, 'set', 'key', 'value']);
    return await besideEmptyProcess([...client, 'get', 'key']);
  } finally {
    await cluster.stop();
  }
};
