/** The resource `ticker` (docs/pluscal.md). */
import type { ResourceKind } from '../../shared/resource.js';
import { TickerHost } from './host.js';
import { tickerModel } from './protocol.js';
import { type TickerState, tickerSettings } from './settings.js';

export const ticker: ResourceKind<TickerState> = {
  names: ['ticker'],
  options: ['periodMs', 'idle'],
  create: (setup) => {
    const settings = tickerSettings(setup);
    return { host: (io) => new TickerHost(settings, io), model: tickerModel(settings) };
  },
};
