/** How a host keeps a leap of its clock out of its TTLs (README.md, "tick"). */
import { clockLeapMsMin } from '../../../src/spec/clock-leap.js';
import { add } from '../../../src/spec/nat.js';
import { tickPeriodMs } from '../shared/configuration.js';
import { type Effect, type HostState, versionOf } from './state.js';

/** While this holds, every action that reads or sets expiry times is disabled, until `tick` has moved them. */
export const hasLeaped = ({ seenMs }: HostState, now: number): boolean =>
  seenMs !== undefined && now - seenMs >= clockLeapMsMin;

/** `undefined` before version 2, and if `seenMs` is up to date. */
export const ticked = (s: HostState, now: number): Effect | undefined => {
  if (versionOf(s) < 2 || s.seenMs === (s.ends.size === 0 ? undefined : now)) return undefined;
  if (s.ends.size === 0) {
    const { seenMs: _dropped, ...state } = s;
    return { state, sends: [] };
  }
  if (!hasLeaped(s, now)) return { state: { ...s, seenMs: now }, sends: [] };
  const gapMs = now - (s.seenMs ?? now);
  const ends = s.ends.withMutations((draft) => {
    for (const [key, endsAtMs] of s.ends) draft.set(key, add(endsAtMs, gapMs));
  });
  return { state: { ...s, ends, seenMs: now }, sends: [] };
};

/** When a host without packets has to take a step, so that its WAL records how far its TTLs have run. */
export const nextTickMs = ({ seenMs }: HostState): number => (seenMs ?? Infinity) + tickPeriodMs;
