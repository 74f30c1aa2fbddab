/** The HTTP/2 connections of the etcd port. */

import { createServer, type Http2Server, type ServerHttp2Session } from 'node:http2';
import type { Socket } from 'node:net';
import { isReadOnlyClient } from '../../network/ports/client-certificates.js';
import type { ClientMemory } from '../../network/ports/memory/client-memory.js';
import { Gate } from '../../network/ports/memory/gate.js';
import { Account } from './accounts.js';
import { Http2Exchange } from './http2-exchange.js';
import { UploadWindow } from './upload-window.js';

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

/** Closes the connection of a client that has vanished. Node cannot ping after a GOAWAY, which leaves TCP's probes. */
const keepAlive = (session: ServerHttp2Session): void => {
  const timer = setInterval(() => {
    if (session.closed || session.destroyed) return;
    const deadline = setTimeout(() => session.destroy(), pingMsMax).unref();
    session.ping(() => clearTimeout(deadline));
  }, pingPeriodMs).unref();
  session.on('close', () => clearInterval(timer));
};

const refusalCheckMs = 1000;

/** Node.js resets a request with invalid headers and emits no event. Only the session's last stream ID shows it. */
const watchRefusals = (session: ServerHttp2Session, onRefused: () => void): void => {
  const stop = (): void => clearInterval(timer);
  const timer = setInterval(() => {
    if (!session.state.lastProcStreamID) return;
    stop();
    onRefused();
  }, refusalCheckMs).unref();
  session.once('stream', stop).once('close', stop);
};

/** Serves sockets that the port has accepted. */
export class Http2Connections {
  readonly #server: Http2Server;
  readonly #sessions = new Set<ServerHttp2Session>();
  #streams = 0;
  readonly #onStreamClose = (): void => void this.#streams--;

  constructor(
    memory: ClientMemory,
    maxConcurrentStreams: number,
    serve: (exchange: Http2Exchange) => void,
    onRefused?: () => void,
  ) {
    this.#server = createServer({ ...limits, settings: { maxConcurrentStreams } });
    const wideWindows = new Gate(memory.bytesMax / 8);
    this.#server.on('session', (session) => {
      const account = new Account(memory, () => session.destroy());
      account.isReadOnly = isReadOnlyClient(session.socket);
      account.window = new UploadWindow(session, wideWindows, (bytes) => account.add(bytes));
      this.#sessions.add(session);
      keepAlive(session);
      if (onRefused !== undefined) watchRefusals(session, onRefused);
      session.on('close', () => this.#sessions.delete(session));
      session.on('stream', (stream, headers) => {
        this.#streams++;
        stream.on('close', this.#onStreamClose);
        const exchange = new Http2Exchange(stream, headers, account);
        if (exchange.isOpen) serve(exchange);
      });
    });
  }

  /** The connections that their clients have not closed yet. */
  get size(): number {
    return this.#sessions.size;
  }

  /** Whether a request is still arriving, or a response is unsent. */
  get isBusy(): boolean {
    return this.#streams > 0;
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
