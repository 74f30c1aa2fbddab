/**
 * A socket and the clients on it, each with a session of its own. What they send to one server in one turn leaves in
 * one datagram, and so do the answers of one step (docs/adr/0028-what-travels-together.md).
 */
import { nextTick } from 'node:process';
import { monotonicNowMs } from '../host/real-time.js';
import type { Transport } from '../network/transport.js';
import type { EndPoint } from '../spec/endpoint.js';

/** How the clients on one socket are told apart, in the messages `M` of a system. */
export interface Naming<M> {
  /**
   * Under what number a client is known to whoever answers `message`, or to whom it answers: that of its session, or
   * the token by which it asks for one.
   */
  readonly nameOf: (message: M) => number | undefined;
  /** What all clients want to know, once in a turn: two messages of a server are the same where this gives the same. */
  readonly newsOf?: (message: M) => string | undefined;
}

/** A client, as its socket calls it. Times are those of `monotonicNowMs`. */
export interface Tenant<M> {
  onPacket(source: EndPoint, message: M, nowMs: number): void;
  /** The turn ends in which it called `defer`. */
  flush(nowMs: number): void;
  /** As in `ClientMachine`. */
  onBirth?(source: EndPoint, birth: number, nowMs: number): boolean;
}

/** A client's place on a socket. */
export interface Seat<M> {
  /** Answers to `message`, which the client is about to send, are its own. */
  claim(message: M): void;
  /** Has the client's `flush` called at the end of this turn; then all leaves that was given to the transport. */
  defer(): void;
  /** It hears nothing more. May be called again. */
  leave(): void;
}

/** Names under which one client is known, at most: clients do not wait for answers to more sessions at once. */
const namesMax = 16;

interface Tenancy<M> {
  readonly tenant: Tenant<M>;
  /** The oldest first. */
  readonly names: Set<number>;
  isDeferred: boolean;
}

/** Hands what comes to whom it concerns. A client that is alone gets everything. */
export class SharedSocket<M> {
  readonly transport: Transport<M>;
  readonly #naming: Naming<M> | undefined;
  readonly #all = new Set<Tenancy<M>>();
  readonly #byName = new Map<number, Tenancy<M>>();
  readonly #news = new Map<string, readonly [EndPoint, M]>();
  #deferred: Tenancy<M>[] = [];
  /** The birth in which the transport speaks, and the server that told it: who comes later is not told again. */
  #birth: readonly [source: EndPoint, birth: number] | undefined;
  #isFlushing = false;
  #isClosed = false;

  /** Takes over `transport`. Without `naming` each client gets all that comes. */
  constructor(transport: Transport<M>, naming?: Naming<M>) {
    this.transport = transport;
    this.#naming = naming;
    transport.onMessages(this.#onMessages);
    transport.onBirth(this.#onBirth);
  }

  /** How many clients it has. */
  get size(): number {
    return this.#all.size;
  }

  /** Takes a client in. Throws where the socket is closed. */
  seat(tenant: Tenant<M>): Seat<M> {
    if (this.#isClosed) throw new Error('the shared socket closed with its last client; open a new one');
    const tenancy: Tenancy<M> = { tenant, names: new Set(), isDeferred: false };
    this.#all.add(tenancy);
    if (this.#birth !== undefined) tenant.onBirth?.(...this.#birth, monotonicNowMs());
    return {
      claim: (message) => this.#claim(tenancy, message),
      defer: () => this.#defer(tenancy),
      leave: () => this.#leave(tenancy),
    };
  }

  /** Takes a packet that came by the transport, or on another way. */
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

  /** Sends what the transport was given, and closes it. May be called again. */
  close(): Promise<void> {
    this.#isClosed = true;
    this.#all.clear();
    this.#byName.clear();
    this.transport.flush();
    return this.transport.close();
  }

  #claim(tenancy: Tenancy<M>, message: M): void {
    const name = this.#naming?.nameOf(message);
    if (name === undefined || this.#byName.get(name) === tenancy || !this.#all.has(tenancy)) return;
    // In another birth of the cluster a session may have the number that somebody else's had before.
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
    // After all promises that one datagram's replies fulfilled, with the requests that are made from there.
    nextTick(this.#flush);
  }

  readonly #flush = (): void => {
    if (this.#isClosed) return;
    const nowMs = monotonicNowMs();
    if (this.#news.size > 0) this.#tellNews(nowMs);
    // With those that defer meanwhile, also anew.
    for (const tenancy of this.#deferred) {
      tenancy.isDeferred = false;
      if (this.#all.has(tenancy)) tenancy.tenant.flush(nowMs);
    }
    this.#deferred = [];
    this.#isFlushing = false;
    this.transport.flush();
  };

  #tellNews(nowMs: number): void {
    const news = [...this.#news.values()];
    this.#news.clear();
    for (const [source, message] of news) for (const { tenant } of this.#all) tenant.onPacket(source, message, nowMs);
  }

  readonly #onMessages = (): void => {
    const { inbox } = this.transport;
    const nowMs = monotonicNowMs();
    for (let datum = inbox.shift(); datum !== undefined; datum = inbox.shift()) {
      this.receive(datum.packet.source, datum.packet.message, nowMs);
    }
  };

  readonly #onBirth = (source: EndPoint, birth: number): boolean => {
    const nowMs = monotonicNowMs();
    const tenants = [...this.#all].map(({ tenant }) => tenant);
    const strangers = tenants.filter((tenant) => tenant.onBirth?.(source, birth, nowMs) !== true);
    if (strangers.length === tenants.length) return false;
    // All speak in that birth from now on, so those must hear of it too who do not know this server yet.
    const known = this.#birth?.[0] ?? source;
    for (const tenant of strangers) tenant.onBirth?.(known, birth, nowMs);
    this.#birth = [known, birth];
    return true;
  };
}
