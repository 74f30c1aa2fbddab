/** The gateway's listening socket and its connections. */

import { createServer, type Server, type Socket } from 'node:net';
import type { GatewayAddress } from '../network/ports/address.js';
import { ClientMemory } from '../network/ports/memory/client-memory.js';
import type { StartupHold } from '../network/ports/startup-hold.js';
import type { Handshake } from '../network/ports/tls.js';
import { osProblem, type Problem } from '../platform/problem.js';
import { joinAddress } from '../spec/endpoint.js';
import { E } from '../spec/prelude.js';
import { Backing, type Relaxations } from './backing.js';
import { type ConnectionLimits, connectionLimits, RespConnection } from './connection.js';
import { connectionsMaxDefault, rejectConnection } from './connection-limit.js';
import { KeyQueue } from './key-queues.js';
import type { ScriptLimits } from './lua/jobs.js';
import { Scripts } from './lua/scripts.js';
import type { ScriptRunner } from './lua/workers.js';
import { pacedStore } from './memory/paced-store.js';
import { MasterElection } from './sentinel/election.js';
import { routedStore } from './sharded/session.js';
import { isSharded, type RespOrder } from './sharded/shards.js';
import type { RespStore } from './store.js';
import type { Users } from './users.js';

/** A gateway's identity, security settings, limits and callbacks. */
export interface GatewayOptions {
  /** The server version that INFO reports. */
  readonly version?: string;
  /** The cluster's name, which Sentinel clients use as the master name. */
  readonly cluster?: string;
  /** Further names to which it answers as a Sentinel. */
  readonly formerNames?: readonly string[] | undefined;
  /** A client at this address spoke HTTP, and its connection was ended. */
  readonly onHttp?: (address: string) => void;
  /** The memory of all connections. By default it has the size `allHeldBytesMax`. */
  readonly memory?: ClientMemory;
  /** Makes commands on keys wait until `release`, instead of answering `LOADING` at once. */
  readonly hold?: StartupHold;
  /** The users that may connect. Without it, authentication is off. */
  readonly users?: Users | undefined;
  /** Receives each command's latency in milliseconds. */
  readonly onAnswered?: ((ms: number) => void) | undefined;
  /** Connections that may be open at once. Further clients get an error and are disconnected. */
  readonly connectionsMax?: number;
  /** Makes the port speak TLS, and nothing else. */
  readonly handshake?: Handshake | undefined;
  /** Which of a connection's commands keep their order on a sharded store. By default all do. */
  readonly order?: RespOrder | undefined;
  /** By default, the gateway refuses what it cannot do as Redis does. */
  readonly relaxations?: Relaxations;
  /** Overrides the default limits on Lua scripts. */
  readonly scriptLimits?: Partial<ScriptLimits>;
}

/** A gateway's counters. */
export interface GatewayCounts {
  /** The open connections, and the total since the start. */
  readonly connected: number;
  readonly connections: number;
  /** The limit on open connections, and the clients that were rejected because of it. */
  readonly connectionsMax: number;
  readonly rejected: number;
  readonly commands: number;
  readonly heldBytes: number;
}

/** What a gateway reads from its node's health report. */
export interface StoreHealth {
  readonly isStarting?: boolean;
  readonly memory?: { readonly limitBytes?: number; readonly usedBytes?: number };
  readonly groups?: { readonly members?: readonly unknown[] };
}

/** A busy node accepts slowly. With Node's default of 511, a burst of new clients would get some of them reset. */
const backlog = 4096;

const notCaughtUp = 'the node has not caught up with a leader since it started';

const listenAdvice: Readonly<Record<string, string>> = {
  EADDRINUSE: 'stop the program that uses this port, or choose another port',
  EADDRNOTAVAIL: 'choose an address of this machine',
  EACCES: 'choose a port above 1023',
};

