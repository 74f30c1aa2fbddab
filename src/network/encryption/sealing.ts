/**
 * The encryption layer, which sits transparently below the framing. It encrypts and authenticates every frame. Session
 * keys come from a one-round-trip handshake, which the side with data to send initiates (docs/adr/0016-keys.md). Time
 * and randomness are injected.
 */
import { addressOf, type EndPoint, portOf } from '../../spec/endpoint.js';
import type { NetworkCounters, SealDrop } from '../counters.js';
import type { Shield } from '../direct/direct.js';
import type { TransportTime } from '../transport-time.js';
import { type Channel, indexIn } from './channel.js';
import { isPlain, kindOf, type SealedKind, sealedOverheadBytes, uint32 } from './datagrams.js';
import { Initiator } from './initiator.js';
import { LoudSenders } from './loud-senders.js';
import { Marks, markIn, placeOf } from './marks.js';
import type { KeyPair } from './noise.js';
import { type OpenQuietPort, QuietPorts, quietMsMax } from './quiet-ports.js';
import { Responder } from './responder.js';

/** A one-sentence warning about keys, for the operator. Each kind is reported at most once a minute. */
export interface KeyNews {
  readonly what: 'unsealed' | 'wrongKey' | 'refused' | 'forbidden';
  readonly source: EndPoint;
  readonly message: string;
}

/** A transport's key pair and its authorization rules. */
export interface TransportKeys {
  readonly own: KeyPair;
  /** Replaces `own` if that can change. The first pair starts handshakes, and all of them answer. */
  readonly ownKeys?: (() => readonly KeyPair[]) | undefined;
  /** The public key of `target`, or `undefined` if it is learned only from that peer's handshake. */
  readonly keyOf: (target: EndPoint) => Uint8Array | undefined;
  /**
   * Why `key` is not authorized at `source`, as the end of a sentence, or `undefined` if it is. A transport without
   * this function, such as a client's, accepts no incoming handshakes.
   */
  readonly objectionTo?: ((source: EndPoint, key: Buffer) => string | undefined) | undefined;
  /**
   * The administrators' endpoints. Like those of members, they are easy to learn and forge, so they are never muted.
   */
  readonly administrators?: ReadonlySet<EndPoint>;
  /** Records the public key of `target`. */
  readonly know: (target: EndPoint, key: string) => void;
  /** Generates the given number of random bytes. */
  readonly random: (bytes: number) => Buffer;
  readonly onNews?: ((news: KeyNews) => void) | undefined;
  /** Changes whenever `ownKeys`, `keyOf` or `objectionTo` may answer differently. */
  readonly revision?: (() => number) | undefined;
}

/** The dependencies of a `Sealing`. */
export interface SealingParts extends TransportKeys {
  readonly clusterName: string;
  readonly time: TransportTime;
  readonly counters: NetworkCounters;
  readonly emit: (datagram: Buffer, port: number, address: string) => void;
  /** Absent if the transport cannot open more sockets, as in simulation. */
  readonly openQuietPort?: OpenQuietPort | undefined;
  /** The main port's flood defenses. Used only together with quiet ports. */
  readonly shield?: Shield | undefined;
}

/** The initiator renews session keys at this age. */
const renewMs = 120_000;
/** Older session keys are neither used nor accepted. */
const channelMsMax = 3 * renewMs;
/** A peer that has not replied for this long may have lost its session keys. */
const silenceMs = 2_000;
/** A receiver that has sent nothing for this long replies with a keepalive. */
const signMs = 1_000;
/** The minimum pause between handshakes with a peer, and the pause after it has refused one. */
const pauseMs = { again: 100, refused: 1_000 };
/** Frames that wait for keys, for each peer; the oldest are dropped first. */
const waitingBytesMax = 256 * 1024;
const newsPauseMs = 60_000;
/** The limit on confirmed channels. `halfOpenMax` limits those that the peer has not confirmed yet. */
const channelsMax = 65_536;
/**
 * The channels kept per peer. If both sides start a handshake at once, that creates two, and datagrams of the previous
 * two may still be in flight.
 */
