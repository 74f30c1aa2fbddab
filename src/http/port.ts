/** The port of `serve --http`: its connections, and its life from the node's start to its end. */
import { once } from 'node:events';
import { createServer as createHttpServer, type IncomingMessage, type ServerResponse, STATUS_CODES } from 'node:http';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { eventLoop } from '../network/event-loop.js';
import type { GatewayAddress } from '../network/ports/address.js';
import type { ClientMemory } from '../network/ports/memory/client-memory.js';
import { StartupHold } from '../network/ports/startup-hold.js';
import type { Handshake } from '../network/ports/tls.js';
import type { NodeHealth } from '../refinement/health.js';
import type { ServiceLink } from '../services/link.js';
import { Access, type AccessRules, type Login } from './access.js';
import { Calls, callMsMax } from './calls.js';
import { Connection } from './connection.js';
import { Exchange, type Host } from './exchange.js';
import { badCall, Problem, stopping, tooSlow, unavailable } from './problems.js';
import { Router } from './router.js';
import { Streams } from './streams.js';

/** What a port needs. */
export interface HttpPortOptions {
  readonly rules: AccessRules;
  readonly handshake: Handshake | undefined;
  readonly connectionsMax: number;
  readonly memory: ClientMemory;
  readonly onAnswered: (ms: number) => void;
}

const tickMs = 1000;
const headerBytesMax = 16 * 1024;

/** Streams leave the other connections to calls. */
const streamsShare = 0.8;

/** How long a stopping node keeps idle connections, on which a request may be arriving. */
const idleGraceMs = 250;

const preflightHeaders = [
  ...['access-control-allow-methods', 'GET, POST'],
  ...['access-control-allow-headers', 'authorization, content-type, idempotency-key, last-event-id'],
  ...['access-control-max-age', '600'],
];

const starting = unavailable('this node is starting');
const cutOff = unavailable('this node cannot reach a leader');
const changedRights = new Problem(401, 'UNAUTHORIZED', 'the rights of this token have changed: send the request again');
const headersTooLarge = new Problem(431, 'TOO_LARGE', `the URL and the headers exceed ${headerBytesMax} bytes`);

/** Answers what Node has not made a request of, and closes the connection. */
const refuse = (socket: Socket, { status, body }: Problem): void => {
  const head = `HTTP/1.1 ${status} ${STATUS_CODES[status]}\r\ncontent-type: application/problem+json\r\nconnection: close`;
  if (socket.writable) socket.write(`${head}\r\ncontent-length: ${Buffer.byteLength(body)}\r\n\r\n${body}`);
  socket.destroy();
};

/** It listens from the start of the node, and holds requests back until `release`. */
export class HttpPort implements Host {
  isDraining = false;
  readonly #options: HttpPortOptions;
  readonly #listener = createServer({ noDelay: true, keepAlive: true, keepAliveInitialDelay: 120_000 });
  /** It never listens, so Node's own timeouts do not apply. */
  readonly #server = createHttpServer({ keepAliveTimeout: 0, maxHeaderSize: headerBytesMax });
  /** Including those in their TLS handshake. */
  readonly #sockets = new Set<Socket>();
  readonly #connections = new Map<Socket, Connection<Exchange>>();
  readonly #hold = new StartupHold();
  readonly #streams: Streams;
  #access: Access;
  #serving: { readonly link: ServiceLink; readonly calls: Calls; readonly router: Router } | undefined;
  #stopTicks: (() => void) | undefined;
  #isClosed = false;
  #port = 0;

