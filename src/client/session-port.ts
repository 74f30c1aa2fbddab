/** Runs a client core on a socket. This low-level API reports outcomes by callback, and the caller owns the timer. */
import type * as dgram from 'node:dgram';
import { monotonicNowMs } from '../host/real-time.js';
import type { Codec } from '../network/codec/codec.js';
import { type ClientKeys, keysOfClient } from '../network/encryption/key-ring.js';
import { loadNoise } from '../network/encryption/noise.js';
import { wireVersion } from '../network/frame.js';
import type { NameOptions } from '../network/names/options.js';
import { bundleMessagesDefault, openTransport, type Transport, type TransportOptions } from '../network/transport.js';
import { wireName } from '../network/wire-name.js';
import type { EndPoint } from '../spec/endpoint.js';
import { E } from '../spec/prelude.js';
import { lookMsDefault } from './member-discovery.js';
import type { MemberList, ReportedMember } from './member-list.js';
import { type Seat, SharedSocket } from './shared-socket.js';
import { otherWireWords, withCause } from './timeout-hints.js';

/** Options for a client's socket. */
export interface ClientSocketOptions {
  /** The cluster's name, as in its configuration. */
  readonly cluster: string;
  /**
   * The local IP address to send from, at any free port. By default the client uses loopback for servers on loopback,
   * and lets the system choose for all others. With `dgram`, the default is 127.0.0.1.
   */
  readonly address?: string;
  /** A custom resolver for host names, and a callback for events such as a failed lookup. */
  readonly names?: NameOptions | undefined;
  /** The maximum datagram size in bytes. The default, 1200, fits within IPv6's minimum MTU. */
  readonly datagramBytesMax?: number;
  /**
   * The inbox capacity, for a client that reads its packets later, in steps. If set, packets keep their encoded bytes.
   */
  readonly inboxMessagesMax?: number;
  /** For a cluster that has keys. */
  readonly keys?: ClientKeys | undefined;
  /** A replacement for Node's dgram module, to carry datagrams some other way. */
  readonly dgram?: typeof dgram;
  /** Called with the OS error code, such as `EADDRINUSE`, for each local address that cannot be bound. */
  readonly onBindError?: ((code: string) => void) | undefined;
  /** Shares discovered members with the other sockets of a connection. */
  readonly memberList?: MemberList | undefined;
}

/** Options for a session client. Each system has its own numeric defaults. */
export interface SessionClientOptions extends ClientSocketOptions {
  /** Whether requests are executed in the order in which they were made. Default false. */
  readonly ordered?: boolean;
  /** The limit on requests in flight, at most the cluster's session window. Further requests are queued. */
  readonly window?: number;
  /** The initial retry delay. `retryMsMax` caps the backoff. */
  readonly retryMs?: number;
  readonly retryMsMax?: number;
  /** The interval between membership polls, which continue while the client is idle. Default 10,000. */
  readonly lookMs?: number;
}

/** The options that may differ between clients on one socket. */
export type SessionChoices = Pick<SessionClientOptions, 'ordered' | 'window' | 'retryMs' | 'retryMsMax'>;

/** Emits a process warning, once per socket, if a node uses another wire version and so cannot serve this client. */
const warnOfOtherBuild = (): ((source: EndPoint, version: number) => void) => {
  let isReported = false;
  return (source, version) => {
    if (isReported || version === wireVersion) return;
    isReported = true;
    process.emitWarning(otherWireWords({ source, version }));
  };
};

/** The transport options for a client of `system`, or a `Left` with a one-sentence reason. */
export const clientTransportOptions = <M>(
  system: string,
  codec: Codec<M>,
  { cluster, address, datagramBytesMax = 1200, keys, names, dgram, inboxMessagesMax, onBindError }: ClientSocketOptions,
  me?: EndPoint,
): E.Either<string, TransportOptions<M>> => {
  const noise = keys === undefined ? E.right(undefined) : loadNoise();
  if (E.isLeft(noise)) return noise;
  return E.right({
    bind: me ?? { address: address ?? '127.0.0.1' },
    opensMoreSockets: me === undefined && dgram === undefined && [undefined, '0.0.0.0', '::'].includes(address),
    names,
    clusterName: wireName(cluster, system),
    codec,
    datagramBytesMax,
    // By default the inbox is drained after each datagram, so it only has to hold one bundle.
    inboxMessagesMax: inboxMessagesMax ?? bundleMessagesDefault,
    readsBytes: inboxMessagesMax !== undefined,
    messageIdBase: Date.now() * 16,
    nowMs: monotonicNowMs,
    keys: keys && keysOfClient(keys),
    onOtherBuild: warnOfOtherBuild(),
    onBindError,
    ...(dgram && { dgram }),
  });
};

/**
 * Opens a socket to a cluster of `system`, bound to `me` or to any free port. On failure, returns a `Left` with a
 * one-sentence reason.
 */
export const openClientSocket = async <M>(
  system: string,
  codec: Codec<M>,
  options: ClientSocketOptions,
  me?: EndPoint,
): Promise<E.Either<string, Transport<M>>> => {
  const made = clientTransportOptions(system, codec, options, me);
  return E.isLeft(made) ? made : openTransport(made.right);
};

