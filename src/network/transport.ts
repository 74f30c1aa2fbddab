/**
 * The transport of a node: its UDP sockets and the layers above them. Datagrams come from a socket's own events and go
 * out without a promise: a promise per datagram loses packets on the way in and time on the way out.
 */
import type * as dgram from 'node:dgram';
import { isIP } from 'node:net';
import type { SocketAsPromised } from 'dgram-as-promised';
import { addressOf, type EndPoint, endPoint, isHostName, joinAddress, portOf } from '../spec/endpoint.js';
import { E } from '../spec/prelude.js';
import type { Codec } from './codec/codec.js';
import { type NetworkCounters, newCounters } from './counters.js';
import { machineDgram } from './direct/direct.js';
import { outsider, type Speaker, wireVersion } from './frame.js';
import { Inbox } from './inbox.js';
import type { Lane, PacingLimits } from './large-messages/lane.js';
import type { ReassemblyLimits } from './large-messages/reassembly.js';
import { Membership, type Standing } from './membership.js';
import { envelopeBytes } from './names/envelope.js';
import type { NameOptions } from './names/options.js';
import { bindErrorWords, bindName, followName } from './names/own-name.js';
import { errorCode } from './names/resolver.js';
import { Router } from './names/router.js';
import { Receiver } from './receiver.js';
import { ClientTunnel } from './relay/client-tunnel.js';
import { NodeTunnel } from './relay/node-tunnel.js';
import type { TunnelParts } from './relay/tunnel.js';
import { sealedOverheadBytes } from './sealed/datagrams.js';
import type { OpenQuietPort } from './sealed/quiet-ports.js';
import { Sealing, type TransportKeys } from './sealed/sealing.js';
import { Sender, type SenderParts } from './sender.js';
import { type TransportSizes, transportSizes } from './sizes.js';
import { type BoundSocket, bindSocket, Sockets, socketOptionsFor } from './sockets.js';
import { type After, realAfter } from './transport-time.js';
import { Wire2Prober } from './wire-2-probe.js';

/** What `openTransport` needs. */
export interface TransportOptions<M> {
  /** Where to listen: an endpoint, which may have a host name, or an IP address with any free port. */
  readonly bind: EndPoint | { readonly address: string };
  /** For clients: whether to open further sockets for targets that cannot be reached from `bind`. */
  readonly opensMoreSockets?: boolean;
  readonly names?: NameOptions | undefined;
  /** Only datagrams of the same cluster are heard. */
  readonly clusterName: string;
  readonly codec: Codec<M>;
  /** The largest datagram to send: 1,200 across networks, up to 65,507 on loopback. All sizes are received. */
  readonly datagramBytesMax: number;
  /** Packets that may wait; more are dropped and counted. */
  readonly inboxMessagesMax: number;
  /**
   * Where the ids of chunked messages start; no incarnation of this node may use an id of another (clock or random).
   */
  readonly messageIdBase: number;
  /** The clock for large messages, in milliseconds, which never goes back. */
  readonly nowMs: () => number;
  /** Timers for large messages, which go with `nowMs`; default Node's. */
  readonly after?: After;
  /** Bounds on what is put together from chunks; the defaults are in `reassemblyDefaults`. */
  readonly reassembly?: Partial<ReassemblyLimits>;
  /** Bounds on large messages on their way out; the defaults are in `pacingDefaults`. */
  readonly pacing?: Partial<PacingLimits>;
  /** How much is remembered and done at once; the defaults are in `transportSizes`. */
  readonly sizes?: Partial<TransportSizes>;
  /**
   * Messages per datagram, sent and accepted; all nodes of a cluster have the same. Default `bundleMessagesDefault`.
   */
  readonly bundleMessagesMax?: number;
  /** A member hears nothing of its system before `enter`. Who is none, such as a client, hears everybody. */
  readonly member?: boolean;
  /** `false` where nobody reads the bytes of what the inbox holds, as a judge does: messages are no copies then. */
  readonly readsBytes?: boolean;
  /** Whoever has them hears only who has keys too (docs/adr/0016-keys.md). */
  readonly keys?: TransportKeys | undefined;
  /**
   * The key of which a message says that its sender has it, empty for none; `undefined` where it says nothing of it.
   * Messages of which that is not true are dropped.
   */
  readonly openerOf?: ((message: M) => string | undefined) | undefined;
  /** The source that a message has in the inbox; null drops it. */
  readonly sourceFor?: ((source: EndPoint, message: M) => EndPoint | null) | undefined;
  /** The inverse of `sourceFor`, for `send`; null drops the message. */
  readonly targetFor?: ((target: EndPoint) => EndPoint | null) | undefined;
  /**
   * Somebody runs another build, and is not understood: it speaks this version of the wire, or, where that is this
   * build's own, messages that this one does not know. Called for each such datagram, of whoever sent it.
   */
  readonly onOtherBuild?: ((source: EndPoint, version: number) => void) | undefined;
  /** For clients: until anything arrives, each target gets one probe that a node of wire version 2 answers. */
  readonly probesWire2?: boolean;
  /** Another dgram module than `machineDgram()`, such as the simulated network's. */
  readonly dgram?: typeof dgram;
}

