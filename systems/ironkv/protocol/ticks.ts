/** Keeps unmeasured time from counting toward TTLs (README.md, "tick"). */
import { clockLeapMsMin } from '../../../src/spec/clock-leap.js';
import { add } from '../../../src/spec/nat.js';
import { tickPeriodMs } from '../shared/configuration.js';
import { type Effect, type HostState, versionOf } from './state.js';

/** While this holds, every action that reads or sets expiry times is disabled, until the next `tick`. */
export const hasLeaped = ({ seenMs }: HostState, now: number): boolean =>
  seenMs !== undefined && now - seenMs >= clockLeapMsMin;

/**
 * The `tick` action. Disabled before version 2, and if `seenMs` is up to date. A group passes `measuredMs` when another
 * clock has taken over; at most that much of the time since `seenMs` then counts toward TTLs.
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

/** When a host without packets has to take a step, so that its WAL records how far its TTLs have run. */
export const nextTickMs = ({ seenMs }: HostState): number => (seenMs ?? Infinity) + tickPeriodMs;
