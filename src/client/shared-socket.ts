/**
 * Multiplexes clients, each with its own session, on one socket. Their messages to a server in one event-loop turn
 * share datagrams, as do the replies from a server's step (docs/adr/0025-tuning.md).
 */

import { eventLoop, loopNowMs } from '../network/event-loop.js';
import type { Transport } from '../network/transport.js';
import type { EndPoint } from '../spec/endpoint.js';

/** How a shared socket routes a system's messages `M` to its clients. */
export interface Naming<M> {
  /** The routing key of a request or reply: the session ID, or the token of a request to open a session. */
  readonly nameOf: (message: M) => number | undefined;
  /** Returns a key if all clients should get `message`. Each server's messages are deduplicated by key in each turn. */
  readonly newsOf?: (message: M) => string | undefined;
}

/** The callbacks of a client on a shared socket. Times are whole milliseconds on the event loop's monotonic clock. */
export interface Tenant<M> {
  onPacket(source: EndPoint, message: M, nowMs: number): void;
  /** Called at the end of a turn in which the client called `defer`. */
  flush(nowMs: number): void;
  /** As in `ClientMachine`. */
  onBirth?(source: EndPoint, birth: number, nowMs: number): boolean;
}

/** A client's handle on a shared socket. */
export interface Seat<M> {
  /** Routes replies to `message` to this client. Call it before sending. */
  claim(message: M): void;
  /** Schedules the client's `flush` for the end of this turn, followed by a flush of the transport. */
  defer(): void;
  /** Detaches the client, which receives no further messages. Idempotent. */
  leave(): void;
}

/** The limit on routing keys per client. No client awaits replies in more sessions than this. */
const namesMax = 16;

interface Tenancy<M> {
  readonly tenant: Tenant<M>;
  /** The routing keys that the client has claimed, oldest first. */
  readonly names: Set<number>;
  isDeferred: boolean;
}

/** Routes incoming messages to the clients that claimed them. A sole client gets every message. */
export class SharedSocket<M> {
  readonly transport: Transport<M>;
  readonly #naming: Naming<M> | undefined;
  readonly #all = new Set<Tenancy<M>>();
  readonly #byName = new Map<number, Tenancy<M>>();
  readonly #news = new Map<string, readonly [EndPoint, M]>();
  #deferred: Tenancy<M>[] = [];
  /** The current cluster ID and a server's address. Kept for later clients, as the transport reports it only once. */
  #birth: readonly [source: EndPoint, birth: number] | undefined;
  #isFlushing = false;
  #isClosed = false;

  /** Takes over `transport`. Without `naming`, every client gets every message. */
  constructor(transport: Transport<M>, naming?: Naming<M>) {
    this.transport = transport;
    this.#naming = naming;
    transport.onMessages(this.#onMessages);
    transport.onBirth(this.#onBirth);
  }

  /** The number of attached clients. */
  get size(): number {
    return this.#all.size;
  }

  /** Attaches a client. Throws if the socket is closed. */
  seat(tenant: Tenant<M>): Seat<M> {
    if (this.#isClosed) throw new Error('the shared socket closed with its last client; open a new one');
    const tenancy: Tenancy<M> = { tenant, names: new Set(), isDeferred: false };
    this.#all.add(tenancy);
    if (this.#birth !== undefined) tenant.onBirth?.(...this.#birth, loopNowMs());
    return {
      claim: (message) => this.#claim(tenancy, message),
      defer: () => this.#defer(tenancy),
      leave: () => this.#leave(tenancy),
    };
  }

  /** Routes a packet from the transport or from another source, such as an in-process connection. */
  receive(source: EndPoint, message: M, nowMs: number): void {
    if (this.#naming === undefined || this.#all.size === 1) {
      for (const { tenant } of this.#all) tenant.onPacket(source, message, nowMs);
      return;
    }
    const name = this.#naming.nameOf(message);
    if (name !== undefined) this.#byName.get(name)?.tenant.onPacket(source, message, nowMs);
    const news = this.#naming.newsOf?.(message);
    if (news === undefined) return;
    this.#news.set(`${source} ${news}`, [source, message]);
    this.#flushSoon();
  }

  /** Flushes and closes the transport. Idempotent. */
  close(): Promise<void> {
    this.#isClosed = true;
    this.#all.clear();
    this.#byName.clear();
    this.transport.flush();
    return this.transport.close();
  }

  #claim(tenancy: Tenancy<M>, message: M): void {
    const name = this.#naming?.nameOf(message);
    if (name === undefined || !this.#all.has(tenancy)) return;
    // Near the limit, a claim renews the name. Otherwise the tokens of probes would displace a session that is in use.
    if (this.#byName.get(name) === tenancy && tenancy.names.size < namesMax / 2) return;
    // After a new bootstrap, the cluster may reuse a session ID that another client had.
    this.#byName.get(name)?.names.delete(name);
    this.#byName.set(name, tenancy);
    const [oldest = name] = tenancy.names.add(name);
    if (tenancy.names.size <= namesMax) return;
    tenancy.names.delete(oldest);
    this.#byName.delete(oldest);
  }

  #leave(tenancy: Tenancy<M>): void {
    this.#all.delete(tenancy);
    for (const name of tenancy.names) this.#byName.delete(name);
    tenancy.names.clear();
  }

  #defer(tenancy: Tenancy<M>): void {
    if (tenancy.isDeferred) return;
    tenancy.isDeferred = true;
    this.#deferred.push(tenancy);
    this.#flushSoon();
  }

  #flushSoon(): void {
    if (this.#isFlushing) return;
    this.#isFlushing = true;
    // Flush after the promise callbacks for a datagram's replies, so that the requests they make are batched.
    eventLoop.nextTick(this.#flush);
  }

  readonly #flush = (): void => {
    if (this.#isClosed) return;
    const nowMs = loopNowMs();
    if (this.#news.size > 0) this.#reportNews(nowMs);
    // The loop also visits clients that call `defer` while it runs, even for a second time.
    for (const tenancy of this.#deferred) {
      tenancy.isDeferred = false;
      if (this.#all.has(tenancy)) tenancy.tenant.flush(nowMs);
    }
    this.#deferred = [];
    this.#isFlushing = false;
    this.transport.flush();
  };

  #reportNews(nowMs: number): void {
    const news = [...this.#news.values()];
    this.#news.clear();
    for (const [source, message] of news) for (const { tenant } of this.#all) tenant.onPacket(source, message, nowMs);
  }

  readonly #onMessages = (): void => {
    const { inbox } = this.transport;
    const nowMs = loopNowMs();
    for (let datum = inbox.shift(); datum !== undefined; datum = inbox.shift()) {
      this.receive(datum.packet.source, datum.packet.message, nowMs);
    }
  };

  readonly #onBirth = (source: EndPoint, birth: number): boolean => {
    const nowMs = loopNowMs();
    const tenants = [...this.#all].map(({ tenant }) => tenant);
    const strangers = tenants.filter((tenant) => tenant.onBirth?.(source, birth, nowMs) !== true);
    if (strangers.length === tenants.length) return false;
    // The whole socket now uses this cluster ID, so also notify the clients that do not know this server yet.
    const known = this.#birth?.[0] ?? source;
    for (const tenant of strangers) tenant.onBirth?.(known, birth, nowMs);
    this.#birth = [known, birth];
    return true;
  };
}
