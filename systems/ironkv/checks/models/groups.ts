/** Two replicated hosts as a model: all keys move from the first to the second, while a client writes and reads. */
import { protocolModel } from '../../../../src/checks/explorer/protocol-model.js';
import type { Packet } from '../../../../src/spec/packet.js';
import type { GroupModelParts } from '../../../raft/public/transformer.js';
import { ironkvProtocol, ownerOf } from '../../protocol/protocol.js';
import { ironkvCluster } from '../../refinement/cluster.js';
import type { KvTypes } from '../../refinement/types.js';
import { type KvMessage, kvCodec, type Message } from '../../shared/messages.js';
import { enabledSteps, historyOf, modelCluster, modelHosts, moveAll, writes } from './moves.js';

/** A read of the key that the first write changes, at either host. */
const reads = writes(0).map(({ source, target, message }): Packet<KvMessage> => {
  const request = message as Message<'request'>;
  const command = { tag: 'get', key: request.command.key } as const;
  return { source, target, message: { ...request, session: { number: 1, nonce: 0 }, command } };
});

/** One move, a session of `count` writes, one read, and up to `failoversMax` failovers. */
export const oneMove = (count: number, failoversMax: number): GroupModelParts<KvTypes> => {
  const clientPackets = [
    moveAll(1, modelHosts[0], modelHosts[1]),
    ...Array.from({ length: count }, (_, seqno) => writes(seqno)).flat(),
    ...reads,
  ];
  return {
    name: `two groups, one move, one read; writes: ${count}, failovers: ${failoversMax}`,
    inner: protocolModel({
      name: 'ironkv',
      protocol: ironkvProtocol,
      constants: modelCluster,
      hosts: modelHosts,
      enabledSteps,
      encode: kvCodec.encode,
      clientPackets,
      cluster: { ...ironkvCluster(modelCluster), history: () => historyOf(clientPackets) },
      copyHistory: (history) => ({ ...history }),
    }),
    constants: modelCluster,
    actions: ['delegate', 'settle', 'resend'],
    failoversMax,
    goal: {
      name: 'the move is complete',
      holds: (hosts) => hosts.every(({ map, moves }) => moves.length === 0 && ownerOf(map, 'a') === 1),
    },
  };
};
