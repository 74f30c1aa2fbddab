/**
 * The receive path: validates a datagram, unbundles or reassembles its messages, and decodes them into the inbox.
 * Invalid input is counted and dropped. The only replies are acks for chunks, and notices to clients with the wrong
 * cluster ID or wire version.
 */

import { addressOf, type EndPoint, isHostName, joinAddress, parseEndPoint } from '../spec/endpoint.js';
import { E } from '../spec/prelude.js';
import { versionSource } from '../spec/version-source.js';
import { BytePool } from './codec/byte-pool.js';
import type { Codec } from './codec/codec.js';
import type { NetworkCounters } from './counters.js';
import {
  type Ack,
  type Chunk,
  clusterIdOf,
  type Frame,
  frameHeaderBytes,
  otherVersionIn,
  outsider,
  readFrame,
  type Speaker,
  speakerIn,
  wireVersion,
} from './frame.js';
import { type Datum, decodedBytesOf, type Inbox } from './inbox.js';
import type { IncarnationFilter } from './incarnation-filter.js';
import { ArrivalOrder } from './large-messages/arrival-order.js';
import { Reassembler, type ReassemblyLimits } from './large-messages/reassembly.js';
import { envelopeBytes } from './names/envelope.js';
import { type TransportSizes, transportSizes } from './sizes.js';
import type { TransportTime } from './transport-time.js';

/** A valid datagram that is not for the control channel. */
interface ValidDatagram {
  readonly source: EndPoint;
  readonly datagram: Uint8Array;
  readonly frame: Exclude<Frame, { readonly tag: 'aside' }>;
}

/** The dependencies of a `Receiver`. */
export interface ReceiverParts<M> {
  readonly me: EndPoint;
  readonly clusterName: string;
  readonly codec: Codec<M>;
  readonly inbox: Inbox<M>;
  readonly counters: NetworkCounters;
  /** A bundle of more messages is dropped whole. */
  readonly bundleMessagesMax: number;
  readonly reassembly: ReassemblyLimits;
  /** As in `TransportOptions`. */
  readonly readsBytes?: boolean;
  readonly sizes?: TransportSizes;
  readonly time: TransportTime;
  /** The first ID of a reassembly attempt. */
  readonly messageIdBase: number;
  /** Decrypts a datagram, and returns `undefined` if it yields no frame. Unset without encryption. */
  readonly open: ((source: EndPoint, datagram: Uint8Array) => Uint8Array | undefined) | undefined;
  /** Called when a datagram is dropped before `open`. `source` is `undefined` if it is not a valid endpoint. */
  readonly unopened?: (source: EndPoint | undefined) => void;
  /** Verifies the sender key that a message claims. Unset if no message claims one. */
  readonly isTrue: ((source: EndPoint, message: M) => boolean) | undefined;
  /** As in `TransportOptions`. */
  readonly sourceFor?: ((source: EndPoint, message: M) => EndPoint | null) | undefined;
  /** The filter on sender identities. Only members have one. */
  readonly membership: IncarnationFilter | undefined;
  /** On a client, called for each valid datagram that carries a cluster ID. */
  readonly heardSpeaker: (source: EndPoint, speaker: Speaker) => void;
  /** Sends a client a minimal reply, whose header shows the right cluster ID and wire version. */
  readonly correct: (source: EndPoint) => void;
  /** Called when `source` uses another wire version, or sends a message that this build cannot decode. */
  readonly otherBuild: (source: EndPoint, version: number) => void;
  /** Receives a control-channel message, whose bytes never change. */
  readonly aside: (source: EndPoint, message: Uint8Array) => void;
  /** Called when the inbox gains such a message without a datagram. */
  readonly onLate: () => void;
  /** Sends an ack to the sender of a chunk. */
  readonly answer: (source: EndPoint, ack: Ack) => void;
  /** Receives an ack for a message that this node sent. */
  readonly acknowledge: (source: EndPoint, ack: Ack) => void;
}

/** Turns datagrams into packets of the inbox. */
export class Receiver<M> {
  /** See `Transport.discard`. */
  isObsolete: ((message: M) => boolean) | undefined;
  readonly #parts: ReceiverParts<M>;
  readonly #sizes: TransportSizes;
  readonly #clusterId: number;
  /** Bytes of the datagram that `correct` sends. */
  readonly #correctionBytes: number;
  readonly #reassembler: Reassembler;
  readonly #order: ArrivalOrder<Datum<M>>;
  readonly #sources = new Map<string, Map<number, EndPoint>>();
  #sourcesCount = 0;
  readonly #early: ValidDatagram[] = [];
  /**
   * The host gets its own copy of each message, so that it cannot alter the journaled bytes that the judge reads.
   * Neither copy may keep a much larger datagram alive, because the inbox and the journal count only message sizes.
   */
  readonly #pools: { readonly host: BytePool; readonly journal: BytePool } | undefined;

