/** The timers that belong to no other role, in milliseconds of the replica's clock. */
import type { Parameters } from '../shared/configuration.js';

/** The native state of the timers. */
export interface Timers {
  nextHeartbeatMs: number;
  nextProgressCheckMs: number;
  /** The interval between progress checks. It grows while retransmissions bring no progress. */
  retransmitMs: number;
  /** `opsComplete` at the last progress check. */
  opsAtLastCheck: number;
}

/** The initial timers, which are all due immediately. */
export const newTimers = ({ retransmitPeriodMs }: Parameters): Timers => ({
  nextHeartbeatMs: 0,
  nextProgressCheckMs: 0,
  retransmitMs: retransmitPeriodMs,
  opsAtLastCheck: 0,
});
