/**
 * Two hosts as one. Each takes ordinary steps on an I/O of its own. Their calls and returns are delivered inside the
 * node's step, where the journal records them as packets to the node itself.
 */

import type { ActionRecord } from '../../../host/action-record.js';
import type { Host } from '../../../host/host.js';
import type { StepIo } from '../../../host/step/step-io.js';
import type { EndPoint } from '../../../spec/endpoint.js';
import type { Packet } from '../../../spec/packet.js';
import { NestedIo, type Origin } from '../../compose/host.js';
import type { Layers, Routes, Side } from './routes.js';

interface Tagged {
  readonly tag: string;
}

type Io = StepIo<Tagged, ActionRecord>;

/** Host code whose types are hidden. */
export type AnyHost = Host<Tagged, ActionRecord>;

/** The packets that one step of the node receives, at most. */
const receiveMax = 256;

interface Queued extends Origin {
  readonly packet: Packet<Tagged>;
}

/** The I/O of one layer during one step of the node, in which the layer may take several steps. */
class LayerIo extends NestedIo<Tagged, Tagged> {
  /** The other layer's I/O. */
  peer: LayerIo = this;
  readonly #side: Side;
  readonly #routes: Routes;
  readonly #nowMs: number;
  readonly #queue: Queued[] = [];
  /** The position in the queue of the first packet not taken. */
  #next = 0;
  #lastMessage: Tagged | undefined;
  #lastOuter: Tagged | undefined;

  constructor(io: Io, nowMs: number, side: Side, routes: Routes) {
    super(io);
    this.#nowMs = nowMs;
    this.#side = side;
    this.#routes = routes;
  }

  get hasPackets(): boolean {
    return this.#next < this.#queue.length;
  }

  enqueue(packet: Packet<Tagged>, index: number, toSelf: boolean): void {
    this.#queue.push({ packet, index, toSelf });
  }

  /** Gives `host` one step. */
  step(host: AnyHost): void {
    const { hasPackets } = this;
    const name = this.#routes.names[this.#side];
    const first = this.#next;
    this.beginInnerStep();
    this.#lastMessage = undefined;
    try {
      host.next(this);
    } catch (error) {
      if (error instanceof Error) error.message = `in the layer ${name}: ${error.message}`;
      throw error;
    }
    if (hasPackets && this.#next === first)
      throw new Error(`the host of the layer ${name} received no packet, although some were waiting`);
  }

  receive(): Packet<Tagged> | undefined {
    if (!this.hasPackets) return undefined;
    const queued = this.#queue[this.#next++] as Queued;
    this.delivered(queued);
    return queued.packet;
  }

  clock(): number {
    return this.#nowMs;
  }

  send(target: EndPoint, message: Tagged, settled = false): void {
    const io = this.outer;
    if (target === this.me && this.#routes.crosses(message))
      this.peer.enqueue({ source: target, target, message }, io.deliverToSelf(message), true);
    // A result can rest on this node's own vote, so the upper layer's replies must wait until that vote is on disk.
    else io.send(target, this.#wrapped(message), settled && this.#side === 'lower');
  }

  override broadcast(targets: readonly EndPoint[], message: Tagged): void {
    this.outer.broadcast(targets, this.#wrapped(message));
  }

  deliverToSelf(message: Tagged): number {
    return this.outer.deliverToSelf(this.#wrapped(message));
  }

  protected actionName(inner: string): string {
    return inner === 'ignore' ? inner : this.#routes.prefixed(this.#side, inner);
  }

  protected componentName(inner: string): string {
    return this.#routes.prefixed(this.#side, inner);
  }

  /** The same message gets the same wrapper, so that it is encoded once. */
  #wrapped(message: Tagged): Tagged {
    if (message !== this.#lastMessage) this.#lastOuter = this.#routes.outer(this.#side, message);
    this.#lastMessage = message;
    return this.#lastOuter as Tagged;
  }
}

/** The host of a stack. */
export class StackedHost implements AnyHost, Layers<AnyHost> {
  readonly upper: AnyHost;
  readonly lower: AnyHost;
  readonly #routes: Routes;

  constructor({ upper, lower }: Layers<AnyHost>, routes: Routes) {
    this.upper = upper;
    this.lower = lower;
    this.#routes = routes;
  }

  next(io: Io): void {
    const packets = io.receiveAll(receiveMax);
    const nowMs = io.clock();
    const upper = new LayerIo(io, nowMs, 'upper', this.#routes);
    const lower = new LayerIo(io, nowMs, 'lower', this.#routes);
    upper.peer = lower;
    lower.peer = upper;
    for (const [index, packet] of packets.entries()) this.#route(io, { upper, lower }, packet, index);
    lower.step(this.lower);
    upper.step(this.upper);
    while (lower.hasPackets || upper.hasPackets) {
      if (lower.hasPackets) lower.step(this.lower);
      if (upper.hasPackets) upper.step(this.upper);
    }
  }

  wakeAtMs(): number {
    return Math.min(this.upper.wakeAtMs(), this.lower.wakeAtMs());
  }

  #route(io: Io, layers: Layers<LayerIo>, packet: Packet<Tagged>, index: number): void {
    const routes = this.#routes;
    const side = routes.receiver(packet);
    if (side === undefined) io.record({ action: 'ignore', index });
    else layers[side].enqueue(routes.inner(packet), index, false);
    const boot = routes.upperBoot(packet);
    if (boot !== undefined)
      layers.upper.enqueue({ source: packet.source, target: io.me, message: boot }, io.deliverToSelf(boot), true);
  }
}
