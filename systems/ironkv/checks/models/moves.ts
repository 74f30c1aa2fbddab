/**
 * A model of moves, with two hosts and two keys. The keys move to the second host and back, one per piece. Meanwhile a
 * session's writes arrive at either host, in any order and any number of times.
 *
 * To reduce the state space, the clock always reads 0 and `resend` is omitted. That action only sends packets that stay
 * in the network anyway, and only changes its own timers, so it affects no keys, sessions or replies. No session
 * expires or is opened, so there are no announcements. No read is ordered, because each retry would get a new stamp.
 */

import { type ActionModel, leadsTo, sometimes } from '../../../../src/checks/explorer/index.js';
import { type ExploredCluster, type HostStep, protocolModel } from '../../../../src/checks/explorer/protocol-model.js';
import { type EndPoint, endPoint } from '../../../../src/spec/endpoint.js';
import type { Packet } from '../../../../src/spec/packet.js';
import { type HostState, ironkvProtocol, type KvStep, ownerOf } from '../../protocol/protocol.js';
import { emptyHistory, type KvHistory, remember } from '../../refinement/history/history.js';
import { ironkvCluster } from '../../refinement/host.js';
import { bytesOfKey, type Command } from '../../shared/commands.js';
import { type Configuration, defaultParameters } from '../../shared/configuration.js';
import { delegateOf } from '../../shared/delegate.js';
import { type KvMessage, kvCodec } from '../../shared/messages.js';

export type KvState = ExploredCluster<HostState, KvMessage, KvHistory>;

/** The hosts of the models. */
export const modelHosts = [1, 2].map((i) => endPoint(`10.0.0.${i}:7000`)) as [EndPoint, EndPoint];
const administrator = endPoint('10.0.1.1:9000');
const client = endPoint('10.0.2.1:9000');

/** The senders of the invalid admin commands, one per command so that none supersedes another. */
const others = [3, 4, 5].map((i) => endPoint(`10.0.1.${i}:9000`)) as [EndPoint, EndPoint, EndPoint];

/** The models' cluster: one key per piece, one unacked body at a time, and no retransmission delay. */
export const modelCluster: Configuration = {
  hosts: modelHosts,
  administrators: [administrator, ...others],
  parameters: {
    ...defaultParameters,
    sessionWindowMax: 2,
    delegateKeysMax: 1,
    delegateRestMs: 0,
    deliveriesMax: 1,
    resendMs: 0,
    resendMsMax: 0,
    receiveMax: 1,
  },
};

/** An admin command to move every key. */
export const moveAll = (seqno: number, from: EndPoint, recipient: EndPoint): Packet<KvMessage> => ({
  source: administrator,
  target: from,
  message: { tag: 'shard', seqno, lo: bytesOfKey(''), hi: null, recipient },
});

const orderOf = (source: EndPoint, from: EndPoint, recipient: EndPoint): Packet<KvMessage> => ({
  ...moveAll(1, from, recipient),
  source,
});

/** Invalid commands: from an unauthorized sender, to the owner itself, to a non-host, and for an unowned range. */
const refusable: readonly Packet<KvMessage>[] = [
  orderOf(client, modelHosts[0], modelHosts[1]),
  orderOf(others[0], modelHosts[0], modelHosts[0]),
  orderOf(others[1], modelHosts[0], client),
  orderOf(others[2], modelHosts[1], modelHosts[0]),
];

/** A forged delegate from a non-host. It covers all keys, and has a value that no client wrote. */
const forged: Packet<KvMessage> = {
  source: client,
  target: modelHosts[1],
  message: {
    tag: 'deliver',
    seqno: 1,
    body: delegateOf({
      ...{ lo: bytesOfKey(''), hi: null, horizons: [0, 0], sessions: [] },
      pairs: [{ key: bytesOfKey('a'), value: bytesOfKey('7') }],
    }),
  },
};

/**
 * The write with this seqno, sent to both hosts. Its floor settles all but its immediate predecessor. Writes are
 * increments, so that a double execution shows; the third is a delete.
 */
export const writes = (seqno: number): readonly Packet<KvMessage>[] => {
  const key = bytesOfKey(seqno % 2 === 0 ? 'a' : 'b');
  const command: Command = seqno === 2 ? { tag: 'delete', key } : { tag: 'increment', key, by: 1 };
  const floor = Math.max(0, seqno - 1);
  const session = { number: 0, nonce: 0 };
  const message = { tag: 'request', session, seqno, floor, until: 1, ordered: false, command } as const;
  return modelHosts.map((target) => ({ source: client, target, message }));
};

/** The steps that consume a packet. Each kind has exactly one action. */
export const taking = (s: HostState, packet: Packet<KvMessage>, nowMs = 0): readonly KvStep[] =>
  ironkvProtocol
    .namesFor(packet)
    .slice(0, 1)
    .flatMap((name) => ironkvProtocol.stepsFor(name, s, packet, nowMs));

/** A host's candidate steps. */
export const enabledSteps = (
  s: HostState,
  { inbox }: { readonly inbox: readonly Packet<KvMessage>[] },
): readonly KvStep[] => [
  ...inbox.flatMap((packet) => taking(s, packet)),
  ...s.moves.map((_, witness): KvStep => ({ tag: 'delegate', witness, timeMs: 0 })),
  ...[...s.peers.keys()].map((witness): KvStep => ({ tag: 'settle', witness, timeMs: 0 })),
];

const statesIn = ({ hosts: states }: KvState): readonly HostState[] => [...states.values()];

const isMoving = (state: KvState): boolean => statesIn(state).some(({ moves }) => moves.length > 0);

const isBack = (state: KvState): boolean =>
  !isMoving(state) && statesIn(state).every(({ map, shards }) => shards.has(administrator) && ownerOf(map, 'a') === 0);

/** The initial history of a cluster whose network already contains these packets. */
export const historyOf = (sends: readonly Packet<KvMessage>[]): KvHistory => {
  const history = emptyHistory(modelCluster);
  remember(history, { host: undefined, before: undefined, after: undefined, consumed: undefined, sends });
  return history;
};

/** The model with a session of `count` writes, and the first `refused` invalid admin commands. */
export const ironkvExploration = (count: number, refused = 0): ActionModel<KvState, HostStep<KvStep>> => {
  const clientPackets = [
    moveAll(1, modelHosts[0], modelHosts[1]),
    moveAll(2, modelHosts[1], modelHosts[0]),
    forged,
    ...refusable.slice(0, refused),
    ...Array.from({ length: count }, (_, seqno) => writes(seqno)).flat(),
  ];
  return protocolModel({
    name: `ironkv with two hosts, a move each way, ${count} writes and ${refused} orders to refuse`,
    protocol: ironkvProtocol,
    constants: modelCluster,
    hosts: modelHosts,
    enabledSteps,
    encode: kvCodec.encode,
    clientPackets,
    cluster: { ...ironkvCluster(modelCluster), history: () => historyOf(clientPackets) },
    copyHistory: (history) => ({ ...history }),
    showHost: ({ map, table, moves, sessions }) => ({ map, table, moves, sessions }),
    properties: [
      sometimes('everything moved there and back', isBack),
      sometimes('a host knows of a write that the other one executed', ({ hosts: states, history }) => {
        const [one, two] = [...states.values()];
        return history.executions.size > 0 && one?.sessions.size === 1 && two?.sessions.size === 1;
      }),
      leadsTo('every move eventually ends', isMoving, (state) => !isMoving(state)),
    ],
  });
};
