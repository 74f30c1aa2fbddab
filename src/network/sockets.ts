/**
 * The UDP sockets of a transport. A socket has one address family, so a node with a dual-stack name has two. A client
 * that was given no local address opens the ones that its targets need.
 */
import type * as dgram from 'node:dgram';
import { DgramAsPromised, type SocketAsPromised } from 'dgram-as-promised';
import { isLoopback } from '../spec/endpoint.js';
import { E } from '../spec/prelude.js';
import { type Corkable, corkableOf, machineDgram, type Shield, shieldOf } from './direct/direct.js';
import type { Place } from './direct/socket-address.js';
import { errorCode } from './names/resolver.js';
import { sendBacklogOf } from './send-backlog.js';
import { SilentMachines } from './silent-machines.js';

/**
 * The default receive buffer overflows if the receiver stalls briefly, and one machine without power fills the default
 * send buffer (silent-machines.ts). The kernel may grant less than this.
 */
const bufferSizes = { recvBufferSize: 4 * 1024 * 1024, sendBufferSize: 4 * 1024 * 1024 } as const;

/**
 * Replaces Node's DNS lookup, which costs a trip through the event loop per datagram. Targets are always IP addresses.
 */
const lookup: NonNullable<dgram.SocketOptions['lookup']> = (address, _options, callback) =>
  callback(null, address, familyOf(address));

export const familyOf = (address: string): 4 | 6 => (address.includes(':') ? 6 : 4);

/** The options of a socket for the local IP address `address`. */
export const socketOptionsFor = (address: string): dgram.SocketOptions =>
  familyOf(address) === 4
    ? { type: 'udp4', reuseAddr: false, ...bufferSizes, lookup }
    : { type: 'udp6', ipv6Only: true, reuseAddr: false, ...bufferSizes, lookup };

/** A socket and its local IP address. */
export interface BoundSocket extends Place {
  readonly socket: SocketAsPromised;
}

const create = (address: string, module: typeof dgram | undefined): SocketAsPromised =>
  DgramAsPromised.createSocket({ ...socketOptionsFor(address), dgram: module ?? machineDgram() });

/** Binds a socket; port 0 means any free one. A `Left` is the error code. */
export const bindSocket = async (
  { address, port }: Place,
  module: typeof dgram | undefined,
): Promise<E.Either<string, BoundSocket>> => {
  const socket = create(address, module);
  try {
    const bound = await socket.bind({ address, port, exclusive: true });
    return E.right({ socket, address: bound.address, port: bound.port });
  } catch (error) {
    await socket.close();
    return E.left(errorCode(error));
  }
};

/** The local address for `target`. Loopback targets get a loopback socket, which other machines cannot reach. */
const localAddressFor = (target: string): string => {
  if (familyOf(target) === 4) return target.startsWith('127.') ? '127.0.0.1' : '0.0.0.0';
  return target === '::1' ? '::1' : '::';
};

/** The dependencies of `Sockets`. */
export interface SocketsParts {
  /** Whether to open further sockets, at any free port, for targets that the present ones cannot reach. */
  readonly opensMore: boolean;
  readonly dgram: typeof dgram | undefined;
  readonly nowMs: () => number;
  readonly onMessage: (datagram: Uint8Array, from: Place) => void;
  readonly onError: () => void;
  readonly onSent: (error: Error | null) => void;
}

interface Entry extends BoundSocket {
  readonly corkable: Corkable | undefined;
  readonly silent: SilentMachines;
  readonly onMessage: SocketsParts['onMessage'];
}

const noRoute = Object.assign(new Error('no socket of that address family'), { code: 'EAFNOSUPPORT' });

const noAnswer = Object.assign(new Error('a silent machine has a backlog'), { code: 'EHOSTUNREACH' });

/** Owns the sockets, and picks one for each target. */
export class Sockets {
  readonly #parts: SocketsParts;
  #entries: readonly Entry[] = [];
  /** Local addresses that could not be bound, as on a machine without IPv6. */
  readonly #unavailable = new Set<string>();

  constructor(bound: readonly BoundSocket[], parts: SocketsParts) {
    this.#parts = parts;
    for (const socket of bound) this.#add(socket);
  }

  get bound(): readonly BoundSocket[] {
    return this.#entries;
  }

  /** The flood defenses of all sockets; `undefined` unless they are direct ones. */
  get shield(): Shield | undefined {
    const shields = (): readonly Shield[] => this.#entries.flatMap(({ socket }) => shieldOf(socket.socket) ?? []);
    if (shields().length === 0) return undefined;
    return {
      rest: () => {
        for (const shield of shields()) shield.rest();
      },
      mute: (senders, sieve) => {
        for (const shield of shields()) shield.mute(senders, sieve);
      },
    };
  }

