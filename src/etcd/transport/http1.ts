/** The HTTP/1 connections of the etcd port. */

import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import { isReadOnlyClient } from '../../network/ports/client-certificates.js';
import type { ClientMemory } from '../../network/ports/memory/client-memory.js';
import { Account } from './accounts.js';
import { type Exchange, lingerMs } from './wire.js';

/** A new connection must send the headers of a request within this time. */
export const firstRequestMsMax = 10_000;

/** Longer than the usual pools keep an idle connection, so that a request rarely meets a closing one. */
const idleMsMax = 120_000;

/** The headers of a pipelined request, and as much of its body as Node reads ahead. */
const pipelinedBytes = 128 * 1024;

/** Serves one connection's requests, one at a time. */
class Connection {
  readonly account: Account;
  readonly #socket: Socket;
  readonly #serve: (exchange: Exchange) => void;
  /** The first one is being served. */
  readonly #exchanges: Exchange[] = [];
  #timer: NodeJS.Timeout | undefined;

  constructor(socket: Socket, memory: ClientMemory, serve: (exchange: Exchange) => void) {
    this.account = new Account(memory, () => socket.destroy());
    this.account.isReadOnly = isReadOnlyClient(socket);
    this.#socket = socket;
    this.#serve = serve;
    this.#closeAfter(firstRequestMsMax);
    socket.on('close', () => {
      clearTimeout(this.#timer);
      this.#exchanges.shift()?.onClose?.();
      this.account.add(-pipelinedBytes * this.#exchanges.splice(0).length);
    });
  }

  add(exchange: Exchange): void {
    clearTimeout(this.#timer);
    exchange.output.on('finish', () => this.#finished(exchange));
    if (this.#exchanges.push(exchange) === 1) this.#serve(exchange);
    else this.account.add(pipelinedBytes);
  }

  #finished({ input }: Exchange): void {
    if (this.#socket.destroyed) return;
    this.#exchanges.shift()?.onClose?.();
    const [next] = this.#exchanges;
    if (next !== undefined) {
      this.account.add(-pipelinedBytes);
      this.#serve(next);
      return;
    }
    this.#closeAfter(input.readableEnded ? idleMsMax : lingerMs);
    input.on('end', () => this.#exchanges.length === 0 && this.#closeAfter(idleMsMax));
  }

  #closeAfter(ms: number): void {
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => this.#socket.destroy(), ms).unref();
  }
}

/** Serves sockets that the port has accepted. Node's own timeouts apply only to a server that listens. */
export class Http1Connections {
  readonly #server = createServer({ keepAliveTimeout: 0 }, (request, response) => this.#add(request, response));
  readonly #connections = new WeakMap<Socket, Connection>();
  readonly #memory: ClientMemory;
  readonly #serve: (exchange: Exchange) => void;
  #isDraining = false;
  #requests = 0;
  readonly #onResponseClose = (): void => void this.#requests--;

  constructor(memory: ClientMemory, serve: (exchange: Exchange) => void) {
    this.#memory = memory;
    this.#serve = (exchange) => {
      this.#requests++;
      exchange.output.once('close', this.#onResponseClose);
      serve(exchange);
    };
  }

  /** Whether a request is still arriving, or a response is unsent. */
  get isBusy(): boolean {
    return this.#requests > 0;
  }

  accept(socket: Socket): void {
    this.#connections.set(socket, new Connection(socket, this.#memory, this.#serve));
    this.#server.emit('connection', socket);
  }

  /** From now on, each response ends its connection. */
  drain(): void {
    this.#isDraining = true;
  }

  #add(input: IncomingMessage, output: ServerResponse): void {
    const connection = this.#connections.get(input.socket);
    connection?.add({
      method: input.method ?? '',
      url: input.url ?? '',
      headers: input.headers,
      connection: connection.account,
      input,
      output,
      onClose: undefined,
      respond: (status, headers) =>
        output.writeHead(status, this.#isDraining ? { ...headers, connection: 'close' } : headers),
      finish: (body) => {
        output.end(body);
        input.resume();
      },
    });
  }
}
