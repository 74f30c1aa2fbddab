/** Three judged replicas in one process. They step together, and a packet takes one round. */

import { systemNamed } from '../../src/cluster/registry/systems.js';
import { PhasedStepIo } from '../../src/host/step/phased-step-io.js';
import { E, type EndPoint, endPoint, type HostTypes, Inbox, type SystemDefinition } from '../../src/index.js';
import { HostJudge } from '../../src/refinement/host/host-judge.js';
import type { Transition } from '../../src/refinement/host/transition.js';
import { operationCodec } from '../../src/replication/shared/applications/kv.js';
import { joined, protocolVersion } from '../../src/replication/shared/messages.js';
import { bootSource } from '../../src/spec/boot.js';
import { natMax } from '../../src/spec/nat.js';
import type { Packet } from '../../src/spec/packet.js';
import { versionSource } from '../../src/spec/version-source.js';

type Message = HostTypes['message'];

export const roundMs = 50;
export const replicas = [1, 2, 3].map((n) => endPoint(`10.0.0.${n}:1`));
export const client = endPoint('10.0.0.9:1');
export const links = {
  isSendingTo: () => false,
  hasBacklog: () => false,
  windowBytes: () => 0,
  isArrivingFrom: () => false,
};

const right = <A>(result: E.Either<unknown, A>): A => {
  if (E.isLeft(result)) throw new Error(JSON.stringify(result.left));
  return result.right;
};

/** A cluster of any system, which has had the time to elect a leader. */
export const judgedNodes = (
  definition: SystemDefinition<HostTypes>,
  parameters: Readonly<Record<string, number>>,
  { application, group }: { readonly application?: string; readonly group?: string } = {},
) => {
  const { codec, protocol } = definition.refinement;
  const described = { nodes: replicas.map((address, i) => ({ id: `n${i}`, address, group })), application, parameters };
  const constants = right(definition.constants(described));
  let rounds = 0;
  const transitions: Transition<HostTypes>[] = [];
  /** The peer to which a node's transport claims to be sending a large message. */
  const sendingTo = new Map<EndPoint, EndPoint>();
  const nodes = replicas.map((me) => {
    const inbox = new Inbox<Message>(4096);
    const io = new PhasedStepIo<Message, never>({
      me,
      inbox,
      codec,
      links: Object.assign(Object.create(links), {
        isSendingTo: (peer: EndPoint) => sendingTo.get(me) === peer || links.isSendingTo(),
      }),
      ghost: true,
      nowMs: () => rounds * roundMs,
    });
    const host = definition.createHost(constants, me);
    const judge = new HostJudge(definition.refinement, constants, me, 'changed', undefined, true);
    right(judge.compareAll(host));
    return { me, inbox, io, host, judge, steps: 0 };
  });
  /** Nodes that take no steps, and lose their packets. */
  const stopped = new Set<EndPoint>();
  const sent: Packet<Message>[] = [];
  const deliver = (packet: Packet<Message>): void => {
    const node = nodes.find(({ me }) => me === packet.target && !stopped.has(me));
    node?.inbox.push({ packet, bytes: codec.encode(packet.message) });
  };
  const toAll = <M extends Message>(source: EndPoint, message: M): void => {
    for (const target of replicas) deliver({ source, target, message });
  };
  const run = (ms = roundMs): void => {
    for (const end = rounds + ms / roundMs; rounds < end; rounds++) {
      const from = sent.length;
      for (const node of nodes.filter(({ me }) => !stopped.has(me))) {
        node.host.next(node.io.begin(++node.steps));
        const record = node.io.finish();
        transitions.push(...right(node.judge.judge(record, node.host)));
        for (const event of record.events)
          if (event.tag === 'send')
            sent.push({ source: node.me, target: event.target, message: right(codec.decode(event.bytes)) });
      }
      for (const packet of sent.slice(from)) deliver(packet);
    }
  };
  for (const [seed, target] of replicas.entries())
    if (protocol.boot) deliver({ source: bootSource, target, message: protocol.boot(seed) });
  run(2000);
  const health = (address: EndPoint) => definition.health?.host?.(nodes[replicas.indexOf(address)]?.host as never);
  const isTransferring = (address: EndPoint): boolean => {
    const state = nodes[replicas.indexOf(address)]?.judge.state;
    return definition.refinement.trace.transfers?.without(state) !== state;
  };
  return { definition, transitions, isTransferring, nodes, sendingTo, stopped, sent, deliver, run, toAll, health };
};

/** The key-value store on `engine`, with one open session. `changed` replaces fields of its constants. */
export const judgedCluster = async (
  engine: string,
  parameters: Readonly<Record<string, number>>,
  version = protocolVersion,
  changed: object = {},
) => {
  const definition = (await (await systemNamed(engine))?.definition()) as unknown as SystemDefinition<HostTypes>;
  const constants = (described) => E.right({ ...right(definition.constants(described)), ...changed });
  const cluster = judgedNodes({ ...definition, constants }, parameters, { application: 'kv' });
  const { toAll, run } = cluster;
  let seqno = 0;
  const ask = (operation: Parameters<typeof operationCodec.encode>[0]): void => {
    const value = joined([operationCodec.encode(operation)]);
    toAll(client, { tag: 'request', session: 0, token: 1, seqno: ++seqno, floor: 1, until: natMax, value });
  };
  toAll(versionSource, { tag: 'upgrade', version });
  toAll(client, { tag: 'open', token: 1, ordered: false, opener: '' });
  run(1000);
  return { ...cluster, ask };
};
