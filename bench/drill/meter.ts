/** The CPU time, peak memory and stalls of a cluster's nodes during one step. Linux only. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { isSystemError } from '../../src/host/disk.js';
import { packageRoot } from '../../src/platform/package-root.js';
import type { LinkedCluster } from '../links/cluster.js';
import type { Program } from '../links/program.js';
import { cpuMsOf } from '../report/usage.js';

/** The figures of one step. */
export interface Usage {
  /** Of all nodes together. */
  readonly cpuMs: number;
  readonly peakMiB: number;
  /** The longest turn of the event loop, in CPU time, on a node that ran throughout. It is 0 below 30 ms. */
  readonly stallMs: number;
}

/** A command that runs a node with the probe, and with the heap that Node chooses in a container of `limitMiB`. */
export const probed = (limitMiB: number, nodeOptions: string): readonly string[] => {
  const heap = Number.isFinite(limitMiB) ? `--max-old-space-size=${Math.floor(limitMiB / 2)}` : '';
  const probe = JSON.stringify(join(packageRoot, 'bench/drill/probe.cjs'));
  const options = `NODE_OPTIONS=--require ${probe} ${heap} ${nodeOptions}`;
  return ['env', options, `DRILL_LIMIT_MIB=${limitMiB}`, 'IRONKEEL_BUNDLE=on'];
};

const stallsIn = (log: string): readonly number[] =>
  [...log.matchAll(/"event":"stall","ms":(\d+)/g)].map(([, ms]) => Number(ms));

/** Starts to measure, and returns the function that stops. A killed node loses at most its last 100 ms. */
export const startMeter = ({ nodes }: LinkedCluster): (() => Usage) => {
  const running = (): readonly Program[] =>
    nodes.flatMap(({ programs }) => programs).filter(({ hasExited }) => !hasExited);
  const logLengths = new Map(running().map((program) => [program, program.stderr.length]));
  const lastCpuMs = new Map<number, number>();
  let [cpuMs, peakMiB] = [0, 0];
  const sample = (isFirst = false): void => {
    for (const { pid } of running()) {
      if (pid === undefined) continue;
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
    const stalls = running().flatMap((program) => stallsIn(program.stderr.slice(logLengths.get(program) ?? Infinity)));
    return { cpuMs, peakMiB, stallMs: Math.max(0, ...stalls) };
  };
};
