/** Decides what happens to each packet of a light run, and keeps old packets to redeliver later. */
import { listed } from '../../../protocol/sent-packets.js';
import type { EndPoint } from '../../../spec/endpoint.js';
import type { FaultParts, PerFault } from '../faults/faults.js';
import type { SimulatedDatagram } from '../machine/simulated-network.js';

/** A fault is injected only if its strength is above 0. */
export interface LinkParts extends Pick<FaultParts, 'strengths' | 'random' | 'time' | 'deliver'> {
  readonly fired: PerFault;
  /** The nodes and libraries. Every other address is a client. */
  readonly participants: readonly EndPoint[];
  readonly kindOf: (bytes: Uint8Array) => string;
}

/** Links that do not deliver. A `clog` holds their packets and keeps the order; the other faults lose them. */
export interface Cut {
  /** By default, clients reach both sides. */
  readonly appliesToClients?: boolean;
  readonly fault: 'partition' | 'one-way' | 'clog';
  readonly blocks: (source: EndPoint, target: EndPoint) => boolean;
}

/** A packet that is kept for possible later delivery. A `delayed` packet is always delivered eventually. */
interface OldPacket {
  readonly datagram: SimulatedDatagram;
  fate: 'delivered' | 'lost' | 'delayed';
}

const latencyMs = 1;

/** Probabilities for each packet, at full strength. */
const chances = { loss: 0.2, delay: 0.05, duplicate: 0.05 } as const;

const keptShare = 0.25;
const mutedShare = 0.8;
const jitterMsMax = 10;
const delayMsMax = 400;

/** All links of one run. */
export class Links {
  readonly #parts: LinkParts;
  readonly #participants: ReadonlySet<EndPoint>;
  /** By target, then by kind, oldest first. */
  readonly #old = new Map<EndPoint, Map<string, OldPacket[]>>();
  readonly #kinds = new Set<string>();
  #cut: Cut | undefined;
  #isCutCounted = false;
  #clogged: SimulatedDatagram[] = [];
  #muted: string | undefined;
  #healed = false;

  constructor(parts: LinkParts) {
    this.#parts = parts;
    this.#participants = new Set(parts.participants);
  }

  get isCut(): boolean {
    return this.#cut !== undefined;
  }

  /** Replaces the cut. With `mutes`, most messages of one kind are lost or delayed until the next call. */
  change(cut: Cut | undefined, mutes = false): void {
    for (const datagram of this.#clogged.splice(0)) this.#schedule(datagram);
    this.#cut = cut;
    this.#isCutCounted = false;
    this.#muted = mutes && this.#kinds.size > 0 ? this.#parts.random.pick([...this.#kinds]) : undefined;
  }

  send(datagram: SimulatedDatagram): void {
    const isInternal = this.#participants.has(datagram.source) && this.#participants.has(datagram.target);
    if (this.#healed) this.#schedule(datagram);
    else if ((isInternal || this.#cut?.appliesToClients) && this.#cut?.blocks(datagram.source, datagram.target))
      this.#block(datagram, this.#cut);
    else this.#transmit(datagram);
  }

  /** Delivers some old packets to `target`, at most one of each kind, ahead of those in flight. */
  deliverOld(target: EndPoint): void {
    const { random, strengths, fired } = this.#parts;
    for (const packets of this.#old.get(target)?.values() ?? []) {
      if (packets.length === 0 || random.chance(0.5)) continue;
      // Recent packets are the most likely to be mistaken for current ones.
      const at = packets.length - 1 - Math.floor(packets.length * random.next() ** 2);
      const packet = packets[at] as OldPacket;
      if (strengths.duplicate === 0) packets.splice(at, 1);
      if (packet.fate === 'delivered' && strengths.duplicate === 0) continue;
      if (packet.fate !== 'delayed') fired[packet.fate === 'lost' ? 'delay' : 'duplicate']++;
      packet.fate = 'delivered';
      this.#schedule(packet.datagram, 0);
    }
  }

  /** From now on, every packet arrives once and in order. Delayed packets still arrive. */
  heal(): void {
    this.change(undefined);
    this.#healed = true;
  }

  #block(datagram: SimulatedDatagram, { fault }: Cut): void {
    if (!this.#isCutCounted) this.#parts.fired[fault]++;
    this.#isCutCounted = true;
    if (fault === 'clog') this.#clogged.push(datagram);
    else this.#lose(datagram);
  }

  #transmit(datagram: SimulatedDatagram): void {
    const { random, strengths, kindOf } = this.#parts;
    const isMuted = this.#muted !== undefined && kindOf(datagram.bytes) === this.#muted && random.chance(mutedShare);
    if (this.#strikes('loss', isMuted ? 1 : chances.loss * strengths.loss ** 2)) this.#lose(datagram);
    else if (this.#strikes('delay', isMuted ? 1 : chances.delay * strengths.delay ** 2)) this.#delay(datagram);
    else {
      const jitterMs = this.#strikes('reorder', 0.5) ? random.between(0, jitterMsMax * strengths.reorder) : 0;
      this.#schedule(datagram, latencyMs + jitterMs);
      if (this.#strikes('duplicate', chances.duplicate * strengths.duplicate)) this.#schedule(datagram);
      if (!random.chance(keptShare)) return;
      if (strengths.duplicate === 0) this.#kinds.add(kindOf(datagram.bytes));
      else this.#keep({ datagram, fate: 'delivered' });
    }
  }

  #strikes(fault: 'loss' | 'delay' | 'reorder' | 'duplicate', chance: number): boolean {
    const { strengths, random, fired } = this.#parts;
    if (strengths[fault] === 0 || !random.chance(chance)) return false;
    fired[fault]++;
    return true;
  }

  #lose(datagram: SimulatedDatagram): void {
    if (this.#parts.strengths.delay > 0) this.#keep({ datagram, fate: 'lost' });
  }

  #delay(datagram: SimulatedDatagram): void {
    const { time, random, deliver } = this.#parts;
    const packet: OldPacket = { datagram, fate: 'delayed' };
    this.#keep(packet);
    time.after(random.between(latencyMs, delayMsMax), () => {
      if (packet.fate !== 'delayed') return;
      packet.fate = 'delivered';
      deliver(datagram);
    });
  }

  #keep(packet: OldPacket): void {
    const { target, bytes } = packet.datagram;
    if (!this.#participants.has(target)) return;
    const kind = this.#parts.kindOf(bytes);
    const byKind = this.#old.get(target) ?? new Map<string, OldPacket[]>();
    this.#old.set(target, byKind);
    this.#kinds.add(kind);
    listed(byKind, kind, packet);
  }

  #schedule(datagram: SimulatedDatagram, delayMs = latencyMs): void {
    this.#parts.time.after(delayMs, () => this.#parts.deliver(datagram));
  }
}
