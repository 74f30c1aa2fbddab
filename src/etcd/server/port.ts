/** The port of `serve --etcd`, which carries gRPC, the JSON gateway and probes. */

import { once } from 'node:events';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import type { LocalService } from '../../client/local-service.js';
import type { JudgedSteps } from '../../node/judged-steps.js';
import type { GatewayAddress } from '../../ports/address.js';
import type { ClientMemory } from '../../ports/memory/client-memory.js';
import type { Handshake } from '../../ports/tls.js';
import type { NodeHealth } from '../../refinement/health.js';
import { E } from '../../spec/prelude.js';
import type { ServedNode } from '../../system/real-node/serve.js';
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

/** It listens from the start of the node, and answers UNAVAILABLE until `serve`. */
export class EtcdPort {
  readonly #options: PortOptions;
  readonly #info: ClusterInfo;
  readonly #services: Services;
  readonly #http1: Http1Connections;
  readonly #http2: Http2Connections;
  readonly #listener = createServer({ noDelay: true, keepAlive: true, keepAliveInitialDelay: 120_000 });
  readonly #sockets = new Set<Socket>();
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
    this.#services = new Services(this.#info, options.onAnswered);
    const serve = (exchange: Exchange): void => dispatch(this.#services, exchange);
    this.#http1 = new Http1Connections(options.memory, serve);
    // Above the node's limit, so that a client gets that error instead of waiting for a free stream.
    this.#http2 = new Http2Connections(options.memory, 2 * streamsMax, serve);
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

  /** Starts to execute calls, once the node has joined its cluster. `Left`: one sentence. */
  async serve(node: ServedNode): Promise<E.Either<string, void>> {
    const opened =
      (await node.openService?.(timeoutMs, () => this.#figures())) ?? E.left('this system has no etcd gateway');
    if (E.isLeft(opened)) return opened;
    if (!this.#listener.listening) return E.right(await opened.right.service.close());
    this.#node = node;
    this.#start(opened.right.service, opened.right.steps);
    return E.right(undefined);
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

  /** Sends clients to other nodes, and resolves once the calls in flight are answered. */
  async drain(): Promise<void> {
    this.#listener.close();
    this.#http1.drain();
    this.#http2.drain();
    this.#services.endStreams();
    const untilMs = performance.now() + timeoutMs;
    // Clients do not retry a write, so calls that were sent before the GOAWAY arrived are still served.
    do await sleep(10);
    while (this.#isBusy && performance.now() < untilMs);
  }

  /** Closes all connections. May be called again. */
  async close(): Promise<void> {
    clearInterval(this.#timer);
    this.#services.gateway = errors.stopped;
    this.#listener.close();
    this.#services.endStreams();
    this.#http2.close();
    for (const socket of this.#sockets) socket.destroy();
    await this.#service?.close();
  }

  #start(service: LocalService, steps: JudgedSteps): void {
    const gateway = new Gateway(service, steps, { soon: setImmediate, nowMs: () => performance.now() });
    steps.onStep(() => this.#info.stepped());
    this.#info.stepped();
    this.#service = service;
    this.#gateway = gateway;
    this.#services.gateway = gateway;
    this.#compaction = this.#options.retention && new AutoCompaction(gateway.replica, this.#options.retention);
    this.#timer = setInterval(() => this.#tick(gateway), tickMs);
    this.#tick(gateway);
  }

  get #isBusy(): boolean {
    return this.#services.streams.size > 0 || (this.#services.calls > 0 && this.#sockets.size > 0);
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
      (first.toString('latin1') === preface ? this.#http2 : this.#http1).accept(socket);
    };
    socket.on('readable', peek);
  };
}
