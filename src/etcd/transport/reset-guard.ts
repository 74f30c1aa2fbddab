/**
 * Keeps a connection below Node's limit of 1,000 stream resets plus 33 per second, at which all its calls fail. That
 * limit ends with a graceful GOAWAY: the open calls continue, and the client uses another connection for new ones.
 */
import type { IncomingHttpHeaders } from 'node:http2';
import { timeoutMsOf } from './wire.js';

const [major = 0, minor = 0] = process.versions.node.split('.').map(Number);

/** From 22.10 on, Node has options that lift the limit. */
export const limitsResets: boolean = major < 22 || (major === 22 && minor < 10);

/** Leaves room for resets that the estimate misses. */
const [resetsMax, resetsPerMs] = [500, 0.016];

/** A call with a shorter deadline may well be canceled while its response is on the way. */
const tightMs = 50;

/** After a client has canceled a read or write, all its calls count as reset for this long. */
const suspicionMs = 5000;

/**
 * Estimates one connection's resets. Node counts a reset that has crossed the response, but does not report it.
 * The calls of a client that gives up quickly therefore count in advance.
 */
export class ResetGuard {
  readonly #goAway: () => void;
  readonly #nowMs: () => number;
  #resets = 0;
  #countedAtMs = 0;
  #suspectUntilMs = 0;

  constructor(goAway: () => void, nowMs = (): number => performance.now()) {
    this.#goAway = goAway;
    this.#nowMs = nowMs;
  }

  /** Notes a new stream. Returns the function to call if it is reset. */
  opened({ ':path': path = '', 'grpc-timeout': timeout = '' }: IncomingHttpHeaders): () => void {
    const isCounted = this.#nowMs() < this.#suspectUntilMs || timeoutMsOf(String(timeout)) < tightMs;
    if (isCounted) this.#count();
    return () => {
      if (!isCounted) this.#count();
      // Canceling is the normal end of a watch, and says nothing about the other calls.
      if (!/\/(Watch|LeaseKeepAlive|Observe)$/.test(path)) this.#suspectUntilMs = this.#nowMs() + suspicionMs;
    };
  }

  #count(): void {
    const nowMs = this.#nowMs();
    this.#resets = Math.max(0, this.#resets - (nowMs - this.#countedAtMs) * resetsPerMs) + 1;
    this.#countedAtMs = nowMs;
    if (this.#resets > resetsMax) this.#goAway();
  }
}
