/** The port of `serve --etcd`, which carries gRPC, the JSON gateway and probes. */

import { once } from 'node:events';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import type { LocalService } from '../../client/local-service.js';
import type { GatewayAddress } from '../../network/ports/address.js';
import type { ClientMemory } from '../../network/ports/memory/client-memory.js';
import { StartupHold } from '../../network/ports/startup-hold.js';
import type { Handshake } from '../../network/ports/tls.js';
import type { JudgedSteps } from '../../node/judged-steps.js';
import type { ServedNode } from '../../operations/real-node/serve.js';
import type { NodeHealth } from '../../refinement/health.js';
import { E } from '../../spec/prelude.js';
import { EtcdError, errors } from '../api/errors.js';
import { AutoCompaction, type Retention } from '../gateway/auto-compaction.js';
import { Gateway } from '../gateway/gateway.js';
import { timeoutMs } from '../gateway/replica.js';
import { announcement } from '../store/commands.js';
import { firstRequestMsMax, Http1Connections } from '../transport/http1.js';
import { Http2Connections } from '../transport/http2.js';
import type { Exchange } from '../transport/wire.js';
import { ClusterInfo, type NodeFacts } from './cluster.js';
import { dispatch } from './router.js';
import { Services, streamsMax } from './services.js';

/** What a port needs. */
export interface PortOptions extends Omit<NodeFacts, 'health'> {
  /** Called for a connection whose first requests HTTP/2 has refused. */
  readonly onInvalidHeaders?: () => void;
  readonly handshake: Handshake | undefined;
  readonly connectionsMax: number;
  readonly memory: ClientMemory;
  /** The host in the URL that MemberList reports. */
  readonly advertisedHost: string;
  /** Comma-separated URLs to report instead. */
  readonly advertisedUrls?: string | undefined;
  /** Turns on automatic compaction. */
  readonly retention?: Retention | undefined;
  readonly onAnswered: (ms: number) => void;
}

const tickMs = 1000;
const ticksPerNotification = 5;

/** The first bytes of an HTTP/2 connection. No HTTP/1 method starts with them. */
const preface = 'PRI';

/** gRPC gives up on a connection after 20 seconds. Closing it sooner would only make the client back off. */
const heldConnectionMsMax = 20_000;

/** How long a stopping node waits for idle gRPC clients to close their connections. */
const goAwayMsMax = 1000;

/** It listens from the start of the node, but answers only HTTP/1 probes until `release`. */
export class EtcdPort {
  readonly #options: PortOptions;
  readonly #info: ClusterInfo;
  readonly #services: Services;
  readonly #http1: Http1Connections;
  readonly #http2: Http2Connections;
  readonly #listener = createServer({ noDelay: true, keepAlive: true, keepAliveInitialDelay: 120_000 });
  readonly #sockets = new Set<Socket>();
  readonly #hold = new StartupHold();
  #node: ServedNode | undefined;
  #service: LocalService | undefined;
  #gateway: Gateway | undefined;
  #compaction: AutoCompaction | undefined;
  #timer: NodeJS.Timeout | undefined;
  #ticks = 0;
  #mustAnnounce = true;
  #port = 0;

