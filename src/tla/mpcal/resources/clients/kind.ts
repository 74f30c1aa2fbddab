/** Clients' requests and the replies to them. */
import type { ResourceKind } from '../../shared/resource.js';
import { ClientsHost } from './host.js';
import { clientsModel } from './protocol.js';
import { type ClientsState, settingsOf } from './settings.js';

export const clients: ResourceKind<ClientsState> = {
  names: ['input', 'output'],
  options: [],
  isPerNode: true,
  runsMacros: true,
  create: (setup) => {
    const settings = settingsOf(setup);
    return { host: (io) => new ClientsHost(settings, io), model: clientsModel(settings) };
  },
};