const channelsOfPeerMax = 4;
const halfOpenMax = 4_096;

const nothing = Buffer.alloc(0);

/** The counter for a datagram that yields no frame. */
type Fate = 'handshakesReceived' | SealDrop;

const dropOldest = (channels: Map<number, Channel>): void => {
  for (const index of channels.keys()) {
    channels.delete(index);
    return;
  }
};

interface Peer {
  readonly endPoint: EndPoint;
  readonly address: string;
  readonly port: number;
  /** The port that the peer advertised because its main port is flooded. Valid until `quietUntilMs`. */
  quietPort: number;
  quietUntilMs: number;
  /** The confirmed channels, newest first. All are accepted for receiving, and the first is used for sending. */
  channels: readonly Channel[];
  waiting: Uint8Array[];
  waitingBytes: number;
  /** The time of the first send since the peer's last datagram; `undefined` if there was none. */
  unheardSinceMs: number | undefined;
  heardAtMs: number;
  spokenAtMs: number;
  mayTryAtMs: number;
}

/** Encrypts and decrypts a transport's datagrams. */
export class Sealing {
  readonly #parts: SealingParts;
  readonly #peers = new Map<EndPoint, Peer>();
  /** By this side's index; the oldest first. */
  readonly #channels = new Map<number, Channel>();
  readonly #halfOpen = new Map<number, Channel>();
  readonly #marks: Marks;
  readonly #initiator: Initiator;
  readonly #responder: Responder | undefined;
  readonly #quietPorts: QuietPorts | undefined;
  readonly #loudSenders: LoudSenders | undefined;
  readonly #reportedAtMs = new Map<string, number>();
  readonly #refusals = new Map<EndPoint, string>();
  #revision: number | undefined;

