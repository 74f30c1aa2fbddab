/**
 * A dgram module whose sockets make system calls directly (docs/adr/0026-a-direct-socket.md). `node:dgram` allocates a
 * native object per datagram sent and 64 KiB per datagram received, which costs more than the kernel's work.
 */
import { AsyncResource } from 'node:async_hooks';
import * as dgram from 'node:dgram';
import { EventEmitter } from 'node:events';
import { isIP } from 'node:net';
import { constants } from 'node:os';
import { getSystemErrorName } from 'node:util';
import type { Gauged, SendBacklog } from '../send-backlog.js';
import { slots } from './message-headers.js';
import { serveAfterPoll } from './ready-sockets.js';
import { ReceiveArea } from './receive-area.js';
import { knowsSegments, mayFollow, SendArea } from './send-area.js';
import { filterOut, type Sieve } from './sender-filter.js';
import { ipv4, ipv6, type Place, placeAt, socketAddressBytes, writePlace } from './socket-address.js';
import { machineCalls, type Poll, type SystemCalls } from './system-calls.js';
import { UnsentQueues } from './unsent-queues.js';

/** `SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC`. */
const socketType = 2 | 0o4000 | 0o2000000;

/** `SOL_SOCKET` and `SO_RCVBUF`. */
const receiveBuffer = [1, 8] as const;

/** `SOL_SOCKET` and `SO_SNDBUF`. */
const sendBuffer = [1, 7] as const;

/** `SOL_SOCKET` and `SO_MEMINFO`. Its third and fourth values are the send buffer's contents and its size. */
const memoryInfo = [1, 55] as const;

/** `IPPROTO_IPV6` and `IPV6_V6ONLY`. */
const ipv6Only = [41, 26] as const;

/** The most datagrams queued while the kernel's send buffer is full. Beyond it, the longest queue loses one. */
export const unsentMax = 4096;

/**
 * How long `rest` pauses reading. Even Linux's smallest default receive buffer does not overflow in this time at
 * 250,000 short datagrams per second.
 */
const restMs = 2;

const { EAGAIN, EBADF, EINVAL, ENOBUFS } = constants.errno;

const systemError = (call: string, errno: number): Error => {
  const code = getSystemErrorName(-errno);
  return Object.assign(new Error(`${call} ${code}`), { code });
};

type Sent = (error: Error | null) => void;

type Unsent = readonly [datagram: Uint8Array, port: number, address: string, sent: Sent];

/** Datagrams to the same destination that can be sent as one buffer. `sent` is called for each. */
interface Gathered extends Place {
  readonly datagrams: Uint8Array[];
  readonly sent: Sent;
}

/** The part of dgram's Socket that a transport and dgram-as-promised call. */
class DirectSocket extends EventEmitter implements Shield, Corkable, Gauged {
  readonly #calls: SystemCalls;
  readonly #area: ReceiveArea;
  readonly #sendArea: SendArea;
  readonly #receiveBytes: number | undefined;
  readonly #sendBytes: number | undefined;
  readonly #family: 4 | 6;
  readonly #context = new AsyncResource('DirectSocket');
  readonly #place = Buffer.from(new ArrayBuffer(socketAddressBytes));
  readonly #unsent = new UnsentQueues<Unsent>(unsentMax);
  /** -1 unless the socket is open, because the kernel may reuse a closed descriptor for another file. */
  #fd = -1;
  #poll: Poll | undefined;
  #peer: Place | undefined;
  #wantsRest = false;
  #resting: NodeJS.Timeout | undefined;
  #knowsSegments = false;
  #corks = 0;
  #gathered: Gathered[] = [];

  constructor(calls: SystemCalls, area: ReceiveArea, sendArea: SendArea, options: dgram.SocketOptions) {
    super();
    this.#calls = calls;
    this.#area = area;
    this.#sendArea = sendArea;
    this.#receiveBytes = options.recvBufferSize;
    this.#sendBytes = options.sendBufferSize;
    this.#family = options.type === 'udp6' ? 6 : 4;
  }

  bind({ address, port }: Place): this {
    const errno = isIP(address) === this.#family ? this.#open(address, port) : EINVAL;
    // Emit asynchronously, as Node does, so that the caller can subscribe after this call.
    queueMicrotask(() => (errno === 0 ? this.emit('listening') : this.emit('error', systemError('bind', errno))));
    return this;
  }

