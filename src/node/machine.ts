/** The clocks of the machine under a node. The simulator supplies its own. */
import type { LoopTime } from '../host/main-loop.js';
import { type MachineTime, machineTime, monotonicNowMs, realTimeAt } from '../host/real-time.js';

/** The time sources of a node's clock. */
export interface Machine {
  /** Reads the boot ID, the uptime and the date. */
  readonly read: () => MachineTime;
  /** Monotonic milliseconds since an arbitrary moment. Unlike `read`, it is cheap enough for every step. */
  readonly monotonicMs: () => number;
  /** The clock and timers of a main loop whose clock reads `nowMs` at this moment. */
  readonly timeAt: (nowMs: number) => LoopTime;
  /** A random number in [0, 1). */
  readonly random: () => number;
}

/** The machine on which this process runs. */
export const realMachine: Machine = {
  read: machineTime,
  monotonicMs: monotonicNowMs,
  timeAt: realTimeAt,
  random: Math.random,
};
