/**
 * Keeps clock leaps from expiring keys (README.md, "tick"). A rebooted node cannot measure its downtime, so its clock
 * leaps ahead by at least `clockLeapMsMin`. That time must not count toward TTLs.
 */
import { clockLeapMsMin } from '../../../src/spec/clock-leap.js';
import { add } from '../../../src/spec/nat.js';
import { tickPeriodMs } from '../shared/configuration.js';
import { type Effect, type HostState, versionOf } from './state.js';

/**
 * Whether the clock has leaped since the last `tick`. Until the next `tick` compensates for the leap, every action that
 * reads or sets expiry times is disabled, because it would treat live keys as expired.
 */
export const hasLeaped = ({ seenMs }: HostState, now: number): boolean =>
  seenMs !== undefined && now - seenMs >= clockLeapMsMin;

/**
 * The `tick` action: records the clock reading in `seenMs`, and keeps a leap from counting toward TTLs. Disabled before
 * version 2, and if `seenMs` is up to date. A replicated group passes `measuredMs` when its time may have jumped, as
 * after a leader change. At most that much of the time since `seenMs` then counts toward TTLs.
 */
export const ticked = (s: HostState, now: number, measuredMs?: number): Effect | undefined => {
  if (versionOf(s) < 2 || s.seenMs === (s.ends.size === 0 ? undefined : now)) return undefined;
  if (s.ends.size === 0) {
    const { seenMs: _dropped, ...state } = s;
    return { state, sends: [] };
  }
  const gapMs = now - (s.seenMs ?? now);
  const pauseMs = gapMs - (measuredMs ?? (hasLeaped(s, now) ? 0 : gapMs));
  if (pauseMs <= 0) return { state: { ...s, seenMs: now }, sends: [] };
  if (versionOf(s) >= 3) return { state: { ...s, pausedMs: add(s.pausedMs ?? 0, pauseMs), seenMs: now }, sends: [] };
  // Not simulated: rare; the clock must leap while version 2 is active.
  const ends = s.ends.withMutations((draft) => {
    for (const [key, endsAtMs] of s.ends) draft.set(key, add(endsAtMs, gapMs));
  });
  // Not simulated: rare; the clock must leap while version 2 is active.
  return { state: { ...s, ends, seenMs: now }, sends: [] };
};

/** When an idle host must take its next step, so that its WAL records how much of each TTL has elapsed. */
export const nextTickMs = ({ seenMs }: HostState): number => (seenMs ?? Infinity) + tickPeriodMs;