  /** Makes the kernel drop datagrams from all other senders. */
  connect(port: number, address: string): void {
    this.#peer = { address, port };
    writePlace(this.#place, address, port);
    const errno = this.#calls.connect(this.#fd, this.#place, socketAddressBytes) < 0 ? this.#calls.errno() : 0;
    queueMicrotask(() => (errno === 0 ? this.emit('connect') : this.emit('error', systemError('connect', errno))));
  }

  rest(): void {
    this.#wantsRest = true;
  }

  mute(senders: readonly Place[], sieve?: Sieve): void {
    filterOut(this.#calls, this.#fd, senders, sieve, this.#family);
  }

  address(): Place {
    if (this.#calls.getsockname(this.#fd, this.#place, Int32Array.of(socketAddressBytes)) < 0)
      throw systemError('getsockname', this.#calls.errno());
    return placeAt(this.#place, 0);
  }

  sendBacklog(): SendBacklog | undefined {
    const info = new Int32Array(4);
    if (this.#calls.getsockopt(this.#fd, ...memoryInfo, info, Int32Array.of(info.byteLength)) < 0) return undefined;
    return { queuedBytes: info[2] as number, bufferBytes: info[3] as number };
  }

  cork(): void {
    this.#corks++;
  }

  uncork(): void {
    if (--this.#corks === 0) this.#sendGathered();
  }

  /**
   * Calls back synchronously, unless the socket is corked or its buffer is full. A connected socket needs no address.
   */
  send(datagram: Uint8Array, ...to: [port: number, address: string, sent: Sent] | [sent: Sent]): void {
    if (to.length === 3) this.#send(datagram, to[0], to[1], to[2]);
    else if (this.#peer === undefined) to[0](systemError('send', EINVAL));
    else this.#send(datagram, this.#peer.port, this.#peer.address, to[0]);
  }

  #send(datagram: Uint8Array, port: number, address: string, sent: Sent): void {
    if (this.#corks === 0) {
      this.#sendAlone(datagram, port, address, sent);
      return;
    }
    const last = this.#gathered.at(-1);
    const isAlike = this.#knowsSegments && last?.port === port && last.address === address && last.sent === sent;
    if (isAlike && mayFollow(last.datagrams, datagram)) last.datagrams.push(datagram);
    else this.#gathered.push({ address, port, datagrams: [datagram], sent });
  }

  #sendGathered(): void {
    const all = this.#gathered;
    if (all.length === 0) return;
    // Reset first, because a callback may send more.
    this.#gathered = [];
    const isOne = all.length === 1 && all[0]?.datagrams.length === 1;
    const left = isOne || this.#unsent.size > 0 ? 0 : this.#sendArea.send(this.#fd, all);
    for (let at = 0; at < all.length; at++) {
      const { address, port, datagrams, sent } = all[at] as Gathered;
      // A batch also fails if the route lacks segmentation or its MTU is too small. Single sends may still work.
      for (const datagram of datagrams) {
        if (at < left) sent(null);
        else this.#sendAlone(datagram, port, address, sent);
      }
    }
  }

  #sendAlone(datagram: Uint8Array, port: number, address: string, sent: Sent): void {
    const isFirst = this.#unsent.size === 0;
    const mayTry = isFirst || !this.#unsent.has(`${address} ${port}`);
    if (mayTry && this.#handOver(datagram, port, address, sent)) return;
    const dropped = this.#unsent.push(`${address} ${port}`, [datagram, port, address, sent]);
    dropped?.[3](systemError('send', ENOBUFS));
    if (isFirst) this.#watch();
  }

  close(): this {
    this.#sendGathered();
    clearTimeout(this.#resting);
    this.#poll?.close();
    this.#poll = undefined;
    if (this.#fd >= 0) this.#calls.close(this.#fd);
    this.#fd = -1;
    this.#unsent.drain(([, , , sent]) => {
      sent(systemError('send', EBADF));
      return true;
    });
    queueMicrotask(() => this.emit('close'));
    return this;
  }

  /** Returns 0 on success, or an errno. */
  #open(address: string, port: number): number {
    const calls = this.#calls;
    this.#fd = calls.socket(this.#family === 4 ? ipv4 : ipv6, socketType, 0);
    if (this.#fd < 0) return calls.errno();
    // Otherwise IPv4 senders would appear under a second, mapped address.
    if (this.#family === 6) calls.setsockopt(this.#fd, ...ipv6Only, Int32Array.of(1), Int32Array.BYTES_PER_ELEMENT);
    // Best effort: the kernel may grant a smaller buffer.
    if (this.#receiveBytes !== undefined)
      calls.setsockopt(this.#fd, ...receiveBuffer, Int32Array.of(this.#receiveBytes), Int32Array.BYTES_PER_ELEMENT);
    if (this.#sendBytes !== undefined)
      calls.setsockopt(this.#fd, ...sendBuffer, Int32Array.of(this.#sendBytes), Int32Array.BYTES_PER_ELEMENT);
    writePlace(this.#place, address, port);
    if (calls.bind(this.#fd, this.#place, socketAddressBytes) < 0) return calls.errno();
    this.#knowsSegments = knowsSegments(calls, this.#fd);
    this.#poll = calls.poll(this.#fd, this.#onReady);
    return 0;
  }

  /** Tries to send. Returns `false` if the send buffer is full, and otherwise reports the outcome to `sent`. */
  #handOver(datagram: Uint8Array, port: number, address: string, sent: Sent): boolean {
    const errno = this.#sendArea.sendOne(this.#fd, datagram, port, address) ? 0 : this.#calls.errno();
    if (errno === EAGAIN) return false;
    sent(errno === 0 ? null : systemError('send', errno));
    return true;
  }

  #watch(): void {
    this.#poll?.start({ readable: this.#resting === undefined, writable: this.#unsent.size > 0 }, this.#onReady);
  }

  readonly #onReady = (status: number): void => {
    if (status !== 0) this.#watch();
    serveAfterPoll(this.#serve);
  };

  // Avoids `AsyncResource.bind`, which rebuilds its argument list on each call.
  readonly #serve = (): void => this.#context.runInAsyncScope(this.#turn, this);

  #turn(): void {
    if (this.#fd < 0) return;
    if (this.#unsent.size > 0) this.#sendUnsent();
    this.#receive();
  }

  /** Rethrows a listener's error as uncaught, as Node does, without losing other datagrams. */
  #tell(event: 'message' | 'error', what: Uint8Array | Error, source?: Place): void {
    try {
      this.emit(event, what, source);
    } catch (error) {
      process.nextTick(() => {
        throw error;
      });
    }
  }

  #sendUnsent(): void {
    this.#unsent.drain((unsent) => this.#handOver(...unsent));
    if (this.#unsent.size === 0) this.#watch();
  }

  #receive(): void {
    const area = this.#area;
    const count = area.fill(this.#fd);
    // Batch the listeners' sends: acks, and the chunks that incoming acks release.
    this.cork();
    for (let i = 0; i < count && this.#fd >= 0; i++) this.#tell('message', area.datagram(i), area.source(i));
    this.uncork();
    const errno = count < 0 ? this.#calls.errno() : EAGAIN;
    if (this.#wantsRest && count < slots && this.#fd >= 0) this.#beginRest();
    if (errno !== EAGAIN) this.#tell('error', systemError('receive', errno));
  }

  #beginRest(): void {
    this.#wantsRest = false;
    this.#resting ??= setTimeout(() => {
      this.#resting = undefined;
      this.#watch();
    }, restMs);
    this.#watch();
  }
}

/** The flood defenses of a direct socket. */
export interface Shield {
  /**
   * Pauses reading briefly once the receive queue is drained, so that datagrams are handled in batches. Waking up for a
   * datagram costs more than dropping it (Mogul and Ramakrishnan, "Eliminating receive livelock", 1997).
   */
  rest(): void;
  /** Makes the kernel drop datagrams from `senders`, and those that `sieve` rejects. Replaces the previous filter. */
  mute(senders: readonly Place[], sieve?: Sieve): void;
}

/** Returns `undefined` unless `socket` is a direct socket. */
export const shieldOf = (socket: dgram.Socket): Shield | undefined =>
  socket instanceof DirectSocket ? socket : undefined;

/** Datagrams sent after `cork` may be buffered until `uncork`. Those for one destination stay in order. */
export interface Corkable {
  cork(): void;
  uncork(): void;
}

/** Returns `undefined` unless `socket` is a direct socket. */
export const corkableOf = (socket: dgram.Socket): Corkable | undefined =>
  socket instanceof DirectSocket ? socket : undefined;

/** A module for a transport's `dgram` option. It implements only `createSocket`. */
export const directDgram = (calls: SystemCalls): typeof dgram => {
  const sendArea = new SendArea(calls);
  // One area per address family. Receiving over IPv4 makes the kernel shorten the address length in each header, which
  // would truncate the address of a later IPv6 sender.
  const areas = new Map<dgram.SocketType, ReceiveArea>();
  const createSocket = (options: dgram.SocketOptions): DirectSocket => {
    const area = areas.get(options.type) ?? new ReceiveArea(calls);
    areas.set(options.type, area);
    return new DirectSocket(calls, area, sendArea, options);
  };
  return { createSocket } as unknown as typeof dgram;
};

let chosen: typeof dgram | undefined;

/** The direct module if it is available and `IRONKEEL_SOCKET` is not `node`; otherwise `node:dgram`. */
export const machineDgram = (): typeof dgram => {
  if (chosen === undefined) {
    const calls = machineCalls();
    chosen = calls === undefined ? dgram : directDgram(calls);
  }
  return chosen;
};
