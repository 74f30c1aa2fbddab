/** One host name: its IP addresses, which of them to send to, and when to resolve the name again. */
import { E } from '../../spec/prelude.js';
import type { NameEvent } from './options.js';

/** The minimum time between two lookups of one name. */
export const lookupPauseMs = 1000;
/** A host that has not answered for this long is resolved again. */
export const silenceMs = 1000;
/** If an untested address does not answer in this time, the next one is tried, as in Happy Eyeballs (RFC 8305). */
export const attemptMs = 150;
/** A name in use is resolved again at this interval, so that an address that it no longer has stops being trusted. */
export const refreshMs = 30_000;
/** The maximum total size of the datagrams that wait for a name's first address. */
const waitingBytesMax = 256 * 1024;

/** The dependencies of a `NamedHost`. */
export interface NamedHostParts {
  readonly nowMs: () => number;
  /** As `addressesOf`. */
  readonly lookUp: (host: string) => Promise<E.Either<string, readonly string[]>>;
  /** Why this transport can send to none of `addresses`, as the end of a sentence; `undefined` if it can. */
  readonly whyOutOfReach: (addresses: readonly string[]) => string | undefined;
  readonly reaches: (address: string) => boolean;
  readonly send: (datagram: Buffer, port: number, address: string) => void;
  /** A datagram was not sent, because its target has no address. */
  readonly onUnsent: () => void;
  readonly onEvent: (event: NameEvent) => void;
}

/** A host name and its resolved addresses. Only traffic triggers lookups, so an unused name costs nothing. */
export class NamedHost {
  readonly name: string;
  /** The result of the last successful lookup. It survives failed ones, so that a DNS outage breaks no running link. */
  addresses: readonly string[] = [];
  /** Why the name is unusable, as a sentence; `undefined` if the last lookup gave an address within reach. */
  problem: string | undefined;
  readonly #parts: NamedHostParts;
  #current: string | undefined;
  #isConfirmed = false;
  #unansweredSinceMs: number | undefined;
  #lookedUpAtMs = Number.NEGATIVE_INFINITY;
  #isLookingUp = false;
  #isClosed = false;
  #waiting: (readonly [datagram: Buffer, port: number])[] = [];
  #waitingBytes = 0;

  constructor(name: string, parts: NamedHostParts) {
    this.name = name;
    this.#parts = parts;
  }

  /** The address to which datagrams go; `undefined` while there is none. */
  get current(): string | undefined {
    return this.#current;
  }

  /** Why nothing can be sent to this host, as a sentence; `undefined` if something can, or nothing was sent. */
  get obstacle(): string | undefined {
    if (this.#current !== undefined) return undefined;
    return (
      this.problem ?? (this.#isLookingUp ? `the lookup of the host name ${this.name} has not finished` : undefined)
    );
  }

  send(datagram: Buffer, port: number): void {
    const nowMs = this.#parts.nowMs();
    this.#unansweredSinceMs ??= nowMs;
    const isSilent = nowMs - this.#unansweredSinceMs >= (this.#isConfirmed ? silenceMs : attemptMs);
    // The silence may only mean that this side was idle, so an address that has worked gets one more attempt.
    if (isSilent) this.#attempt(this.#isConfirmed ? this.#current : this.#after(this.#current), nowMs);
    this.#lookUpIfOlder(isSilent || this.#current === undefined ? lookupPauseMs : refreshMs, nowMs);
    if (this.#current !== undefined) this.#parts.send(datagram, port, this.#current);
    else if (this.#isLookingUp && this.#waitingBytes + datagram.length <= waitingBytesMax) {
      this.#waiting.push([datagram, port]);
      this.#waitingBytes += datagram.length;
    } else this.#parts.onUnsent();
  }

  /**
   * Handles a datagram from `address` that claims to come from this host. Returns whether the name resolves to that
   * address. If it does not, the host may have moved, so the name is resolved again.
   */
  heardAt(address: string): boolean {
    const isOwn = this.addresses.includes(address);
    this.#lookUpIfOlder(isOwn ? refreshMs : lookupPauseMs, this.#parts.nowMs());
    if (!isOwn) return false;
    if (!this.#isConfirmed) this.#current = address;
    this.#isConfirmed = true;
    this.#unansweredSinceMs = undefined;
    return true;
  }

  /** Whether the name resolves to `address`; `undefined` while a lookup is needed to decide that. */
  resolvesTo(address: string): boolean | undefined {
    const nowMs = this.#parts.nowMs();
    const isOwn = this.addresses.includes(address);
    this.#lookUpIfOlder(isOwn ? refreshMs : lookupPauseMs, nowMs);
    // An unused name is not refreshed, so its old address may belong to another machine by now.
    if (isOwn && nowMs - this.#lookedUpAtMs < 2 * refreshMs) return true;
    return this.#isLookingUp ? undefined : false;
  }

  /** Drops the queued datagrams, and ignores a lookup in flight. */
  close(): void {
    this.#isClosed = true;
    this.#waiting = [];
  }

  /** The usable address after `address`; the first one after `undefined`. */
  #after(address: string | undefined): string | undefined {
    const usable = this.addresses.filter(this.#parts.reaches);
    return usable[(usable.indexOf(address ?? '') + 1) % usable.length];
  }

  #attempt(address: string | undefined, nowMs: number): void {
    this.#current = address;
    this.#isConfirmed = false;
    this.#unansweredSinceMs = nowMs;
  }

  #lookUpIfOlder(ageMs: number, nowMs: number): void {
    if (this.#isLookingUp || nowMs - this.#lookedUpAtMs < ageMs) return;
    this.#isLookingUp = true;
    void this.#parts.lookUp(this.name).then((found) => {
      this.#isLookingUp = false;
      this.#lookedUpAtMs = this.#parts.nowMs();
      if (this.#isClosed) return;
      if (E.isLeft(found)) this.#fail(found.left);
      else this.#adopt(found.right);
      this.#sendWaiting();
    });
  }

  #adopt(addresses: readonly string[]): void {
    const isNews = this.problem !== undefined || String(addresses) !== String(this.addresses);
    this.addresses = addresses;
    if (this.#current === undefined || !addresses.includes(this.#current))
      this.#attempt(this.#after(undefined), this.#lookedUpAtMs);
    const resolves = `the host name ${this.name} resolves to ${addresses.join(', ')}`;
    const why = this.#parts.whyOutOfReach(addresses);
    if (why !== undefined) this.#fail(`${resolves}, ${why}`);
    else {
      this.problem = undefined;
      if (isNews) this.#parts.onEvent({ what: 'resolved', host: this.name, message: resolves });
    }
  }

  #fail(problem: string): void {
    if (problem === this.problem) return;
    this.problem = problem;
    const meanwhile = this.#current === undefined ? '' : `, and using ${this.#current} meanwhile`;
    this.#parts.onEvent({ what: 'unusable', host: this.name, message: `${problem}; retrying${meanwhile}` });
  }

  #sendWaiting(): void {
    this.#waitingBytes = 0;
    for (const [datagram, port] of this.#waiting.splice(0)) {
      if (this.#current === undefined) this.#parts.onUnsent();
      else this.#parts.send(datagram, port, this.#current);
    }
  }
}