const listenFailure = (address: string, { code, message }: NodeJS.ErrnoException): Problem =>
  osProblem(
    { code },
    `listening on ${address} failed (${code ?? message}); ${listenAdvice[code ?? ''] ?? 'check the address'}`,
  );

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
  #health: (() => StoreHealth | undefined) | undefined;
  #isSharded = false;
  #isReleased = false;
  #users: Users | undefined;
  readonly #order: RespOrder;
  /** A live view of the counters. */
  readonly counts: GatewayCounts;
  /** Chooses the master that Sentinel clients are sent to. */
  readonly election = new MasterElection(() => !this.#standing.isCutOff && this.whyLoading === undefined);

  /** Serves the connections of `server`. Outside the simulator, use `take`. */
  constructor(server: Server, limits: ConnectionLimits, options: GatewayOptions, runner?: ScriptRunner) {
    const { version = '', cluster = 'ironkeel', onHttp, onAnswered } = options;
    const { connectionsMax = connectionsMaxDefault } = options;
    this.#server = server;
    this.#users = options.users;
    this.#order = options.order ?? 'connection';
    this.#backing.relaxations = options.relaxations ?? {};
    this.#backing.hold = options.hold;
    const held = options.memory ?? new ClientMemory(limits.allHeldBytesMax);
    this.#held = held;
    const scripts = new Scripts(() => new KeyQueue(this.#backing.lastTurns), options.scriptLimits, runner);
    this.#scripts = scripts;
    const forget = held.spare?.onShortage(() => scripts.cache.trim());
    if (forget !== undefined) server.once('close', forget);
    const open = this.#connections;
    const figures = {
      ...{ serverVersion: version, cluster, connections: 0, commands: 0 },
      formerNames: options.formerNames,
      connectionsMax,
      rejected: 0,
      isCutOff: false,
      quota: () => this.#health?.()?.memory,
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
      // Read the address now, because a closed socket has none.
      const address = socket.remoteAddress ?? '';
      const reportHttp = (): void => onHttp?.(address);
      // A spread would give each connection's object its own V8 shape.
      const parts = {
        socket,
        backing,
        scripts,
        election: this.election,
        limits,
        all,
        id,
        figures,
        users: this.#users,
        onAnswered,
        onHttp: reportHttp,
      };
      open.set(socket, new RespConnection(parts));
    };
    const secure = options.handshake?.(accept);
    const count = (): number => Math.max(open.size, this.#encrypted.size);
    server.on('connection', (socket) => {
      if (count() >= connectionsMax || held.spare?.admits(socket, count) === false) {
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

  /** Binds the port and accepts connections. Returns `Left` with the reason on failure. */
  static async take(
    { host, port }: GatewayAddress,
    limits: ConnectionLimits = connectionLimits,
    options: GatewayOptions = {},
  ): Promise<E.Either<Problem, RespPort>> {
    // A client may half-close after its last command, and still gets its replies.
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

  /** The IP address that it listens on. */
  get host(): string {
    const address = this.#server.address();
    return typeof address === 'object' && address !== null ? address.address : '';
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

  /** Why the gateway cannot serve all keys now; `undefined` if it can. */
  get whyLoading(): string | undefined {
    const store = this.#backing.ready();
    return E.isLeft(store) ? store.left : this.#whyStarting;
  }

  get #whyStarting(): string | undefined {
    return !this.#isReleased && this.#health?.()?.isStarting === true ? notCaughtUp : undefined;
  }

  /** With several groups, the keys of the other groups may be reachable without this node's quorum. */
  get #needsOwnQuorum(): boolean {
    return !this.#isSharded || this.#health?.()?.groups?.members?.length === 1;
  }

  /** Replaces the users, and ends the connections whose login is no longer valid. */
  setUsers(users: Users): void {
    this.#users = users;
    for (const connection of this.#connections.values()) connection.setUsers(users);
  }

  /** Sets the reason in the `LOADING` error that clients get until there is a store. */
  loading(sentence: string): void {
    this.#backing.loading(sentence);
  }

  /**
   * Reports that the node has lost or regained its quorum. At a loss, each connection ends after its last reply, so
   * that its client chooses a gateway again. Further commands are refused, unless the keys of other groups may be
   * reachable.
   */
  quorumChanged(isReachable: boolean): void {
    this.#standing.isCutOff = !isReachable;
    this.#backing.isUnreachable = !isReachable && this.#needsOwnQuorum;
    this.election.update();
    if (!isReachable) for (const connection of this.#connections.values()) connection.drain();
  }

  /** Serves `store` to current and future connections, and takes ownership of it. Call it once. */
  serve(store: RespStore, health?: () => StoreHealth | undefined): RespGateway {
    this.#health = health;
    this.#isSharded = store.apart === true;
    this.#backing.whyStarting = health && (() => (this.#needsOwnQuorum ? this.#whyStarting : undefined));
    const { requests } = this.#held;
    this.#backing.serve(isSharded(store) ? routedStore(store, requests, this.#order) : pacedStore(store, requests));
    return new RespGateway(this, store);
  }

  /** Executes the commands that were held back. Call it once `whyLoading` has no reason. */
  release(): void {
    this.#isReleased = true;
    this.#backing.whyStarting = undefined;
    this.#backing.hold?.end('serving');
    this.election.update();
  }

  /**
   * Stops listening, and refuses further store commands with `LOADING` and `sentence`. Each connection closes after its
   * last reply. Resolves when all have.
   */
  async drain(sentence: string): Promise<void> {
    this.#server.close();
    this.#backing.stop(sentence);
    this.election.update();
    const ended = [...this.#connections].map(async ([socket, connection]) => {
      connection.drain();
      if (!socket.writableFinished && !socket.destroyed)
        await new Promise<void>((resolve) => socket.once('finish', resolve).once('close', () => resolve()));
    });
    await Promise.all(ended);
  }

  /** Closes all connections, without their outstanding replies. */
  disconnect(): void {
    for (const socket of [...this.#connections.keys(), ...this.#encrypted]) socket.destroy();
  }

  /** Closes all connections and stops listening. */
  async close(): Promise<void> {
    this.election.stop();
    const closed = new Promise<void>((resolve) => this.#server.close(() => resolve()));
    this.disconnect();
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