/** A sender whose datagrams are of another wire version. */
export interface OtherWire {
  readonly source: EndPoint;
  readonly version: number;
}

/** Messages per datagram where nothing else is said. */
export const bundleMessagesDefault = 4096;

const mebibyte = 1024 * 1024;

/**
 * What is held of unfinished messages where nothing else is said. One source can hold one message of the largest size,
 * and all together two, so that one source cannot keep the others out. The age is above `giveUpMs` of a sender and its
 * last wait.
 */
export const reassemblyDefaults: ReassemblyLimits = {
  messageBytesMax: 512 * mebibyte,
  heldBytesMax: 1152 * mebibyte,
  heldBytesPerSourceMax: 576 * mebibyte,
  messagesPerSourceMax: 64,
  ageMsMax: 15_000,
};

/**
 * How large messages leave where nothing else is said. The window fits Linux's default receive buffer of 208 KiB, which
 * holds 184 datagrams of 1,200 bytes, with a quarter to spare. Held are two messages of the largest size.
 */
export const pacingDefaults: PacingLimits = {
  windowBytesMax: 160 * 1024,
  queuedBytesMax: 32 * mebibyte,
  unacknowledgedBytesMax: 1040 * mebibyte,
  giveUpMs: 10_000,
  orderMsMax: 50,
};

/** What a message says that is sent for its header's sake. An empty one is none. */
const anything = Uint8Array.of(0);

/** An open socket with what it received and what waits to be sent. */
export class Transport<M> {
  /** Where this node listens. */
  readonly me: EndPoint;
  readonly inbox: Inbox<M>;
  readonly counters: NetworkCounters = newCounters();
  readonly #sockets: Sockets;
  readonly #router: Router;
  readonly #stopFollowingName: (() => void) | undefined;
  readonly #options: TransportOptions<M>;
  readonly #receiver: Receiver<M>;
  readonly #sender: Sender;
  readonly #membership: Membership | undefined;
  readonly #sealing: Sealing | undefined;
  #onMessages: () => void = () => undefined;
  #onAside: (source: EndPoint, message: Uint8Array) => void = () => undefined;
  #onBirth: (source: EndPoint, birth: number) => boolean = () => false;
  /** In which a client speaks. */
  #birth = outsider.birth;
  /** As whom a member speaks. */
  #speaker: Speaker | undefined;
  #clientTunnel: ClientTunnel | undefined;
  #nodeTunnel: NodeTunnel | undefined;
  #silent = false;
  #prober: Wire2Prober | undefined;
  #otherWire: (OtherWire & { readonly messagesBefore: number }) | undefined;
  #sendError: { readonly code: string; readonly datagramsBefore: number } | undefined;
  #serverVersion: number | undefined;
  #closed: Promise<void> | undefined;

