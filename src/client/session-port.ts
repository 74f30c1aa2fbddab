/** A client's core on a socket. The light way in: outcomes come by callback, and the caller tells the time. */
import type * as dgram from 'node:dgram';
import { monotonicNowMs } from '../host/real-time.js';
import type { Codec } from '../network/codec/codec.js';
import { wireVersion } from '../network/frame.js';
import type { NameOptions } from '../network/names/options.js';
import { type ClientKeys, keysOfClient } from '../network/sealed/key-ring.js';
import { loadNoise } from '../network/sealed/noise.js';
import { bundleMessagesDefault, openTransport, type Transport, type TransportOptions } from '../network/transport.js';
import { wireName } from '../network/wire-name.js';
import type { EndPoint } from '../spec/endpoint.js';
import { E } from '../spec/prelude.js';
import { lookMsDefault } from './lookout.js';
import { otherWireWords, withCause } from './other-wire.js';
import { type Seat, SharedSocket } from './shared-socket.js';

/** The socket of a client. */
export interface ClientSocketOptions {
  /** The cluster's name, as in its configuration. */
  readonly cluster: string;
  /**
   * The local IP address to send from, at any free port. By default the client uses loopback for servers on loopback,
   * and lets the system choose for all others. With `dgram`, the default is 127.0.0.1.
   */
  readonly address?: string;
  /** Another resolver for host names, and a callback for events such as a name that does not resolve. */
  readonly names?: NameOptions | undefined;
  /** Bytes of the largest datagram to send. Default 1200, which passes every network. */
  readonly datagramBytesMax?: number;
  /** For a client that takes its packets later, in steps: how many may wait. They then keep their encoded form. */
  readonly inboxMessagesMax?: number;
  /** For a cluster that has keys. */
  readonly keys?: ClientKeys | undefined;
  /** Another dgram module, where datagrams travel otherwise. */
  readonly dgram?: typeof dgram;
}

/** What a client with a session may choose; each system has defaults of its own for the numbers. */
export interface SessionClientOptions extends ClientSocketOptions {
  /** Whether requests are executed in the order in which they were made. Default false. */
  readonly ordered?: boolean;
  /** Requests that may be outstanding, at most the window that the cluster gives a session; more wait. */
  readonly window?: number;
  /** The first wait for an answer before the client asks again, and the longest. */
  readonly retryMs?: number;
  readonly retryMsMax?: number;
  /** How often the client asks who the servers are, also while it is idle. Default 10,000. */
  readonly lookMs?: number;
}

/** In what clients on one socket may differ. */
export type SessionChoices = Pick<SessionClientOptions, 'ordered' | 'window' | 'retryMs' | 'retryMsMax'>;

/** Tells people, by the way that Node has for it, why they wait in vain; once for each socket. */
const warnOfOtherBuild = (): ((source: EndPoint, version: number) => void) => {
  let isTold = false;
  return (source, version) => {
    if (isTold || version === wireVersion) return;
    isTold = true;
    process.emitWarning(otherWireWords({ source, version }));
  };
};

/** The transport options of a client of `system`. `Left`: why it can have none, in one sentence. */
export const clientTransportOptions = <M>(
  system: string,
  codec: Codec<M>,
  { cluster, address, datagramBytesMax = 1200, keys, names, dgram, inboxMessagesMax }: ClientSocketOptions,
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
    // Each datagram's messages are taken at once: as many as one may hold can wait.
    inboxMessagesMax: inboxMessagesMax ?? bundleMessagesDefault,
    readsBytes: inboxMessagesMax !== undefined,
    messageIdBase: Date.now() * 16,
    nowMs: monotonicNowMs,
    keys: keys && keysOfClient(keys),
    onOtherBuild: warnOfOtherBuild(),
    // Clusters of wire version 2 had no keys.
    probesWire2: keys === undefined,
    ...(dgram && { dgram }),
  });
};