  /** Whether there is a socket of the target's family, or one can be opened. */
  reaches(target: string): boolean {
    return this.#parts.opensMore ? !this.#unavailable.has(localAddressFor(target)) : this.from(target) !== undefined;
  }

  /** Why none of `targets` can be reached, as the end of a sentence; `undefined` if one can. */
  whyOutOfReach(targets: readonly string[]): string | undefined {
    const own = this.#entries.map(({ address }) => address);
    if (!targets.some((target) => this.reaches(target)))
      return `but this process has no IPv${familyOf(targets[0] ?? '')} address: give all nodes and clients an address of one family`;
    if (this.#parts.opensMore || !own.every(isLoopback) || targets.some(isLoopback)) return undefined;
    return `but this process listens on the loopback address ${own.join(', ')}, which other machines cannot reach: give it an external address (a hosts file often maps the machine's own name to loopback)`;
  }

  /** The socket from which `target` is reached, if it is open. */
  from(target: string): BoundSocket | undefined {
    return this.#entryFor(target);
  }

  #entryFor(target: string): Entry | undefined {
    const wanted = this.#parts.opensMore ? localAddressFor(target) : undefined;
    const family = familyOf(target);
    for (const entry of this.#entries) {
      const { address } = entry;
      if (familyOf(address) !== family) continue;
      if (wanted === undefined || address === wanted || address === '0.0.0.0' || address === '::') return entry;
    }
    return undefined;
  }

  /** Sends to an IP address. The outcome goes to `onSent`. */
  send(datagram: Buffer, port: number, address: string): void {
    const from = this.#entryFor(address) ?? (this.reaches(address) ? this.#open(localAddressFor(address)) : undefined);
    if (from === undefined) this.#parts.onSent(noRoute);
    else if (!from.silent.admits(address, datagram.length)) this.#parts.onSent(noAnswer);
    else from.socket.socket.send(datagram, port, address, this.#parts.onSent);
  }

  /** Runs `work`. What it sends may leave in one system call per socket. */
  together(work: () => void): void {
    const entries = this.#entries;
    for (const { corkable } of entries) corkable?.cork();
    try {
      work();
    } finally {
      for (const { corkable } of entries) corkable?.uncork();
    }
  }

  /** Uses `bound` from now on, and closes the sockets that are not among them. */
  replace(bound: readonly BoundSocket[]): void {
    const before = this.release();
    for (const socket of bound) this.#add(socket);
    for (const { socket } of before) if (!bound.some((kept) => kept.socket === socket)) void socket.close();
  }

  /** Stops listening to the sockets, and returns them to the caller, still open. */
  release(): readonly BoundSocket[] {
    const entries = this.#entries;
    this.#entries = [];
    for (const { socket, onMessage } of entries)
      socket.socket.off('message', onMessage).off('error', this.#parts.onError);
    return entries;
  }

  async close(): Promise<void> {
    await Promise.all(this.#entries.map(({ socket }) => socket.close()));
  }

  #add({ socket, address, port }: BoundSocket): Entry {
    const silent = new SilentMachines(this.#parts.nowMs, () => sendBacklogOf(socket.socket));
    const onMessage: Entry['onMessage'] = (datagram, from) => {
      silent.onDatagram(from.address);
      this.#parts.onMessage(datagram, from);
    };
    const entry = { socket, address, port, corkable: corkableOf(socket.socket), silent, onMessage };
    socket.socket.on('message', onMessage).on('error', this.#parts.onError);
    this.#entries = [...this.#entries, entry];
    return entry;
  }

  /** Opens a socket at any free port. It can be used at once, because Node queues datagrams until it is bound. */
  #open(address: string): Entry {
    const socket = create(address, this.#parts.dgram);
    const entry = this.#add({ socket, address, port: 0 });
    socket.bind({ address, port: 0, exclusive: true }).catch((error: unknown) => {
      // Running out of file descriptors is temporary, so in that case the next datagram tries again.
      if (['EAFNOSUPPORT', 'EADDRNOTAVAIL'].includes(errorCode(error))) this.#unavailable.add(address);
      this.#entries = this.#entries.filter((other) => other !== entry);
      // `close` rejects if the transport has closed the socket meanwhile.
      socket.close().catch(() => undefined);
    });
    return entry;
  }
}
