/** Replicas on ideal registers, with a network that the test controls. */

import { describe, expect, it, vi } from 'vitest';
import type { ClientIo, SimulatedCluster } from '../../src/checks/index.js';
import { type EndPoint, endPoint, O, type Packet, versionSource } from '../../src/index.js';
import { counter } from '../../src/replication/index.js';
import { withDeadlines } from '../../systems/wormpaxos/checks/deadlines.js';
import { paxosProtocol, type Replica } from '../../systems/wormpaxos/protocol.js';
import { defaultParameters, type PaxosMessage } from '../../systems/wormpaxos/shared.js';
import type { PaxosTypes } from '../../systems/wormpaxos/types.js';
import type { Result } from '../../systems/wormspace/shared/calls.js';

const at = (host: number): EndPoint => endPoint(`10.0.0.${host}:7000`);
const [a, b, c, client] = [at(1), at(2), at(3), at(9)];

type Sent = Packet<PaxosMessage>;

class Cluster {
  readonly replies: PaxosMessage[] = [];
  loses: (packet: Sent) => boolean = () => false;
  /** How far the clock of `a` has jumped ahead. */
  jumpMs = 0;
  readonly #replicas: Map<EndPoint, Replica>;
  readonly #registers = new Map<number, Uint8Array>();
  readonly #network: Sent[] = [];
  #nowMs = 0;

  constructor(version: number, leadership = 0) {
    const configuration = { replicas: [a, b, c], app: counter, parameters: { ...defaultParameters, leadership } };
    this.#replicas = new Map([a, b, c].map((me) => [me, paxosProtocol.init(configuration, me)]));
    this.send(a, { tag: 'upgrade', version }, versionSource);
    this.run(100);
  }

  get writes(): number {
    return this.#registers.size;
  }

  /** Delivers `message` and all that follows from it, without letting time pass. */
  send(target: EndPoint, message: PaxosMessage, source = client): void {
    this.#network.push({ source, target, message });
    this.#settle();
  }

  open(token: number): Extract<PaxosMessage, { tag: 'opened' }> | undefined {
    this.send(a, { tag: 'open', token, ordered: false, opener: '' });
    return this.replies.filter((m) => m.tag === 'opened').find((m) => m.token === token);
  }

  run(ms: number): void {
    for (const endMs = this.#nowMs + ms; this.#nowMs < endMs; this.#settle()) this.#nowMs += 50;
  }

  #settle(): void {
    do {
      for (const packet of this.#network.splice(0)) this.#deliver(packet);
      for (const me of [a, b, c]) while (paxosProtocol.namesFor(undefined).some((name) => this.#try(me, name)));
    } while (this.#network.length > 0);
  }

  #deliver(packet: Sent): void {
    const { source, target, message: m } = packet;
    if (target === client) this.replies.push(m);
    else if (m.tag === 'registerCall') {
      const { call, id } = m;
      if (call.op !== 'write') return;
      const result: Result = { is: 'written', value: this.#registers.get(call.address) ?? call.value };
      this.#registers.set(call.address, result.value);
      this.#try(target, 'process', { source, target, message: { tag: 'registerReturn', id, result } });
    } else if (source === client || !this.loses(packet)) this.#try(target, 'process', packet);
  }

  #try(me: EndPoint, name: string, packet?: Sent): boolean {
    const s = this.#replicas.get(me) as Replica;
    const [step] = paxosProtocol.stepsFor(name, s, packet, this.#nowMs + (me === a ? this.jumpMs : 0));
    const next = step && O.toUndefined(paxosProtocol.step(s, step));
    if (next === undefined) return false;
    this.#replicas.set(me, next.state);
    this.#network.push(...next.sends);
    return true;
  }
}

const isolating =
  (replica: EndPoint) =>
  ({ source, target }: Sent): boolean =>
    source === replica || target === replica;

describe('request deadlines', () => {
  it.each([
    [2, { tag: 'reply' }],
    [3, { reason: 'TOO_LATE' }],
  ])('under version %i, a successor with a slow clock answers an expired request with %o', (version, answer) => {
    const cluster = new Cluster(version);
    const { session = 0 } = cluster.open(1) ?? {};
    // The coordinator's clock jumps, and only c learns of that. The client learns the time from a reply.
    cluster.loses = isolating(b);
    cluster.jumpMs = 10_000;
    const { time = 0 } = cluster.open(2) ?? {};
    expect(time).toBeGreaterThan(10_000);
    // Long after the deadline, b has taken over alone, and finds that batch in its register.
    cluster.loses = () => true;
    cluster.run(2000);
    const late: PaxosMessage = {
      tag: 'request',
      session,
      token: 1,
      seqno: 1,
      floor: 1,
      until: time + 1000,
      value: new Uint8Array(),
    };
    cluster.replies.length = 0;
    cluster.loses = (packet) => isolating(a)(packet) || packet.message.tag === 'heartbeat';
    cluster.send(b, late);
    cluster.send(b, late);
    expect(cluster.replies.at(-1)).toMatchObject(answer);
  });

  it.each([0, 1])('keep a time from clients until a majority knows it (leadership %i)', (leadership) => {
    const cluster = new Cluster(3, leadership);
    cluster.open(1);
    cluster.loses = isolating(a);
    cluster.jumpMs = 10_000;
    expect(cluster.open(2)).toBeUndefined();
    cluster.loses = () => false;
    cluster.run(200);
    expect(cluster.open(2)).toBeDefined();
  });

  it('let an undisturbed coordinator write without waiting for clocks', () => {
    const cluster = new Cluster(3);
    cluster.open(1);
    const { writes } = cluster;
    cluster.loses = isolating(a);
    cluster.open(2);
    expect(cluster.writes).toBe(writes + 1);
  });
});

it.each([true, false])('a simulated run is held to deadlines if its clients wait for the switch: %s', (waits) => {
  const [judge, send] = [vi.fn(), vi.fn()];
  const start = (io: ClientIo<PaxosMessage>): boolean =>
    io.send(a, { tag: 'open', token: 1, ordered: false, opener: '' });
  const drawn = { clients: [{ start }], history: { judge }, progress: vi.fn() };
  const { clients, history } = withDeadlines(drawn as unknown as SimulatedCluster<PaxosTypes>, waits);
  clients[0]?.start({ send } as unknown as ClientIo<PaxosMessage>);
  history?.judge(true);
  expect(send).toHaveBeenCalledTimes(waits ? 0 : 1);
  expect(judge).toHaveBeenCalledWith(waits);
});
