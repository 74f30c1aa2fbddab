/** FIFO channels within a node. */
import type { ResourceKind } from '../../shared/resource.js';
import { ChannelHost } from './host.js';
import { channelModel } from './protocol.js';
import { type ChannelState, settingsOf } from './settings.js';

export const channel: ResourceKind<ChannelState> = {
  names: ['channel'],
  options: [],
  isLocal: true,
  create: (setup) => {
    const settings = settingsOf(setup);
    return { host: () => new ChannelHost(settings), model: channelModel(settings) };
  },
};
