/** The model of a channel. */
import type { Access, ResourceModel } from '../../shared/resource.js';
import type { Data } from '../../values/index.js';
import type { ChannelSettings, ChannelState } from './settings.js';

export const channelModel = ({ keyOf, initial, lengthMax }: ChannelSettings): ResourceModel<ChannelState> => {
  const queueIn = (s: ChannelState, access: Access): readonly Data[] => s[keyOf(access)] ?? initial(access);
  return {
    init: {},
    read: (s, access) => {
      const [value, ...rest] = queueIn(s, access);
      return value === undefined ? undefined : { state: { ...s, [keyOf(access)]: rest }, value };
    },
    write: (s, access, item) => {
      const queue = queueIn(s, access);
      return queue.length < lengthMax(access) ? { ...s, [keyOf(access)]: [...queue, item] } : undefined;
    },
  };
};
