/** Measures a slow call of users' code while it runs. */
import { collectGarbage, oldSpaceBytes, usedHeapBytes } from '../../platform/heap.js';
import { pollMs } from '../../platform/watchdog/settings.js';

/** Bound now, because a stored build runs with other functions on `process`. */
const cpuUsage = process.threadCpuUsage.bind(process);

/** The CPU time that this thread has used. */
export const cpuMs = (): number => {
  const { user, system } = cpuUsage();
  return (user + system) / 1000;
};

/** The readings of a process. Tests replace them. */
export interface Gauges {
  readonly cpuMs: () => number;
  readonly heapBytes: () => number;
  readonly heapBytesMax: number;
  readonly collectGarbage: () => void;
}

export const processGauges = (): Gauges => ({
  cpuMs,
  heapBytes: usedHeapBytes,
  heapBytesMax: oldSpaceBytes(),
  collectGarbage,
});

/** The share of the free heap that a call may fill. V8 needs the rest to grow an array by half. */
const freeHeapShare = 0.6;

/** A `Map` that doubles its table needs three times its size, so V8 may abort at any time after this share. */
const riskyShare = 0.25;

/** A call that adds less than this share of the whole heap is not to blame for a full one. */
const harmlessShare = 1 / 16;

/** Ends a call that waits without using the CPU. It leaves room for a machine that is heavily overloaded. */
export const elapsedMsMax = (cpuMsMax: number): number => 5 * cpuMsMax + 10_000;

export class CallMeter {
  readonly #gauges: Gauges;
  #cpuEndMs: number;
  /** Counted in looks, so that a pause of the whole process does not count. */
  #looksLeft: number;
  #lowestBytes = Infinity;
  #liveBytes = 0;
  #isRisky = false;

  constructor(gauges: Gauges, cpuMsMax: number) {
    this.#gauges = gauges;
    this.#cpuEndMs = gauges.cpuMs() + cpuMsMax;
    this.#looksLeft = elapsedMsMax(cpuMsMax) / pollMs;
  }

  /** Whether the call has filled so much of the heap that it would be the cause of a crash. */
  get isRisky(): boolean {
    return this.#isRisky;
  }

  /** The limit that the call has exceeded since this meter was created, if any. */
  exceeded(): 'time' | 'memory' | undefined {
    if (this.#gauges.cpuMs() > this.#cpuEndMs || --this.#looksLeft < 0) return 'time';
    return this.#fillsHeap() ? 'memory' : undefined;
  }

  #fillsHeap(): boolean {
    const { heapBytes, heapBytesMax, collectGarbage, cpuMs } = this.#gauges;
    const harmlessBytes = heapBytesMax * harmlessShare;
    const isOver = (bytes: number, share = freeHeapShare): boolean => {
      this.#lowestBytes = Math.min(this.#lowestBytes, bytes);
      return bytes - this.#lowestBytes > Math.max(harmlessBytes, (heapBytesMax - this.#lowestBytes) * share);
    };
    const usedBytes = heapBytes();
    this.#isRisky ||= isOver(usedBytes, riskyShare);
    if (!isOver(usedBytes) || usedBytes < this.#liveBytes + harmlessBytes) return false;
    // Garbage is no reason to fail a call, and neither is the time that this collection takes.
    const beforeMs = cpuMs();
    collectGarbage();
    this.#cpuEndMs += cpuMs() - beforeMs;
    this.#liveBytes = heapBytes();
    return isOver(this.#liveBytes);
  }
}