  constructor(options: PortOptions) {
    this.#options = options;
    this.#info = new ClusterInfo({ ...options, health: () => this.#node?.health?.() });
    this.#services = new Services(this.#info, this.#hold, options.onAnswered);
    const serve = (exchange: Exchange): void => dispatch(this.#services, exchange);
    this.#http1 = new Http1Connections(options.memory, serve);
    // Above the node's limit, so that a client gets that error instead of waiting for a free stream.
    this.#http2 = new Http2Connections(options.memory, 2 * streamsMax, serve, options.onInvalidHeaders);
    const accept = options.handshake?.(this.#route) ?? this.#route;
    this.#listener.maxConnections = options.connectionsMax;
    this.#listener.on('connection', (socket) => {
      if (options.memory.spare?.admits(socket, () => this.#sockets.size) === false) return void socket.destroy();
      this.#sockets.add(socket);
      socket.on('close', () => this.#sockets.delete(socket));
      accept(socket);
    });
  }

  /** The port number, after `listen`. */
  get port(): number {
    return this.#port;
  }

  /** Rejects with the system's error. `onError` gets later failures to accept a connection. */
  async listen(address: GatewayAddress, onError: (error: Error) => void): Promise<void> {
    await once(this.#listener.listen(address), 'listening');
    this.#listener.on('error', onError);
    this.#port = (this.#listener.address() as AddressInfo).port;
  }

  /** Starts to follow the replica, once the node has joined its cluster. `Left`: one sentence. */
  async serve(node: ServedNode): Promise<E.Either<string, void>> {
    const opened =
      (await node.openService?.(timeoutMs, () => this.#figures())) ?? E.left('this system has no etcd gateway');
    if (E.isLeft(opened)) return opened;
    if (!this.#listener.listening) return E.right(await opened.right.service.close());
    this.#node = node;
    this.#start(opened.right.service, opened.right.steps);
    return E.right(undefined);
  }

  /** Serves calls from now on, beginning with those that were held back. Call it once `whyUnready` has no reason. */
  release(): void {
    this.#services.gateway = this.#gateway ?? errors.noLeader;
    this.#hold.end('serving');
  }

  /** Why the gateway of a running node cannot serve now; `undefined` if it can. */
  get whyUnready(): string | undefined {
    return this.#gateway?.replica.whyUnready;
  }

  /** Reports whether the node has lost its quorum or its leader. */
  setCutOff(isCutOff: boolean): void {
    this.#gateway?.replica.setCutOff(isCutOff);
    if (isCutOff) this.#endLeaderStreams();
  }

  /** Ends the streams that require a leader, so that their clients try another node. */
  #endLeaderStreams(): void {
    for (const [stream, requiresLeader] of this.#services.streams) if (requiresLeader) stream.fail(errors.noLeader);
  }

  /** Reports that the node was removed from its cluster. Reads fail from now on, and clients repeat them elsewhere. */
  leave(): void {
    this.#gateway?.replica.leave();
  }

  /** Sends clients to other nodes, and resolves once the calls in flight are answered. */
  async drain(): Promise<void> {
    this.#listener.close();
    this.#hold.end('refusing');
    this.#http1.drain();
    this.#http2.drain();
    this.#services.endStreams();
    const untilMs = performance.now() + timeoutMs;
    // Clients do not retry a write, so calls that were sent before the GOAWAY arrived are still served.
    do await sleep(10);
    while (this.#isBusy && performance.now() < untilMs);
    // A call may have crossed the GOAWAY. Its client repeats it elsewhere, unless a TCP reset overtakes that frame.
    const closeAtMs = performance.now() + goAwayMsMax;
    while ((this.#http2.size > 0 || this.#isBusy) && performance.now() < closeAtMs) await sleep(10);
  }

  /** Closes all connections. May be called again. */
  async close(): Promise<void> {
    clearInterval(this.#timer);
    this.#services.gateway = errors.stopped;
    this.#listener.close();
    this.#hold.end('refusing');
    this.#services.endStreams();
    this.#http2.close();
    for (const socket of this.#sockets) socket.destroy();
    await this.#service?.close();
  }

  #start(service: LocalService, steps: JudgedSteps): void {
    const gateway = new Gateway(service, steps, { soon: setImmediate, nowMs: () => performance.now(), isSteady: true });
    gateway.evictHistory();
    steps.onStep(() => this.#info.stepped());
    this.#info.stepped();
    this.#service = service;
    this.#gateway = gateway;
    this.#compaction = this.#options.retention && new AutoCompaction(gateway.replica, this.#options.retention);
    this.#timer = setInterval(() => this.#tick(gateway), tickMs);
    this.#tick(gateway);
  }

  get #isBusy(): boolean {
    return this.#services.streams.size > 0 || this.#http1.isBusy || this.#http2.isBusy;
  }

  #figures(): NodeHealth['figures'] {
    return {
      etcd_watchers: [this.#gateway?.hub.size ?? 0, 'Watches on this node'],
      etcd_streams: [
        this.#services.streams.size,
        'Streams on this node, and calls that wait for a lock or an election',
      ],
      etcd_connections: [this.#sockets.size, 'Open connections to the etcd port'],
    };
  }

  #tick({ replica }: Gateway): void {
    replica.tick();
    replica.checkLeader();
    this.#compaction?.tick(performance.now());
    // Clients take a progress notification as a sign that their watch is healthy.
    if (!replica.hasLeader) this.#endLeaderStreams();
    else if (++this.#ticks % ticksPerNotification === 0)
      for (const { watches } of this.#services.streams.keys()) watches?.notify();
    if (!this.#mustAnnounce) return;
    this.#mustAnnounce = false;
    const { me: address, handshake, advertisedHost, advertisedUrls } = this.#options;
    const url = advertisedUrls ?? `${handshake ? 'https' : 'http'}://${advertisedHost}:${this.port}`;
    replica.command('announce', announcement.encode({ address, url }), (result) => {
      this.#mustAnnounce = result instanceof EtcdError;
    });
  }

  readonly #route = (socket: Socket): void => {
    const deadline = setTimeout(() => socket.destroy(), firstRequestMsMax);
    socket.on('close', () => clearTimeout(deadline));
    socket.on('error', () => socket.destroy());
    const peek = (): void => {
      const first: Buffer | null = socket.read(preface.length);
      if (first === null) return;
      socket.off('readable', peek);
      socket.unshift(first);
      clearTimeout(deadline);
      if (first.toString('latin1') === preface) this.#acceptHttp2(socket);
      else this.#http1.accept(socket);
    };
    socket.on('readable', peek);
  };

  /** A gRPC client sends calls to every endpoint whose handshake has completed, so the handshake has to wait. */
  #acceptHttp2(socket: Socket): void {
    const resume = (isServing: boolean): void => void (isServing ? this.#http2.accept(socket) : socket.destroy());
    socket.on('close', this.#hold.wait(heldConnectionMsMax, resume));
  }
}
