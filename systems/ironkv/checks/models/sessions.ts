/**
 * A model of sessions. Two hosts keep one session each, and keys move between them. The first host opens two sessions,
 * and the second session needs an announcement. An ordered session's first request goes to the first host, and the
 * others to both. They arrive in any order and any number of times. As in `moves.ts`, the clock always reads 0 and
 * `resend` is omitted.
 *
 * Each retry of an ordered read gives its session a new stamp, so states beyond a stamp bound are pruned.
 */

import { type ActionModel, leadsTo, sometimes } from '../../../../src/checks/explorer/index.js';
import { type ExploredCluster, type HostStep, protocolModel } from '../../../../src/checks/explorer/protocol-model.js';
import { endPoint } from '../../../../src/spec/endpoint.js';
import type { Packet } from '../../../../src/spec/packet.js';
import { type HostState, ironkvProtocol, type KvStep } from '../../protocol/protocol.js';
import type { KvHistory } from '../../refinement/history/history.js';
import { ironkvCluster } from '../../refinement/host.js';
import { bytesOfKey, type Command } from '../../shared/commands.js';
import type { Configuration } from '../../shared/configuration.js';
import { type KvMessage, kvCodec, type Message, type Session, textOfSession } from '../../shared/messages.js';
import { historyOf, modelCluster, modelHosts, taking } from './moves.js';

type SessionsState = ExploredCluster<HostState, KvMessage, KvHistory>;

const [first, second] = modelHosts;
const client = endPoint('10.0.2.1:9000');

/** The model's two sessions. The initial bound covers the first, and the second needs an `announce` message. */
const [older, younger]: readonly [Session, Session] = [
  { number: 0, nonce: 0 },
  { number: 256, nonce: 0 },
];

const cluster: Configuration = {
  ...modelCluster,
  parameters: { ...modelCluster.parameters, sessionWindowMax: 4, sessionsMax: 1, sessionsAnnounced: 1 },
};

/**
 * The older session's requests, in order: on a key that stays, then on keys that move. The key that is read is never
 * written, so the read has only one outcome. The spec would list several outcomes in the order sent, and the model's
 * network, a set of packets, does not record that order.
 */
const commands: readonly Command[] = [
  { tag: 'increment', key: bytesOfKey('a'), by: 1 },
  { tag: 'get', key: bytesOfKey('c') },
  { tag: 'increment', key: bytesOfKey('b'), by: 1 },
];

const toBoth = (message: KvMessage): readonly Packet<KvMessage>[] =>
  modelHosts.map((target) => ({ source: client, target, message }));

const moveOf = (seqno: number, from: number): Packet<KvMessage> => ({
  source: cluster.administrators[0] as (typeof modelHosts)[0],
  target: modelHosts[from] as (typeof modelHosts)[0],
  message: { tag: 'shard', seqno, lo: bytesOfKey('b'), hi: null, recipient: from === 0 ? second : first },
});

/** The packets that open and use the younger session. */
const ofTheYounger: readonly Packet<KvMessage>[] = [
  { source: client, target: first, message: { tag: 'open', nonce: 0 } },
  ...toBoth({
    tag: 'request',
    session: younger,
    seqno: 0,
    floor: 0,
    until: 1,
    ordered: false,
    command: { tag: 'increment', key: bytesOfKey('b'), by: 10 },
  }),
];

const packetsOf = (requests: number, moves: number, sessions: number): readonly Packet<KvMessage>[] => [
  ...[moveOf(1, 0), moveOf(2, 1)].slice(0, moves),
  ...commands
    .slice(0, requests)
    .flatMap((command, seqno) =>
      toBoth({ tag: 'request', session: older, seqno, floor: 0, until: 1, ordered: true, command }).slice(
        0,
        seqno === 0 ? 1 : 2,
      ),
    ),
  ...(sessions > 1 ? ofTheYounger : []),
];

const enabledSteps = (s: HostState, { inbox }: { readonly inbox: readonly Packet<KvMessage>[] }): readonly KvStep[] => [
  ...inbox
    // No request uses a third session, so do not open one.
    .filter(({ message }) => message.tag !== 'open' || s.counts.opened < 2)
    .flatMap((packet) => taking(s, packet)),
  ...s.moves.map((_, witness): KvStep => ({ tag: 'delegate', witness, timeMs: 0 })),
  ...[...s.peers.keys()].flatMap((witness): readonly KvStep[] => [
    { tag: 'settle', witness, timeMs: 0 },
    { tag: 'announce', witness, timeMs: 0 },
  ]),
  { tag: 'expire' },
];

const statesIn = ({ hosts }: SessionsState): readonly HostState[] => [...hosts.values()];

const sentSome = ({ sent }: SessionsState, is: (message: KvMessage) => boolean): boolean =>
  [...sent.values()].some(({ message }) => is(message));

const refusedAs =
  (reason: Message<'refused'>['reason']) =>
  (state: SessionsState): boolean =>
    sentSome(state, (m) => m.tag === 'refused' && m.reason === reason);

/** Whether the first host's bound is known to the second. */
const isHeard = (state: SessionsState): boolean => {
  const [one, two] = statesIn(state);
  return one?.bounds[0] === two?.bounds[0];
};

const executedAt = ({ history }: SessionsState, host: number): boolean =>
  history.orders.get(textOfSession(older))?.places.has(`host ${host}`) === true;

/** Properties that need the younger session, which makes the older one expire. */
const ofSessions = [
  sometimes<SessionsState>('a session expired', (state) =>
    statesIn(state).some(({ horizons }) => horizons.some((h) => h > 0)),
  ),
  sometimes('a request of a session that expired is refused', refusedAs('SESSION_EXPIRED')),
  leadsTo<SessionsState>(
    'a raised session bound eventually reaches the other host',
    (state) => !isHeard(state),
    isHeard,
  ),
];

const atBoth = sometimes<SessionsState>(
  'one ordered session is executed at both hosts',
  (state) => executedAt(state, 0) && executedAt(state, 1),
);

/** The model with these numbers of ordered requests, moves and sessions. A second session writes once. */
export const ironkvSessions = (
  requests: number,
  moves: number,
  sessions: number,
): ActionModel<SessionsState, HostStep<KvStep>> => {
  const clientPackets = packetsOf(requests, moves, sessions);
  return protocolModel({
    name: `sessions of ironkv with two hosts, ${requests} ordered requests, ${moves} moves and ${sessions} sessions`,
    protocol: ironkvProtocol,
    constants: cluster,
    hosts: modelHosts,
    enabledSteps,
    encode: kvCodec.encode,
    clientPackets,
    cluster: { ...ironkvCluster(cluster), history: () => historyOf(clientPackets) },
    copyHistory: (history) => ({ ...history }),
    showHost: ({ map, table, moves: under, sessions, horizons, bounds }) => ({
      map,
      table,
      moves: under,
      sessions,
      horizons,
      bounds,
    }),
    within: (state) => statesIn(state).every(({ counts }) => counts.stamp <= requests + sessions),
    properties: [
      ...(sessions > 1 ? ofSessions : []),
      ...(requests > 1 ? [sometimes('a request out of order is refused', refusedAs('OUT_OF_ORDER'))] : []),
      ...(requests > 1 && moves > 0 ? [atBoth] : []),
    ],
  });
};
