/** The HTTP/2 connections of the etcd port. */
import { createServer, type Http2Server, type ServerHttp2Session } from 'node:http2';
import type { Socket } from 'node:net';
import type { ClientMemory } from '../../gateway/memory/client-memory.js';
import { Account } from './accounts.js';
import { Http2Exchange } from './http2-exchange.js';

const pingPeriodMs = 120_000;
const pingMsMax = 20_000;

const unlimited = 2 ** 31 - 1;

/** The accounts limit a connection's memory instead. Node's own limits would fail all of its calls. */
const limits = {
  maxSessionMemory: unlimited,
  maxSessionRejectedStreams: unlimited,
  maxSessionInvalidFrames: unlimited,
  streamResetBurst: unlimited,
  streamResetRate: unlimited,
};

const [major = 0, minor = 0] = process.versions.node.split('.').map(Number);

/** Before 22.10, Node ignores the last two options, and fails a connection after 1,000 resets plus 33 per second. */
const limitsResets = major < 22 || (major === 22 && minor < 10);

/** Far below Node's limit, which also counts the resets of closed streams without reporting them. */
const [resetsMax, resetsPerMs] = [400, 0.012];

/**
 * Returns a function that counts a reset. Near Node's limit it sends a graceful GOAWAY, after which that limit no
 * longer applies. The connection's calls continue, and the client opens another connection for new ones.
 */
const resetCounter = (session: ServerHttp2Session): (() => void) => {
  let [resets, lastMs] = [0, 0];
  return () => {
    const nowMs = performance.now();
    resets = Math.max(0, resets - (nowMs - lastMs) * resetsPerMs) + 1;
    lastMs = nowMs;
    if (limitsResets && resets > resetsMax) session.close();
  };
};

/** Closes the connection of a client that has vanished. Node cannot ping after a GOAWAY, which leaves TCP's probes. */
const keepAlive = (session: ServerHttp2Session): void => {
  const timer = setInterval(() => {
    if (session.closed || session.destroyed) return;
    const deadline = setTimeout(() => session.destroy(), pingMsMax).unref();
    session.ping(() => clearTimeout(deadline));
  }, pingPeriodMs).unref();
  session.on('close', () => clearInterval(timer));
};

/** Serves sockets that the port has accepted. */
export class Http2Connections {
  readonly #server: Http2Server;
  readonly #sessions = new Set<ServerHttp2Session>();

  constructor(memory: ClientMemory, maxConcurrentStreams: number, serve: (exchange: Http2Exchange) => void) {
    this.#server = createServer({ ...limits, settings: { maxConcurrentStreams } });
    this.#server.on('session', (session) => {
      const account = new Account(memory, () => session.destroy());
      const onReset = resetCounter(session);
      this.#sessions.add(session);
      keepAlive(session);
      session.on('close', () => this.#sessions.delete(session));
      session.on('stream', (stream, headers) => {
        const exchange = new Http2Exchange(stream, headers, account, onReset);
        if (exchange.isOpen) serve(exchange);
      });
    });
  }

  accept(socket: Socket): void {
    this.#server.emit('connection', socket);
  }

  /** Asks all clients to start no further calls. */
  drain(): void {
    for (const session of this.#sessions) session.close();
  }

  close(): void {
    for (const session of this.#sessions) session.destroy();
  }
}
