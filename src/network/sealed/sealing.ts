/**
 * A transport's keys at work: what leaves is sealed for who it is for, and nothing is taken in that was not opened.
 * Keys come from a handshake of one round trip, begun by whoever has something to send (docs/adr/0016-keys.md). It lies
 * below the frames, which do not know of it; time and random bytes come in.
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

/** Something that people should hear of, as a sentence. Each kind is told once a minute at most. */
export interface KeyNews {
  readonly what: 'unsealed' | 'wrongKey' | 'refused';
  readonly source: EndPoint;
  readonly message: string;
}

/** Who a transport is, and whom it hears. */
export interface TransportKeys {
  readonly own: KeyPair;
  /** The public key of who listens at `target`; `undefined` where that is learnt from it. */
  readonly keyOf: (target: EndPoint) => Uint8Array | undefined;
  /**
   * Why who has `key` is not heard from `source`, as the end of a sentence. Absent for who takes no handshakes, such as
   * a client.
   */
  readonly objectionTo?: ((source: EndPoint, key: Buffer) => string | undefined) | undefined;
  /** End points that anybody may know besides those of members, and which are never muted. */
  readonly administrators?: ReadonlySet<EndPoint>;
  /** `target` has this public key from now on. */
  readonly know: (target: EndPoint, key: string) => void;
  /** So many random bytes. */
  readonly random: (bytes: number) => Buffer;
  readonly onNews?: ((news: KeyNews) => void) | undefined;
  /** Changes whenever `keyOf` or `objectionTo` may answer differently. */
  readonly revision?: (() => number) | undefined;
}

/** What a `Sealing` works on. */
export interface SealingParts extends TransportKeys {
  readonly clusterName: string;
  readonly time: TransportTime;
  readonly counters: NetworkCounters;
  readonly emit: (datagram: Buffer, port: number, address: string) => void;
  /** Absent where there are no other sockets to be had. */
  readonly openQuietPort?: OpenQuietPort | undefined;
  /** Of the common port; used only together with quiet ports. */
  readonly shield?: Shield | undefined;
}

/** Who began a handshake begins another one once its keys are so old. */
const renewMs = 120_000;
/** Older keys are neither used nor heard. */
const channelMsMax = 3 * renewMs;
/** Who was not heard for so long since it was spoken to may have lost its keys. */
const silenceMs = 2_000;
/** Who has heard something and has nothing to say for so long shows that it is there. */
const signMs = 1_000;
/** Between two handshakes with one peer, and after it refused one. */
const pauseMs = { again: 100, refused: 1_000 };
/** Frames that wait for keys, for each peer; the oldest are dropped first. */
const waitingBytesMax = 256 * 1024;
const newsPauseMs = 60_000;
/** Keys whose other side has shown that it has them, and keys of which that is not known. */
const channelsMax = 65_536;
/** Two at a time come where both begin at once; what was sent under the two before may still be on its way. */
const channelsOfPeerMax = 4;
const halfOpenMax = 4_096;

const nothing = Buffer.alloc(0);

/** What became of a datagram that brought no frame: a counter. */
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
  /** The port at which it wants to be spoken to for now, because it is flooded at the other. */
  quietPort: number;
  quietUntilMs: number;
  /** All are heard. What is sent goes under the first, the newest of which is known that the peer has it. */
  channels: readonly Channel[];
  waiting: Uint8Array[];
  waitingBytes: number;
  /** When it was spoken to first since it was heard last; `undefined` where it was not. */
  unheardSinceMs: number | undefined;
  heardAtMs: number;
  spokenAtMs: number;
  mayTryAtMs: number;
}

