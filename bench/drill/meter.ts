/** The CPU time and peak memory of a cluster's nodes during one step. Linux only. */
import { readFileSync, writeFileSync } from 'node:fs';
import { isSystemError } from '../../src/host/disk.js';
import type { LinkedCluster } from '../links/cluster.js';
import { cpuMsOf } from '../report/usage.js';

/** Starts to measure, and returns the function that stops. A killed node loses at most its last 100 ms. */
export const startMeter = ({ nodes }: LinkedCluster): (() => { readonly cpuMs: number; readonly peakMiB: number }) => {
  const lastCpuMs = new Map<number, number>();
  let [cpuMs, peakMiB] = [0, 0];
  const sample = (isFirst = false): void => {
    for (const { pid, hasExited } of nodes.flatMap(({ programs }) => programs)) {
      if (pid === undefined || hasExited) continue;
      try {
        // Resets the kernel's high-water mark.
        if (isFirst) writeFileSync(`/proc/${pid}/clear_refs`, '5');
        const peakKiB = /VmHWM:\s*(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1] ?? 0;
        peakMiB = Math.max(peakMiB, Math.round(Number(peakKiB) / 1024));
        const now = cpuMsOf(pid);
        if (!isFirst) cpuMs += Math.max(0, now - (lastCpuMs.get(pid) ?? 0));
        lastCpuMs.set(pid, now);
      } catch (error) {
        // The process has just ended.
        if (!isSystemError(error)) throw error;
      }
    }
  };
  sample(true);
  const timer = setInterval(sample, 100).unref();
  return () => {
    clearInterval(timer);
    sample();
    return { cpuMs, peakMiB };
  };
};