/** A client as a deterministic state machine, with messages `M` and requests `A`. */
export interface ClientMachine<M, A> {
  /** Whether any request is pending. */
  readonly busy: boolean;
  /** When to call `onTime` next, or `Infinity` if no request is pending. */
  readonly wakeAtMs: number;
  /** Submits a request and returns its ID. It settles within `timeoutMs`, but never during this call. */
  request(nowMs: number, asked: A, timeoutMs: number): number;
  /** Handles a packet, which may come from any sender. */
  onPacket(source: EndPoint, message: M, nowMs: number): void;
  /** Handles the retries and timeouts that are due. */
  onTime(nowMs: number): void;
  /**
   * Handles the cluster ID that `source` reports, and returns whether `source` is a server. If the ID has changed, all
   * earlier sessions are gone, and their requests will no longer execute.
   */
  onBirth?(source: EndPoint, birth: number, nowMs: number): boolean;
  /** Sends the messages for which the core called `defer`. */
  flush?(nowMs: number): void;
  /** Polls for the current list of servers, by default at only one of them. */
  look?(asksAll?: boolean): void;
  /** Adds a server that another socket has discovered. */
  meet?(member: ReportedMember): void;
  /** Settles all pending requests. */
  close(): unknown;
}

/** The side effects of a client core. `O` is the outcome of a request. */
export interface ClientEffects<M, O> {
  /**
   * Sends `message` to each target, bundled with the other messages of this event-loop turn. Returns `false` if a
   * target refused it, which only a node in the same process can do.
   */
  send(targets: readonly EndPoint[], message: M): boolean;
  /** Registers the public key of a newly discovered server. */
  know?(server: EndPoint, key: string): void;
  /** Reports the current servers, as one of them has listed them. */
  listed?(members: readonly ReportedMember[]): void;
  /** Reports a request's outcome, once. The callback may submit new requests. */
  settled(id: number, outcome: O): void;
  /** Schedules a call to `flush`, so that requests made until then are batched. Without it, a core sends at once. */
  defer?(): void;
  /** As `Transport.transferMs`. Retries wait for such a transfer. */
  transferMs?(): number | undefined;
}

/** A client and its socket, which other clients may share. `O` is the outcome of a request. */
export class SessionPort<M, A, O, C extends ClientMachine<M, A>> {
  protected readonly socket: SharedSocket<M>;
  protected readonly core: C;
  readonly #codec: Codec<M>;
  readonly #seat: Seat<M>;
  readonly #looking: NodeJS.Timeout;
  readonly #unfollow: (() => void) | undefined;
  #onSettled: (id: number, outcome: O) => void = () => undefined;
  #onWake: () => void = () => undefined;

  /**
   * Takes over a transport, or attaches to a shared socket. Throws if the shared socket is closed. `coreOf` creates the
   * core, which must not send during construction.
   */
  constructor(
    on: Transport<M> | SharedSocket<M>,
    codec: Codec<M>,
    coreOf: (effects: Required<ClientEffects<M, O>>) => C,
    lookMs = lookMsDefault,
    memberList?: MemberList,
  ) {
    this.socket = on instanceof SharedSocket ? on : new SharedSocket(on);
    this.socket.transport.useRelays();
    this.#codec = codec;
    this.core = coreOf({
      send: this.#send,
      transferMs: () => this.socket.transport.transferMs,
      defer: () => this.#seat.defer(),
      know: (server, key) => this.socket.transport.know(server, key),
      listed: (members) => memberList?.report(members, (one, other) => this.socket.transport.isSameHost(one, other)),
      settled: (id, outcome) => this.#onSettled(id, withCause(outcome, this.#causeOfTimeout)),
    });
    this.#seat = this.socket.seat({
      onPacket: (source, message, nowMs) => {
        this.core.onPacket(source, message, nowMs);
        this.#onWake();
      },
      flush: (nowMs) => {
        this.core.flush?.(nowMs);
        this.#onWake();
      },
      onBirth: (source, birth, nowMs) => this.core.onBirth?.(source, birth, nowMs) ?? false,
    });
    this.#looking = setInterval(() => this.core.look?.(), lookMs).unref();
    this.#unfollow = memberList?.follow((member) => this.core.meet?.(member));
    if (memberList !== undefined) this.core.look?.(true);
  }

  /** Sets the callback that receives each request's outcome, once. It may submit new requests. */
  onSettled(callback: (id: number, outcome: O) => void): void {
    this.#onSettled = callback;
  }

  /** Sets the callback that runs when `wakeAtMs` may have changed outside `request` and `onTime`. */
  onWake(callback: () => void): void {
    this.#onWake = callback;
  }

  /** This client's local endpoint. If it chose no `address`, it reaches other machines from further sockets. */
  get me(): EndPoint {
    return this.socket.transport.me;
  }

  /** Whether any request is pending. */
  get busy(): boolean {
    return this.core.busy;
  }

  /** When to call `onTime` next, or `Infinity` if no request is pending. */
  get wakeAtMs(): number {
    return this.core.wakeAtMs;
  }

  /**
   * Submits a request and returns its ID. It settles within `timeoutMs`, but never during this call. Requests made in
   * the same event-loop turn are sent together.
   */
  request(asked: A, timeoutMs: number): number {
    return this.core.request(monotonicNowMs(), asked, timeoutMs);
  }

  /** Handles the retries and timeouts that are due. */
  onTime(): void {
    this.core.onTime(monotonicNowMs());
  }

  /** Fails pending requests with `Closed`. The last client of a socket also closes the socket. */
  async close(): Promise<void> {
    clearInterval(this.#looking);
    this.#unfollow?.();
    this.core.close();
    this.#seat.leave();
    // Both branches flush the core's final messages.
    if (this.socket.size > 0) this.socket.transport.flush();
    else await this.socket.close();
  }

  readonly #causeOfTimeout = (): string | undefined => {
    const { otherWire, obstacle } = this.socket.transport;
    return otherWire === undefined ? obstacle : otherWireWords(otherWire);
  };

  readonly #send = (targets: readonly EndPoint[], message: M): boolean => {
    const bytes = this.#codec.encode(message);
    this.#seat.claim(message);
    for (const target of targets) this.socket.transport.send(target, bytes);
    this.#seat.defer();
    return true;
  };
}
