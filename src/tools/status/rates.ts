/** Rates and latencies, from two reports of one process. */
import { durationBounds } from '../../host/durations.js';
import type { ReportedState } from '../../operations/admin/reports/report.js';
import type { Latency, NodeView } from './cluster-view.js';

type Times = ReportedState['times']['step'];

/** The fields of a `NodeView` that need an earlier report. */
export type Rates = Pick<NodeView, 'requestsPerSecond' | 'stepsCheckedPerSecond' | 'cpuShare' | 'latency'>;

const latencyOf = (before: Times, now: Times): Latency | undefined => {
  const counts = now.counts.map((count, i) => count - (before.counts[i] ?? 0));
  const count = counts.reduce((sum, inClass) => sum + inClass, 0);
  if (count <= 0) return undefined;
  const percentileMs = (share: number): number => {
    let seen = 0;
    const index = counts.findIndex((inClass) => {
      seen += inClass;
      return seen >= share * count;
    });
    return 1000 * (durationBounds[index] ?? 2 * Math.max(...durationBounds));
  };
  return { count, meanMs: (now.sumMs - before.sumMs) / count, p50Ms: percentileMs(0.5), p99Ms: percentileMs(0.99) };
};

/** Empty unless both reports come from the same process, at different times. */
export const ratesOf = (before: ReportedState | undefined, now: ReportedState): Rates => {
  if (before?.run !== now.run || now.uptimeMs <= before.uptimeMs) return {};
  const seconds = (now.uptimeMs - before.uptimeMs) / 1000;
  // A counter of the host code starts again when the understudy takes over.
  const rate = (from: number | undefined, to: number | undefined): number | undefined =>
    from === undefined || to === undefined || to < from ? undefined : (to - from) / seconds;
  const requestsPerSecond = rate(before.health?.requests, now.health?.requests);
  const stepsCheckedPerSecond = rate(before.stepsChecked, now.stepsChecked);
  const latencies = (['command', 'step', 'judge', 'sync'] as const).flatMap((name) => {
    const latency = latencyOf(before.times[name], now.times[name]);
    return latency === undefined ? [] : [[name, latency] as const];
  });
  return {
    ...(requestsPerSecond !== undefined && { requestsPerSecond }),
    ...(stepsCheckedPerSecond !== undefined && { stepsCheckedPerSecond }),
    cpuShare: (now.cpuMs - before.cpuMs) / 1000 / seconds,
    latency: Object.fromEntries(latencies),
  };
};
