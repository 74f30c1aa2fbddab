/**
 * A node's transport: its UDP sockets and the layers above them. It uses socket events and callbacks, because a promise
 * per datagram would lose incoming packets and slow down sends.
 */

import type * as dgram from 'node:dgram';
import { isIP } from 'node:net';
import type { SocketAsPromised } from 'dgram-as-promised';
import { addressOf, type EndPoint, endPoint, isHostName, joinAddress, portOf } from '../spec/endpoint.js';
import { E } from '../spec/prelude.js';
import type { Codec } from './codec/codec.js';
import { type NetworkCounters, newCounters } from './counters.js';
import { machineDgram } from './direct/direct.js';
import { sealedOverheadBytes } from './encryption/datagrams.js';
import type { OpenQuietPort } from './encryption/quiet-ports.js';
import { Sealing, type TransportKeys } from './encryption/sealing.js';
import { outsider, type Speaker, wireVersion } from './frame.js';
import { Inbox } from './inbox.js';
import { IncarnationFilter, type MembershipStatus } from './incarnation-filter.js';
import type { PacingLimits, PeerQueue } from './large-messages/peer-queue.js';
import type { ReassemblyLimits } from './large-messages/reassembly.js';
import type { Links } from './links.js';
import { envelopeBytes } from './names/envelope.js';
import type { NameOptions } from './names/options.js';
import { bindErrorWords, bindName, followName } from './names/own-name.js';
import { errorCode } from './names/resolver.js';
import { Router } from './names/router.js';
import { Receiver } from './receiver.js';
import { ClientTunnel } from './relay/client-tunnel.js';
import { NodeTunnel } from './relay/node-tunnel.js';
import type { TunnelParts } from './relay/tunnel.js';
import { Sender, type SenderParts } from './sender.js';
import { type TransportSizes, transportSizes } from './sizes.js';
import { type BoundSocket, bindSocket, Sockets, socketOptionsFor } from './sockets.js';
import { type After, realAfter } from './transport-time.js';

/** The options of `openTransport`. */
export interface TransportOptions<M> {
  /** Where to listen: an endpoint, which may have a host name, or an IP address with any free port. */
  readonly bind: EndPoint | { readonly address: string };
  /** For clients: whether to open further sockets for targets that cannot be reached from `bind`. */
  readonly opensMoreSockets?: boolean;
  readonly names?: NameOptions | undefined;
  /** Datagrams with a different cluster name are dropped. */
  readonly clusterName: string;
  readonly codec: Codec<M>;
  /** The largest datagram to send: 1,200 across networks, up to 65,507 on loopback. All sizes are received. */
  readonly datagramBytesMax: number;
  /** The inbox's capacity. Further packets are dropped and counted. */
  readonly inboxMessagesMax: number;
  /** The first ID for chunked messages. Derive it from the clock or at random, so that a restart reuses no ID. */
  readonly messageIdBase: number;
  /** A monotonic clock in milliseconds. */
  readonly nowMs: () => number;
  /** Timers on the clock `nowMs`. Defaults to Node's. */
  readonly after?: After;
  /** Limits on incoming large messages. The defaults are in `reassemblyDefaults`. */
  readonly reassembly?: Partial<ReassemblyLimits>;
  /** Limits on outgoing large messages. The defaults are in `pacingDefaults`. */
  readonly pacing?: Partial<PacingLimits>;
  /** Cache sizes and concurrency limits. The defaults are in `transportSizes`. */
  readonly sizes?: Partial<TransportSizes>;
  /** The most messages per datagram, sent or accepted. It must match on all nodes. Default: `bundleMessagesDefault`. */
  readonly bundleMessagesMax?: number;
  /** A member receives no protocol messages before `enter`. Other transports, such as clients, accept any sender. */
  readonly member?: boolean;
  /** Set it to `false` if no judge or journal reads the inbox's raw bytes. Messages are then decoded without a copy. */
  readonly readsBytes?: boolean;
  /** Enables encryption and authentication. Unencrypted datagrams are then dropped (docs/adr/0016-keys.md). */
  readonly keys?: TransportKeys | undefined;
  /**
   * The public key that a message claims for its sender: empty for no key, or `undefined` if it makes no claim.
   * Messages with a false claim are dropped.
   */
  readonly openerOf?: ((message: M) => string | undefined) | undefined;
  /** Maps a message's source to the address that the protocol sees. Return null to drop the message. */
  readonly sourceFor?: ((source: EndPoint, message: M) => EndPoint | null) | undefined;
  /** The inverse of `sourceFor`, for `send`; null drops the message. */
  readonly targetFor?: ((target: EndPoint) => EndPoint | null) | undefined;
  /**
   * Called for each datagram with another wire version, and for each message that this build cannot decode. In the
   * second case, `version` is this build's own. The source may be unauthenticated.
   */
  readonly onOtherBuild?: ((source: EndPoint, version: number) => void) | undefined;
  /** Called with the OS error code, such as `EADDRINUSE`, if the transport fails to open because `bind` fails. */
  readonly onBindError?: ((code: string) => void) | undefined;
  /** A replacement for `machineDgram()`, such as the simulated network's module. */
  readonly dgram?: typeof dgram;
}

