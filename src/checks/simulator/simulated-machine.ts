/** The machine under a simulated durable node: its boots, its uptime, and a date that may be wrong. */
import { type ClockAnchor, resumeClock, type StoredClock } from '../../storage/node-clock.js';
import type { Random } from './random.js';
import type { SimulatedClock } from './simulated-clock.js';

const firstBoot = '0';

/** It outlives the node's processes, and keeps the anchor that a real node stores in `clock.json`. */
export class SimulatedMachine {
  readonly #clock: SimulatedClock;
  #dateErrorMs = 0;
  #boots = 0;
  #bootedAtMs = 0;
  #random: Random | undefined;
  #stored: { readonly life: number; readonly anchor: ClockAnchor } | undefined;

  /** `clock` shows the true date. */
  constructor(clock: SimulatedClock) {
    this.#clock = clock;
  }

  /** From now on the date is ahead by `ms`, which can be negative. */
  setDateError(ms: number): void {
    this.#dateErrorMs = ms;
  }

  /** The machine boots again. `random` decides the size of the next leap. */
  reboot(random: Random): void {
    this.#boots++;
    this.#bootedAtMs = this.#clock.nowMs();
    this.#random = random;
  }

  /** The reading with which the clock of the incarnation `life` continues now. */
  resume(life: number, recovered: Omit<StoredClock, 'anchor'>): number {
    const { createdAtMs, mayLeap } = recovered;
    const boot = String(this.#boots);
    const anchor =
      this.#stored?.life === life
        ? this.#stored.anchor
        : { boot: firstBoot, zeroUptimeMs: createdAtMs, zeroDateMs: createdAtMs };
    // After a reboot, a protocol that tolerates no leap relies on the date. That is a documented limit.
    const errorMs = anchor.boot === boot || mayLeap ? this.#dateErrorMs : 0;
    const trueMs = this.#clock.nowMs();
    const machine = { boot, uptimeMs: trueMs - this.#bootedAtMs, dateMs: trueMs + errorMs };
    const resumed = resumeClock({ ...recovered, anchor }, machine, () => this.#random?.next() ?? 0);
    this.#stored = { life, anchor: resumed.anchor };
    return resumed.nowMs;
  }
}