  /** Takes over `socket`, which is bound to `me`, or all of `bound`; `openTransport` is the way to make one. */
  constructor(socket: SocketAsPromised, me: EndPoint, options: TransportOptions<M>, bound?: readonly BoundSocket[]) {
    this.me = me;
    this.inbox = new Inbox(options.inboxMessagesMax);
    this.#sockets = new Sockets(bound ?? [{ socket, address: addressOf(me), port: portOf(me) }], {
      opensMore: options.opensMoreSockets === true,
      dgram: options.dgram,
      onMessage: this.receive,
      onError: this.#onError,
      onSent: this.#onSent,
    });
    this.#options = options;
    const reassembly = { ...reassemblyDefaults, ...options.reassembly };
    const bundleMessagesMax = options.bundleMessagesMax ?? bundleMessagesDefault;
    const { counters, inbox } = this;
    const time = { nowMs: options.nowMs, after: options.after ?? realAfter };
    const { messageBytesMax } = reassembly;
    const pacing = { ...pacingDefaults, ...options.pacing };
    const sizes = { ...transportSizes, ...options.sizes };
    const common = { ...options, counters, bundleMessagesMax, time, sizes };
    const { shield } = this.#sockets;
    // No parts begin with a spread: each such object gets a shape of its own, which slows a process of many clients.
    const sealing =
      options.keys &&
      new Sealing({
        emit: this.#emit,
        ...common,
        ...options.keys,
        openQuietPort: options.dgram === undefined ? this.#openQuietPort : undefined,
        shield: shield && { rest: shield.rest, mute: (senders, sieve) => this.#router.mute(shield, senders, sieve) },
      });
    this.#sealing = sealing;
    const datagramBytesMax = options.datagramBytesMax - (sealing === undefined ? 0 : sealedOverheadBytes);
    const emit: SenderParts['emit'] =
      sealing === undefined ? this.#emit : (frame, _port, _address, target) => sealing.send(target, frame);
    const sender = new Sender({ emit, ...common, datagramBytesMax, messageBytesMax, pacing });
    this.#sender = sender;
    this.#membership = options.member === true ? new Membership(options.clusterName) : undefined;
    this.#receiver = new Receiver({
      me,
      ...common,
      inbox,
      reassembly,
      open: sealing && ((source, datagram) => sealing.open(source, datagram)),
      unopened: (source) => sealing?.onDropped(source, time.nowMs()),
      isTrue:
        options.openerOf &&
        ((source, message) => {
          const said = options.openerOf?.(message);
          return said === undefined || said === (sealing?.keyHeardFrom(source) ?? '');
        }),
      membership: this.#membership,
      heardSpeaker: this.#heardSpeaker,
      correct: (source) => sender.sendAside(source, anything),
      otherBuild: this.#heardOtherBuild,
      aside: this.#receiveAside,
      answer: (source, ack) => sender.answer(source, ack),
      acknowledge: (source, ack) => sender.acknowledge(source, ack),
    });
    if (options.probesWire2 === true) this.#prober = new Wire2Prober(options.clusterName, time.after, this.#emit);
    this.#router = this.#newRouter();
    if (isHostName(addressOf(me)))
      this.#stopFollowingName = followName(
        { me, names: options.names ?? {}, dgram: options.dgram },
        this.#sockets,
        time.after,
      );
  }

  #newRouter(): Router {
    const { member, names = {}, nowMs } = this.#options;
    const sockets = this.#sockets;
    return new Router({
      me: this.me,
      isMember: member === true,
      names,
      nowMs,
      ownAddresses: () => sockets.bound.map(({ address }) => address),
      reaches: (address) => sockets.reaches(address),
      whyOutOfReach: (addresses) => sockets.whyOutOfReach(addresses),
      send: (datagram, port, address) => {
        this.counters.datagramsSent++;
        this.counters.bytesSent += datagram.length;
        sockets.send(datagram, port, address);
      },
      onUnsent: () => this.counters.sendFailures++,
      onEnvelopes: () => this.#sender.reserve(envelopeBytes),
      deliver: (datagram, address, port, isUnknown) => {
        if (!this.#receiver.take(datagram, address, port, isUnknown)) return;
        if (this.#nodeTunnel?.isInUse) this.#nodeTunnel.onDirect(joinAddress(address, port) as EndPoint);
        this.#onMessages();
      },
      reject: (datagram, address, port) => this.#receiver.reject(datagram, address, port),
    });
  }

  /** For clients on a real network: reaches a node through another one while the direct path is down. */
  useRelays(): void {
    if (this.#membership === undefined && this.#options.dgram === undefined)
      this.#clientTunnel ??= new ClientTunnel(this.#tunnelParts());
  }

  /** For members: relays between clients and these nodes. */
  relayFor(nodes: () => readonly EndPoint[]): void {
    this.#nodeTunnel = new NodeTunnel(this.#tunnelParts(), nodes);
  }

  #tunnelParts(): TunnelParts {
    return {
      me: this.me,
      nowMs: this.#options.nowMs,
      bytesMax: () => this.unchunkedBytesMax,
      sendAside: (target, message) => this.sendAside(target, message),
      deliver: (source, datagram) => {
        if (this.#receiver.take(datagram, addressOf(source), portOf(source))) this.#onMessages();
      },
    };
  }

  readonly #receiveAside = (source: EndPoint, message: Uint8Array): void => {
    if ((this.#clientTunnel ?? this.#nodeTunnel)?.receive(source, message) !== true) this.#onAside(source, message);
  };

  /** Whether `host`, a name or an IP address, leads to `address`; `undefined` while the name is being resolved. */
  resolvesTo(host: string, address: string): boolean | undefined {
    return this.#router.resolvesTo(host, address);
  }

  /**
   * Why datagrams may not be leaving, as a sentence without a full stop: a name that does not resolve, or a failed send
   * after which nothing arrived. `undefined` if no reason is known.
   */
  get obstacle(): string | undefined {
    const failed = this.#sendError?.datagramsBefore === this.counters.datagramsReceived ? this.#sendError : undefined;
    const from = this.#sockets.bound.map(({ address }) => address).join(' or ');
    const advice = 'check that the local address and the routes of this machine can reach the servers';
    return this.#router.obstacle ?? (failed && `sending from the address ${from} failed (${failed.code}): ${advice}`);
  }

  /** Whether two endpoints that this transport has sent to lead to one socket, such as a name and its IP address. */
  isSameHost(one: EndPoint, other: EndPoint): boolean {
    return this.#router.isSameHost(one, other);
  }

  /** For clients: the highest protocol version that a server reported as agreed; `undefined` before any did. */
  get serverVersion(): number | undefined {
    return this.#serverVersion;
  }

  /** The last sender of another wire version, unless a valid message has arrived since. */
  get otherWire(): OtherWire | undefined {
    return this.#otherWire?.messagesBefore === this.counters.messagesReceived ? this.#otherWire : undefined;
  }

  readonly #heardOtherBuild = (source: EndPoint, version: number): void => {
    if (version !== wireVersion) this.#otherWire = { source, version, messagesBefore: this.counters.messagesReceived };
    this.#options.onOtherBuild?.(source, version);
  };

  #stopProbing(): void {
    this.#prober?.stop();
    this.#prober = undefined;
  }

  /** This transport's public key, by which others know who opens something; empty where it has none. */
  get opener(): string {
    return this.#options.keys?.own.publicKey.toString('base64') ?? '';
  }

  /** The public key that `source` has proved to own; `undefined` without keys. */
  keyHeardFrom(source: EndPoint): string | undefined {
    return this.#sealing?.keyHeardFrom(source);
  }

  /** Bytes of the longest message that leaves in one datagram. */
  get unchunkedBytesMax(): number {
    return this.#sender.unchunkedBytesMax;
  }

  /** Packets that wait in the inbox. */
  get pending(): number {
    return this.inbox.size;
  }

  /** Bytes of unfinished messages held, bookkeeping included. */
  get heldBytes(): number {
    return this.#receiver.heldBytes;
  }

  /** Bytes of large messages held until they have arrived, bookkeeping included. */
  get unacknowledgedBytes(): number {
    return this.#sender.heldBytes;
  }

  /**
   * Bytes of large messages in flight to a destination, and how many may be; `undefined` where none were sent of late.
   */
  windowTo(target: EndPoint): Lane['window'] | undefined {
    return this.#sender.windowTo(target);
  }

  /** Calls back after each datagram from which the inbox gained a packet; the callback must not block. */
  onMessages(callback: () => void): void {
    this.#onMessages = callback;
  }

  /** Calls back with each message about who takes part, which the callback may keep. */
  onAside(callback: (source: EndPoint, message: Uint8Array) => void): void {
    this.#onAside = callback;
  }

  /**
   * For who is no member: calls back where somebody speaks in another birth of the cluster than this transport does.
   * `true`: it is a server, and this transport speaks in that birth from now on, so that members of another one do not
   * hear it.
   */
  onBirth(callback: (source: EndPoint, birth: number) => boolean): void {
    this.#onBirth = callback;
  }

  readonly #heardSpeaker = (source: EndPoint, { configuration, birth }: Speaker): void => {
    this.#clientTunnel?.onHeard(source);
    this.#serverVersion = Math.max(this.#serverVersion ?? 0, configuration);
    if (birth === this.#birth || !this.#onBirth(source, birth)) return;
    this.#birth = birth;
    this.#sender.speakAs({ configuration, birth, life: outsider.life });
  };

  /**
   * `member` takes part in the cluster by now, in the life in which it is heard first, and has this public key, which
   * is of use where there are keys.
   */
  know(member: EndPoint, key: string): void {
    this.#options.keys?.know(member, key);
    this.#membership?.admit(member);
    this.#router.know(member);
  }

  /** Recognizes datagrams from `peer` from now on, if it has a host name. */
  knowName(peer: EndPoint): void {
    this.#router.know(peer);
  }

  /** Sends a message about who takes part, at once and in one datagram. */
  sendAside(target: EndPoint, message: Uint8Array): void {
    if (this.#silent) this.counters.sendFailures++;
    else this.#sender.sendAside(target, message);
  }

  /** A member takes part from now on: it speaks as its life in this birth, and hears the others in theirs. */
  enter(standing: Standing): void {
    const life = standing.lives.get(this.me);
    if (this.#membership === undefined || life === undefined) throw new Error(`${this.me} is not a member`);
    this.#membership.enter(standing);
    this.#speaker = { configuration: standing.configuration, birth: standing.birth, life };
    this.#sender.speakAs(this.#speaker);
    if (this.#receiver.hearEarly()) this.#onMessages();
  }

  /** After `enter`: the members have agreed on a later protocol version, and nodes below it are not heard any more. */
  raiseVersion(version: number): void {
    if (this.#speaker === undefined) throw new Error(`${this.me} has not joined a cluster`);
    this.#membership?.raiseVersion(version);
    this.#speaker = { ...this.#speaker, configuration: version };
    this.#sender.speakAs(this.#speaker);
  }

  /** Calls back for each datagram that is dropped because its node uses a protocol version below the agreed one. */
  onOlderVersion(callback: (source: EndPoint, version: number) => void): void {
    if (this.#membership !== undefined) this.#membership.onOlderVersion = callback;
  }

  /** From now on nothing new is heard of clients; what was sent to them still arrives. */
  turnClientsAway(): void {
    if (this.#membership !== undefined) this.#membership.isStopping = true;
  }

  /**
   * What the socket calls with each datagram, of any bytes; never throws. Acks and the chunks that they ask for may
   * leave at once.
   */
  readonly receive = (datagram: Uint8Array, from: { readonly address: string; readonly port: number }): void => {
    if (this.#silent) return;
    if (this.#prober !== undefined) this.#stopProbing();
    this.#router.receive(datagram, from.address, from.port);
  };

  /** Queues a message for `target` until `flush`; nobody may write to `bytes` any more. */
  send(target: EndPoint, bytes: Uint8Array): void {
    this.#prober?.asked(target);
    this.#clientTunnel?.onSend(target);
    const { targetFor } = this.#options;
    const address = targetFor === undefined ? target : targetFor(target);
    if (this.#silent || address === null) this.counters.sendFailures++;
    else this.#sender.send(address, bytes);
  }

  /**
   * Hands all queued messages to the system, bundled per destination; those larger than a datagram leave as their
   * receiver takes them in. A failure is counted, as the loss of a datagram.
   */
  flush(): void {
    this.#sockets.together(this.#flushSender);
  }

  readonly #flushSender = (): void => this.#sender.flush();

  /**
   * Drops all that is not yet sent or acknowledged; nothing leaves and nothing is heard any more. The socket stays
   * open.
   */
  silence(): void {
    this.#silent = true;
    this.#stopProbing();
    this.#sender.abandon();
    this.#receiver.clear();
    this.#sealing?.clear();
    this.#router.close();
    this.#stopFollowingName?.();
  }

  /**
   * Gives the socket to a new transport, as if this process had ended and another one was started in its place: for
   * simulations, in which no socket can be opened meanwhile.
   */
  successor(change: Pick<TransportOptions<M>, 'messageIdBase' | 'after'>): Transport<M> {
    this.silence();
    const bound = this.#sockets.release();
    return new Transport((bound[0] as BoundSocket).socket, this.me, { ...this.#options, ...change }, bound);
  }

  /** Closes the socket; what has not left is not sent. May be called again. */
  close(): Promise<void> {
    this.silence();
    this.#closed ??= this.#sockets.close();
    return this.#closed;
  }

  readonly #openQuietPort: OpenQuietPort = (peer, port) => {
    const { address: remote, enclose } = this.#router.linkTo(peer);
    const local = remote === undefined ? undefined : this.#sockets.from(remote)?.address;
    if (remote === undefined || local === undefined) return { send: () => false, close: () => undefined };
    const socket = machineDgram().createSocket(socketOptionsFor(local));
    let isOpen = false;
    let isClosed = false;
    socket.on('message', this.receive);
    socket.on('error', this.#onError);
    socket.once('listening', () => isClosed || socket.connect(port, remote));
    socket.once('connect', () => {
      isOpen = true;
    });
    socket.bind({ address: local, port: 0, exclusive: true });
    return {
      send: (content) => {
        if (!isOpen || isClosed) return false;
        const datagram = enclose(content);
        this.counters.datagramsSent++;
        this.counters.bytesSent += datagram.length;
        socket.send(datagram, this.#onSent);
        return true;
      },
      close: () => {
        isClosed = true;
        socket.close();
      },
    };
  };

  readonly #onError = (): void => {
    this.counters.socketErrors++;
  };

  readonly #onSent = (error: Error | null): void => {
    if (error === null) return;
    this.counters.sendFailures++;
    this.#sendError = { code: errorCode(error), datagramsBefore: this.counters.datagramsReceived };
  };

  readonly #emit = (datagram: Buffer, port: number, address: string): void => {
    const tunnel = this.#clientTunnel ?? this.#nodeTunnel;
    if (tunnel?.isInUse && tunnel.divert(joinAddress(address, port) as EndPoint, datagram)) return;
    this.#router.send(datagram, port, address);
  };
}

const bindAll = async <M>(options: TransportOptions<M>): Promise<E.Either<string, readonly BoundSocket[]>> => {
  const { bind, dgram, names = {} } = options;
  if (typeof bind === 'string' && isHostName(addressOf(bind)))
    return bindName({ me: bind, names, dgram }, options.member === true);
  const [address, port] = typeof bind === 'string' ? [addressOf(bind), portOf(bind)] : [bind.address, 0];
  if (isIP(address) === 0)
    return E.left(`the local address "${address}" is not an IP address: give one, or leave it out`);
  const bound = await bindSocket({ address, port }, dgram);
  if (E.isRight(bound)) return E.right([bound.right]);
  return E.left(bindErrorWords(typeof bind === 'string' ? bind : address, bound.left));
};

/**
 * Binds a socket; `Left` says in one sentence why that is not possible. A member with a host name waits until the name
 * leads to this machine. Throws on limits that make no sense. `create` makes a subclass.
 */
export const openTransport = async <M>(
  options: TransportOptions<M>,
  create = (...parts: ConstructorParameters<typeof Transport<M>>): Transport<M> => new Transport(...parts),
): Promise<E.Either<string, Transport<M>>> => {
  const bound = await bindAll(options);
  if (E.isLeft(bound)) return bound;
  const { bind } = options;
  const first = bound.right[0] as BoundSocket;
  try {
    const me = typeof bind === 'string' ? bind : endPoint(joinAddress(first.address, first.port));
    return E.right(create(first.socket, me, options, bound.right));
  } catch (error) {
    await Promise.all(bound.right.map(({ socket }) => socket.close()));
    throw error;
  }
};
