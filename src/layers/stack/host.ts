/**
 * Two hosts as one. Each takes ordinary steps on an I/O of its own. Their calls and returns are delivered inside the
 * node's step, where the journal records them as packets to the node itself.
 */
import type { ActionRecord } from '../../host/action-record.js';
import type { Host } from '../../host/host.js';
import type { StepIo } from '../../host/step/step-io.js';
import type { EndPoint } from '../../spec/endpoint.js';
import type { Packet } from '../../spec/packet.js';
import type { Layers, Routes, Side } from './routes.js';

interface Tagged {
  readonly tag: string;
}

type Io = StepIo<Tagged, ActionRecord>;

/** Host code whose types are hidden. */
export type AnyHost = Host<Tagged, ActionRecord>;

/** The packets that one step of the node receives, at most. */
const receiveMax = 256;

/** A packet for a layer, and its place among the packets that the node's step received or delivered to itself. */
interface Queued {
  readonly packet: Packet<Tagged>;
  readonly index: number;
  readonly toSelf: boolean;
}

/** The I/O of one layer during one step of the node, in which the layer may take several steps. */
class LayerIo implements Io {
  readonly me: EndPoint;
  /** The other layer's I/O. */
  peer: LayerIo = this;
  readonly #side: Side;
  readonly #routes: Routes;
  readonly #prefixed = new Map<string, string>();
  #io: Io | undefined;
  #nowMs = 0;
  #queue: Queued[] = [];
  /** The positions in the queue of the first packet of the layer's current step, and of the first one not taken. */
  #first = 0;
  #next = 0;
  #lastMessage: Tagged | undefined;
  #lastOuter: Tagged | undefined;

  constructor(me: EndPoint, side: Side, routes: Routes) {
    this.me = me;
    this.#side = side;
    this.#routes = routes;
  }

  get hasPackets(): boolean {
    return this.#next < this.#queue.length;
  }

  begin(io: Io, nowMs: number): void {
    this.#io = io;
    this.#nowMs = nowMs;
    this.#queue = [];
    this.#next = 0;
  }

  enqueue(packet: Packet<Tagged>, index: number, toSelf: boolean): void {
    this.#queue.push({ packet, index, toSelf });
  }

  /** Gives `host` one step. */
  step(host: AnyHost): void {
    const { hasPackets } = this;
    const name = this.#routes.names[this.#side];
    this.#first = this.#next;
    this.#lastMessage = undefined;
    try {
      host.next(this);
    } catch (error) {
      if (error instanceof Error) error.message = `in the layer ${name}: ${error.message}`;
      throw error;
    }
    if (hasPackets && this.#next === this.#first)
      throw new Error(`the host of the layer ${name} received no packet, although some were waiting`);
  }

  receiveAll(countMax: number): readonly Packet<Tagged>[] {
    const packets: Packet<Tagged>[] = [];
    while (packets.length < countMax && this.hasPackets) packets.push((this.#queue[this.#next++] as Queued).packet);
    return packets;
  }

  receive(): Packet<Tagged> | undefined {
    return this.receiveAll(1)[0];
  }

  clock(): number {
    return this.#nowMs;
  }

  send(target: EndPoint, message: Tagged, settled = false): void {
    const io = this.#io as Io;
    if (target === this.me && this.#routes.crosses(message))
      this.peer.enqueue({ source: target, target, message }, io.deliverToSelf(message), true);
    // A result can rest on this node's own vote, so the upper layer's replies must wait until that vote is on disk.
    else io.send(target, this.#outer(message), settled && this.#side === 'lower');
  }

  broadcast(targets: readonly EndPoint[], message: Tagged): void {
    (this.#io as Io).broadcast(targets, this.#outer(message));
  }

  deliverToSelf(message: Tagged): number {
    return (this.#io as Io).deliverToSelf(this.#outer(message));
  }

  record({ action, index, toSelf, witness }: ActionRecord): void {
    const record: { -readonly [Name in keyof ActionRecord]: ActionRecord[Name] } = {
      action: action === 'ignore' ? action : this.#withPrefix(action),
    };
    if (index !== undefined) {
      const queued = toSelf === true ? { index, toSelf } : this.#queue[this.#first + index];
      // An index that names no packet stays wrong, so that the judge reports it.
      record.index = queued?.index ?? -1;
      if (queued?.toSelf === true) record.toSelf = true;
    }
    if (witness !== undefined) record.witness = witness;
    (this.#io as Io).record(record);
  }

  touch(component: string, key?: string | number): void {
    (this.#io as Io).touch(this.#withPrefix(component), key);
  }

  /** The same message gets the same wrapper, so that it is encoded once. */
  #outer(message: Tagged): Tagged {
    if (message !== this.#lastMessage) this.#lastOuter = this.#routes.outer(this.#side, message);
    this.#lastMessage = message;
    return this.#lastOuter as Tagged;
  }

  #withPrefix(name: string): string {
    const known = this.#prefixed.get(name);
    if (known !== undefined) return known;
    const prefixed = `${this.#routes.names[this.#side]}.${name}`;
    this.#prefixed.set(name, prefixed);
    return prefixed;
  }
}

/** The host of a stack. */
export class StackedHost implements AnyHost, Layers<AnyHost> {
  readonly upper: AnyHost;
  readonly lower: AnyHost;
  readonly #routes: Routes;
  readonly #ios: Layers<LayerIo>;

  constructor({ upper, lower }: Layers<AnyHost>, routes: Routes, me: EndPoint) {
    this.upper = upper;
    this.lower = lower;
    this.#routes = routes;
    this.#ios = { upper: new LayerIo(me, 'upper', routes), lower: new LayerIo(me, 'lower', routes) };
    this.#ios.upper.peer = this.#ios.lower;
    this.#ios.lower.peer = this.#ios.upper;
  }

  next(io: Io): void {
    const { upper, lower } = this.#ios;
    const packets = io.receiveAll(receiveMax);
    const nowMs = io.clock();
    upper.begin(io, nowMs);
    lower.begin(io, nowMs);
    for (const [index, packet] of packets.entries()) this.#route(io, packet, index);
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

  #route(io: Io, packet: Packet<Tagged>, index: number): void {
    const routes = this.#routes;
    const side = routes.receiver(packet);
    if (side === undefined) io.record({ action: 'ignore', index });
    else this.#ios[side].enqueue(routes.inner(packet), index, false);
    const boot = routes.upperBoot(packet);
    if (boot !== undefined)
      this.#ios.upper.enqueue({ source: packet.source, target: io.me, message: boot }, io.deliverToSelf(boot), true);
  }
}
