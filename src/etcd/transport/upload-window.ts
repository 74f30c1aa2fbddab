/**
 * The flow-control window of an HTTP/2 connection's streams. With the default, a client uploads 64 KiB per round trip.
 * But a paused stream still receives a whole window, so many waiting uploads with wide ones would exhaust the clients'
 * memory. A connection therefore has a wide window only while it sends large requests and none of them has to wait.
 */
import type { ServerHttp2Session } from 'node:http2';
import type { Readable } from 'node:stream';
import type { Gate } from '../../network/ports/memory/gate.js';

/** HTTP/2's default. */
export const narrowBytes = 65_535;

/** The largest request fits. */
const wideBytes = 2 * 2 ** 20;

/** The window of the whole connection. It bounds what a client sends before it learns of a narrower stream window. */
const connectionWindowBytes = 2 * wideBytes;

const idleMsMax = 10_000;

/** Node does not report what a paused stream receives. */
const pollMs = 20;

/** The window of one connection. */
export class UploadWindow {
  readonly #session: ServerHttp2Session;
  readonly #gate: Gate;
  readonly #charge: (bytes: number) => void;
  readonly #paused = new Set<Readable>();
  /** It is `narrowing` until the client confirms, and then `draining` until the excess has been read. */
  #state: 'narrow' | 'wide' | 'narrowing' | 'draining' = 'narrow';
  /** What the paused streams hold beyond a narrow window each. */
  #excessBytes = 0;
  #usedAtMs = 0;
  #timer: NodeJS.Timeout | undefined;

  /** `gate` limits the connections that are not narrow. `charge` adds to this connection's account. */
  constructor(session: ServerHttp2Session, gate: Gate, charge: (bytes: number) => void) {
    this.#session = session;
    this.#gate = gate;
    this.#charge = charge;
    session.setLocalWindowSize(connectionWindowBytes);
    session.on('close', () => this.#release());
  }

  /** Call it while a large request arrives. */
  widen(): void {
    this.#usedAtMs = performance.now();
    if (this.#state !== 'narrow' || !this.#gate.isOpen || this.#session.destroyed) return;
    this.#state = 'wide';
    this.#gate.add(connectionWindowBytes);
    this.#timer = setInterval(() => this.#poll(), pollMs).unref();
    this.#session.settings({ initialWindowSize: wideBytes });
  }

  narrow(): void {
    if (this.#state !== 'wide' || this.#session.destroyed) return;
    this.#state = 'narrowing';
    this.#session.settings({ initialWindowSize: narrowBytes }, () => {
      if (this.#state === 'narrowing') this.#state = 'draining';
    });
  }

  /** Notes that a stream is no longer read, or is read again. */
  setPaused(stream: Readable, isPaused: boolean): void {
    if (isPaused) this.#paused.add(stream);
    else this.#paused.delete(stream);
  }

  #poll(): void {
    let bytes = 0;
    for (const stream of this.#paused)
      bytes += Math.max(0, stream.readableLength - stream.readableHighWaterMark - narrowBytes);
    this.#setExcess(bytes);
    if (bytes > 0 || performance.now() - this.#usedAtMs > idleMsMax) this.narrow();
    if (bytes === 0 && this.#state === 'draining') this.#release();
  }

  #setExcess(bytes: number): void {
    this.#charge(bytes - this.#excessBytes);
    this.#excessBytes = bytes;
  }

  #release(): void {
    if (this.#state === 'narrow') return;
    this.#state = 'narrow';
    clearInterval(this.#timer);
    this.#setExcess(0);
    this.#gate.add(-connectionWindowBytes);
  }
}
