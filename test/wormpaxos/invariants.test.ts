/** Each invariant of WormPaxos holds of a new cluster and fails on a broken one, and bad settings are refused. */
import { expect, it } from 'vitest';
import { PersistentMap } from '../../src/protocol/maps/persistent-map.js';
import { SentPackets } from '../../src/protocol/sent-packets.js';
import { counter } from '../../src/replication/index.js';
import { queueOf } from '../../src/replication/protocol/index.js';
import { endPoint } from '../../src/spec/endpoint.js';
import { E } from '../../src/spec/prelude.js';
import { wormpaxos } from '../../systems/wormpaxos/index.js';
import { PaxosHistory, paxosCluster } from '../../systems/wormpaxos/invariants.js';
import { paxosProtocol, type Replica } from '../../systems/wormpaxos/protocol.js';
import { defaultParameters, type PaxosMessage } from '../../systems/wormpaxos/shared.js';

const me = endPoint('10.0.0.1:7000');
const configuration = { replicas: [me], app: counter, parameters: { ...defaultParameters, requestsHeldMax: 1 } };
const initial = paxosProtocol.init(configuration, me);
const packet = (message: PaxosMessage) => ({ source: me, target: me, message });

/** The invariants that fail after a replica in `state` has sent or consumed `messages`. */
const broken = (state: Replica, ...messages: readonly PaxosMessage[]): readonly string[] => {
  const history = new PaxosHistory(configuration);
  const sent = new SentPackets<PaxosMessage>((m) => Buffer.from(JSON.stringify(m)));
  for (const one of messages.map(packet)) {
    const isReturn = one.message.tag === 'registerReturn';
    sent.add(one);
    history.remember(
      { host: me, before: state, after: state, consumed: isReturn ? one : undefined, sends: isReturn ? [] : [one] },
      1024,
    );
  }
  const cluster = { hosts: new Map([[me, state]]), sent, history };
  return paxosCluster(configuration)
    .invariants.filter(({ check }) => E.isLeft(check(cluster)))
    .map(({ name }) => name);
};

const write = (id: number, value: Uint8Array): readonly PaxosMessage[] => [
  { tag: 'registerCall', id, call: { op: 'write', address: 0, value, token: null } },
  { tag: 'registerReturn', id, result: { is: 'written', value } },
];

const told = { ...initial, slots: initial.slots.set(0, { status: 'told', batch: Uint8Array.of(1) }) };
const tick = { tag: 'tick', opn: 0 } as const;

it('passes a replica that received the written value', () => {
  expect(broken(told, ...write(0, Uint8Array.of(1)))).toEqual([]);
});

it.each([
  ['all writes to a position', initial, [...write(0, Uint8Array.of(1)), ...write(1, Uint8Array.of(2))]],
  ['a replica treats a batch', told, write(0, Uint8Array.of(2))],
  ['a majority has executed', initial, [{ tag: 'registerCall', id: 0, call: { op: 'trim', segment: 0 } }]],
  ["a replica's queue and slots", { ...initial, queue: queueOf(0, [tick, tick]) }, []],
  [
    'the executor, the sessions and the transfers',
    { ...initial, transfer: { ...initial.transfer, outboundApps: PersistentMap.of([[me, 0]]) } },
    [],
  ],
] as const)('reports a violation of "%s ..."', (name, state, messages) => {
  expect(broken(state, ...messages)).toEqual([expect.stringContaining(name)]);
});

it.each([
  [{ registerBytesMax: 4096 }, 'registerBytesMax (4096) must be at least'],
  [{ suspectMs: 60 }, 'suspectMs (60) must be at least twice heartbeatPeriodMs'],
  [{ leadership: 1, logLengthMax: 2, catchUpOpsMax: 2 }, 'logLengthMax (2) must be at least the number of replicas'],
])('refuses the parameters %j', (parameters, sentence) => {
  const nodes = [1, 2, 3].map((i) => ({ id: `n${i}`, address: endPoint(`10.0.0.${i}:7000`) }));
  expect(wormpaxos.parts.constants({ nodes, application: 'kv', parameters })).toEqual(
    E.left([expect.stringContaining(sentence)]),
  );
});
