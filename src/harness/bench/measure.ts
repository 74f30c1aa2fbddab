/** One measurement of a cluster of processes under load: warm-up, what was counted, and the end of all. */
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import type { MeasuredLoad, MeasuredTime } from '../../system/tools/bench.js';
import { graceMsDefault } from '../processes/node-process.js';
import { type ProcessCluster, totalsOf } from '../processes/process-cluster.js';

/** A node that is stopped compares all that it holds once more: so long it may take for each MB, besides. */
const graceMsPerMb = 50;

/** The most memory that the process ever had, in MB of 10^6 bytes; 0 where the system does not tell. */
const memoryMaxMb = (pid: number | undefined): number => {
  try {
    const [, kb = 0] = /VmHWM:\s+(\d+) kB/.exec(readFileSync(`/proc/${pid}/status`, 'utf8')) ?? [];
    return Math.round((Number(kb) * 1024) / 1e6);
  } catch {
    return 0;
  }
};

/**
 * Measures for so long, and ends the load and the cluster; the fields of the result. Throws where a node ended other
 * than by its judge.
 */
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
  // A replica that stopped itself is a result, with its violation; any other end is none.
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
    /** Processor time of all nodes together, which other programs on the machine disturb less than the rate. */
    replicaCpuMicrosPerRequest: round(((after.cpuMs - before.cpuMs) * 1000) / Math.max(result.answered, 1)),
    /** Of the node that had most. */
    memoryMaxMb: Math.max(...memories),
    exits: reports.map((r) => r.exit.code),
  };
};

const round = (x: number): number => Math.round(x * 1000) / 1000;
