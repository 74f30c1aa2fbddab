/** What both sides of a timer share: its options, the names of its cells, and the length of each period. */
import type { Access, ResourceOptions } from '../../shared/resource.js';
import { type Data, textOf } from '../../values/index.js';

export interface TimerSettings {
  readonly periodMs: number;
  /** Each period is longer by a random time up to this. */
  readonly jitterMs: number;
  /** With `label`, each process has one timer, which also restarts when a label changes its `pc` or locals. */
  readonly restart: 'write' | 'label';
}

export interface TimerState {
  readonly seed: number;
  /** When each timer expires, or `expired`. A timer that was never restarted has the deadline of `sinceBoot`. */
  readonly deadlines: Readonly<Record<string, number>>;
}

export const expired = -1;

export const sinceBoot = 'boot';

/** The longest time that an option of a resource may name: one day. */
export const durationMsMax = 86_400_000;

export const timerSettings = (options: ResourceOptions): TimerSettings => ({
  periodMs: options.number('periodMs', 1_000, 1, durationMsMax),
  jitterMs: options.number('jitterMs', 0, 0, durationMsMax),
  restart: options.choice('restart', ['write', 'label']),
});

export const processKey = (self: Data): string => textOf([self]);

export const timerKey = ({ restart }: TimerSettings, { use, self, path }: Access): string => {
  if (restart === 'label') return processKey(self);
  return textOf(use.isPerProcess ? [self, ...path] : path);
};

/** The jitter is a hash of the seed and the time, so that a second restart in one step changes nothing. */
export const deadlineAfter = ({ periodMs, jitterMs }: TimerSettings, seed: number, nowMs: number): number => {
  let hash = Math.imul(seed ^ nowMs, 0x9e3779b1);
  hash = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b);
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2ae35);
  return nowMs + periodMs + (((hash ^ (hash >>> 16)) >>> 0) % (jitterMs + 1));
};
