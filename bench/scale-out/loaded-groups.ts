/** A virtual cluster whose ranges alternate among its groups, under a closed loop of writes to random keys. */
import type { ClientIo, ClientProgram } from '../../src/checks/simulator/simulated-system.js';
import { DrivenClients } from '../../src/checks/simulator/users/driven-clients.js';
import { type EndPoint, endPoint } from '../../src/spec/endpoint.js';
import { E } from '../../src/spec/prelude.js';
import { ClientCore } from '../../systems/ironkv/client/core.js';
import { defaultRetries } from '../../systems/ironkv/client/port.js';
import { defaultParameters } from '../../systems/ironkv/shared/configuration.js';
import { type KvMessage, kvSchema, wireMax } from '../../systems/ironkv/shared/messages.js';
import { ironkvReplicated } from '../../systems/ironkv-replicated/index.js';
import { RoutedClient } from '../../systems/raft/checks/groups/clients.js';
import { envelopeOf, type InnerMessage } from '../../systems/raft/shared/groups/messages.js';
import { VirtualCluster } from './virtual-cluster.js';

const keyCount = 16_000;
const value = new Uint8Array(128);
const keyOf = (n: number): Uint8Array => Buffer.from(`key-${String(Math.floor(n)).padStart(9, '0')}`);

/** Each group adds this load, which saturates its leader. */
const load = { clients: 2, inFlight: 128 };
const [electionsMs, probeMs, askMs] = [3000, 100, 50];
const administrator = endPoint('10.9.9.8:9001');

/** Gives the ranges to the hosts in turn. The first host owns them all at the start. */
const moverOf = (hosts: readonly EndPoint[], ranges: number) => {
  let [seqno, running]: [number, ClientIo<KvMessage>?] = [1];
  const ask = (): void => {
    if (seqno % hosts.length === 0) seqno++;
    if (seqno >= ranges) return;
    const [asked, recipient] = [seqno, hosts[seqno % hosts.length] as EndPoint];
    const [lo, hi] = [keyOf((seqno * keyCount) / ranges), keyOf(((seqno + 1) * keyCount) / ranges)];
    running?.send(hosts[0] as EndPoint, { tag: 'shard', seqno, lo, hi, recipient });
    running?.after(askMs, () => asked === seqno && ask());
  };
  const program: ClientProgram<KvMessage> = {
    start: (io) => {
      running = io;
      ask();
    },
    receive: ({ message }) => {
      if (message.tag !== 'shardReply' || message.seqno !== seqno || message.verdict === 'moving') return;
      if (message.verdict !== 'done') throw new Error(`a move failed with ${message.verdict}`);
      seqno++;
      ask();
    },
  };
  return { program, placed: () => seqno };
};

/** The core of a library client, without congestion control, so that its load is fixed. */
const writerOf = (hosts: readonly EndPoint[], onWritten: () => void): ClientProgram<KvMessage> => {
  let driven: DrivenClients<KvMessage> | undefined;
  const start = (io: ClientIo<KvMessage>): void => {
    const drawn = { random: () => io.random.next(), nonce: () => io.random.int(0, wireMax.nonce) };
    const own = { hosts, ordered: false, window: defaultParameters.sessionWindowMax };
    const write = (): void => {
      core.request(io.nowMs(), { tag: 'set', key: keyOf(io.random.next() * keyCount), value, when: 'always' }, 30_000);
      driven?.wake(core);
    };
    const core = new ClientCore(
      { ...defaultRetries, ...drawn, ...own },
      {
        send: (targets, message) => targets.every((target) => io.send(target, message)),
        settled: (_, ended) => {
          if (ended.tag === 'failed' || ended.outcome.tag !== 'done') throw new Error(JSON.stringify(ended));
          onWritten();
          io.after(0, write);
        },
      },
    );
    driven = new DrivenClients(io, () => [core]);
    for (let i = 0; i < load.inFlight; i++) write();
  };
  return { start, receive: (packet) => driven?.receive(packet) };
};

/** Starts the cluster. The result runs it for some more writes, and returns their virtual milliseconds. */
export const loadedGroups = async (groupCount: number, ranges: number): Promise<(writes: number) => number> => {
  const { definition } = await ironkvReplicated.simulated();
  const nodes = Array.from({ length: 3 * groupCount }, (_, i) => ({
    id: `n${i}`,
    address: endPoint(`10.0.0.1:${7000 + i}`),
    group: `g${Math.floor(i / 3) + 1}`,
  }));
  const constants = definition.constants({
    nodes,
    application: undefined,
    administrators: [administrator],
    parameters: {},
  });
  if (E.isLeft(constants)) throw new Error(constants.left.join('; '));
  const { groups } = constants.right;
  const hosts = groups.map(({ address }) => address);
  const cluster = new VirtualCluster(definition);
  const envelope = envelopeOf(kvSchema);
  const add = (me: EndPoint, program: ClientProgram<KvMessage>): void =>
    cluster.addClient(me, new RoutedClient(program as ClientProgram<InnerMessage>, envelope, groups, probeMs));
  for (const [seed, { address }] of nodes.entries()) cluster.addNode(address, constants.right, { tag: 'boot', seed });
  cluster.runUntil(() => cluster.time.nowMs > electionsMs);
  for (const { address } of nodes) cluster.offerVersion(address);
  const mover = moverOf(hosts, ranges);
  add(administrator, mover.program);
  for (let placed = 1; placed <= ranges; placed++) cluster.runUntil(() => mover.placed() >= placed);
  let written = 0;
  for (let i = 0; i < load.clients * groupCount; i++)
    add(
      endPoint(`10.9.9.9:${9000 + i}`),
      writerOf(hosts, () => written++),
    );
  return (writes) => {
    const [fromMs, goal] = [cluster.time.nowMs, written + writes];
    cluster.runUntil(() => written >= goal);
    return cluster.time.nowMs - fromMs;
  };
};
