/** The gateway's listening socket and its connections. */
import { createServer, type Server, type Socket } from 'node:net';
import { joinAddress } from '../spec/endpoint.js';
import { E } from '../spec/prelude.js';
import type { GatewayAddress } from './address.js';
import { Backing } from './backing.js';
import { type ConnectionLimits, connectionLimits, RespConnection } from './connection.js';
import { connectionsMaxDefault, rejectConnection } from './connection-limit.js';
import { KeyQueue } from './key-queues.js';
import type { ScriptLimits } from './lua/jobs.js';
import { Scripts } from './lua/scripts.js';
import { ClientMemory } from './memory/client-memory.js';
import { pacedStore } from './memory/paced-store.js';
import type { RespStore } from './store.js';
import type { Handshake } from './tls.js';
import type { Users } from './users.js';

/** What a gateway says of itself, and whom it tells what. */
export interface GatewayOptions {
  /** Of the server, for INFO. */
  readonly version?: string;
  /** The cluster's name, by which clients that look for one find it. */
  readonly cluster?: string;
  /** Further names to which it answers as a Sentinel. */
  readonly formerNames?: readonly string[] | undefined;
  /** A client at this address spoke HTTP, and its connection was ended. */
  readonly onHttp?: (address: string) => void;
  /** A connection that held this many bytes was closed to free memory. */
  readonly onEvicted?: (bytes: number) => void;
  /** Who may use it; absent: everybody who reaches it. */
  readonly users?: Users | undefined;
  /** Told how long each command took until its answer, in milliseconds. */
  readonly onAnswered?: ((ms: number) => void) | undefined;
  /** Connections that may be open at once. Further clients get an error and are disconnected. */
  readonly connectionsMax?: number;
  /** Makes the port speak TLS, and nothing else. */
  readonly handshake?: Handshake | undefined;
  /** Overrides the default limits on Lua scripts. */
  readonly scriptLimits?: Partial<ScriptLimits>;
}

/** What a gateway counts. */
export interface GatewayCounts {
  /** Connections that are open, and all that there were. */
  readonly connected: number;
  readonly connections: number;
  /** The limit on open connections, and the clients that were rejected because of it. */
  readonly connectionsMax: number;
  readonly rejected: number;
  readonly commands: number;
  readonly heldBytes: number;
}

/** A busy node accepts slowly. With Node's default of 511, a burst of new clients would get some of them reset. */
const backlog = 4096;

const listenAdvice: Readonly<Record<string, string>> = {
  EADDRINUSE: 'stop the program that uses this port, or choose another port',
  EADDRNOTAVAIL: 'choose an address of this machine',
  EACCES: 'choose a port above 1023',
};

const listenFailure = (address: string, { code, message }: NodeJS.ErrnoException): string =>
  `listening on ${address} failed (${code ?? message}); ${listenAdvice[code ?? ''] ?? 'check the address'}`;

/** A TCP port, taken before there is a store: until then, commands that need one are answered with `LOADING`. */
export class RespPort {
  readonly #server: Server;
  readonly #connections = new Map<Socket, RespConnection>();
  /** The TCP sockets under TLS, including those whose handshake is still in flight. */
  readonly #encrypted = new Set<Socket>();
  readonly #backing = new Backing();
  readonly #held: ClientMemory;
  readonly #scripts: Scripts;
  readonly #standing: { isCutOff: boolean };
  /** Changes as it counts. */
  readonly counts: GatewayCounts;

