/** The machine under a simulated durable node: its boots, its uptime, and a date that may be wrong. */
import type { MachineTime } from '../../../host/real-time.js';
import { type ClockAnchor, resumeClock, type StoredClock } from '../../../node/storage/node-clock.js';
import type { Random } from '../../../platform/random.js';
import { type Check, holds, violated } from '../../../spec/check.js';
import type { SimulatedClock } from './simulated-clock.js';

const firstBoot = '0';

/** Each start may round a node's clock up. */
const roundingMsMax = 100;

/** A machine, which persists across restarts of its node's process. */
export class SimulatedMachine {
  readonly #clock: SimulatedClock;
  #dateErrorMs = 0;
  #boots = 0;
  #bootedAtMs = 0;
  #random: Random | undefined;
  /** Recorded when the node's clock last resumed. `offsetMs` is how far it was then ahead of the machine's clock. */
  #started: { readonly life: number; readonly boots: number; readonly offsetMs: number } | undefined;
  /**
   * The clock's anchor, kept in memory for runs with a shortened startup (`ShortStart`), which write no `clock.json`.
   */
  #stored: { readonly life: number; readonly anchor: ClockAnchor } | undefined;

  /** `clock` shows the true date. */
  constructor(clock: SimulatedClock) {
    this.#clock = clock;
  }

  /** From now on the date is ahead by `ms`, which can be negative. */
  setDateError(ms: number): void {
    this.#dateErrorMs = ms;
  }

  /** Reboots the machine. `random` decides how far the node's clock jumps forward in the next `resume`. */
  reboot(random: Random): void {
    this.#boots++;
    this.#bootedAtMs = this.#clock.nowMs();
    this.#random = random;
  }

  /**
   * The machine's time as incarnation `life` reads it. After a reboot, a node whose clock may not jump forward
   * (`mayLeap`) must compute its downtime from the date. That is a documented limit, so such a node gets the correct
   * date.
   */
  read(life: number, mayLeap: boolean): MachineTime {
    return this.#reading(mayLeap || this.#offsetInThisBoot(life) !== undefined);
  }

  /** Checks the reading with which a durable clock resumed. `lastMs` is the last reading in a durable step. */
  resumed(life: number, nowMs: number, lastMs: number): Check {
    const offsetMs = nowMs - this.#clock.nowMs();
    const errorMs = offsetMs - (this.#offsetInThisBoot(life) ?? offsetMs);
    this.#started = { life, boots: this.#boots, offsetMs };
    if (nowMs < lastMs) return violated('NOT_RECOVERED', "a node's clock never goes back", { nowMs, lastMs });
    if (Math.abs(errorMs) <= roundingMsMax) return holds;
    return violated('NOT_RECOVERED', "a node's clock counts its downtime unless the machine rebooted", { errorMs });
  }

  #offsetInThisBoot(life: number): number | undefined {
    return this.#started?.life === life && this.#started.boots === this.#boots ? this.#started.offsetMs : undefined;
  }

  #reading(mayBeWrong: boolean): MachineTime {
    const trueMs = this.#clock.nowMs();
    const dateMs = trueMs + (mayBeWrong ? this.#dateErrorMs : 0);
    return { boot: String(this.#boots), uptimeMs: trueMs - this.#bootedAtMs, dateMs };
  }

  /** Returns the clock reading at which incarnation `life` resumes after a short start, which has no `clock.json`. */
  resume(life: number, recovered: Omit<StoredClock, 'anchor'>): number {
    const { createdAtMs, mayLeap } = recovered;
    const boot = String(this.#boots);
    const anchor =
      this.#stored?.life === life
        ? this.#stored.anchor
        : { boot: firstBoot, zeroUptimeMs: createdAtMs, zeroDateMs: createdAtMs };
    const machine = this.#reading(anchor.boot === boot || mayLeap);
    const resumed = resumeClock({ ...recovered, anchor }, machine, () => this.#random?.next() ?? 0);
    this.#stored = { life, anchor: resumed.anchor };
    return resumed.nowMs;
  }
}
