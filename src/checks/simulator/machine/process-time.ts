/** The timers of one simulated process. They wait while it is paused, and end with it. */
import type { LoopTime } from '../../../host/main-loop.js';
import type { Timers } from '../../../node/environment.js';
import type { Random } from '../../../platform/random.js';
import type { HostGate } from './host-gate.js';
import type { SimulatedClock } from './simulated-clock.js';
import type { VirtualTime } from './virtual-time.js';

/** The longest delay of a scheduled step. Packets pile up meanwhile, so that steps of all sizes occur. */
const schedulingMsMax = 3;

/** The clock and timers of one simulated process. */
export class ProcessTime {
  /** Which part of the node is running. The watchdog blames it if a step hangs. */
  busy: 'host' | 'judge' | undefined;
  readonly #time: VirtualTime;
  readonly #clock: SimulatedClock;
  readonly #gate: HostGate;
  readonly #random: Random;

  constructor(time: VirtualTime, clock: SimulatedClock, gate: HostGate, random: Random) {
    this.#time = time;
    this.#clock = clock;
    this.#gate = gate;
    this.#random = random;
  }

  /** Calls back after `delayMs` of simulated time. */
  readonly after = (delayMs: number, callback: () => void): void => {
    this.#time.after(delayMs, () => this.#gate.pass(callback));
  };

  /** Runs `work` as code of `who`. */
  busyWith<A>(who: 'host' | 'judge', work: () => A): A {
    const before = this.busy;
    this.busy = who;
    const result = work();
    this.busy = before;
    return result;
  }

  /** The time of a main loop whose clock reads `nowMs` now, and then follows the machine's clock. */
  loopAt(nowMs: number): LoopTime {
    const clock = this.#clock;
    const fromMs = nowMs - clock.nowMs();
    const asHost = (callback: () => void) => (): void => this.busyWith('host', callback);
    return {
      nowMs: () => fromMs + clock.nowMs(),
      soon: (callback) => this.after(this.#random.between(0, schedulingMsMax), asHost(callback)),
      at: (timeMs, callback) => clock.at(timeMs - fromMs, () => this.#gate.pass(asHost(callback))),
    };
  }
}

/**
 * Timers for periodic work. Callers only schedule relative to `nowMs()`, so it can always return 0, which makes the
 * argument of `at` a delay.
 */
export const timersOf = ({ after }: Pick<ProcessTime, 'after'>): Timers => ({
  nowMs: () => 0,
  at: (delayMs, callback) => {
    let isCancelled = false;
    after(delayMs, () => isCancelled || callback());
    return () => {
      isCancelled = true;
    };
  },
});
