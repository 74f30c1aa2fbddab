/** A node with acknowledged streams, around the host code of its inner system; written from README.md alone. */

import type { ActionRecord } from '../../../host/action-record.js';
import type { Host } from '../../../host/host.js';
import type { StepIo } from '../../../host/step/step-io.js';
import { bootSource } from '../../../spec/boot.js';
import type { EndPoint } from '../../../spec/endpoint.js';
import { add, successor } from '../../../spec/nat.js';
import type { Packet } from '../../../spec/packet.js';
import { NestedIo } from '../../compose/host.js';
import { outerName } from '../../compose/names.js';
import type { Streamed, StreamSettings } from './messages.js';

const receiveMax = 64;
const ownActions = ['confirm', 'acknowledge', 'decline', 'retransmit'];
const ownComponents = ['streams', 'received counts', 'confirmed counts'];

/** Both directions between this node and one peer. */
export interface Link<M> {
  received: number;
  confirmed: number;
  acknowledged: number;
  unacknowledged: M[];
  resendAtMs: number;
}

type Io<M> = StepIo<Streamed<M>, ActionRecord>;

/** A node around the host code `H` of its inner system. */
export class ReliableHost<M, H> implements Host<Streamed<M>, ActionRecord> {
  readonly inner: H & Host<M, ActionRecord>;
  readonly settings: StreamSettings;
  /** By peer. */
  readonly links = new Map<EndPoint, Link<M>>();

  constructor(inner: H & Host<M, ActionRecord>, peers: readonly EndPoint[], settings: StreamSettings) {
    this.inner = inner;
    this.settings = settings;
    for (const peer of peers)
      this.links.set(peer, { received: 0, confirmed: 0, acknowledged: 0, unacknowledged: [], resendAtMs: 0 });
  }

  get isFull(): boolean {
    for (const link of this.links.values()) if (link.unacknowledged.length >= this.settings.windowMax) return true;
    return false;
  }

  next(io: Io<M>): void {
    const packets = io.receiveAll(receiveMax);
    const nowMs = io.clock();
    const rest = [...packets.entries()].filter(([index, packet]) => !this.#acknowledge(io, packet, index, nowMs));
    const innerIo = new StreamIo(io, this, rest, nowMs);
    // The inner host may take fewer packets in its step than this one received.
    let left: number;
    do {
      left = innerIo.left;
      if (!this.isFull || innerIo.boots) this.inner.next(innerIo.begin());
    } while (innerIo.left > 0 && innerIo.left < left);
    for (const [index, packet] of innerIo.undelivered()) {
      // A faulty peer's `ack` may have become valid through this step's sends.
      if (this.#acknowledge(io, packet, index, nowMs)) continue;
      const { source, message } = packet;
      io.record({ action: 'decline', index });
      const link = message.tag === 'data' ? this.links.get(source) : undefined;
      if (link !== undefined) io.send(source, { tag: 'ack', count: link.received });
    }
    for (const [peer, link] of this.links) {
      if (link.confirmed < link.received) this.#confirm(io, peer, link);
      if (link.unacknowledged.length > 0 && link.resendAtMs <= nowMs) this.#retransmit(io, peer, link, nowMs);
    }
  }

  wakeAtMs(): number {
    let wakeAtMs = this.isFull ? Infinity : this.inner.wakeAtMs();
    for (const link of this.links.values())
      if (link.unacknowledged.length > 0) wakeAtMs = Math.min(wakeAtMs, link.resendAtMs);
    return wakeAtMs;
  }

  /** False if the packet acknowledges nothing new. */
  #acknowledge(io: Io<M>, { source, message }: Packet<Streamed<M>>, index: number, nowMs: number): boolean {
    const link = this.links.get(source);
    if (link === undefined || message.tag !== 'ack') return false;
    if (message.count <= link.acknowledged || message.count > link.acknowledged + link.unacknowledged.length)
      return false;
    link.unacknowledged.splice(0, message.count - link.acknowledged);
    link.acknowledged = message.count;
    link.resendAtMs = link.unacknowledged.length > 0 ? add(nowMs, this.settings.resendMs) : 0;
    io.record({ action: 'acknowledge', index });
    io.touch('streams', source);
    return true;
  }

  #confirm(io: Io<M>, peer: EndPoint, link: Link<M>): void {
    io.record({ action: 'confirm', witness: peer });
    io.send(peer, { tag: 'ack', count: link.received });
    link.confirmed = link.received;
    io.touch('confirmed counts', peer);
  }