/** A sender whose datagrams are of another wire version. */
export interface OtherWire {
  readonly source: EndPoint;
  readonly version: number;
}

/** The default limit on messages per datagram. */
export const bundleMessagesDefault = 4096;

const mebibyte = 1024 * 1024;

/**
 * The default reassembly limits. A source can hold one message of the maximum size, and all sources together two, so no
 * source can lock out the others. The timeout exceeds a sender's `giveUpMs` plus its last retransmission timeout.
 */
const reassemblyDefaults: ReassemblyLimits = {
  messageBytesMax: 512 * mebibyte,
  heldBytesMax: 1152 * mebibyte,
  heldBytesPerSourceMax: 576 * mebibyte,
  messagesPerSourceMax: 64,
  ageMsMax: 15_000,
};

/**
 * The default limits for outgoing large messages. A burst fits Linux's default receive buffer limit of 208 KiB,
 * which holds 184 datagrams of 1,200 bytes, with a quarter to spare. The memory limit fits two messages of maximum
 * size.
 */
export const pacingDefaults: PacingLimits = {
  windowBytesMax: 160 * 1024,
  queuedBytesMax: 32 * mebibyte,
  unacknowledgedBytesMax: 1040 * mebibyte,
  giveUpMs: 10_000,
  orderMsMax: 50,
};

/** A filler for frames in which only the header matters. An empty body would be invalid. */
const anything = Uint8Array.of(0);

/** Sends and receives messages over UDP, with bundling, chunking and optional encryption. */
export class Transport<M> {
  /** The endpoint on which this transport listens. */
  readonly me: EndPoint;
  readonly inbox: Inbox<M>;
  readonly counters: NetworkCounters = newCounters();
  /** Hints about bulk data in transit. */
  readonly links: Links;
  readonly #sockets: Sockets;
  readonly #router: Router;
  readonly #stopFollowingName: (() => void) | undefined;
  readonly #options: TransportOptions<M>;
  readonly #busyUntilMs = new Map<EndPoint, number>();
  readonly #receiver: Receiver<M>;
  readonly #sender: Sender;
  readonly #membership: IncarnationFilter | undefined;
  readonly #sealing: Sealing | undefined;
  #onMessages: () => void = () => undefined;
  #onAside: (source: EndPoint, message: Uint8Array) => void = () => undefined;
  #onBirth: (source: EndPoint, birth: number) => boolean = () => false;
  /** On a client, the cluster ID in outgoing frames. */
  #birth = outsider.birth;
  /** On a member, the sender identity in outgoing frames. */
  #speaker: Speaker | undefined;
  #clientTunnel: ClientTunnel | undefined;
  #nodeTunnel: NodeTunnel | undefined;
  #silent = false;
  #otherWire: (OtherWire & { readonly messagesBefore: number }) | undefined;
  #sendError: { readonly code: string; readonly datagramsBefore: number } | undefined;
  #closed: Promise<void> | undefined;

