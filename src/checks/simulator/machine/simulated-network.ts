/**
 * A dgram module without a network: sockets of one process whose datagrams go to a simulator, which decides when, how
 * often and whether they arrive. A `Transport` runs on it unchanged.
 */
import type * as dgram from 'node:dgram';
import { EventEmitter } from 'node:events';
import type { Gauged, SendBacklog } from '../../../network/send-backlog.js';
import { openTransport, type Transport, type TransportOptions } from '../../../network/transport.js';
import { addressOf, type EndPoint, endPoint, joinAddress, portOf } from '../../../spec/endpoint.js';
import { E } from '../../../spec/prelude.js';
import { type Neighbors, SendBuffer } from './send-buffer.js';

/** A datagram in flight. Do not modify `bytes`: all deliveries share them. */
export interface SimulatedDatagram {
  readonly source: EndPoint;
  readonly target: EndPoint;
  readonly bytes: Uint8Array;
}

/** The network of a run of either tier. */
export interface RunNetwork {
  /** Throws if the address is taken. */
  open<M>(options: TransportOptions<M>): Promise<Transport<M>>;
  deliver(datagram: SimulatedDatagram): void;
}

/** The port of the first client that does not choose one. */
export const ephemeralPortMin = 49_152;

const systemError = (code: string, what: string): Error => Object.assign(new Error(`${what}: ${code}`), { code });

type SendCallback = (error: Error | null, bytes: number) => void;

/** The part of dgram's Socket that a transport and dgram-as-promised call. */
class SimulatedSocket extends EventEmitter implements Gauged {
  readonly #network: SimulatedNetwork;
  readonly #buffer: SendBuffer | undefined;
  #bound: EndPoint | undefined;
  #closed = false;

  constructor(network: SimulatedNetwork) {
    super();
    this.#network = network;
    this.#buffer = network.neighbors && new SendBuffer(network.neighbors);
  }

  bind(options: dgram.BindOptions): this {
    // As in Node, the caller may add its listeners after calling `bind`.
    queueMicrotask(() => {
      if (this.#closed) return;
      const bound = this.#network.claim(this, options.address ?? '127.0.0.1', options.port ?? 0);
      if (bound === undefined) {
        this.emit('error', systemError('EADDRINUSE', `bind ${options.address}:${options.port}`));
        return;
      }
      this.#bound = bound;
      this.emit('listening');
    });
    return this;
  }

  address(): { readonly address: string; readonly port: number; readonly family: string } {
    const bound = this.#running();
    return { address: addressOf(bound), port: portOf(bound), family: 'IPv4' };
  }

  /** Calls back at once, so that a simulation that never awaits piles up nothing. */
  send(bytes: Uint8Array, port: number, address: string, callback?: SendCallback): void {
    const datagram = { source: this.#running(), target: endPoint(joinAddress(address, port)), bytes };
    // A real socket would delay the datagram by seconds, which does as much harm as losing it.
    if (this.#buffer?.takes(datagram.target, bytes.length) !== false) this.#network.onSend(datagram);
    callback?.(null, bytes.length);
  }

  sendBacklog(): SendBacklog | undefined {
    return this.#buffer?.backlog;
  }

  close(): this {
    if (this.#closed) throw systemError('ERR_SOCKET_DGRAM_NOT_RUNNING', 'close');
    this.#closed = true;
    if (this.#bound !== undefined) this.#network.release(this.#bound);
    queueMicrotask(() => this.emit('close'));
    return this;
  }

  #running(): EndPoint {
    if (this.#bound === undefined || this.#closed) throw systemError('ERR_SOCKET_DGRAM_NOT_RUNNING', 'not running');
    return this.#bound;
  }
}

/** The sockets of a simulation, by address. */
export class SimulatedNetwork {
  /** Called with each sent datagram. The simulator decides whether and when to `deliver` it. */
  readonly onSend: (datagram: SimulatedDatagram) => void;
  /** Without it, no send buffer ever fills. */
  readonly neighbors: Neighbors | undefined;
  readonly #bound = new Map<EndPoint, EventEmitter>();
  #nextEphemeralPort = ephemeralPortMin;

  constructor(onSend: (datagram: SimulatedDatagram) => void, neighbors?: Neighbors) {
    this.onSend = onSend;
    this.neighbors = neighbors;
  }

  /** A replacement for a transport's `dgram` module. It implements only `createSocket`. */
  get dgram(): typeof dgram {
    return { createSocket: () => new SimulatedSocket(this) } as unknown as typeof dgram;
  }

  /** Opens a transport on this network. Throws if the address is taken. */
  async open<M>(options: TransportOptions<M>): Promise<Transport<M>> {
    const opened = await openTransport({ ...options, dgram: this.dgram });
    if (E.isLeft(opened)) throw new Error(opened.left);
    return opened.right;
  }

  /** Delivers a datagram synchronously. Returns `false` if no socket listens at its target. */
  deliver(datagram: SimulatedDatagram): boolean {
    const socket = this.#bound.get(datagram.target);
    if (socket === undefined) return false;
    const { source, bytes } = datagram;
    const from = { address: addressOf(source), port: portOf(source), family: 'IPv4', size: bytes.length };
    return socket.emit('message', bytes, from);
  }

  /** Binds `socket`, to any free port if `port` is 0. Returns `undefined` if the address is taken. */
  claim(socket: EventEmitter, address: string, port: number): EndPoint | undefined {
    const wanted = endPoint(joinAddress(address, port === 0 ? this.#nextEphemeralPort++ : port));
    if (this.#bound.has(wanted)) return port === 0 ? this.claim(socket, address, port) : undefined;
    this.#bound.set(wanted, socket);
    return wanted;
  }

  /** Frees an address, so that it can be bound again. */
  release(bound: EndPoint): void {
    this.#bound.delete(bound);
  }
}
