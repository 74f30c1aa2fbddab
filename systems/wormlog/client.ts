/** The typed client of WormLog. It runs a judged library in the caller's process (README.md, "Client"). */

import {
  type ClusterConfig,
  E,
  isInt,
  type LibraryClient,
  openLibraryClient,
  stack,
  type TypesOf,
} from '../../src/index.js';
import { wormspace } from '../wormspace/public/system.js';
import { failed, LogCore, type LogFailure, type LogResult } from './client-core.js';
import { logLayer } from './layer.js';
import { positionMax, type Request } from './shared.js';

const library = stack(logLayer, wormspace);

/** The result of a request, or why there is none. The promise never rejects. */
export type LogReply<A> = Promise<E.Either<LogFailure, A>>;

/** Where an entry is: concurrent appends of one client share a position. */
export interface LogPlace {
  readonly position: number;
  readonly index: number;
}

/** The options of `LogClient.open`. */
export interface LogClientOptions {
  /** By default 5,000. May be `Infinity`. */
  readonly timeoutMs?: number | undefined;
  /** The most entries that share a position. By default 256; 1 gives every entry its own. */
  readonly batchEntriesMax?: number;
}

type Connection = LibraryClient<Request, LogFailure, LogResult>;

const timeoutAdvice = 'check that a sequencer and a majority of the servers are running';

/** A client of a WormLog cluster. Requests may overlap. */
export class LogClient {
  readonly #connection: Connection;
  readonly #timeoutMs: number;
  /** The most bytes of a batch that a register can hold. */
  readonly #capacity: number;

  private constructor(connection: Connection, timeoutMs: number, capacity: number) {
    this.#connection = connection;
    this.#timeoutMs = timeoutMs;
    this.#capacity = capacity;
  }

  /** Opens a client on a new UDP port. `Left`: why it cannot be opened, in one sentence. */
  static async open(
    config: ClusterConfig,
    { timeoutMs = 5000, batchEntriesMax = 256 }: LogClientOptions = {},
  ): Promise<E.Either<string, LogClient>> {
    if (!(timeoutMs > 0)) return E.left(`timeoutMs must be above 0, but is ${timeoutMs}`);
    if (!isInt(batchEntriesMax, 1, 65_536))
      return E.left(`batchEntriesMax must be from 1 to 65536, but is ${batchEntriesMax}`);
    const registerBytesMax = config.parameters.registerBytesMax ?? wormspace.parameters.registerBytesMax?.[0] ?? 0;
    const capacity = registerBytesMax - 1;
    const opened = await openLibraryClient<TypesOf<typeof library>, Request, LogFailure, LogResult>(
      library,
      config,
      (effects, address) => new LogCore(effects, { library: address, batchEntriesMax, capacity }),
    );
    return E.isLeft(opened) ? opened : E.right(new LogClient(opened.right, timeoutMs, capacity));
  }

  /** Appends an entry. An append that begins after another has ended gets a higher position. */
  async append(entry: Uint8Array): LogReply<LogPlace> {
    if (!(entry instanceof Uint8Array)) return failed('BadArgument', 'not executed', 'an entry must be a Uint8Array');
    const bytes = entry.length + 4;
    if (bytes > this.#capacity) {
      const message = `the entry has ${entry.length} bytes, but at most ${this.#capacity - 4} fit; raise registerBytesMax`;
      return failed('ValueTooLarge', 'not executed', message);
    }
    return this.#ask({ op: 'append', value: entry }, ({ position, index }) => ({ position, index }));
  }

  /** The entries at a position: none for a filled hole, and `null` if nothing is written there yet. */
  async read(position: number): LogReply<readonly Uint8Array[] | null> {
    return this.#ask({ op: 'read', position }, ({ entries }) => entries);
  }

  /** Like `read`, but closes the position if nothing is written there. Its appender then takes another one. */
  async fill(position: number): LogReply<readonly Uint8Array[]> {
    return this.#ask({ op: 'fill', position }, ({ entries }) => entries ?? []);
  }

  /** A position above those of all appends that have ended, and not above that of any append that begins later. */
  async tail(): LogReply<number> {
    return this.#ask({ op: 'tail' }, (result) => result.position);
  }

  /** Removes the whole segments below `position`. Returns the first position that this trim keeps. */
  async trim(position: number): LogReply<number> {
    return this.#ask({ op: 'trim', position }, (result) => result.position);
  }

  /** Fails the open requests and closes the socket. May be called again. */
  async close(): Promise<void> {
    await this.#connection.close();
  }

  async #ask<A>(request: Request, pick: (result: LogResult) => A): LogReply<A> {
    const position = 'position' in request ? request.position : 0;
    if (!isInt(position, 0, positionMax))
      return failed(
        'BadArgument',
        'not executed',
        `a position must be a whole number from 0 to ${positionMax}, but is ${position}`,
      );
    const wasStopped = this.#connection.stopped;
    const reply = await this.#connection.ask(request, this.#timeoutMs);
    if (E.isRight(reply)) return E.right(pick(reply.right));
    const { tag, known, message } = reply.left;
    return failed(
      tag,
      wasStopped ? 'not executed' : known,
      tag === 'Timeout' ? `${message}; ${timeoutAdvice}` : message,
    );
  }
}
