/** A small cluster of the real host code for the model checker, which checks every step in every delivery order. */
import {
  type HostedState,
  type HostedStep,
  hostModel,
  type Reading,
} from '../../../../src/checks/explorer/host-model.js';
import { always, type SuccessorModel, sometimes } from '../../../../src/checks/explorer/index.js';
import { ownerOf } from '../../protocol/protocol.js';
import type { KvTypes } from '../../refinement/host.js';
import { ironkvDefinition } from '../../refinement/host.js';
import { modelCluster, modelHosts, moveAll, writes } from './moves.js';

type Hosts = Reading<KvTypes>;

const owners = ({ hosts }: Hosts, key: string): number =>
  [...hosts.values()].filter(({ map, index }) => ownerOf(map, key) === index).length;

/** The number of distinct outcomes in the replies to a write. It is 1 if the write executed once. */
const sumsOf = ({ sent }: Hosts, seqno: number): number => {
  const sums = sent.flatMap(({ message: m }) =>
    m.tag === 'reply' && m.seqno === seqno ? [JSON.stringify(m.outcome)] : [],
  );
  return new Set(sums).size;
};

/**
 * Two hosts, and a session of `count` writes that are each sent to both. All keys move to the second host and back.
 * Each host takes at most `stepsMax` steps. The clock is frozen, and retransmission is due in every step. `definition`
 * supplies the host code.
 */
export const ironkvHosts = (
  count: number,
  stepsMax: number,
  definition = ironkvDefinition,
): SuccessorModel<HostedState<KvTypes>, HostedStep<KvTypes>> => {
  const [first, second] = modelHosts;
  const seqnos = Array.from({ length: count }, (_, seqno) => seqno);
  return hostModel({
    name: `host code of ironkv with two hosts, ${count} writes, ${stepsMax} steps each`,
    definition,
    constants: modelCluster,
    hosts: modelHosts,
    receiveMax: 1,
    stepsMax,
    clientPackets: [moveAll(1, first, second), moveAll(2, second, first), ...seqnos.flatMap(writes)],
    properties: [
      always<Hosts>('no key is served by two hosts', (reading) => owners(reading, 'a') < 2 && owners(reading, 'b') < 2),
      always<Hosts>('all replies to a write are equal', (reading) =>
        seqnos.every((seqno) => sumsOf(reading, seqno) < 2),
      ),
      sometimes<Hosts>('a key is on its way', (reading) => owners(reading, 'a') === 0),
      sometimes<Hosts>('the second host answers what the first one executed', ({ sent }) => {
        const replies = sent.filter(({ message }) => message.tag === 'reply' && message.seqno === 0);
        return new Set(replies.map(({ source }) => source)).size === 2;
      }),
    ],
  });
};
