/** A cluster of a deployed spec in this process, with a clock and a network that the test drives. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import type { Runner, TypedSystem } from '../../src/define/define-system.js';
import type { ActionRecord } from '../../src/host/action-record.js';
import type { Host } from '../../src/host/host.js';
import { PhasedStepIo } from '../../src/host/step/phased-step-io.js';
import { HostJudge } from '../../src/refinement/host/host-judge.js';
import { type EndPoint, endPoint } from '../../src/spec/endpoint.js';
import type { Packet } from '../../src/spec/packet.js';
import { E } from '../../src/spec/prelude.js';
import type { CompiledNode } from '../../src/tla/mpcal/host/node.js';
import type { NodeState } from '../../src/tla/mpcal/protocol/state.js';
import type { NodeTypes } from '../../src/tla/mpcal/refinement.js';
import type { NodeMessage } from '../../src/tla/mpcal/shared/messages.js';
import { deployedSystem } from '../../src/tla/mpcal/system.js';

export const client = endPoint('10.0.1.1:1');

export const addressesOf = (count: number): EndPoint[] =>
  Array.from({ length: count }, (_, i) => endPoint(`10.0.0.${i + 1}:7000`));

/** Writes `spec` and a configuration with this deployment section, and loads them. */
export const systemWith = (
  spec: string,
  deployment: string,
  file = 'cluster.yaml',
): Promise<TypedSystem<NodeTypes>> => {
  const directory = mkdtempSync(join(tmpdir(), 'ironkeel-mpcal-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  writeFileSync(join(directory, 'spec.tla'), spec);
  return deployedSystem(join(directory, file), `system: ./spec.tla\n${deployment}`);
};

const relayFile = (name: string): string => readFileSync(new URL(`relay/${name}`, import.meta.url), 'utf8');

export const relay = {
  spec: relayFile('relay.tla'),
  deployment: relayFile('cluster.yaml').replace(/^[\s\S]*?(?=deployment:)/, ''),
};

/** Throws what `config check` would print. */
export const constantsOf = (system: TypedSystem<NodeTypes>, count: number): NodeTypes['constants'] => {
  const nodes = addressesOf(count).map((address, i) => ({ id: `n${i}`, address }));
  const constants = system.parts.constants({ nodes, application: undefined, parameters: {} });
  if (E.isLeft(constants)) throw new Error(constants.left.join('\n'));
  return constants.right;
};

interface Member {
  readonly host: Host<NodeMessage, ActionRecord>;
  readonly judge: HostJudge<NodeTypes>;
  readonly step: () => readonly Packet<NodeMessage>[];
  readonly inbox: Packet<NodeMessage>[];
}

export class JudgedCluster {
  nowMs = 1;
  /** The actions that the nodes have taken. */
  actions = 0;
  /** What has reached the client. */
  readonly replies: NodeMessage[] = [];
  readonly addresses: readonly EndPoint[];
  /** Gives the packets that arrive in place of those that one step has sent to nodes. */
  network = (packets: readonly Packet<NodeMessage>[]): readonly Packet<NodeMessage>[] => packets;
  readonly #members: Member[] = [];

  private constructor(count: number) {
    this.addresses = addressesOf(count);
  }

  static async start(system: TypedSystem<NodeTypes>, count: number, runner: Runner = 'host'): Promise<JudgedCluster> {
    const cluster = new JudgedCluster(count);
    const constants = constantsOf(system, count);
    const { refinement, createHost, understudy } = await system.definition();
    const { codec } = refinement;
    for (const me of cluster.addresses) {
      const judge = new HostJudge(refinement, constants, me, 'full');
      const host = (runner === 'host' ? createHost(constants, me) : understudy?.(me, judge.state)) as Member['host'];
      const inbox: Packet<NodeMessage>[] = [];
      const shift = () => inbox.splice(0, 1).map((packet) => ({ packet, bytes: codec.encode(packet.message) }))[0];
      const parts = { me, codec, ghost: true, nowMs: () => cluster.nowMs, inbox: { shift, putBack: () => undefined } };
      const io = new PhasedStepIo<NodeMessage, ActionRecord>(parts);
      const step = (): readonly Packet<NodeMessage>[] => {
        host.next(io.begin(judge.stepsChecked + 1));
        const verdict = judge.judge(io.finish(), runner === 'host' ? (host as CompiledNode) : undefined);
        if (E.isLeft(verdict)) throw new Error(JSON.stringify(verdict.left));
        cluster.actions += verdict.right.length;
        return verdict.right.flatMap(({ sends }) => sends);
      };
      cluster.#members.push({ host, judge, step, inbox });
      cluster.#route(step());
    }
    return cluster;
  }

  /** Nodes are counted from 1. */
  stateOf(node: number): NodeState {
    return (this.#members[node - 1] as Member).judge.state;
  }

  wakeAtMs(): number {
    return Math.min(...this.#members.map(({ host }) => host.wakeAtMs()));
  }

  post(source: EndPoint, node: number, message: NodeMessage): void {
    this.#members[node - 1]?.inbox.push({ source, target: this.addresses[node - 1] as EndPoint, message });
  }

  request(seqno: number, name: string, ...args: string[]): void {
    this.post(client, 1, { tag: 'request', session: 0, seqno, name, args });
  }

  /** The JSON of each reply's result. */
  get results(): string[] {
    return this.replies.flatMap((message) => (message.tag === 'reply' ? [message.result] : []));
  }

  /** Runs until every node waits, and the clock has passed every timer up to `untilMs`. Throws on a violation. */
  run(untilMs = this.nowMs): void {
    for (let steps = 0; steps < 10_000; steps++) {
      const member = this.#members.find(({ inbox, host }) => inbox.length > 0 || host.wakeAtMs() <= this.nowMs);
      if (member !== undefined) this.#route(member.step());
      else if (this.wakeAtMs() <= untilMs) this.nowMs = this.wakeAtMs();
      else return;
    }
    throw new Error('the nodes never wait');
  }

  #route(packets: readonly Packet<NodeMessage>[]): void {
    for (const { target, message } of packets) if (target === client) this.replies.push(message);
    for (const { source, target, message } of this.network(packets.filter((packet) => packet.target !== client)))
      this.post(source, this.addresses.indexOf(target) + 1, message);
  }
}
