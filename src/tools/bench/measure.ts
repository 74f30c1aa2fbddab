/** One benchmark run on a cluster of processes: warm-up, measurement and shutdown. */
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import type { MeasuredLoad, MeasuredTime } from '../../define/tools/bench.js';
import { graceMsDefault } from '../processes/node-process.js';
import { type ProcessCluster, totalsOf } from '../processes/process-cluster.js';

/** Extra shutdown time per MB, because a stopping node compares its whole state once more. */
const graceMsPerMb = 50;

/** The process's peak resident memory, in MB of 10^6 bytes; 0 if the system does not report it. */
const memoryMaxMb = (pid: number | undefined): number => {
  try {
    const [, kb = 0] = /VmHWM:\s+(\d+) kB/.exec(readFileSync(`/proc/${pid}/status`, 'utf8')) ?? [];
    return Math.round((Number(kb) * 1024) / 1e6);
  } catch {
    return 0;
  }
};

/** Measures the load, and then stops it and the cluster. Throws if a node failed other than by a violation. */
export const measured = async (
  cluster: ProcessCluster,
  load: MeasuredLoad,
  { seconds, warmUpSeconds }: MeasuredTime,
) => {
  await sleep(warmUpSeconds * 1000);
  const before = await cluster.totals();
  load.measure();
  await sleep(seconds * 1000);
  const result = load.result();
  const after = await cluster.totals();
  const memories = cluster.nodes.map(({ pid }) => memoryMaxMb(pid));
  await load.close();
  const running = cluster.nodes.filter(({ gone }) => !gone).map(({ id }) => id);
  const graceMs = graceMsDefault + graceMsPerMb * Math.max(...memories);
  const reports = await cluster.stop(graceMs);
  // Exit code 1 is a violation, which the result reports. Any other failure invalidates the run.
  const lost = reports.find((r) => r.exit.code !== 0 && r.exit.code !== 1);
  if (lost !== undefined) {
    const isLate = running.includes(lost.id) && lost.exit.signal === 'SIGKILL';
    const what = isLate ? `did not stop cleanly within ${graceMs} ms` : 'exited unexpectedly';
    throw new Error(`the node ${lost.id} ${what}:\n${lost.lastWords}`);
  }
  return {
    requestsPerSecond: Math.round(result.answered / result.seconds),
    p50Ms: round(result.p50Ms),
    p99Ms: round(result.p99Ms),
    p999Ms: round(result.p999Ms),
    errors: result.errors,
    failures: result.failures,
    requests: result.answered,
    seconds: round(result.seconds),
    steps: after.steps - before.steps,
    stepsChecked: after.stepsChecked - before.stepsChecked,
    violations: totalsOf(reports.map((r) => r.stats)).violations,
    /** The CPU time of all nodes. Other programs on the machine affect it less than they affect throughput. */
    replicaCpuMicrosPerRequest: round(((after.cpuMs - before.cpuMs) * 1000) / Math.max(result.answered, 1)),
    /** The highest peak of any node. */
    memoryMaxMb: Math.max(...memories),
    exits: reports.map((r) => r.exit.code),
  };
};

const round = (x: number): number => Math.round(x * 1000) / 1000;
