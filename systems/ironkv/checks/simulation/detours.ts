/** Inputs for differential tests of an IronKV host: mutated packets and pieces, pauses, and bursts. */
import type { Detours, Fork, Leg } from '../../../../src/checks/simulator/differential/detours.js';
import { ironkvDefinition, type KvTypes } from '../../refinement/host.js';
import { bytesOfKey } from '../../shared/commands.js';
import { delegateOf } from '../../shared/delegate.js';
import type { Body, KvMessage } from '../../shared/messages.js';

type At = Fork<KvTypes>;
type Legs = readonly Leg<KvMessage>[];

/** Pauses the host, so that keys expire and timers are overdue. */
const pause = ({ packet, random }: At): Legs => [
  { afterMs: random.pick([20, 500, 100_000]), packets: packet === undefined ? [] : [packet] },
];

/** A mutated copy of the received packet, followed by the original. */
const bentPacket = (fork: At): Legs => {
  const { packet, bent, random } = fork;
  if (packet === undefined) return pause(fork);
  return [{ packets: [random.chance(0.2) ? bent(packet) : { ...packet, message: bent(packet.message) }, packet] }];
};

/** The received body, or else a piece with TTLs. */
const bodyAt = ({ state, packet }: At): Body => {
  if (packet?.message.tag === 'deliver') return packet.message.body;
  const pairs = ['b', 'c'].map(bytesOfKey).map((key) => ({ key, value: key }));
  const ttls = pairs.map((_, pair) => ({ pair, leftMs: 10 }));
  return delegateOf({ lo: bytesOfKey('b'), hi: bytesOfKey('d'), pairs, ttls, horizons: state.horizons, sessions: [] });
};

/** A mutated body as the next in a peer's stream. Its digest is valid, so only structural checks can reject it. */
const bentBody = (fork: At): Legs => {
  const { state, packet, random, bent } = fork;
  const streams = state.roster.hosts.flatMap(({ address: source }, index) => {
    const peer = state.peers.get(index);
    return peer === undefined ? [] : [{ source, seqno: peer.received + 1 }];
  });
  if (streams.length === 0) return [];
  const { source, seqno } = streams.find((stream) => stream.source === packet?.source) ?? random.pick(streams);
  const changed = bent(bodyAt(fork));
  const body = changed.tag === 'delegate' ? delegateOf(changed) : changed;
  return [{ packets: [{ source, message: { tag: 'deliver', seqno, body } }] }];
};

/** Many reads of a few keys, then a status request one period later. */
const burst = (fork: At): Legs => {
  const { state, packet, random } = fork;
  if (packet?.message.tag !== 'request') return bentPacket(fork);
  const { source, message } = packet;
  const keys = [message.command.key, ...[...state.table.keys()].slice(0, random.int(1, 6)).map(bytesOfKey)];
  const read = (): KvMessage => ({ ...message, ordered: false, command: { tag: 'get', key: random.pick(keys) } });
  const status: KvMessage = { tag: 'statusRequest', nonce: 0, from: new Uint8Array() };
  return [
    { packets: Array.from({ length: random.int(8, 40) }, () => ({ source, message: read() })) },
    { afterMs: state.constants.configuration.parameters.loadPeriodMs, packets: [{ source, message: status }] },
  ];
};

/** IronKV's differential tests. */
export const ironkvDifferentialTests: Detours<KvTypes> = {
  definition: ironkvDefinition,
  kindOf: (step) => (step.tag === 'deliver' ? `body ${step.packet.message.body.tag}` : step.tag),
  draw: (fork) => fork.random.pick([pause, bentPacket, bentBody, bentBody, burst])(fork),
};
