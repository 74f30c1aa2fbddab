/** Server-sent events. A stream asks its source for the next message only when its client has taken the last one. */
import { eventLoop } from '../network/event-loop.js';
import { callMsMax } from './calls.js';
import { readingMsMax } from './connection.js';
import type { Exchange } from './exchange.js';
import { overloaded, type Problem } from './problems.js';

/** The work of one turn of the event loop. A message to thousands of streams must not hold up the node's steps. */
const turnWritesMax = 128;
const turnBytesMax = 2 ** 20;

/** How soon `EventSource` reconnects. */
const preamble = Buffer.from('retry: 1000\n\n');

/** Thousands of refused pages must not return every second, or all together. The next stream resets the delay. */
const backOff = (): string => `retry: ${5000 + Math.floor(10_000 * Math.random())}\n`;

/** Keeps proxies from closing an idle stream, and finds clients that have vanished. */
const heartbeat = Buffer.from(':\n\n');
const heartbeatTicks = 15;

/** One message. `json` comes from `JSON.stringify`, which escapes line breaks, so users' text cannot end the frame. */
export const messageOf = (json: string, id?: number): string =>
  `${id === undefined ? '' : `id: ${id}\n`}data: ${json}\n\n`;

/** `EventSource` reconnects after the end of a stream, but gives up for good after any status other than 200. */
const isRetried = ({ request }: Exchange, { status }: Problem): boolean =>
  status === 503 && request.method === 'GET' && request.headers.accept === 'text/event-stream';

/** What a stream sends. */
export interface Source {
  /** The next messages, or `undefined` if there are none. In that case the source calls `wake` once it has some. */
  next(): Uint8Array | undefined;
  /** The stream has ended. */
  close(): void;
}

/** The response begins with the first `wake`. Until then, a problem gets its own status. */
export class EventStream {
  readonly #exchange: Exchange;
  readonly #streams: Streams;
  #source: Source | undefined;
  #state: 'new' | 'idle' | 'writing' | 'ended' = 'new';
  #waitingBytes = 0;

