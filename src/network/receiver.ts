/**
 * The way of a datagram into the inbox: cheap checks, messages out of bundles and chunks, decode. Any bytes from anyone
 * end in the inbox or in a counter. The one thing that is answered is a chunk that asks for an ack.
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
import { decodedBytesOf, type Inbox } from './inbox.js';
import { Reassembler, type ReassemblyLimits } from './large-messages/reassembly.js';
import type { Membership } from './membership.js';
import { envelopeBytes } from './names/envelope.js';
import { type TransportSizes, transportSizes } from './sizes.js';
import type { TransportTime } from './transport-time.js';
import { isWire2Probe } from './wire-2-probe.js';

/** A datagram that was found in order, and is no aside. */
interface Heard {
  readonly source: EndPoint;
  readonly datagram: Uint8Array;
  readonly frame: Exclude<Frame, { readonly tag: 'aside' }>;
}

/** What a `Receiver` works on. */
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
  /** Where the names of attempts to put a message together start. */
  readonly messageIdBase: number;
  /** Opens what comes from `source`; `undefined` where nothing is in it. Absent where there are no keys. */
  readonly open: ((source: EndPoint, datagram: Uint8Array) => Uint8Array | undefined) | undefined;
  /** A datagram was dropped before `open` saw it; `undefined` where its source is no end point. */
  readonly unopened?: (source: EndPoint | undefined) => void;
  /** Whether a message says the truth of its sender's key; absent where none says anything of it. */
  readonly isTrue: ((source: EndPoint, message: M) => boolean) | undefined;
  /** As in `TransportOptions`. */
  readonly sourceFor?: ((source: EndPoint, message: M) => EndPoint | null) | undefined;
  /** Whom a member believes; absent for who is none. */
  readonly membership: Membership | undefined;
  /** Somebody speaks who takes part in a birth: for who is no member. */
  readonly heardSpeaker: (source: EndPoint, speaker: Speaker) => void;
  /** Lets a client know, by any answer, that the cluster has another birth than it says. */
  readonly correct: (source: EndPoint) => void;
  /**
   * `source` speaks this version of the wire, which is another than this build's, or its messages are none that this
   * build knows.
   */
  readonly otherBuild: (source: EndPoint, version: number) => void;
  /** Takes a message about who takes part; nobody writes to it. */
  readonly aside: (source: EndPoint, message: Uint8Array) => void;
  /** Sends an ack to the sender of a chunk. */
  readonly answer: (source: EndPoint, ack: Ack) => void;
  /** Takes an ack for what this node sent. */
  readonly acknowledge: (source: EndPoint, ack: Ack) => void;
}

/** Turns datagrams into packets of the inbox. */
export class Receiver<M> {
  readonly #parts: ReceiverParts<M>;
  readonly #sizes: TransportSizes;
  readonly #clusterId: number;
  /** Bytes of the datagram that `correct` sends. */
  readonly #correctionBytes: number;
  readonly #reassembler: Reassembler;
  readonly #sources = new Map<string, Map<number, EndPoint>>();
  #sourcesCount = 0;
  readonly #early: Heard[] = [];
  /**
   * The host gets its messages from bytes of its own: the journal's, which the judge reads, must not change with them.
   * Inbox and journal count the bytes of messages, so neither kind keeps alive what came with them and was dropped.
   */
  readonly #pools: { readonly host: BytePool; readonly journal: BytePool } | undefined;

  constructor(parts: ReceiverParts<M>) {
    this.#parts = parts;
    this.#sizes = parts.sizes ?? transportSizes;
    this.#pools = parts.readsBytes === false ? undefined : { host: new BytePool(), journal: new BytePool() };
    this.#clusterId = clusterIdOf(parts.clusterName);
    this.#correctionBytes = frameHeaderBytes + 1 + (isHostName(addressOf(parts.me)) ? envelopeBytes : 0);
    this.#reassembler = new Reassembler(parts.reassembly, parts.counters, parts.time, parts.messageIdBase, this.#sizes);
  }

  /** Bytes of unfinished messages held, bookkeeping included. */
  get heldBytes(): number {
    return this.#reassembler.heldBytes;
  }

  /**
   * Takes a datagram, of any bytes, that came from `address` and `port`; `true` if the inbox gained a packet. Keeps
   * views of `received`, which must not change afterwards. Never throws. `isUnknown`: the sender's identity is a host
   * name that this node does not know. It may ask about the cluster, but the system must not see it as `address`.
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
    // Before keys: a handshake of another version is none either.
    const otherVersion = otherVersionIn(received);
    if (otherVersion !== undefined) {
      counters.droppedVersion++;
      this.#parts.unopened?.(source);
      // A current client probes a node that is slow to answer. It must not be logged as an old client.
      if (!isWire2Probe(received)) this.#parts.otherBuild(source, otherVersion);
      // A client hears nothing else from a node that does not understand it. What is answered is longer than the
      // answer, or two builds could answer each other for ever.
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

  /** What came before it was known whom to believe; `true` if the inbox gained a packet. */
  hearEarly(): boolean {
    let gained = false;
    for (const early of this.#early.splice(0)) gained = this.#hear(early) || gained;
    return gained;
  }

  #hear(heard: Heard): boolean {
    const { counters, membership } = this.#parts;
    const { source, datagram, frame } = heard;
    // Members that take part a moment earlier have something to say at once, and not every system says it twice.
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

  /** Forgets unfinished messages, and cancels all timers. */
  clear(): void {
    this.#reassembler.clear();
    this.#early.length = 0;
  }

  #takeChunk(source: EndPoint, chunk: Chunk): boolean {
    const whole = this.#reassembler.take(source, chunk);
    if (chunk.ackWanted || whole !== undefined) {
      const ack = this.#reassembler.ackOf(source, chunk);
      if (ack !== undefined) this.#parts.answer(source, ack);
    }
    return whole !== undefined && this.#arrive(source, whole);
  }

  #arrive(source: EndPoint, arrived: Uint8Array): boolean {
    const pools = this.#pools;
    if (pools === undefined) return this.#enqueue(source, arrived, arrived);
    const own = pools.host.copy(arrived);
    const bytes = pools.journal.compact(arrived);
    if (this.#enqueue(source, bytes, own)) return true;
    pools.host.takeBack(own);
    pools.journal.takeBack(bytes);
    return false;
  }

  #enqueue(source: EndPoint, bytes: Uint8Array, own: Uint8Array): boolean {
    const { codec, inbox, counters, isTrue, me, sourceFor } = this.#parts;
    counters.messagesArrived++;
    const message = codec.decode(own);
    if (E.isLeft(message) || isTrue?.(source, message.right) === false) {
      counters.droppedInvalidMessage++;
      if (E.isLeft(message)) this.#parts.otherBuild(source, wireVersion);
      return false;
    }
    const seenAs = sourceFor === undefined ? source : sourceFor(source, message.right);
    if (seenAs === null) {
      counters.droppedInvalidMessage++;
      return false;
    }
    // A client takes each datagram's messages at once.
    const decodedBytes = this.#pools === undefined ? 0 : decodedBytesOf(message.right);
    if (!inbox.push({ packet: { source: seenAs, target: me, message: message.right }, bytes, decodedBytes })) {
      counters.droppedInboxFull++;
      return false;
    }
    counters.messagesReceived++;
    return true;
  }

  /** The end point of a sender; `undefined` for one that no packet can name, such as port 0. */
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