  /** Takes ownership of `socket`, which is bound to `me`, or of all of `bound`. Prefer `openTransport`. */
  constructor(socket: SocketAsPromised, me: EndPoint, options: TransportOptions<M>, bound?: readonly BoundSocket[]) {
    this.me = me;
    this.inbox = new Inbox(options.inboxMessagesMax);
    this.#sockets = new Sockets(bound ?? [{ socket, address: addressOf(me), port: portOf(me) }], {
      opensMore: options.opensMoreSockets === true,
      dgram: options.dgram,
      nowMs: options.nowMs,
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
    // Avoid leading spreads below: they give each object its own V8 shape, which slows a process with many clients.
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
    const isVerified = (target: EndPoint): boolean =>
      sealing !== undefined || (pacing.clients?.peers().includes(target) ?? true);
    const sender = new Sender({ emit, ...common, datagramBytesMax, messageBytesMax, pacing, isVerified });
    this.#sender = sender;
    this.#membership = options.member === true ? new IncarnationFilter(options.clusterName) : undefined;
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
      otherBuild: this.#receivedOtherBuild,
      aside: this.#receiveControl,
      onLate: () => this.#onMessages(),
      answer: (source, ack) => sender.answer(source, ack),
      acknowledge: (source, ack) => sender.acknowledge(source, ack),
    });
    this.links = this.#newLinks();
    this.#router = this.#newRouter();
    if (isHostName(addressOf(me)))
      this.#stopFollowingName = followName(
        { me, names: options.names ?? {}, dgram: options.dgram },
        this.#sockets,
        time.after,
      );
  }

  #newLinks(): Links {
    return {
      isSendingTo: (peer) => this.#sender.stateOf(peer)?.isSending === true,
      hasBacklog: (peer) => this.#sender.stateOf(peer)?.hasBacklog === true,
      isArrivingFrom: (peer) => this.#receiver.isArrivingFrom(peer),
      isBusy: (peer) => this.#busyUntilMs.size > 0 && (this.#isBusy(peer) || this.#isBusy(this.me)),
      windowBytes: (peer) => this.windowTo(peer)?.bytes ?? 0,
    };
  }

  /** Makes `links.isBusy` true for `node`, for `ms` from now. */
  noteBusy(node: EndPoint, ms: number): void {
    this.#busyUntilMs.set(node, this.#options.nowMs() + ms);
  }

  #isBusy(node: EndPoint): boolean {
    return this.#options.nowMs() < (this.#busyUntilMs.get(node) ?? 0);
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

  readonly #receiveControl = (source: EndPoint, message: Uint8Array): void => {
    if ((this.#clientTunnel ?? this.#nodeTunnel)?.receive(source, message) !== true) this.#onAside(source, message);
  };

  /** Whether `host`, a name or an IP address, leads to `address`; `undefined` while the name is being resolved. */
  resolvesTo(host: string, address: string): boolean | undefined {
    return this.#router.resolvesTo(host, address);
  }

  /**
   * Why datagrams may not be leaving, as a sentence without a full stop: a name that does not resolve, a refused key,
   * or a failed send after which nothing arrived. `undefined` if no reason is known.
   */
  get obstacle(): string | undefined {
    const failed = this.#sendError?.datagramsBefore === this.counters.datagramsReceived ? this.#sendError : undefined;
    const from = this.#sockets.bound.map(({ address }) => address).join(' or ');
    const advice = 'check that the local address and the routes of this machine can reach the servers';
    const known = this.#router.obstacle ?? this.#sealing?.refusal;
    return known ?? (failed && `sending from the address ${from} failed (${failed.code}): ${advice}`);
  }

  /** Whether two endpoints that this transport has sent to lead to one socket, such as a name and its IP address. */
  isSameHost(one: EndPoint, other: EndPoint): boolean {
    return this.#router.isSameHost(one, other);
  }

  /** The last sender of another wire version, unless a valid message has arrived since. */
  get otherWire(): OtherWire | undefined {
    return this.#otherWire?.messagesBefore === this.counters.messagesReceived ? this.#otherWire : undefined;
  }

  readonly #receivedOtherBuild = (source: EndPoint, version: number): void => {
    if (version !== wireVersion) this.#otherWire = { source, version, messagesBefore: this.counters.messagesReceived };
    this.#options.onOtherBuild?.(source, version);
  };

  /** This transport's public key in base64, for messages that name their sender's key. Empty without encryption. */
  get opener(): string {
    return this.#sealing?.ownKeys()[0]?.publicKey.toString('base64') ?? '';
  }

  /** Whether `peer` refused this transport's key in the latest handshake. */
  isRefusedBy(peer: EndPoint): boolean {
    return this.#sealing?.isRefusedBy(peer) === true;
  }

  /** Warns the operator, at most once a minute, of a message that the key of `source` may not send. */
  reportForbidden(source: EndPoint, warning: string): void {
    this.#sealing?.reportForbidden(source, warning);
  }

  /** The public key that `source` has proved to own; `undefined` without keys. */
  keyHeardFrom(source: EndPoint): string | undefined {
    return this.#sealing?.keyHeardFrom(source);
  }

  /** The size of the largest message that fits in one datagram. */
  get unchunkedBytesMax(): number {
    return this.#sender.unchunkedBytesMax;
  }

  /** The number of packets in the inbox. */
  get pending(): number {
    return this.inbox.size;
  }

  /** The memory held for partly received messages, in bytes, including overhead. */
  get heldBytes(): number {
    return this.#receiver.heldBytes;
  }

  /** The memory held for unacknowledged large messages, in bytes, including overhead. */
  get unacknowledgedBytes(): number {
    return this.#sender.heldBytes;
  }

  /**
   * For clients: the age of the oldest message above 64 KiB that is being sent or received; `undefined` without one.
   */
  get transferMs(): number | undefined {
    const sinceMs = Math.min(this.#sender.largeSinceMs, this.#receiver.largeSinceMs);
    return sinceMs === Infinity ? undefined : this.#options.nowMs() - sinceMs;
  }

  /** The bytes in flight to `target`, and its congestion window; `undefined` without recent large messages. */
  windowTo(target: EndPoint): PeerQueue['window'] | undefined {
    return this.#sender.stateOf(target)?.window;
  }

  /** Calls back after each datagram from which the inbox gained a packet; the callback must not block. */
  onMessages(callback: () => void): void {
    this.#onMessages = callback;
  }

  /** From now on, a message that passes the test counts as received, but reaches neither the inbox nor `onMessages`. */
  discard(isObsolete: (message: M) => boolean): void {
    this.#receiver.isObsolete = isObsolete;
  }

  /** Sets the handler of control-channel messages, such as those of bootstrap. It may keep the bytes. */
  onAside(callback: (source: EndPoint, message: Uint8Array) => void): void {
    this.#onAside = callback;
  }

  /**
   * For clients: calls back when a sender has a different cluster ID. Return `true` if the sender is a server. The
   * transport then puts that ID in its own datagrams, so that a node of any other cluster rejects them.
   */
  onBirth(callback: (source: EndPoint, birth: number) => boolean): void {
    this.#onBirth = callback;
  }

  readonly #heardSpeaker = (source: EndPoint, { configuration, birth }: Speaker): void => {
    this.#clientTunnel?.onHeard(source);
    if (birth === this.#birth || !this.#onBirth(source, birth)) return;
    this.#birth = birth;
    this.#sender.speakAs({ configuration, birth, life: outsider.life });
  };

  /**
   * Registers a member that joined after bootstrap, and pins the incarnation ID of its next datagram. `key` is its
   * public key, which is ignored without encryption.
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

  /** Sends a control-channel message immediately, in one datagram. */
  sendAside(target: EndPoint, message: Uint8Array): void {
    if (this.#silent) this.counters.sendFailures++;
    else this.#sender.sendAside(target, message);
  }

  /** For members: starts sending and accepting frames with the cluster ID and incarnation IDs of `standing`. */
  enter(standing: MembershipStatus): void {
    const life = standing.lives.get(this.me);
    if (this.#membership === undefined || life === undefined) throw new Error(`${this.me} is not a member`);
    this.#membership.enter(standing);
    this.#speaker = { configuration: standing.configuration, birth: standing.birth, life };
    this.#sender.speakAs(this.#speaker);
    if (this.#receiver.receiveEarly()) this.#onMessages();
  }

  /** After `enter`, switches to a later agreed protocol version. Datagrams of nodes below it are then dropped. */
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

  /** For members: stops or resumes all protocol messages to and from `peer`. The control channel stays open. */
  ignore(peer: EndPoint, isIgnored: boolean): void {
    if (isIgnored) this.#membership?.ignored.add(peer);
    else this.#membership?.ignored.delete(peer);
  }

  /** Drops further protocol messages from clients. Their acks are still handled, so replies in flight can complete. */
  turnClientsAway(): void {
    if (this.#membership !== undefined) this.#membership.isStopping = true;
  }

  /** Handles an untrusted datagram from a socket, and never throws. It may immediately send acks or further chunks. */
  readonly receive = (datagram: Uint8Array, from: { readonly address: string; readonly port: number }): void => {
    if (this.#silent) return;
    this.#router.receive(datagram, from.address, from.port);
  };

  /** Queues a message for `target` until `flush`. `bytes` must not be modified afterwards. */
  send(target: EndPoint, bytes: Uint8Array): void {
    this.#clientTunnel?.onSend(target);
    const { targetFor } = this.#options;
    const address = targetFor === undefined ? target : targetFor(target);
    if (this.#silent || address === null) this.counters.sendFailures++;
    else if (this.#membership?.ignored.has(address) !== true) this.#sender.send(address, bytes);
  }

  /**
   * Sends all queued messages, bundled per destination. Those larger than a datagram are sent under congestion control.
   * A failed send is counted, and treated as packet loss.
   */
  flush(): void {
    this.#sockets.together(this.#flushSender);
  }

  readonly #flushSender = (): void => this.#sender.flush();

  /** Drops all unsent and unacknowledged messages, and stops sending and receiving. The socket stays open. */
  silence(): void {
    this.#silent = true;
    this.#sender.abandon();
    this.#receiver.clear();
    this.#sealing?.clear();
    this.#router.close();
    this.#stopFollowingName?.();
  }

  /**
   * Moves the sockets to a new transport, as if the process had restarted. For simulations, which cannot wait for a new
   * socket to be bound.
   */
  successor(change: Pick<TransportOptions<M>, 'messageIdBase' | 'after'>): Transport<M> {
    this.silence();
    const bound = this.#sockets.release();
    return new Transport((bound[0] as BoundSocket).socket, this.me, { ...this.#options, ...change }, bound);
  }

  /** Closes the sockets, and drops unsent messages. Idempotent. */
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
  const { bind, dgram, names = {}, onBindError } = options;
  if (typeof bind === 'string' && isHostName(addressOf(bind)))
    return bindName({ me: bind, names, dgram }, options.member === true, onBindError);
  const [address, port] = typeof bind === 'string' ? [addressOf(bind), portOf(bind)] : [bind.address, 0];
  if (isIP(address) === 0)
    return E.left(`the local address "${address}" is not an IP address: give one, or leave it out`);
  const bound = await bindSocket({ address, port }, dgram);
  if (E.isRight(bound)) return E.right([bound.right]);
  onBindError?.(bound.left);
  return E.left(bindErrorWords(typeof bind === 'string' ? bind : address, bound.left));
};

/**
 * Binds a socket; `Left` says in one sentence why that is not possible. A member with a host name waits until the name
 * resolves to this machine. Throws on invalid limits. Pass `create` to construct a subclass.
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
