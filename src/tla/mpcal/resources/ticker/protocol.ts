/** The model of a ticker: a channel that yields its idle value when it has not been read for a period. */
import type { Access, ResourceModel } from '../../shared/resource.js';
import type { Data } from '../../values/index.js';
import { booted, hasExpired, nextDeadline, restarted, ticked } from '../timer/protocol.js';
import { timerKey } from '../timer/settings.js';
import type { TickerSettings, TickerState } from './settings.js';

export const tickerModel = (settings: TickerSettings): ResourceModel<TickerState> => {
  const keyOf = (access: Access): string => timerKey(settings.timer, access);
  const queueOf = (state: TickerState, access: Access): readonly Data[] =>
    state.queues[keyOf(access)] ?? settings.initialQueue(access);
  return {
    init: { timer: { seed: 0, deadlines: {} }, queues: {} },
    boot: (state, seed, { nowMs }) => ({ ...state, timer: booted(settings.timer, seed, nowMs) }),
    read: (state, access, { nowMs }) => {
      const key = keyOf(access);
      const [first, ...rest] = queueOf(state, access);
      if (first === undefined && !hasExpired(state.timer, key)) return undefined;
      const timer = restarted(settings.timer, state.timer, key, nowMs);
      if (first === undefined) return { state: { ...state, timer }, value: settings.idle };
      return { state: { timer, queues: { ...state.queues, [key]: rest } }, value: first };
    },
    write: (state, access, value) => ({
      ...state,
      queues: { ...state.queues, [keyOf(access)]: [...queueOf(state, access), value] },
    }),
    dueAtMs: ({ timer }) => nextDeadline(timer),
    tick: (state, { nowMs }) => ({ ...state, timer: ticked(state.timer, nowMs) }),
  };
};
