/** Real time for a running node: a monotonic clock in whole milliseconds, and Node's timers. */
import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { serveReadySockets } from '../network/direct/ready-sockets.js';
import { machineCalls } from '../network/direct/system-calls.js';
import type { LoopTime } from './main-loop.js';

/** The longest wait of a Node timer; a longer one would fire at once. */
const timerMsMax = 2 ** 31 - 1;

/**
 * Whole milliseconds since the process started. Never goes back, and has no relation to the clocks of other processes.
 */
export const monotonicNowMs = (): number => Math.floor(performance.now());

const afterArrivals = (callback: () => void): void => {
  try {
    serveReadySockets();
  } finally {
    callback();
  }
};

/** A real-time `LoopTime` whose clock read `fromMs`, in whole milliseconds, when the process started. */
const realTimeFrom = (fromMs: number): LoopTime => ({
  nowMs: () => fromMs + monotonicNowMs(),
  // `setImmediate` runs after the I/O poll, so newly arrived packets reach the inbox before the step.
  soon: (callback) => {
    setImmediate(afterArrivals, callback);
  },
  at: (timeMs, callback) => {
    // Round up, so that the truncated clock has reached `timeMs` when the timer fires.
    const waitMs = Math.min(Math.max(Math.ceil(timeMs - fromMs - performance.now()), 0), timerMsMax);
    const timer = setTimeout(callback, waitMs);
    return () => clearTimeout(timer);
  },
  giveWay: () => {
    machineCalls()?.yield();
  },
});

/** A real-time `LoopTime` whose clock counts from the start of the process. */
export const realTime: LoopTime = realTimeFrom(0);

/** A real-time `LoopTime` whose clock currently reads `nowMs`. */
export const realTimeAt = (nowMs: number): LoopTime => realTimeFrom(nowMs - monotonicNowMs());

/** One reading of a machine's clocks, in whole milliseconds. */
export interface MachineTime {
  /** Identifies the current boot; null if the operating system provides no boot ID. */
  readonly boot: string | null;
  /** Monotonic, and the same for all processes of one boot. Setting the date does not affect it. */
  readonly uptimeMs: number;
  /** Since 1970. It may be wrong. */
  readonly dateMs: number;
}

const timeOffsetsPath = '/proc/self/timens_offsets';

const readBootId = (): string | null => {
  try {
    if (process.platform === 'darwin')
      return (
        execFileSync('/usr/sbin/sysctl', ['-n', 'kern.bootsessionuuid'], { stdio: 'pipe' }).toString().trim() || null
      );
    const id = readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim();
    // A container in a time namespace shares the host's boot ID, but has another uptime.
    const offsets = existsSync(timeOffsetsPath) ? readFileSync(timeOffsetsPath, 'utf8').match(/-?\d+/g) : null;
    return id === '' ? null : [id, ...(offsets ?? [])].join(' ');
  } catch {
    return null;
  }
};

/** Reads this machine's clocks. */
export const machineTime = (): MachineTime => ({
  boot: readBootId(),
  uptimeMs: Number(process.hrtime.bigint() / 1_000_000n),
  dateMs: Date.now(),
});
