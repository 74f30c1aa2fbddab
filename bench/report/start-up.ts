/** How long short commands take, beside a Node.js process that does nothing. */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { binFile } from '../../src/platform/package-root.js';
import { medianOf } from '../../src/tools/bench/median.js';
import type { ProcessCluster } from '../../src/tools/processes/process-cluster.js';
import type { Figure, Pair } from './table.js';
import { childrenCpuMs } from './usage.js';

const repeats = 3;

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

/** `ironkeel client get`, after a command that fills the code cache. */
export const measureClientGet = async ({ configFile }: ProcessCluster): Promise<Pair> => {
  const client = [binFile, 'client', '--config', configFile];
  await runNode([...client, 'set', 'key', 'value']);
  return { ours: await timeOf([...client, 'get', 'key']), peer: await timeOf(['-e', '0']) };
};