  private constructor(server: Server, limits: ConnectionLimits, options: GatewayOptions) {
    const { version = '', cluster = 'ironkeel', onHttp, users, onAnswered } = options;
    const { connectionsMax = connectionsMaxDefault } = options;
    this.#server = server;
    const held = new ClientMemory(limits.allHeldBytesMax, options.onEvicted);
    this.#held = held;
    const scripts = new Scripts(() => new KeyQueue(this.#backing.lastTurns), options.scriptLimits);
    this.#scripts = scripts;
    const open = this.#connections;
    const figures = {
      ...{ serverVersion: version, cluster, connections: 0, commands: 0 },
      formerNames: options.formerNames,
      connectionsMax,
      rejected: 0,
      isCutOff: false,
      get connected() {
        return open.size;
      },
      get heldBytes() {
        return held.bytes;
      },
    };
    this.counts = figures;
    this.#standing = figures;
    const accept = (socket: Socket): void => {
      socket.once('close', () => open.delete(socket));
      const [backing, all, id] = [this.#backing, held, ++figures.connections];
      // A socket that was ended has no address.
      const address = socket.remoteAddress ?? '';
      const reportHttp = (): void => onHttp?.(address);
      // No spread, which would give the parts of each connection a shape of their own.
      const parts = { socket, backing, scripts, limits, all, id, figures, users, onAnswered, onHttp: reportHttp };
      open.set(socket, new RespConnection(parts));
    };
    const secure = options.handshake?.(accept);
    server.on('connection', (socket) => {
      if (Math.max(open.size, this.#encrypted.size) >= connectionsMax) {
        figures.rejected++;
        // A TLS client could not read the error without a handshake, which would hold the descriptor.
        if (secure === undefined) rejectConnection(socket);
        else socket.destroy();
      } else if (secure === undefined) accept(socket);
      else {
        this.#encrypted.add(socket.once('close', () => this.#encrypted.delete(socket)));
        secure(socket);
      }
    });
  }

  /** Listens, and serves whoever connects. `Left`: why that is not possible, in one sentence. */
  static async take(
    { host, port }: GatewayAddress,
    limits: ConnectionLimits = connectionLimits,
    options: GatewayOptions = {},
  ): Promise<E.Either<string, RespPort>> {
    // A client may close its side once it has asked, and is answered all the same.
    const server = createServer({ allowHalfOpen: true });
    const taken = new RespPort(server, limits, options);
    const error = await new Promise<NodeJS.ErrnoException | undefined>((resolve) => {
      // The listener stays: a failed accept is also an `error` event, and must not end the process.
      server.on('error', resolve);
      server.listen({ host, port, exclusive: true, backlog }, () => resolve(undefined));
    });
    if (error !== undefined) return E.left(listenFailure(joinAddress(host, port), error));
    return E.right(taken);
  }

  /** The port that it listens on. */
  get port(): number {
    const address = this.#server.address();
    return typeof address === 'object' && address !== null ? address.port : 0;
  }

  /** Bytes that its connections hold. */
  get heldBytes(): number {
    return this.#held.bytes;
  }

  /** Why commands are answered with `LOADING` now; `undefined` if they are executed. */
  get whyLoading(): string | undefined {
    const store = this.#backing.ready();
    return E.isLeft(store) ? store.left : undefined;
  }

  /** What clients are told until there is a store: why the node cannot serve yet, in one sentence. */
  loading(sentence: string): void {
    this.#backing.loading(sentence);
  }

  /**
   * Reports that the node has lost or regained its quorum. At a loss, each connection ends after its last reply, so
   * that its client chooses a gateway again. New connections are still served: the keys of other groups may be
   * reachable.
   */
  quorumChanged(isReachable: boolean): void {
    this.#standing.isCutOff = !isReachable;
    if (!isReachable) for (const connection of this.#connections.values()) connection.drain();
  }

  /** Serves `store`, which the gateway takes over, to those who are connected and those who come. To be called once. */
  serve(store: RespStore): RespGateway {
    this.#backing.serve(pacedStore(store, this.#held.requests));
    return new RespGateway(this, store);
  }

  /**
   * Listens no more, and asks the store nothing more: commands that still come are told `sentence`, and that they were
   * not executed. Each connection ends with the reply to the last command that was taken. Resolves when all have.
   */
  async drain(sentence: string): Promise<void> {
    this.#server.close();
    this.#backing.stop(sentence);
    const ended = [...this.#connections].map(async ([socket, connection]) => {
      connection.drain();
      if (!socket.writableFinished && !socket.destroyed)
        await new Promise<void>((resolve) => socket.once('finish', resolve).once('close', () => resolve()));
    });
    await Promise.all(ended);
  }

  /** Ends all connections, and listens no more. */
  async close(): Promise<void> {
    const closed = new Promise<void>((resolve) => this.#server.close(() => resolve()));
    for (const socket of [...this.#connections.keys(), ...this.#encrypted]) socket.destroy();
    await Promise.all([closed, this.#scripts.close()]);
  }
}

/** A port with a store behind it. */
export class RespGateway {
  readonly #port: RespPort;
  readonly #store: RespStore;

  /** Takes over `port` and `store`; `RespPort.serve` is the way to make one. */
  constructor(port: RespPort, store: RespStore) {
    this.#port = port;
    this.#store = store;
  }

  /** The port that it listens on. */
  get port(): number {
    return this.#port.port;
  }

  /** Bytes that its connections hold. */
  get heldBytes(): number {
    return this.#port.heldBytes;
  }

  /** Ends all connections, without their outstanding replies, and the store's sessions. */
  async close(): Promise<void> {
    await this.#port.close();
    await this.#store.close();
  }
}