  constructor(exchange: Exchange, streams: Streams) {
    this.#exchange = exchange;
    this.#streams = streams;
    exchange.connection.allow(callMsMax);
    exchange.onAbandoned = () => {
      if (this.#state === 'new') streams.linger();
      this.#release();
    };
    exchange.endStream = (problem) => this.end(problem);
  }

  /** Call it once, before `wake`. */
  follow(source: Source): void {
    this.#source = source;
  }

  /** Makes the stream ask its source soon. `waitingBytes` is what the source holds for it meanwhile. */
  wake(waitingBytes = 0): void {
    if (this.#state === 'new' || this.#state === 'idle') this.#streams.schedule(this);
    if (this.#state !== 'writing' || waitingBytes <= this.#waitingBytes) return;
    this.#exchange.connection.hold(waitingBytes - this.#waitingBytes);
    this.#waitingBytes = waitingBytes;
  }

  /** Writes what the source has, and returns its size. */
  pump(): number {
    if (this.#state === 'new') this.#begin();
    if (this.#state !== 'idle') return 0;
    const bytes = this.#source?.next();
    if (bytes !== undefined) this.#write(bytes);
    return bytes?.length ?? 0;
  }

  beat(): void {
    if (this.#state === 'idle') this.#write(heartbeat);
  }

  /** Ends the response. A client then reconnects. */
  end(problem?: Problem): void {
    const exchange = this.#exchange;
    if (this.#state === 'ended') return;
    if (this.#state === 'new' && (problem === undefined || isRetried(exchange, problem))) this.#begin();
    const hasBegun = this.#state !== 'new';
    this.#release();
    exchange.endStream = undefined;
    if (!hasBegun) exchange.fail(problem as Problem);
    else {
      exchange.connection.allow(readingMsMax);
      const retry = problem?.code === 'OVERLOADED' ? backOff() : '';
      exchange.response.end(problem && `${retry}event: problem\n${messageOf(problem.body)}`);
    }
  }

  #begin(): void {
    const { response } = this.#exchange;
    this.#state = 'idle';
    // The stream ends with its connection. Without chunks, the same buffer can go to the socket of every stream.
    response.shouldKeepAlive = false;
    response.useChunkedEncodingByDefault = false;
    this.#exchange.begin(200, ['content-type', 'text/event-stream', 'x-accel-buffering', 'no']);
    this.#exchange.connection.allow(Infinity);
    response.flushHeaders();
    this.#exchange.connection.socket.write(preamble);
  }

  /** Only what the kernel has not taken at once is charged, so that a large message to all streams evicts none. */
  #write(bytes: Uint8Array): void {
    const { connection } = this.#exchange;
    let heldBytes = 0;
    this.#state = 'writing';
    connection.socket.write(bytes, () => {
      if (this.#state !== 'writing') return;
      this.#state = 'idle';
      connection.hold(-heldBytes - this.#waitingBytes);
      this.#waitingBytes = 0;
      connection.allow(Infinity);
      this.wake();
    });
    if (connection.socket.writableLength === 0) return;
    heldBytes = bytes.length;
    connection.hold(heldBytes);
    connection.allow(readingMsMax);
  }

  #release(): void {
    if (this.#state === 'ended') return;
    this.#state = 'ended';
    this.#streams.remove(this);
    this.#source?.close();
  }
}

/** All streams of a port. */
export class Streams {
  readonly #countMax: number;
  readonly #open = new Set<EventStream>();
  readonly #due = new Set<EventStream>();
  #lingering = 0;
  #ticks = 0;
  #isScheduled = false;

  constructor(countMax: number) {
    this.#countMax = countMax;
  }

  get size(): number {
    return this.#open.size;
  }

  /** `undefined` if the port has no room, which the client has then been told. */
  open(exchange: Exchange): EventStream | undefined {
    if (this.#open.size + this.#lingering >= this.#countMax) {
      this.refuse(exchange, overloaded(`this node has ${this.#countMax} open streams`));
      return undefined;
    }
    const stream = new EventStream(exchange, this);
    this.#open.add(stream);
    return stream;
  }

  /** Answers a request that may be for a stream, but has not reached `open`. */
  refuse(exchange: Exchange, problem: Problem): void {
    if (isRetried(exchange, problem)) new EventStream(exchange, this).end(problem);
    else exchange.fail(problem);
  }

  /** Counts an abandoned stream while its first read may be in flight, so that such reads cannot pile up. */
  linger(): void {
    this.#lingering++;
    eventLoop.setTimeout(() => this.#lingering--, callMsMax);
  }

  remove(stream: EventStream): void {
    this.#open.delete(stream);
    this.#due.delete(stream);
  }

  schedule(stream: EventStream): void {
    this.#due.add(stream);
    this.#pumpSoon();
  }

  /** Call it every second. Each stream gets a heartbeat every `heartbeatTicks`, and not all in the same turn. */
  tick(): void {
    const turn = this.#ticks++ % heartbeatTicks;
    let i = 0;
    for (const stream of this.#open) if (i++ % heartbeatTicks === turn) stream.beat();
  }

  endAll(problem?: Problem): void {
    for (const stream of this.#open) stream.end(problem);
  }

  #pumpSoon(): void {
    if (this.#isScheduled || this.#due.size === 0) return;
    this.#isScheduled = true;
    eventLoop.setImmediate(this.#pump);
  }

  readonly #pump = (): void => {
    let writes = 0;
    let bytes = 0;
    for (const stream of this.#due) {
      this.#due.delete(stream);
      const written = stream.pump();
      bytes += written;
      if (written > 0 && (++writes === turnWritesMax || bytes >= turnBytesMax)) break;
    }
    this.#isScheduled = false;
    this.#pumpSoon();
  };
}
