/** Ties the host code of `reliable` to its protocol. */

import type { ActionTypes } from '../../../refinement/definition.js';
import type { EndPoint } from '../../../spec/endpoint.js';
import type { HostLayer } from '../../compose/layer.js';
import { ReliableHost } from './host.js';
import type { Streamed, StreamSettings } from './messages.js';
import type { StreamedState } from './protocol.js';

export const reliableHost = <T extends ActionTypes>(
  nodesOf: (constants: T['constants']) => readonly EndPoint[],
  settings: StreamSettings,
): HostLayer<
  T,
  StreamedState<T['state'], T['message']>,
  Streamed<T['message']>,
  ReliableHost<T['message'], T['host']>
> => ({
  around: (inner, constants, me) =>
    new ReliableHost(
      inner,
      nodesOf(constants).filter((node) => node !== me),
      settings,
    ),
  restore: ({ links }, { streams, received, confirmed }) => {
    for (const [peer, stream] of streams)
      links.set(peer, {
        ...stream,
        unacknowledged: [...stream.unacknowledged],
        received: received.get(peer) ?? 0,
        confirmed: confirmed.get(peer) ?? 0,
      });
  },
  components: [
    {
      kind: 'table',
      name: 'streams',
      hostAt: ({ links }, peer) => {
        const link = links.get(peer as EndPoint);
        if (link === undefined) return undefined;
        return { acknowledged: link.acknowledged, unacknowledged: link.unacknowledged, resendAtMs: link.resendAtMs };
      },
      hostKeys: ({ links }) => links.keys(),
      hostSize: ({ links }) => links.size,
      protocol: ({ streams }) => streams,
    },
    {
      kind: 'table',
      name: 'received counts',
      hostAt: ({ links }, peer) => links.get(peer as EndPoint)?.received,
      hostKeys: ({ links }) => links.keys(),
      hostSize: ({ links }) => links.size,
      protocol: ({ received }) => received,
    },
    {
      kind: 'table',
      name: 'confirmed counts',
      hostAt: ({ links }, peer) => links.get(peer as EndPoint)?.confirmed,
      hostKeys: ({ links }) => links.keys(),
      hostSize: ({ links }) => links.size,
      protocol: ({ confirmed }) => confirmed,
    },
  ],
});
