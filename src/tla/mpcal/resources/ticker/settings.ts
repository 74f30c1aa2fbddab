/** What both sides of a ticker share. */
import type { Access, ResourceSetup } from '../../shared/resource.js';
import { apply, type Data, itemsOf } from '../../values/index.js';
import { durationMsMax, type TimerSettings, type TimerState } from '../timer/settings.js';

export interface TickerSettings {
  readonly timer: TimerSettings;
  /** What a read of the empty channel yields once per period. */
  readonly idle: Data;
  initialQueue(access: Access): readonly Data[];
}

export interface TickerState {
  readonly timer: TimerState;
  /** The channels that were read or written, under the keys of their timers. */
  readonly queues: Readonly<Record<string, readonly Data[]>>;
}

export const tickerSettings = (setup: ResourceSetup): TickerSettings => ({
  timer: { periodMs: setup.options.number('periodMs', 100, 1, durationMsMax), jitterMs: 0, restart: 'write' },
  idle: setup.options.formula('idle', [])?.() ?? true,
  initialQueue: ({ use, self, path }) =>
    itemsOf((use.isPerProcess ? [self, ...path] : path).reduce((f, key) => apply(f, key), setup.initial(use))),
});
