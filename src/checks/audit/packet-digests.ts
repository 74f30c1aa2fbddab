/**
 * Stores all sent packets as 64-bit digests, 13 to 27 bytes each in the table, to keep an audit's memory small. No
 * digest can be dropped, because a packet may be received at any later time.
 */
import { hash } from 'node:crypto';
import { listed, SentPackets } from '../../protocol/sent-packets.js';
import type { Tagged } from '../../refinement/cluster/cluster.js';
import { equalValues } from '../../refinement/values/index.js';
import type { EndPoint } from '../../spec/endpoint.js';
import type { Packet } from '../../spec/packet.js';

const slotsMin = 1024;

/** The maximum load factor. */
const loadMax = 0.6;

/** A set of pairs of 32-bit numbers. */
class DigestSet {
  #high = new Uint32Array(slotsMin);
  #low = new Uint32Array(slotsMin);
  #size = 0;

  get size(): number {
    return this.#size;
  }

  has(high: number, low: number): boolean {
    const at = this.#find(high, low);
    return this.#high[at] === high && this.#low[at] === low;
  }

  /** True if the pair is new. */
  add(high: number, low: number): boolean {
    const at = this.#find(high, low);
    if (this.#high[at] === high && this.#low[at] === low) return false;
    this.#high[at] = high;
    this.#low[at] = low;
    this.#size++;
    if (this.#size > this.#high.length * loadMax) this.#grow();
    return true;
  }

  /** The pair's slot, or the empty slot for it. Two zeros mark an empty slot, so that pair cannot be stored. */
  #find(high: number, low: number): number {
    const mask = this.#high.length - 1;
    let at = low & mask;
    while ((this.#high[at] !== 0 || this.#low[at] !== 0) && !(this.#high[at] === high && this.#low[at] === low))
      at = (at + 1) & mask;
    return at;
  }

  #grow(): void {
    const [high, low] = [this.#high, this.#low];
    this.#high = new Uint32Array(2 * high.length);
    this.#low = new Uint32Array(2 * low.length);
    for (let i = 0; i < high.length; i++) {
      const [h, l] = [high[i] as number, low[i] as number];
      if (h === 0 && l === 0) continue;
      const at = this.#find(h, l);
      this.#high[at] = h;
      this.#low[at] = l;
    }
  }
}

/** Two numbers of 32 bits. */
export interface DigestPair {
  readonly high: number;
  readonly low: number;
}

/** The first eight bytes of a sha256. */
const digestPair = (bytes: Uint8Array): DigestPair => {
  // A string result is cheaper to create than a buffer.
  const digest = hash('sha256', bytes, 'binary');
  return { high: word(digest, 0), low: word(digest, 4) };
};

const word = (text: string, at: number): number =>
  ((text.charCodeAt(at) << 24) |
    (text.charCodeAt(at + 1) << 16) |
    (text.charCodeAt(at + 2) << 8) |
    text.charCodeAt(at + 3)) >>>
  0;

/** The link cache is cleared at this size, since every client adds links. */
const linksMax = 100_000;

/**
 * The packets of an audited cluster. Members' packets are kept only as digests, because per-packet invariants are
 * checked at send time. Client packets are kept whole until pruned, because the spec reads them.
 */
export class DigestedPackets<M extends Tagged> extends SentPackets<M> {
  readonly #encode: (message: M) => Uint8Array;
  readonly #members: ReadonlySet<EndPoint>;
  readonly #digests = new DigestSet();
  /** By source. */
  readonly #fromOutside = new Map<EndPoint, Packet<M>[]>();
  /** Each link's contribution to a packet's digest, by source and target. */
  readonly #links = new Map<EndPoint, Map<EndPoint, DigestPair>>();
  #linkCount = 0;
  /** The known digests of the current step's encoded messages. */
  readonly #ofBytes = new Map<Uint8Array, DigestPair>();
  /** The digests of the current step's decoded messages. */
  readonly #ofMessages = new Map<M, DigestPair>();
  #high = 0;
  #low = 0;

  constructor(encode: (message: M) => Uint8Array, members: ReadonlySet<EndPoint>) {
    super(encode);
    this.#encode = encode;
    this.#members = members;
  }

  override get size(): number {
    return this.#digests.size;
  }

  /** Returns true if the packet is new, or is a pruned client packet that was received again. */
  override add(packet: Packet<M>): boolean {
    const { source, target, message } = packet;
    this.#link(source, target, this.#ofMessage(message));
    const isNew = this.#digests.add(this.#high, this.#low);
    return this.#members.has(source) ? isNew : this.#keep(packet, isNew);
  }

  override has({ source, target, message }: Packet<M>): boolean {
    return this.hasDigest(source, target, this.#ofMessage(message));
  }

  override packets(): Iterable<Packet<M>> {
    return [];
  }

  override tagged(): readonly Packet<M>[] {
    return [];
  }

  /** The unpruned packets from a client. Always empty for a member. */
  override from(source: EndPoint): readonly Packet<M>[] {
    return this.#fromOutside.get(source) ?? [];
  }

  /** Drops the packets from outside that are not needed. */
  keepFromOutside(needed: (packet: Packet<M>) => boolean): void {
    for (const [source, packets] of this.#fromOutside) {
      const rest = packets.filter(needed);
      if (rest.length === 0) this.#fromOutside.delete(source);
      else if (rest.length < packets.length) this.#fromOutside.set(source, rest);
    }
  }

  /** Like `has`, but takes the digest of the encoded message. */
  hasDigest(source: EndPoint, target: EndPoint, digest: DigestPair): boolean {
    this.#link(source, target, digest);
    return this.#digests.has(this.#high, this.#low);
  }

  /** The digest of a message's bytes. */
  digest(bytes: Uint8Array): DigestPair {
    return this.#ofBytes.get(bytes) ?? digestPair(bytes);
  }

  /** Resets the per-step caches, and fills in the digests that are already known. */
  nextStep(known: readonly { readonly bytes: Uint8Array; readonly digest: DigestPair }[]): void {
    this.#ofMessages.clear();
    this.#ofBytes.clear();
    for (const { bytes, digest } of known) this.#ofBytes.set(bytes, digest);
  }

  /** Caches the digest of the bytes from which `message` was decoded. Encoding it again would give the same bytes. */
  decoded(message: M, digest: DigestPair): void {
    this.#ofMessages.set(message, digest);
  }

  /** Reuses the cached digest of `other` for `message`. The caller has checked that the two are equal. */
  same(message: M, other: M): void {
    const digest = this.#ofMessages.get(other);
    if (digest !== undefined) this.#ofMessages.set(message, digest);
  }

  /** Stores a client's packet. Returns false if it was already stored. */
  #keep(packet: Packet<M>, isNew: boolean): boolean {
    const { source, target, message } = packet;
    const isSame = (p: Packet<M>): boolean => p.target === target && equalValues(p.message, message);
    const isKept = !isNew && this.from(source).some(isSame);
    if (!isKept) listed(this.#fromOutside, source, packet);
    return !isKept;
  }

  #ofMessage(message: M): DigestPair {
    return this.#ofMessages.get(message) ?? digestPair(this.#encode(message));
  }

  /** Leaves the digest of a packet in `#high` and `#low`. */
  #link(source: EndPoint, target: EndPoint, { high, low }: DigestPair): void {
    const link = this.#links.get(source)?.get(target) ?? this.#newLink(source, target);
    this.#high = (high ^ link.high) >>> 0;
    this.#low = (low ^ link.low) >>> 0 || 1;
  }

  #newLink(source: EndPoint, target: EndPoint): DigestPair {
    if (this.#linkCount++ > linksMax) {
      this.#links.clear();
      this.#linkCount = 0;
    }
    const link = digestPair(Buffer.from(`${source} ${target}`));
    const targets = this.#links.get(source) ?? new Map<EndPoint, DigestPair>();
    this.#links.set(source, targets.set(target, link));
    return link;
  }
}
