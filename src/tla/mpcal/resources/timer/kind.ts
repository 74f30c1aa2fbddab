/** The resource `timer` (docs/pluscal.md). */
import type { ResourceKind } from '../../shared/resource.js';
import { TimerHost } from './host.js';
import { timerModel } from './protocol.js';
import { type TimerState, timerSettings } from './settings.js';

export const timer: ResourceKind<TimerState> = {
  names: ['timer'],
  options: ['periodMs', 'jitterMs', 'restart'],
  runsMacros: true,
  create: ({ options }) => {
    const settings = timerSettings(options);
    return { host: (io) => new TimerHost(settings, io), model: timerModel(settings) };
  },
};