/**
 * Opens a socket to a cluster of `system`, at any free port or at the end point `me`. `Left`: why not, in one sentence.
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

/** A client as a deterministic state machine. `M` its messages, `A` what is asked of it. */
export interface ClientMachine<M, A> {
  /** Whether something waits for its outcome. */
  readonly busy: boolean;
  /** When `onTime` wants to be called; `Infinity` while nothing waits for its outcome. */
  readonly wakeAtMs: number;
  /** Asks; the id of the request. It settles by `timeoutMs` from now, and not during this call. */
  request(nowMs: number, asked: A, timeoutMs: number): number;
  /** Takes a packet from anywhere. */
  onPacket(source: EndPoint, message: M, nowMs: number): void;
  /** Asks again or gives up, as the time tells. */
  onTime(nowMs: number): void;
  /**
   * `source` speaks in this birth of the cluster; whether it is a server. Where it is another birth than before, no
   * session of before is known there, and nothing of it is executed any more.
   */
  onBirth?(source: EndPoint, birth: number, nowMs: number): boolean;
  /** Sends what it asked to `defer`. */
  flush?(nowMs: number): void;
  /** Asks who the servers are by now. */
  look?(): void;
  /** Settles what waits. */
  close(): unknown;
}

/** What a core does to the world. `O` is how a request ends. */
export interface ClientEffects<M, O> {
  /**
   * Sends `message` to each target, with all else that is sent in this turn. `false` where one did not take it, which
   * only a node in the same process may say.
   */
  send(targets: readonly EndPoint[], message: M): boolean;
  /** Somebody is a server by now, and has this public key. */
  know?(server: EndPoint, key: string): void;
  /** Tells once for each request how it ended; new ones may be made from there. */
  settled(id: number, outcome: O): void;
  /**
   * Has `flush` called soon, so that what is asked for meanwhile leaves together. Without it a core sends at once.
   */
  defer?(): void;
}

/** One client and its socket, which others may share. `O` is how a request ends. */
export class SessionPort<M, A, O, C extends ClientMachine<M, A>> {
  protected readonly socket: SharedSocket<M>;
  protected readonly core: C;
  readonly #codec: Codec<M>;
  readonly #seat: Seat<M>;
  readonly #looking: NodeJS.Timeout;
  #onSettled: (id: number, outcome: O) => void = () => undefined;
  #onWake: () => void = () => undefined;

  /**
   * Takes over a transport, or a place on a socket; throws where that is closed. `coreOf` makes the core, which must
   * not send yet.
   */
  constructor(
    on: Transport<M> | SharedSocket<M>,
    codec: Codec<M>,
    coreOf: (effects: Required<ClientEffects<M, O>>) => C,
    lookMs = lookMsDefault,
  ) {
    this.socket = on instanceof SharedSocket ? on : new SharedSocket(on);
    this.socket.transport.useRelays();
    this.#codec = codec;
    this.core = coreOf({
      send: this.#send,
      defer: () => this.#seat.defer(),
      know: (server, key) => this.socket.transport.know(server, key),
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
  }

  /** Calls back once for each request, when its outcome is known; new requests may be made from there. */
  onSettled(callback: (id: number, outcome: O) => void): void {
    this.#onSettled = callback;
  }

  /** Calls back where `wakeAtMs` may have changed otherwise than by a call of `request` or `onTime`. */
  onWake(callback: () => void): void {
    this.#onWake = callback;
  }

  /** This client's local endpoint. If it chose no `address`, it reaches other machines from further sockets. */
  get me(): EndPoint {
    return this.socket.transport.me;
  }

  /** Whether some request waits for its outcome. */
  get busy(): boolean {
    return this.core.busy;
  }

  /** When `onTime` has something to do; `Infinity` while no request waits for its outcome. */
  get wakeAtMs(): number {
    return this.core.wakeAtMs;
  }

  /**
   * Makes a request; its id. It settles later than this call and at the latest `timeoutMs` from now. Requests made
   * together leave together.
   */
  request(asked: A, timeoutMs: number): number {
    return this.core.request(monotonicNowMs(), asked, timeoutMs);
  }

  /** Asks again or gives up, as the time tells. */
  onTime(): void {
    this.core.onTime(monotonicNowMs());
  }

  /** What waits for its outcome settles as `Closed`. The last client of a socket closes it. */
  async close(): Promise<void> {
    clearInterval(this.#looking);
    this.core.close();
    this.#seat.leave();
    // With the last word of the core.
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
