/** Applies the result of a call to a service's state and timers, under its memory quota. */
import { growthOf } from '../../protocol/values/footprint.js';
import type { Executed } from '../../services/definition.js';
import { refusal } from '../../services/language.js';
import { changedTimers, type Timers } from './timers.js';

interface Charged {
  readonly state: unknown;
  readonly timers: Timers;
  /** The footprint of `state` and `timers`. */
  readonly usedBytes: number;
  readonly limitBytes: number | null;
}

/** The share of the quota by which timers, and requests that add no entry, may exceed it. */
export const reserveShare = 1 / 8;

export const outOfMemory = refusal(
  'OOM: the request would exceed the memory quota, so nothing was changed; remove data or raise the quota',
);

/**
 * Applies the effects of a call to `app`. Returns `undefined` if the memory quota refuses them. A call that adds no
 * entry to the service's state may exceed the quota by `reserveShare`. Otherwise a full job queue, for example, could
 * not mark a job as leased, and would never drain.
 */
export const withEffects = <A extends Charged>(
  app: A,
  { state, timerChanges = [] }: Omit<Executed, 'reply'>,
  nowMs: number,
  usesReserve = false,
): A | undefined => {
  const timers = changedTimers(app.timers, timerChanges, nowMs);
  if (state === app.state && timers === app.timers) return app;
  const { bytes, entries } = growthOf(app.state, state);
  const usedBytes = app.usedBytes + bytes + growthOf(app.timers, timers).bytes;
  const limitBytes = (app.limitBytes ?? Infinity) * (usesReserve || entries <= 0 ? 1 + reserveShare : 1);
  return usedBytes > Math.max(limitBytes, app.usedBytes) ? undefined : { ...app, state, timers, usedBytes };
};

/** Replaces the timers, whatever the quota. */
export const withTimers = <A extends Charged>(app: A, timers: Timers): A =>
  timers === app.timers ? app : { ...app, timers, usedBytes: app.usedBytes + growthOf(app.timers, timers).bytes };
