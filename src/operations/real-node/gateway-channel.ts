/** Carries the heartbeats of Redis gateways on their nodes' control channel. */
import { messagesOf, S } from '../../network/codec/fields.js';
import { codecOf } from '../../network/codec/message-codec.js';
import type { GatewayChannel } from '../../redis/sentinel/election.js';
import type { HostTypes } from '../../refinement/system-types.js';
import { E } from '../../spec/prelude.js';
import type { RealNode } from './real-node.js';

const topic = 'gateway';

const codec = codecOf(
  messagesOf({
    heartbeat: {
      topic: S.text(topic.length),
      since: S.nat,
      settings: S.text(64),
      host: S.text(64),
      port: S.int(0, 65_535),
    },
  }),
);

/** A node that runs no gateway discards the heartbeats, and does not count them as invalid. */
export const gatewayChannelOf = <T extends HostTypes>({ node, transport, addServer }: RealNode<T>): GatewayChannel => {
  let onHeartbeat: Parameters<GatewayChannel['onHeartbeat']>[0] | undefined;
  addServer('gateway', {
    receive: (source, bytes) => {
      const decoded = codec.decode(bytes);
      if (E.isRight(decoded)) onHeartbeat?.(source, decoded.right);
      return E.isRight(decoded);
    },
    close: () => undefined,
  });
  return {
    me: transport.me,
    members: () => node.versionMembers,
    send: (member, heartbeat) => transport.sendAside(member, codec.encode({ tag: 'heartbeat', topic, ...heartbeat })),
    onHeartbeat: (callback) => {
      onHeartbeat = callback;
    },
  };
};
