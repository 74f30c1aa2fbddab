/** One connection of the HTTP port: the order of its requests, its deadlines, and the memory that it holds. */
import type { Socket } from 'node:net';
import { eventLoop } from '../network/event-loop.js';
import type { ClientMemory, Holder } from '../network/ports/memory/client-memory.js';

/** A client must send a request's headers within this time, and each `paceBytes` of its body within it too. */
export const sendingMsMax = 10_000;
export const paceBytes = 64 * 1024;

/** A client must take a response, or a message of a stream, within this time. */
export const readingMsMax = 30_000;

/** Longer than the usual pools keep an idle connection, so that a request rarely meets a closing one. */
export const idleMsMax = 120_000;

/** A client that pipelines more requests loses its connection. */
export const pipelinedMax = 128;

/** The objects and headers of a request that waits for the earlier ones. */
const pipelinedBytes = 16 * 1024;

/** A request, as its connection sees it. */
export interface Turn {
  /** Called once the earlier responses are sent. */
  start(): void;
  /** The deadline has passed. */
  expire(): void;
  /** The connection has closed. */
  abandon(): void;
}

/** Serves requests one at a time. It has no timers: the port calls `sweep` on all connections. */
export class Connection<T extends Turn = Turn> implements Holder {
  readonly socket: Socket;
  readonly memory: ClientMemory;
  stalledSinceMs: number | undefined;
  /** The first one is being served. */
  readonly #turns: T[] = [];
  readonly #onSlowHeaders: () => void;
  #deadlineMs: number;
  #heldBytes = 0;
  /** What the socket had read when it became idle; `undefined` once further bytes have arrived. */
  #readWhenIdle: number | undefined = 0;

  constructor(socket: Socket, memory: ClientMemory, onSlowHeaders: () => void) {
    this.socket = socket;
    this.memory = memory;
    this.#onSlowHeaders = onSlowHeaders;
    this.#deadlineMs = eventLoop.nowMs() + sendingMsMax;
    socket.once('close', () => {
      memory.tell(this, 0);
      this.#turns.splice(0)[0]?.abandon();
    });
  }

  get current(): T | undefined {
    return this.#turns[0];
  }

  get hasBacklog(): boolean {
    return this.#turns.length > 1;
  }

  add(turn: T): void {
    if (this.socket.destroyed) return;
    if (this.#turns.push(turn) === 1) this.#start(turn);
    else if (this.#turns.length > pipelinedMax) this.evict();
    else this.hold(pipelinedBytes);
  }

  /** The current request has arrived in full, and its response is sent. */
  finish(): void {
    this.#turns.shift();
    const next = this.current;
    if (next === undefined) {
      this.allow(idleMsMax);
      this.#readWhenIdle = this.socket.bytesRead;
    } else {
      this.hold(-pipelinedBytes);
      this.#start(next);
    }
  }

  /** Sets the deadline of whatever the client has to do next. */
  allow(ms: number): void {
    this.#deadlineMs = ms === Infinity ? ms : eventLoop.nowMs() + ms;
  }

  /** Charges memory that only the client can free, or refunds it if `bytes` is negative. */
  hold(bytes: number): void {
    if (this.socket.destroyed) return;
    this.#heldBytes += bytes;
    if (bytes <= 0) this.stalledSinceMs = undefined;
    else this.stalledSinceMs ??= eventLoop.nowMs();
    this.memory.tell(this, this.#heldBytes);
  }

  evict(): void {
    this.socket.destroy();
  }

  /** Enforces the deadline. */
  sweep(nowMs: number): void {
    const { current } = this;
    if (current === undefined && this.socket.bytesRead > (this.#readWhenIdle ?? Infinity)) {
      this.#readWhenIdle = undefined;
      this.#deadlineMs = Math.min(this.#deadlineMs, nowMs + sendingMsMax);
    }
    if (nowMs < this.#deadlineMs) return;
    if (current !== undefined) current.expire();
    else if (this.#readWhenIdle === undefined) this.#onSlowHeaders();
    else this.evict();
  }

  #start(turn: T): void {
    this.#deadlineMs = Infinity;
    // After a response that closes the connection, a request would execute without an answer.
    if (this.socket.writable) turn.start();
  }
}