  constructor(options: HttpPortOptions) {
    this.#options = options;
    this.#access = new Access(options.rules);
    this.#streams = new Streams(Math.ceil(streamsShare * options.connectionsMax));
    this.#server.on('request', (request, response) => this.#add(request, response, false));
    this.#server.on('checkContinue', (request, response) => this.#add(request, response, true));
    this.#server.on('clientError', (error, socket) => this.#onMalformed(error, socket as Socket));
    const accept = options.handshake?.(this.#accept) ?? this.#accept;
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
  async listen(address: GatewayAddress, onError: (reason: string) => void): Promise<void> {
    await once(this.#listener.listen({ ...address, backlog: 4096 }), 'listening');
    this.#listener.on('error', ({ message }) => onError(message));
    this.#listener.on('drop', () => onError(`it has ${this.#options.connectionsMax} connections`));
    this.#port = (this.#listener.address() as AddressInfo).port;
    this.#tick();
  }

  /** Takes over `link`, once the node has joined its cluster. */
  async attach(link: ServiceLink): Promise<void> {
    if (this.#isClosed) return link.close();
    const calls = new Calls(link, this.#options.memory.requests, this.#options.onAnswered);
    this.#serving = { link, calls, router: new Router(link, calls, this.#streams) };
  }

  /** Serves requests from now on, beginning with those that were held back. */
  release(): void {
    this.#hold.end('serving');
  }

  /** Applies a reloaded configuration, also to the open streams and to the requests that are still arriving. */
  setRules(rules: AccessRules): void {
    this.#access = new Access(rules);
    for (const { current } of this.#connections.values()) {
      if (current?.login === undefined || current.isSubmitted) continue;
      const { headers } = current.request;
      const login = this.#access.pageProblem(headers) ?? this.#access.loginOf(headers);
      if (login instanceof Problem) current.fail(login);
      else if (JSON.stringify(login) !== JSON.stringify(current.login)) current.fail(changedRights);
    }
  }

  /** A stream on a node without a quorum or a leader would look healthy, and be stale. */
  setCutOff(isCutOff: boolean): void {
    if (isCutOff) this.#streams.endAll(cutOff);
  }

  figures(): NodeHealth['figures'] {
    const calls = this.#serving?.calls;
    return {
      http_connections: [this.#sockets.size, 'Open connections to the HTTP port'],
      http_streams: [this.#streams.size, 'Open streams of server-sent events'],
      http_calls: [calls?.size ?? 0, 'HTTP calls that wait for the cluster'],
      http_overloads_total: [calls?.refused ?? 0, 'HTTP calls that were refused because too many were in flight'],
    };
  }

  /** Sends clients to other nodes, and resolves once the calls in flight are answered. */
  async drain(): Promise<void> {
    this.isDraining = true;
    this.#listener.close();
    this.#hold.end('refusing');
    this.#streams.endAll(stopping);
    const graceEndMs = performance.now() + idleGraceMs;
    const isBusy = ({ current }: Connection): boolean => current !== undefined || performance.now() < graceEndMs;
    while (!this.#isClosed && this.#connections.values().some(isBusy)) await sleep(10);
  }

  /** Closes all connections. May be called again. */
  async close(): Promise<void> {
    this.#isClosed = true;
    this.#stopTicks?.();
    this.#listener.close();
    this.#hold.end('refusing');
    this.#streams.endAll(stopping);
    for (const socket of this.#sockets) socket.destroy();
    await this.#serving?.link.close();
  }

  serve(exchange: Exchange): void {
    const { headers, method } = exchange.request;
    const access = this.#access;
    const foreign = access.pageProblem(headers);
    if (foreign === undefined) exchange.allowedOrigin = headers.origin;
    // A browser sends its preflight without the token.
    const isPreflight = foreign === undefined && method === 'OPTIONS' && headers.origin !== undefined;
    if (isPreflight) exchange.respond(204, '', '', preflightHeaders);
    else this.#admit(exchange, foreign ?? access.loginOf(headers));
  }

  #admit(exchange: Exchange, login: Login | Problem): void {
    if (login instanceof Problem) {
      exchange.fail(login);
      return;
    }
    exchange.login = login;
    if (this.#hold.isHolding)
      exchange.onAbandoned = this.#hold.wait(callMsMax, (isServing) => this.#route(exchange, login, isServing));
    else this.#route(exchange, login, true);
  }

  #route(exchange: Exchange, login: Login, isServing: boolean): void {
    if (exchange.isAnswered) return;
    if (this.isDraining) this.#streams.refuse(exchange, stopping);
    else if (this.#serving === undefined || !isServing) this.#streams.refuse(exchange, starting);
    else this.#serving.router.route(exchange, login);
  }

  readonly #accept = (socket: Socket): void => {
    this.#connections.set(socket, new Connection(socket, this.#options.memory, () => refuse(socket, tooSlow)));
    socket.once('close', () => this.#connections.delete(socket));
    this.#server.emit('connection', socket);
  };

  #add(request: IncomingMessage, response: ServerResponse, expectsContinue: boolean): void {
    const connection = this.#connections.get(request.socket);
    connection?.add(new Exchange(request, response, connection, this, expectsContinue));
  }

  #onMalformed({ code = '' }: NodeJS.ErrnoException, socket: Socket): void {
    const current = this.#connections.get(socket)?.current;
    // A client would take the error for the response to its earlier request, which may be executing.
    if (!code.startsWith('HPE_') || current?.request.complete === true || current?.isAnswered === true)
      socket.destroy();
    else if (code === 'HPE_HEADER_OVERFLOW') refuse(socket, headersTooLarge);
    else refuse(socket, badCall(`the request is not valid HTTP/1.1 (${code})`));
  }

  /** The sweep waits for a turn, because after a long step the timer fires before the clients' progress is read. */
  readonly #tick = (): void => {
    const nowMs = eventLoop.nowMs();
    this.#stopTicks = eventLoop.setTimeout(this.#tick, tickMs);
    eventLoop.setImmediate(() => {
      for (const connection of this.#connections.values()) connection.sweep(nowMs);
      if (this.#isClosed || this.#streams.size === 0) return;
      this.#serving?.router.refresh();
      this.#streams.tick();
    });
  };
}
