/** The model of a timer. A read yields TRUE once the period has passed. That read and any write restart the timer. */
import type { ResourceModel } from '../../shared/resource.js';
import { readFromEnvironment } from '../environment.js';
import {
  deadlineAfter,
  expired,
  processKey,
  sinceBoot,
  type TimerSettings,
  type TimerState,
  timerKey,
} from './settings.js';

export const hasExpired = ({ deadlines }: TimerState, key: string): boolean =>
  (deadlines[key] ?? deadlines[sinceBoot]) === expired;

export const restarted = (settings: TimerSettings, state: TimerState, key: string, nowMs: number): TimerState => {
  const deadline = deadlineAfter(settings, state.seed, nowMs);
  return state.deadlines[key] === deadline ? state : { ...state, deadlines: { ...state.deadlines, [key]: deadline } };
};

export const booted = (settings: TimerSettings, seed: number, nowMs: number): TimerState =>
  restarted(settings, { seed, deadlines: {} }, sinceBoot, nowMs);

export const nextDeadline = ({ deadlines }: TimerState): number =>
  Math.min(...Object.values(deadlines).filter((deadline) => deadline !== expired));

export const ticked = ({ seed, deadlines }: TimerState, nowMs: number): TimerState => ({
  seed,
  deadlines: Object.fromEntries(Object.entries(deadlines).map(([key, at]) => [key, at <= nowMs ? expired : at])),
});

export const timerModel = (settings: TimerSettings): ResourceModel<TimerState> => ({
  init: { seed: 0, deadlines: {} },
  boot: (_state, seed, { nowMs }) => booted(settings, seed, nowMs),
  read: (state, access, { cells, nowMs }) => {
    const key = timerKey(settings, access);
    const value = hasExpired(state, key);
    readFromEnvironment(cells, access, value);
    return { state: value ? restarted(settings, state, key, nowMs) : state, value };
  },
  write: (state, access, value, { cells, nowMs }) => {
    cells.write(access, value);
    return restarted(settings, state, timerKey(settings, access), nowMs);
  },
  ...(settings.restart === 'label' && {
    moved: (state, self, { nowMs }) => restarted(settings, state, processKey(self), nowMs),
  }),
  dueAtMs: nextDeadline,
  tick: (state, { nowMs }) => ticked(state, nowMs),
});
