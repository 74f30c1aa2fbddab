/** Decides where a durable node's clock resumes after a restart (docs/nodes.md), on real and simulated nodes. */
import type { MachineTime } from '../../host/real-time.js';
import { clockLeapMsMin } from '../../spec/clock-leap.js';

/** Ties a node's clock to its machine's clocks. */
export interface ClockAnchor {
  /** The boot in which `zeroUptimeMs` is valid; null if the machine does not identify its boots. */
  readonly boot: string | null;
  /** The machine's uptime at which the node's clock read 0. It can be negative. */
  readonly zeroUptimeMs: number;
  /** The date at which the node's clock read 0, in milliseconds since 1970. */
  readonly zeroDateMs: number;
}

/** The clock information in a data directory. */
export interface StoredClock {
  /** `undefined` before the first start, and in the data directory of an earlier release. */
  readonly anchor: ClockAnchor | undefined;
  /** The last reading in the WAL, or 0. */
  readonly lastMs: number;
  /** The date at which the data directory was created. */
  readonly createdAtMs: number;
  /** Whether the recovered protocol state tolerates a leap: a jump of weeks after a reboot (see `clockLeapMsMin`). */
  readonly mayLeap: boolean;
}

/**
 * How far the WAL's last reading may be ahead of a valid anchor. Each start advances the clock by at least 1 ms, so
 * quick restarts can put it slightly ahead.
 */
const roundingMsMax = 100;

/**
 * The clock no longer leaps beyond this reading, because journals store readings in 48 bits. It takes some 40,000
 * reboots to get there. After a further reboot, the clock continues from its last reading.
 */
const leapingMsMax = 2 ** 48 - 2 ** 44;

/**
 * The size of a leap. It is random, because equal leaps could leave the clocks of two rebooted replicas seconds apart,
 * and that difference would be mistaken for elapsed time.
 */
const leapMs = (lastMs: number, random: () => number): number =>
  lastMs < leapingMsMax ? clockLeapMsMin + Math.floor(random() * 2 ** 33) : 0;

/**
 * The node's clock according to the machine's uptime; `undefined` unless the anchor is known to be from this boot. A
 * new node's clock reads 0.
 */
const measuredMs = ({ anchor, lastMs }: StoredClock, machine: MachineTime): number | undefined => {
  if (anchor === undefined) return lastMs === 0 ? 0 : undefined;
  if (anchor.boot === null || anchor.boot !== machine.boot) return undefined;
  return machine.uptimeMs - anchor.zeroUptimeMs;
};

const zeroDateOf = ({ anchor, lastMs, createdAtMs }: StoredClock, machine: MachineTime): number =>
  anchor?.zeroDateMs ?? (lastMs === 0 ? machine.dateMs : createdAtMs);

/** The clock of a node that starts now, and the anchor to store before its first step. `random` is in [0, 1). */
export const resumeClock = (
  stored: StoredClock,
  machine: MachineTime,
  random: () => number,
): { readonly nowMs: number; readonly anchor: ClockAnchor } => {
  const { lastMs, mayLeap } = stored;
  const zeroDateMs = zeroDateOf(stored, machine);
  let nowMs = measuredMs(stored, machine);
  // An anchor that is behind the WAL is stale: an earlier release ran in between, and moved the clock by the date.
  if (nowMs === undefined || nowMs < lastMs - roundingMsMax)
    nowMs = mayLeap ? lastMs + leapMs(lastMs, random) : Math.max(lastMs, machine.dateMs - zeroDateMs);
  const anchor = { boot: machine.boot, zeroUptimeMs: machine.uptimeMs - nowMs, zeroDateMs };
  return { nowMs: Math.max(lastMs + 1, nowMs), anchor };
};

/** The time since the last reading in the WAL that counts toward TTLs. The node may be running or stopped. */
export const elapsedSinceLastStep = (stored: StoredClock, machine: MachineTime): number => {
  const { lastMs, mayLeap } = stored;
  const nowMs = measuredMs(stored, machine) ?? (mayLeap ? lastMs : machine.dateMs - zeroDateOf(stored, machine));
  // The node restarted with a leap, but has not logged a step since. The leap is not elapsed time.
  if (mayLeap && nowMs - lastMs >= clockLeapMsMin) return 0;
  return Math.max(0, nowMs - lastMs);
};
