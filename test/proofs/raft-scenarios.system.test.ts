/**
 * Correct steps of Raft that a simulation rarely reaches. Each node runs its monitor, which must refuse none of them.
 */
import { beforeEach, describe, expect, it } from 'vitest';
import { Monitor } from '../../src/refinement/monitor/monitor.js';
import { endPoint } from '../../src/spec/endpoint.js';
import { E, O } from '../../src/spec/prelude.js';
import { vard } from '../../systems/vard/index.js';
import { simulateMonitored } from './monitored-steps.js';

const { protocol, monitor: link } = vard.parts;
const prompt = ['campaign', 'canvass', 'becomeLeader', 'install', 'commit', 'execute', 'takeSnapshot', 'replicate'];

/** Nodes that take only the steps that a test asks for. They are named by their positions. */
class Cluster {
  readonly states;
  readonly #constants;
  readonly #monitors;
  #nowMs = 0;
  #inFlight = [];

  constructor(constants) {
    this.#constants = constants;
    this.states = constants.nodes.map((me) => protocol.init(constants, me));
    this.#monitors = this.states.map((state) => new Monitor(link, constants, state.me, state, 'initial'));
  }

  adopt(node: number): void {
    const state = this.states[node];
    this.#monitors[node] = new Monitor(link, this.#constants, state.me, state, undefined);
  }

  /** Returns whether the action was enabled. */
  take(node: number, action: string, packet?: object, witness?: number): boolean {
    const before = this.states[node];
    const steps =
      witness === undefined
        ? protocol.stepsFor(action, before, packet, this.#nowMs)
        : [protocol.stepOf(action, packet, undefined, witness)];
    for (const step of steps) {
      const next = protocol.step(before, step);
      if (O.isNone(next)) continue;
      const { state: after, sends } = next.value;
      const verdict = this.#monitors[node].follow([{ host: before.me, before, step, after, sends }], protocol.consumes);
      expect(verdict).toEqual(E.right(undefined));
      this.states[node] = after;
      this.#inFlight.push(...sends);
      return true;
    }
    return false;
  }

  /** Runs `nodes` until they are idle. Returns the packets that were not delivered, such as those of `lostTag`. */
  run(nodes: readonly number[], lostTag?: string) {
    const lost = [];
    for (;;) {
      if (nodes.some((node) => prompt.some((action) => this.take(node, action)))) continue;
      const packet = this.#inFlight.shift();
      if (packet === undefined) return lost;
      const node = nodes.find((one) => this.states[one].me === packet.target);
      if (node === undefined || packet.message.tag === lostTag) lost.push(packet);
      else this.take(node, 'receive', packet);
    }
  }

  /** Elects the first of `nodes`. It sends no entry yet. */
  elect(nodes: readonly number[]): void {
    for (const action of ['checkQuorum', 'checkQuorum', 'timeout']) {
      this.#nowMs += 100_000;
      this.take(nodes[0], action);
    }
    this.run(nodes);
    expect(this.states[nodes[0]].raft.role).toBe('leader');
  }

  /** The first of `nodes` sends a heartbeat, and then they `run`. */
  replicate(nodes: readonly number[], lostTag?: string) {
    this.#nowMs += 100_000;
    this.take(nodes[0], 'heartbeat');
    return this.run(nodes, lostTag);
  }
}

describe("Raft's monitor allows", () => {
  const [a, b, c, d, e] = [0, 1, 2, 3, 4];
  let cluster: Cluster;
  beforeEach(async () => {
    await simulateMonitored(vard, { seed: 1, nodes: 5, steps: 10, faults: [] }, (_, { constants }) => {
      cluster = new Cluster(constants);
    });
    cluster.elect([a, b, c]);
  });

  it("a snapshot to be installed after the previous leader's late offer of the same index", () => {
    cluster.replicate([a, b, c]);
    for (const node of [a, b]) cluster.take(node, 'compact', undefined, 1);
    const late = cluster.replicate([a, e], 'snapshot').find(({ message }) => message.tag === 'snapshot');
    cluster.elect([b, c, d]);
    const pull = cluster.replicate([b, e], 'pull').find(({ message }) => message.tag === 'pull');
    expect(pull.message.index).toBe(late.message.index);
    cluster.take(e, 'receive', late);
    cluster.take(b, 'receive', pull);
    cluster.run([b, e]);
    expect(cluster.states[e].raft.log.base).toBe(1);
  });

  it('entries before a snapshot to be sent, after an adoption during its transfer and a conflict right behind it', () => {
    cluster.replicate([a, b, c, d]);
    const message = { tag: 'request', seqno: 1, body: Uint8Array.of(1) };
    cluster.take(a, 'admit', { source: endPoint('10.9.9.9:9'), target: cluster.states[a].me, message });
    cluster.run([a, b, c]);
    cluster.take(a, 'compact', undefined, 1);
    cluster.elect([a, b, c]);
    cluster.replicate([a, e], 'snapshot');
    expect(cluster.states[a].raft.outbound.index).toBe(2);
    cluster.adopt(a);
    cluster.elect([b, c, e]);
    cluster.replicate([b, a, c]);
    cluster.elect([a, c, e]);
    cluster.replicate([a, d]);
    expect(cluster.states[d].raft.log.last).toBe(4);
  });
});