  constructor(parts: SealingParts) {
    const { objectionTo, openQuietPort, time } = parts;
    this.#parts = parts;
    this.#marks = new Marks(parts.random);
    const common = {
      ...parts,
      ownKeys: this.ownKeys,
      marks: this.#marks,
      newIndex: (peer: EndPoint) => this.#newIndex(peer),
      emit: (target: EndPoint, datagram: Buffer) => parts.emit(datagram, portOf(target), addressOf(target)),
    };
    this.#initiator = new Initiator({ ...common, onGivenUp: (target) => this.#giveUp(target) });
    this.#responder = objectionTo && new Responder({ ...common, objectionTo }, time.nowMs());
    this.#quietPorts = objectionTo && openQuietPort && new QuietPorts(openQuietPort, time);
    this.#loudSenders =
      parts.shield && new LoudSenders(time, parts.random, (loud, share) => this.#mute(loud, share, time.nowMs()));
  }

  /** The key pairs in use. The first one starts handshakes. */
  readonly ownKeys = (): readonly KeyPair[] => this.#parts.ownKeys?.() ?? [this.#parts.own];

  /** Sends `frame`, or queues it until there are session keys. It must not be modified afterwards. */
  send(target: EndPoint, frame: Uint8Array): void {
    this.#closeRevoked();
    const { counters, keyOf, time } = this.#parts;
    const peer = this.#peers.get(target) ?? (keyOf(target) && this.#peerOf(target));
    if (peer === undefined) {
      counters.sendsWithoutKeys++;
      return;
    }
    const nowMs = time.nowMs();
    const [channel] = peer.channels;
    if (channel === undefined || nowMs - channel.parts.madeAtMs > channelMsMax) {
      this.#wait(peer, frame, nowMs);
      return;
    }
    this.#emit(peer, channel, frame, nowMs);
    peer.spokenAtMs = nowMs;
    peer.unheardSinceMs ??= nowMs;
    const isOld = channel.parts.isMine && nowMs - channel.parts.madeAtMs > renewMs;
    if (isOld || nowMs - peer.unheardSinceMs > silenceMs) this.#begin(peer, nowMs);
  }

  /** Decrypts an untrusted datagram. Returns `undefined` if it is invalid or carries no frame. Never throws. */
  open(source: EndPoint, datagram: Uint8Array): Uint8Array | undefined {
    this.#closeRevoked();
    const kind = kindOf(datagram);
    const nowMs = this.#parts.time.nowMs();
    const frame = kind === 'sealed' ? this.#open(source, datagram, nowMs) : this.#onWord(kind, source, datagram, nowMs);
    if (typeof frame !== 'string') return frame;
    this.#parts.counters[frame]++;
    if (frame === 'handshakesReceived') return undefined;
    this.onDropped(source, nowMs, kind === 'hello' && !this.#marks.isOn(datagram, source) && !this.#isNamed(source));
    return undefined;
  }

  /** Feeds flood detection. Callers must also report datagrams that they drop before `open`, or a flood could hide. */
  onDropped(source: EndPoint | undefined, nowMs: number, isDrawn = false): void {
    if (source !== undefined) this.#loudSenders?.onDropped(source, isDrawn);
    const isBrief = source !== undefined && this.#loudSenders?.isHeardBriefly(source, nowMs);
    if (!this.#quietPorts?.onDropped(nowMs, isBrief)) return;
    this.#parts.shield?.rest();
    this.#loudSenders?.begin();
  }

  /** The authenticated public key of `source`, in base64, or `undefined` if it has no channel. */
  keyHeardFrom(source: EndPoint): string | undefined {
    this.#closeRevoked();
    return this.#peers.get(source)?.channels[0]?.parts.key;
  }

  /** Reports that a limited key has sent a message that its limit forbids. */
  reportForbidden(source: EndPoint, message: string): void {
    this.#report('forbidden', source, message, this.#parts.time.nowMs());
  }

  /** Whether `peer` refused the latest handshake. */
  isRefusedBy(peer: EndPoint): boolean {
    return this.#refusals.has(peer);
  }

  /** A sentence about a peer that refused the latest handshake; `undefined` if none did. */
  get refusal(): string | undefined {
    const [first] = this.#refusals.values();
    return first;
  }

  /** Forgets all keys, and cancels all timers. */
  clear(): void {
    this.#initiator.clear();
    this.#quietPorts?.clear();
    this.#loudSenders?.clear();
    for (const known of [this.#peers, this.#channels, this.#halfOpen]) known.clear();
  }

  /** After the keys have changed, ends the channels and handshakes that would be refused now. */
  #closeRevoked(): void {
    const revision = this.#parts.revision?.();
    if (revision === this.#revision) return;
    this.#revision = revision;
    this.#initiator.endUnless((target, key, ownKey) => this.#accepts(target, key, ownKey));
    for (const channels of [this.#channels, this.#halfOpen])
      for (const [index, { parts }] of channels)
        if (!this.#accepts(parts.peer, parts.key, parts.ownKey)) channels.delete(index);
    for (const peer of this.#peers.values()) {
      const kept = peer.channels.filter(({ parts }) => this.#channels.has(parts.index));
      if (kept.length === 0 && peer.channels.length > 0) this.#peers.delete(peer.endPoint);
      peer.channels = kept;
    }
  }

  #accepts(peer: EndPoint, text: string, ownKey: Buffer): boolean {
    if (!this.ownKeys().some(({ publicKey }) => publicKey.equals(ownKey))) return false;
    const { objectionTo, keyOf } = this.#parts;
    const key = Buffer.from(text, 'base64');
    return objectionTo === undefined ? key.equals(keyOf(peer) ?? nothing) : objectionTo(peer, key) === undefined;
  }

  #open(source: EndPoint, datagram: Uint8Array, nowMs: number): Uint8Array | Fate {
    const index = indexIn(datagram);
    const channel = this.#channels.get(index) ?? this.#halfOpen.get(index);
    if (channel === undefined || nowMs - channel.parts.madeAtMs > channelMsMax) {
      this.#responder?.sayLost(source, index, nowMs);
      return 'droppedForged';
    }
    if (channel.parts.peer !== source) return this.#onQuietPort(source, datagram, channel, nowMs);
    const frame = channel.open(datagram);
    if (typeof frame === 'string') return frame;
    if (!channel.isProved) this.#adopt(channel, nowMs);
    const peer = this.#peerOf(source);
    peer.unheardSinceMs = undefined;
    peer.heardAtMs = nowMs;
    // An empty frame is a keepalive or a key confirmation.
    if (frame.length === 0) return 'handshakesReceived';
    if (nowMs - peer.spokenAtMs > signMs) {
      peer.spokenAtMs = nowMs;
      this.#emit(peer, peer.channels[0] ?? channel, nothing, nowMs);
    }
    const ports = this.#quietPorts;
    if (ports?.areNeeded(nowMs) && (ports.areForAll(nowMs) || this.#isNamed(source)))
      ports.offer(peer, nowMs, () => (peer.channels[0] ?? channel).seal(nothing));
    return frame;
  }

  #isNamed(source: EndPoint): boolean {
    return this.#parts.keyOf(source) !== undefined || this.#parts.administrators?.has(source) === true;
  }

  /** The administrators, and the members that this transport has had contact with. */
  #knownByName(): readonly EndPoint[] {
    const { administrators = [], keyOf } = this.#parts;
    return [...[...this.#peers.keys()].filter((peer) => keyOf(peer) !== undefined), ...administrators];
  }

  /**
   * Has the kernel drop the datagrams of the flooding senders `loud`, and returns those that it muted. A flood may
   * forge a victim's address, so members and administrators are never muted. A connected client is muted only if it has
   * been silent, and has been offered a quiet port on which it can still reach this node.
   */
  #mute(loud: readonly EndPoint[], helloShare: number | undefined, nowMs: number): readonly EndPoint[] {
    const muted = loud.filter((source) => {
      if (this.#isNamed(source)) return false;
      const peer = this.#peers.get(source);
      const channel = peer?.channels[0];
      if (peer === undefined || channel === undefined) return true;
      if (nowMs - peer.heardAtMs <= silenceMs || nowMs - channel.parts.madeAtMs > channelMsMax) return false;
      return this.#quietPorts?.offer(peer, nowMs, () => channel.seal(nothing));
    });
    const sieve = helloShare === undefined ? undefined : this.#marks.sieve(this.#knownByName(), helloShare);
    this.#parts.shield?.mute(muted.map(placeOf), sieve);
    return muted;
  }

  /** Handles a quiet-port advertisement: an empty frame from another port at the peer's address. */
  #onQuietPort(source: EndPoint, datagram: Uint8Array, channel: Channel, nowMs: number): Fate {
    const peer = this.#peers.get(channel.parts.peer);
    if (peer === undefined || peer.address !== addressOf(source) || datagram.length !== sealedOverheadBytes)
      return 'droppedForged';
    const frame = channel.open(datagram);
    if (typeof frame === 'string') return frame;
    peer.quietPort = portOf(source);
    peer.quietUntilMs = nowMs + quietMsMax;
    return 'handshakesReceived';
  }

  #onWord(kind: SealedKind | undefined, source: EndPoint, datagram: Uint8Array, nowMs: number): Fate {
    switch (kind) {
      case 'hello':
        return this.#onHello(source, datagram, nowMs);
      case 'answer':
        return this.#onAnswer(source, datagram, nowMs);
      case 'cookie':
        return this.#initiator.onCookie(source, datagram, nowMs) ? 'handshakesReceived' : 'droppedForged';
      case 'lost':
        return this.#onLost(source, datagram, nowMs);
      default:
        if (isPlain(datagram)) {
          const mend = 'give it the cluster configuration with the keys, and a release of Ironkeel that supports keys';
          this.#report('unsealed', source, `${source} sends unencrypted datagrams, which are ignored: ${mend}`, nowMs);
        }
        return 'droppedUnsealed';
    }
  }

  #onHello(source: EndPoint, datagram: Uint8Array, nowMs: number): Fate {
    if (this.#responder === undefined) return 'droppedForged';
    const isKnown = this.#peers.has(source) || this.#isNamed(source);
    const heard = this.#responder.onHello(source, datagram, isKnown, nowMs);
    if (typeof heard === 'string') return heard;
    if ('objection' in heard) {
      this.#report('wrongKey', source, `${source} is rejected: ${heard.objection}`, nowMs);
      return 'droppedKey';
    }
    // A replayed hello stays half-open, because the attacker cannot use the keys to confirm the channel.
    this.#halfOpen.set(heard.parts.index, heard);
    if (this.#halfOpen.size > halfOpenMax) dropOldest(this.#halfOpen);
    return 'handshakesReceived';
  }

  #onAnswer(source: EndPoint, datagram: Uint8Array, nowMs: number): Fate {
    const answered = this.#initiator.onAnswer(source, datagram, nowMs);
    if (answered === 'forged') return 'droppedForged';
    if (answered === 'refused') {
      this.#giveUp(source, nowMs + pauseMs.refused);
      const mend = `that node's cluster configuration must list the key for this address${this.#responder ? '' : ', or under keys.clients'}`;
      const message = `the node at ${source} rejected this program's key: ${mend}`;
      this.#refusals.set(source, message);
      this.#report('refused', source, message, nowMs);
    } else {
      this.#refusals.delete(source);
      this.#adopt(answered, nowMs);
    }
    return 'handshakesReceived';
  }

  /** Handles a peer's hint that it lost our channel. The hint is unauthenticated, so it only starts a handshake. */
  #onLost(source: EndPoint, datagram: Uint8Array, nowMs: number): Fate {
    const peer = this.#peers.get(source);
    if (peer === undefined || peer.channels[0]?.parts.remoteIndex !== indexIn(datagram)) return 'droppedForged';
    this.#begin(peer, nowMs);
    return 'handshakesReceived';
  }

  /** Starts sending on a channel that the peer has confirmed. The previous few remain valid for receiving. */
  #adopt(channel: Channel, nowMs: number): void {
    const { index, peer: endPoint, isMine } = channel.parts;
    channel.isProved = true;
    this.#halfOpen.delete(index);
    this.#channels.set(index, channel);
    const peer = this.#peerOf(endPoint);
    // The peer may have restarted, so wait for it to advertise its quiet port again.
    peer.quietUntilMs = 0;
    // Limits go by the newest channel's key. A limited client that had this address before must not gain its rights.
    if (!this.#isNamed(endPoint) && peer.channels.some(({ parts }) => parts.key !== channel.parts.key)) {
      for (const { parts } of peer.channels) this.#channels.delete(parts.index);
      peer.channels = [];
    }
    peer.channels = [channel, ...peer.channels];
    for (const { parts } of peer.channels.slice(channelsOfPeerMax)) this.#channels.delete(parts.index);
    peer.channels = peer.channels.slice(0, channelsOfPeerMax);
    peer.unheardSinceMs = undefined;
    peer.spokenAtMs = nowMs;
    this.#initiator.end(endPoint);
    const waiting = peer.waiting.splice(0);
    peer.waitingBytes = 0;
    // Confirm the keys, because the responder does not use them until it has received a frame.
    if (isMine && waiting.length === 0) waiting.push(nothing);
    for (const frame of waiting) this.#emit(peer, channel, frame, nowMs);
    this.#forgetExpired(nowMs);
    this.#makeRoom();
  }

  /**
   * Forgets the clients' expired channels, and the clients that have no other. A channel's keys go with its replay
   * window, so a recorded datagram can no longer be decrypted. A recorded hello only yields new keys.
   */
  #forgetExpired(nowMs: number): void {
    for (const channels of [this.#channels, this.#halfOpen]) {
      for (const channel of channels.values()) {
        const { index, peer: endPoint, madeAtMs } = channel.parts;
        if (nowMs - madeAtMs <= channelMsMax) break;
        if (this.#parts.keyOf(endPoint) !== undefined) continue;
        channels.delete(index);
        const peer = this.#peers.get(endPoint);
        if (peer === undefined) continue;
        peer.channels = peer.channels.filter((other) => other !== channel);
        if (peer.channels.length > 0) continue;
        this.#parts.counters.sendsWithoutKeys += peer.waiting.length;
        this.#peers.delete(endPoint);
      }
    }
  }

  /** Evicts the oldest clients while there are too many channels. Members are few, and are never evicted. */
  #makeRoom(): void {
    for (const { parts } of this.#channels.values()) {
      if (this.#channels.size <= channelsMax) return;
      if (this.#parts.keyOf(parts.peer) !== undefined) continue;
      for (const { parts: theirs } of this.#peers.get(parts.peer)?.channels ?? []) this.#channels.delete(theirs.index);
      this.#channels.delete(parts.index);
      this.#peers.delete(parts.peer);
    }
  }

  #emit({ port, address, quietPort, quietUntilMs }: Peer, channel: Channel, frame: Uint8Array, nowMs: number): void {
    this.#parts.emit(channel.seal(frame), nowMs < quietUntilMs ? quietPort : port, address);
  }

  #peerOf(endPoint: EndPoint): Peer {
    const known = this.#peers.get(endPoint);
    if (known !== undefined) return known;
    // Avoid a leading spread, which may give each object its own V8 shape and slow every access.
    const peer: Peer = {
      endPoint,
      address: addressOf(endPoint),
      port: portOf(endPoint),
      quietPort: 0,
      quietUntilMs: 0,
      channels: [],
      waiting: [],
      waitingBytes: 0,
      unheardSinceMs: undefined,
      heardAtMs: 0,
      spokenAtMs: 0,
      mayTryAtMs: 0,
    };
    this.#peers.set(endPoint, peer);
    return peer;
  }

  #wait(peer: Peer, frame: Uint8Array, nowMs: number): void {
    peer.waiting.push(frame);
    peer.waitingBytes += frame.length;
    while (peer.waitingBytes > waitingBytesMax) {
      peer.waitingBytes -= peer.waiting.shift()?.length ?? 0;
      this.#parts.counters.sendsWithoutKeys++;
    }
    this.#begin(peer, nowMs);
  }

  /** Starts a handshake, unless one is in flight or was tried just now. Clients must initiate their own. */
  #begin(peer: Peer, nowMs: number): void {
    const remote = this.#parts.keyOf(peer.endPoint);
    if (remote === undefined || nowMs < peer.mayTryAtMs) return;
    peer.mayTryAtMs = nowMs + pauseMs.again;
    this.#initiator.begin(peer.endPoint, remote, markIn(peer.channels[0]?.parts.remoteIndex ?? 0), nowMs);
  }

  /** Drops the frames that were waiting for a failed handshake. */
  #giveUp(endPoint: EndPoint, mayTryAtMs = 0): void {
    const peer = this.#peerOf(endPoint);
    this.#parts.counters.sendsWithoutKeys += peer.waiting.length;
    peer.waiting = [];
    peer.waitingBytes = 0;
    peer.mayTryAtMs = mayTryAtMs;
  }

  #newIndex(peer: EndPoint): number {
    for (;;) {
      const index = uint32(this.#marks.put(this.#parts.random(4), peer), 0);
      if (!this.#channels.has(index) && !this.#halfOpen.has(index) && !this.#initiator.has(index)) return index;
    }
  }

  #report(what: KeyNews['what'], source: EndPoint, message: string, nowMs: number): void {
    const toldAtMs = this.#reportedAtMs.get(what);
    if (toldAtMs !== undefined && nowMs - toldAtMs < newsPauseMs) return;
    this.#reportedAtMs.set(what, nowMs);
    this.#parts.onNews?.({ what, source, message });
  }
}