  #retransmit(io: Io<M>, peer: EndPoint, link: Link<M>, nowMs: number): void {
    io.record({ action: 'retransmit', witness: peer });
    for (const [i, message] of link.unacknowledged.entries())
      io.send(peer, { tag: 'data', number: add(link.acknowledged, i), message });
    link.resendAtMs = add(nowMs, this.settings.resendMs);
    io.touch('streams', peer);
  }
}

/** A received packet with its index in the step. */
type Indexed<M> = readonly [number, Packet<Streamed<M>>];

/** What the inner host sees of a step. */
class StreamIo<M> extends NestedIo<M, Streamed<M>> {
  readonly #host: ReliableHost<M, unknown>;
  readonly #nowMs: number;
  readonly #waiting: Indexed<M>[];
  readonly #declined: Indexed<M>[] = [];
  /** The peers whose data the inner host has received in its current step. */
  readonly #streamsRead = new Set<EndPoint>();

  constructor(io: Io<M>, host: ReliableHost<M, unknown>, waiting: Indexed<M>[], nowMs: number) {
    super(io);
    this.#host = host;
    this.#waiting = waiting;
    this.#nowMs = nowMs;
  }

  get left(): number {
    return this.#waiting.length;
  }

  /** Whether the next packet is the runtime's, which nobody would send again. */
  get boots(): boolean {
    return this.#waiting[0]?.[1].source === bootSource;
  }

  /** Begins a step of the inner host. */
  begin(): this {
    this.beginInnerStep();
    this.#streamsRead.clear();
    return this;
  }

  undelivered(): readonly Indexed<M>[] {
    return [...this.#declined, ...this.#waiting];
  }

  receive(): Packet<M> | undefined {
    while (!this.#host.isFull || this.boots) {
      const [next] = this.#waiting;
      // A host may handle the packets of one step in any order, so a second one of the same stream waits for the next.
      if (next === undefined || this.#streamsRead.has(next[1].source)) break;
      this.#waiting.shift();
      const [index, { source, target, message }] = next;
      const link = this.#host.links.get(source);
      if (message.tag === 'data' && message.number === link?.received) {
        link.received = successor(link.received);
        this.outer.touch('received counts', source);
        this.#streamsRead.add(source);
      } else if (message.tag !== 'direct' || link !== undefined) {
        this.#declined.push(next);
        continue;
      }
      this.delivered({ index });
      return { source, target, message: message.message };
    }
    return undefined;
  }

  clock(): number {
    return this.#nowMs;
  }

  send(target: EndPoint, message: M): void {
    const link = this.#host.links.get(target);
    if (link === undefined) {
      this.outer.send(target, { tag: 'direct', message });
      return;
    }
    if (link.unacknowledged.length === 0) link.resendAtMs = add(this.#nowMs, this.#host.settings.resendMs);
    this.outer.send(target, { tag: 'data', number: add(link.acknowledged, link.unacknowledged.length), message });
    // The inner host still owns its message, and may change it later.
    link.unacknowledged.push(structuredClone(message));
    this.outer.touch('streams', target);
  }

  deliverToSelf(message: M): number {
    return this.outer.deliverToSelf({ tag: 'direct', message });
  }

  protected actionName(inner: string): string {
    return outerName(ownActions, inner);
  }

  protected componentName(inner: string): string {
    return outerName(ownComponents, inner);
  }
}
