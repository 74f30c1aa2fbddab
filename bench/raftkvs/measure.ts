/** One YCSB run on a fresh, judged raftkvs cluster. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseDocument } from 'yaml';
import { benchedSystem, runBenchmark } from '../../src/cli/commands/bench/run-bench.js';
import type { MeasuredTime, Workload } from '../../src/define/tools/bench.js';
import { packageRoot } from '../../src/platform/package-root.js';

/** A load, and the cluster that it runs on. */
export interface Run extends MeasuredTime {
  readonly workload: Workload;
  readonly nodes: number;
  readonly clients: number;
  /** The most sockets or connections that the clients share. */
  readonly connections: number;
  readonly records: number;
  readonly valueBytes: number;
  readonly durable: boolean;
  /** Replaces the deployment's `LogMax`. */
  readonly logMax?: number;
}

export interface Measurement {
  readonly requestsPerSecond: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  readonly errors: number;
  /** The CPU time of all nodes per request. */
  readonly cpuMicros?: number;
}

const example = join(packageRoot, 'examples/mpcal/raftkvs');

/** Calls `use` with the path of the example's deployment, in which `logMax` replaces `LogMax` if it is given. */
export const withDeployment = async <A>(logMax: number | undefined, use: (path: string) => Promise<A>): Promise<A> => {
  if (logMax === undefined) return use(join(example, 'cluster.yaml'));
  const config = parseDocument(readFileSync(join(example, 'cluster.yaml'), 'utf8'));
  config.set('system', join(example, 'raftkvs.tla'));
  config.setIn(['deployment', 'constants', 'LogMax'], logMax);
  const directory = mkdtempSync(join(tmpdir(), 'ironkeel-raftkvs-'));
  try {
    writeFileSync(join(directory, 'cluster.yaml'), String(config));
    return await use(join(directory, 'cluster.yaml'));
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
};

/** Throws if a node reports a violation, or if no request is answered. */
export const measure = (run: Run): Promise<Measurement> =>
  withDeployment(run.logMax, async (path) => {
    const sockets = Math.min(run.clients, run.connections);
    const result = await runBenchmark(await benchedSystem(path), {
      ...run,
      // A store client gives each concurrent request a session of its own, on one socket.
      clients: sockets,
      bundle: run.clients / sockets,
      rate: undefined,
      timeoutMs: undefined,
      op: 'set',
      check: 'inline',
      run: 'host',
    });
    if (result.violations > 0) throw new Error('a node reported a violation; its trace is in the working directory');
    if (result.requests === 0) throw new Error('the cluster answered no request in the measured time');
    const { requestsPerSecond, p50Ms, p99Ms, errors, replicaCpuMicrosPerRequest } = result;
    return { requestsPerSecond, p50Ms, p99Ms, errors, cpuMicros: replicaCpuMicrosPerRequest };
  });
