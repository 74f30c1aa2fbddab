/** The replies that wait until a majority has computed them. */
import type { LoopTransport } from '../../host/main-loop.js';
import type { EndPoint } from '../../spec/endpoint.js';

/** The position that a result depends on. A result of an earlier `era` is never sent. */
interface Ticket {
  readonly era: number;
  readonly position: number;
}

interface Held {
  readonly target: EndPoint;
  readonly bytes: Uint8Array;
  readonly position: number;
  readonly sinceMs: number;
}

/** The heap size of a `Held` and its view. */
const entryBytes = 192;

/** The main loop's transport. It passes on every packet that has no ticket. */
export class HeldResults implements LoopTransport {
  readonly #inner: LoopTransport;
  readonly #bytesMax: number;
  readonly #nowMs: () => number;
  readonly #tickets = new WeakMap<Uint8Array, Ticket>();
  #held: Held[] = [];
  #bytes = 0;
  #era = 0;
  #confirmed = -1;

  constructor(inner: LoopTransport, bytesMax: number, nowMs: () => number) {
    this.#inner = inner;
    this.#bytesMax = bytesMax;
    this.#nowMs = nowMs;
  }

  get pending(): number {
    return this.#inner.pending;
  }

  get count(): number {
    return this.#held.length;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** Further results are dropped. A client then retries, and gets the reply that its session has cached. */
  get isFull(): boolean {
    return this.#bytes >= this.#bytesMax;
  }

  /** How long the oldest result has waited. */
  get waitedMs(): number {
    const [oldest] = this.#held;
    return oldest === undefined ? 0 : this.#nowMs() - oldest.sinceMs;
  }

  /** Call it in the step that computed the result. A result that waits for the disk is sent after later steps. */
  mark(bytes: Uint8Array, position: number): void {
    this.#tickets.set(bytes, { era: this.#era, position });
  }

  send(target: EndPoint, bytes: Uint8Array): void {
    const ticket = this.#tickets.get(bytes);
    if (ticket !== undefined && ticket.era !== this.#era) return;
    if (ticket === undefined || ticket.position <= this.#confirmed) this.#inner.send(target, bytes);
    else if (!this.isFull) {
      this.#held.push({ target, bytes, position: ticket.position, sinceMs: this.#nowMs() });
      this.#bytes += bytes.length + entryBytes;
    }
  }

  flush(): void {
    this.#inner.flush();
  }

  /** Sends the results that depend on no later position than `confirmed`. */
  release(confirmed: number): void {
    if (confirmed <= this.#confirmed) return;
    this.#confirmed = confirmed;
    const held = this.#held;
    if (held.length === 0) return;
    this.#held = [];
    for (const result of held) {
      if (result.position > confirmed) this.#held.push(result);
      else {
        this.#bytes -= result.bytes.length + entryBytes;
        this.#inner.send(result.target, result.bytes);
      }
    }
    if (this.#held.length < held.length) this.#inner.flush();
  }

  /** Drops every result that has been marked so far, and forgets what was confirmed. */
  discard(): void {
    this.#era++;
    this.#held = [];
    this.#bytes = 0;
    this.#confirmed = -1;
  }
}
