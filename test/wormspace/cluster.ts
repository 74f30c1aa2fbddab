/** A cluster of protocol states whose packets a test delivers, drops or holds, under the register's monitor. */
import {
  type ActionStep,
  bootSource,
  defaultsIn,
  type EndPoint,
  endPoint,
  libraryCaller,
  O,
  type Packet,
} from '../../src/protocol/index.js';
import { monitorOf } from '../../src/refinement/index.js';
import { wormProtocol } from '../../systems/wormspace/protocol/protocol.js';
import type { Node } from '../../systems/wormspace/protocol/state.js';
import type { Call, Result } from '../../systems/wormspace/shared/calls.js';
import { type Configuration, parameterTable } from '../../systems/wormspace/shared/configuration.js';
import type { WormMessage } from '../../systems/wormspace/shared/messages.js';
import { registers } from '../../systems/wormspace/spec.js';

const at = (host: number): EndPoint => endPoint(`10.0.0.${host}:7000`);

export const [a, b, c, p, q] = [at(1), at(2), at(3), at(11), at(12)];

const monitor = monitorOf(registers);

export class Cluster {
  readonly nodes = new Map<EndPoint, Node>();
  /** Nodes that neither act nor receive. */
  readonly down = new Set<EndPoint>();
  /** Decides which other packets are lost. */
  loses: (packet: Packet<WormMessage>) => boolean = () => false;
  readonly #results = new Map<number, { readonly result: Result; readonly delays: number }>();
  #monitor = monitor.init;
  #network: Packet<WormMessage>[] = [];
  #nowMs = 0;
  #delays = 0;
  #counter = 0;

  constructor(parameters: Partial<Configuration['parameters']> = {}) {
    const server = [a, b, c];
    const constants = {
      nodes: server,
      roles: { server },
      parameters: { ...defaultsIn(parameterTable), ...parameters },
    };
    for (const me of [...server, p, q]) {
      this.nodes.set(me, wormProtocol.init(constants, me));
      this.boot(me);
    }
  }

  node(me: EndPoint): Node {
    return this.nodes.get(me) as Node;
  }

  boot(target: EndPoint): void {
    this.#receive({ source: bootSource, target, message: { tag: 'boot', seed: 1000 * ++this.#counter } });
  }

  /** Starts a call and delivers packets until none is left, without letting time pass. Returns the call's ID. */
  start(library: EndPoint, call: Call): number {
    const id = this.#counter++;
    this.#monitor = monitor.called(this.#monitor, String(id), call);
    this.#delays = 0;
    this.#receive({ source: libraryCaller, target: library, message: { tag: 'registerCall', id, call } });
    this.#deliver();
    return id;
  }

  /** The result of a call, and the message delays since the latest `start`. */
  ended(id: number): { readonly result: Result; readonly delays: number } | undefined {
    return this.#results.get(id);
  }

  /** Makes a call, and lets time pass until it returns. */
  call(library: EndPoint, call: Call): Result {
    const id = this.start(library, call);
    this.runUntil(() => this.ended(id) !== undefined);
    return this.ended(id)?.result as Result;
  }

  runUntil(isDone: () => boolean): void {
    for (const deadlineMs = this.#nowMs + 10_000; !isDone(); this.#deliver()) {
      this.#nowMs += 25;
      if (this.#nowMs > deadlineMs) throw new Error('the cluster made no progress');
      for (const me of this.nodes.keys())
        for (const name of this.down.has(me) ? [] : wormProtocol.namesFor(undefined)) this.#try(me, name, undefined);
    }
  }

  #deliver(): void {
    while (this.#network.length > 0) {
      this.#delays++;
      for (const packet of this.#network.splice(0))
        if (!this.down.has(packet.target) && !this.loses(packet)) this.#receive(packet);
    }
  }

  #receive(packet: Packet<WormMessage>): void {
    wormProtocol.namesFor(packet).some((name) => this.#try(packet.target, name, packet));
  }

  #try(me: EndPoint, name: string, packet: Packet<WormMessage> | undefined): boolean {
    const [step]: readonly ActionStep<WormMessage>[] = wormProtocol.stepsFor(name, this.node(me), packet, this.#nowMs);
    const next = step === undefined ? O.none : wormProtocol.step(this.node(me), step as never);
    if (O.isNone(next)) return false;
    this.nodes.set(me, next.value.state);
    for (const sent of next.value.sends) {
      if (sent.message.tag !== 'registerReturn') this.#network.push(sent);
      else this.#returned(sent.message.id, sent.message.result);
    }
    return true;
  }

  #returned(id: number, result: Result): void {
    this.#results.set(id, { result, delays: this.#delays });
    this.#monitor = monitor.returned(this.#monitor, String(id), result);
    if (this.#monitor.broken !== null) throw new Error(`not linearizable: ${JSON.stringify(this.#monitor.broken)}`);
  }
}