/** Seals and opens the datagrams of one transport. */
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
  readonly #toldAtMs = new Map<string, number>();
  #revision: number | undefined;

  constructor(parts: SealingParts) {
    const { objectionTo, openQuietPort, time } = parts;
    this.#parts = parts;
    this.#marks = new Marks(parts.random);
    const common = {
      ...parts,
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

  /** Sends `frame`, to which nobody writes any more: at once, or when there are keys for it. */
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

  /** The frame in a datagram of any bytes; `undefined` where there is none for the transport. Never throws. */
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

  /** A datagram had no business here. Whoever drops one without `open` says so, or such a flood would go unseen. */
  onDropped(source: EndPoint | undefined, nowMs: number, isDrawn = false): void {
    if (source !== undefined) this.#loudSenders?.onDropped(source, isDrawn);
    const isBrief = source !== undefined && this.#loudSenders?.isHeardBriefly(source, nowMs);
    if (!this.#quietPorts?.onDropped(nowMs, isBrief)) return;
    this.#parts.shield?.rest();
    this.#loudSenders?.begin();
  }

  /** The public key of who was heard from there, in base64; `undefined` where nobody was. */
  keyHeardFrom(source: EndPoint): string | undefined {
    this.#closeRevoked();
    return this.#peers.get(source)?.channels[0]?.parts.key;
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
    this.#initiator.endUnless((target, key) => this.#accepts(target, key));
    for (const channels of [this.#channels, this.#halfOpen])
      for (const [index, { parts }] of channels) if (!this.#accepts(parts.peer, parts.key)) channels.delete(index);
    for (const peer of this.#peers.values()) {
      const kept = peer.channels.filter(({ parts }) => this.#channels.has(parts.index));
      if (kept.length === 0 && peer.channels.length > 0) this.#peers.delete(peer.endPoint);
      peer.channels = kept;
    }
  }

  #accepts(peer: EndPoint, text: string): boolean {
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
    // An empty one only shows that its sender is there, and has the keys.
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

  /** Administrators, and the members that were spoken to or heard. */
  #knownByName(): readonly EndPoint[] {
    const { administrators = [], keyOf } = this.#parts;
    return [...[...this.#peers.keys()].filter((peer) => keyOf(peer) !== undefined), ...administrators];
  }

  /** Senders can be forged: a client is muted only while it is silent, and once it was shown a way round. */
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

  /** A peer shows another port of its machine, at which it hears this side alone. */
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
          this.#tell('unsealed', source, `${source} sends unencrypted datagrams, which are ignored: ${mend}`, nowMs);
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
      this.#tell('wrongKey', source, `${source} is rejected: ${heard.objection}`, nowMs);
      return 'droppedKey';
    }
    // Whoever repeats an old hello gets no further than here: it cannot use the keys.
    this.#halfOpen.set(heard.parts.index, heard);
    if (this.#halfOpen.size > halfOpenMax) dropOldest(this.#halfOpen);
    return 'handshakesReceived';
  }

  #onAnswer(source: EndPoint, datagram: Uint8Array, nowMs: number): Fate {
    const answered = this.#initiator.onAnswer(source, datagram, nowMs);
    if (answered === 'forged') return 'droppedForged';
    if (answered === 'refused') {
      this.#giveUp(source, nowMs + pauseMs.refused);
      const mend = "that node's cluster configuration must list the key for this address";
      this.#tell('refused', source, `the node at ${source} rejected this program's key: ${mend}`, nowMs);
    } else this.#adopt(answered, nowMs);
    return 'handshakesReceived';
  }

  /** A peer says that it has no keys of this index: another handshake shows whether it is so. */
  #onLost(source: EndPoint, datagram: Uint8Array, nowMs: number): Fate {
    const peer = this.#peers.get(source);
    if (peer === undefined || peer.channels[0]?.parts.remoteIndex !== indexIn(datagram)) return 'droppedForged';
    this.#begin(peer, nowMs);
    return 'handshakesReceived';
  }

  /** The other side has these keys: they are used from now on, and the ones before are heard a while. */
  #adopt(channel: Channel, nowMs: number): void {
    const { index, peer: endPoint, isMine } = channel.parts;
    channel.isProved = true;
    this.#halfOpen.delete(index);
    this.#channels.set(index, channel);
    const peer = this.#peerOf(endPoint);
    // Who has new keys may have restarted, and shows its quiet port anew.
    peer.quietUntilMs = 0;
    peer.channels = [channel, ...peer.channels];
    for (const { parts } of peer.channels.slice(channelsOfPeerMax)) this.#channels.delete(parts.index);
    peer.channels = peer.channels.slice(0, channelsOfPeerMax);
    peer.unheardSinceMs = undefined;
    peer.spokenAtMs = nowMs;
    this.#initiator.end(endPoint);
    const waiting = peer.waiting.splice(0);
    peer.waitingBytes = 0;
    // The other side sends nothing under these keys before it has heard something.
    if (isMine && waiting.length === 0) waiting.push(nothing);
    for (const frame of waiting) this.#emit(peer, channel, frame, nowMs);
    this.#makeRoom();
  }

  /** Of clients only: members are few. */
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
    // Field by field: each object that begins with a spread may get a shape of its own, which slows every access.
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

  /** Begins a handshake, unless one is under way or was a moment ago. Who is no member begins its own. */
  #begin(peer: Peer, nowMs: number): void {
    const remote = this.#parts.keyOf(peer.endPoint);
    if (remote === undefined || nowMs < peer.mayTryAtMs) return;
    peer.mayTryAtMs = nowMs + pauseMs.again;
    this.#initiator.begin(peer.endPoint, remote, markIn(peer.channels[0]?.parts.remoteIndex ?? 0), nowMs);
  }

  /** There will be no keys for now: what waits for them is dropped. */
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

  #tell(what: KeyNews['what'], source: EndPoint, message: string, nowMs: number): void {
    const toldAtMs = this.#toldAtMs.get(what);
    if (toldAtMs !== undefined && nowMs - toldAtMs < newsPauseMs) return;
    this.#toldAtMs.set(what, nowMs);
    this.#parts.onNews?.({ what, source, message });
  }
}