  constructor(parts: ReceiverParts<M>) {
    this.#parts = parts;
    this.#sizes = parts.sizes ?? transportSizes;
    this.#pools = parts.readsBytes === false ? undefined : { host: new BytePool(), journal: new BytePool() };
    this.#clusterId = clusterIdOf(parts.clusterName);
    this.#correctionBytes = frameHeaderBytes + 1 + (isHostName(addressOf(parts.me)) ? envelopeBytes : 0);
    this.#reassembler = new Reassembler(parts.reassembly, parts.counters, parts.time, parts.messageIdBase, this.#sizes);
    this.#order = new ArrivalOrder({
      time: parts.time,
      firstArriving: (source) => this.#reassembler.firstArriving(source),
      deliver: (datum) => this.#enqueue(datum),
      onLate: parts.onLate,
    });
  }

  /** The memory held for partial messages and those that wait behind them, including overhead. */
  get heldBytes(): number {
    return this.#reassembler.heldBytes + this.#order.heldBytes;
  }

  get largeSinceMs(): number {
    return this.#reassembler.largeSinceMs;
  }

  /** As `Links.isArrivingFrom`. */
  isArrivingFrom(source: EndPoint): boolean {
    return this.#reassembler.isArrivingFrom(source);
  }

  /**
   * Handles an untrusted datagram, and returns whether the inbox gained a packet. Never throws. Keeps views of
   * `received`, which must not change afterwards. `isUnknown` means that the sender has a host name that this node does
   * not know. It may use the control channel, but the protocol must not see it as `address`.
   */
  take(received: Uint8Array, address: string, port: number, isUnknown = false): boolean {
    const { counters, open } = this.#parts;
    counters.datagramsReceived++;
    counters.bytesReceived += received.length;
    const source = this.#sourceOf(address, port);
    if (source === undefined) {
      counters.droppedSource++;
      this.#parts.unopened?.(source);
      return false;
    }
    // Check the version before decrypting, because another version's handshake is unreadable too.
    const otherVersion = otherVersionIn(received);
    if (otherVersion !== undefined) {
      counters.droppedVersion++;
      this.#parts.unopened?.(source);
      this.#parts.otherBuild(source, otherVersion);
      // Reply, or the client would see only silence. The request must be longer than the reply, so that two builds
      // cannot answer each other forever.
      const isClient = this.#parts.membership?.isAstray(source) === true;
      if (isClient && received.length > this.#correctionBytes) this.#parts.correct(source);
      return false;
    }
    const datagram = open === undefined ? received : open(source, received);
    if (datagram === undefined) return false;
    const frame = readFrame(datagram, this.#clusterId, this.#parts.bundleMessagesMax);
    if (E.isLeft(frame)) {
      counters[frame.left]++;
      return false;
    }
    if (this.#parts.membership === undefined) {
      const speaker = speakerIn(datagram);
      if (speaker.birth !== outsider.birth) this.#parts.heardSpeaker(source, speaker);
    }
    if (frame.right.tag === 'aside') {
      counters.asidesReceived++;
      this.#parts.aside(source, frame.right.message);
      return false;
    }
    if (!isUnknown) return this.#hear({ source, datagram, frame: frame.right });
    counters.droppedSource++;
    return false;
  }

  /** Counts a datagram whose sender or target is not the one that its envelope names. */
  reject(received: Uint8Array, address: string, port: number): void {
    const { counters, unopened } = this.#parts;
    counters.datagramsReceived++;
    counters.bytesReceived += received.length;
    counters.droppedSource++;
    unopened?.(this.#sourceOf(address, port));
  }

  /** Processes the datagrams buffered before the cluster ID was known. Returns whether the inbox gained a packet. */
  receiveEarly(): boolean {
    let gained = false;
    for (const early of this.#early.splice(0)) gained = this.#hear(early) || gained;
    return gained;
  }

  #hear(heard: ValidDatagram): boolean {
    const { counters, membership } = this.#parts;
    const { source, datagram, frame } = heard;
    // Buffer datagrams from members that finished bootstrap slightly earlier, because not every protocol retransmits.
    const isEarly = membership?.knowsBirth === false && speakerIn(datagram).birth !== outsider.birth;
    if (isEarly && this.#early.length < this.#sizes.earlyMax) {
      this.#early.push(heard);
      return false;
    }
    const objection = membership?.objectionTo(source, datagram);
    if (objection !== undefined) {
      counters[objection]++;
      if (objection === 'droppedBirth' && membership?.isAstray(source)) this.#parts.correct(source);
      return false;
    }
    if (frame.tag === 'ack') {
      this.#parts.acknowledge(source, frame);
      return false;
    }
    if (membership?.turnsAway(datagram) === true) {
      counters.droppedStopping++;
      return false;
    }
    if (frame.tag === 'chunk') return this.#takeChunk(source, frame);
    counters.bundlesReceived++;
    let gained = false;
    for (const bytes of frame.messages) gained = this.#arrive(source, bytes) || gained;
    return gained;
  }

  /** Drops partial messages and buffered datagrams, and cancels all timers. */
  clear(): void {
    this.#reassembler.clear();
    this.#order.clear();
    this.#early.length = 0;
  }

  #takeChunk(source: EndPoint, chunk: Chunk): boolean {
    const whole = this.#reassembler.take(source, chunk);
    if (chunk.ackWanted || whole !== undefined) {
      const ack = this.#reassembler.ackOf(source, chunk);
      if (ack !== undefined) this.#parts.answer(source, ack);
    }
    if (whole === undefined) return false;
    // Decode and authorize it now, because another key may hold the source's address by the time of its delivery.
    const datum = this.#decode(source, whole, this.#pools === undefined ? whole : whole.slice());
    if (datum === undefined) return false;
    return this.#order.add(source, chunk.id, datum, 2 * whole.length + (datum.decodedBytes ?? 0));
  }

  #arrive(source: EndPoint, arrived: Uint8Array): boolean {
    const pools = this.#pools;
    const own = pools?.host.copy(arrived) ?? arrived;
    const bytes = pools?.journal.compact(arrived) ?? arrived;
    const datum = this.#decode(source, bytes, own);
    if (datum !== undefined && this.#enqueue(datum)) return true;
    pools?.host.takeBack(own);
    pools?.journal.takeBack(bytes);
    return false;
  }

  #decode(source: EndPoint, bytes: Uint8Array, own: Uint8Array): Datum<M> | undefined {
    const { codec, counters, isTrue, me, sourceFor } = this.#parts;
    counters.messagesArrived++;
    const message = codec.decode(own);
    if (E.isLeft(message) || isTrue?.(source, message.right) === false) {
      counters.droppedInvalidMessage++;
      if (E.isLeft(message)) this.#parts.otherBuild(source, wireVersion);
      return undefined;
    }
    const seenAs = sourceFor === undefined ? source : sourceFor(source, message.right);
    if (seenAs === null) {
      counters.droppedInvalidMessage++;
      return undefined;
    }
    // A client that turns `readsBytes` off drains its inbox after each datagram, so it needs no estimate.
    const decodedBytes = this.#pools === undefined ? 0 : decodedBytesOf(message.right);
    return { packet: { source: seenAs, target: me, message: message.right }, bytes, decodedBytes };
  }

  #enqueue(datum: Datum<M>): boolean {
    const { inbox, counters } = this.#parts;
    if (this.isObsolete?.(datum.packet.message) === true) {
      counters.messagesReceived++;
      return false;
    }
    if (!inbox.push(datum)) {
      counters.droppedInboxFull++;
      return false;
    }
    counters.messagesReceived++;
    return true;
  }

  /** A sender's endpoint, or `undefined` if it is invalid (such as port 0) or reserved. */
  #sourceOf(address: string, port: number): EndPoint | undefined {
    const known = this.#sources.get(address)?.get(port);
    if (known !== undefined) return known;
    const parsed = parseEndPoint(joinAddress(address, port));
    if (E.isLeft(parsed) || parsed.right === versionSource) return undefined;
    if (this.#sourcesCount >= this.#sizes.sourcesMax) {
      this.#sources.clear();
      this.#sourcesCount = 0;
    }
    const ofAddress = this.#sources.get(address) ?? new Map<number, EndPoint>();
    this.#sources.set(address, ofAddress.set(port, parsed.right));
    this.#sourcesCount++;
    return parsed.right;
  }
}
