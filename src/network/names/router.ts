/**
 * Translates between the addresses by which a transport knows others, which may be host names, and the IP addresses of
 * its sockets (docs/adr/0033-host-names.md). A sender whose name is unknown appears under its IP address, as does a
 * server that a client addressed by IP. Between two IP addresses it changes nothing.
 */
import { addressOf, type EndPoint, isHostName, portOf } from '../../spec/endpoint.js';
import type { Shield } from '../direct/direct.js';
import type { Sieve } from '../direct/sender-filter.js';
import type { Place } from '../direct/socket-address.js';
import { conflictAmong } from './conflicts.js';
import { envelopeBytes, envelopeOf, hasEnvelope, noTag, openEnvelope, type Tag, tagOf } from './envelope.js';
import { NamedHost, type NamedHostParts } from './named-host.js';
import type { NameEvent, NameOptions } from './options.js';
import { addressesOf } from './resolver.js';

/** The dependencies of a `Router`. */
export interface RouterParts extends Pick<NamedHostParts, 'nowMs' | 'reaches' | 'whyOutOfReach' | 'send' | 'onUnsent'> {
  readonly me: EndPoint;
  readonly isMember: boolean;
  readonly names: NameOptions;
  /** The IP addresses at which this transport listens. */
  readonly ownAddresses: () => readonly string[];
  /** Called once, when this transport starts to put datagrams in envelopes. */
  readonly onEnvelopes: () => void;
  /** Delivers a datagram. If `isUnknown`, this member does not know the sender's host name, and `address` is an IP. */
  readonly deliver: (datagram: Uint8Array, address: string, port: number, isUnknown: boolean) => void;
  /** A datagram was meant for another host, or came from an address that its sender's name does not resolve to. */
  readonly reject: (datagram: Uint8Array, address: string, port: number) => void;
}

interface Route {
  readonly host: NamedHost;
  /** `undefined` if datagrams to this host need no envelope. */
  readonly envelope: Buffer | undefined;
}

/** The limit on known host names, far above any cluster's size. Beyond it, the oldest is evicted until its next use. */
const namesMax = 4096;

const enclosed = (envelope: Buffer | undefined, datagram: Buffer): Buffer =>
  envelope === undefined ? datagram : Buffer.concat([envelope, datagram]);

/** The host names of one transport. */
export class Router {
  readonly #parts: RouterParts;
  readonly #hostParts: NamedHostParts;
  readonly #ownTag: Tag;
  readonly #envelopeToIp: Buffer | undefined;
  readonly #routes = new Map<string, Route>();
  readonly #byTag = new Map<Tag, NamedHost>();
  /**
   * For a client that uses host names: maps a server's IP address and port to the name under which the client last sent
   * to it, or to null if it used the IP address. Replies are attributed to that name, which may differ from the name
   * that the server has for itself.
   */
  readonly #asked = new Map<string, Map<number, NamedHost | null>>();
  readonly #abort = new AbortController();
  #usesEnvelopes = false;
  #conflict: string | undefined;

  constructor(parts: RouterParts) {
    this.#parts = parts;
    const own = addressOf(parts.me);
    this.#ownTag = isHostName(own) ? tagOf(own) : noTag;
    this.#envelopeToIp = isHostName(own) ? this.#envelopeTo(noTag) : undefined;
    this.#hostParts = {
      nowMs: parts.nowMs,
      reaches: parts.reaches,
      whyOutOfReach: parts.whyOutOfReach,
      onUnsent: parts.onUnsent,
      send: parts.send,
      // A busy node sends while its service is interrupted, and the resolver is not safe to start there.
      lookUp: (host) => Promise.resolve().then(() => addressesOf(host, parts.names.resolve, this.#abort.signal)),
      onEvent: (event) => this.#report(event),
    };
    for (const known of parts.names.known ?? []) this.know(known);
  }

  /** Why some target cannot be sent to, as a sentence; `undefined` if all can. */
  get obstacle(): string | undefined {
    return [...this.#routes.values()].find(({ host }) => host.obstacle !== undefined)?.host.obstacle;
  }

  /** Whether two endpoints lead to one socket, as far as their names were resolved. */
  isSameHost(one: EndPoint, other: EndPoint): boolean {
    const ofOther = this.#addressesOf(addressOf(other));
    return portOf(one) === portOf(other) && this.#addressesOf(addressOf(one)).some((ip) => ofOther.includes(ip));
  }

  /** Whether `host`, a name or an IP address, leads to `address`; `undefined` while the name is being resolved. */
  resolvesTo(host: string, address: string): boolean | undefined {
    if (!isHostName(host)) return host === address;
    if (host === addressOf(this.#parts.me) && this.#parts.ownAddresses().includes(address)) return true;
    return this.#routeTo(host).host.resolvesTo(address);
  }

  /** Recognizes datagrams from `peer` from now on. */
  know(peer: EndPoint): void {
    if (isHostName(addressOf(peer))) this.#routeTo(addressOf(peer));
  }

  send(datagram: Buffer, port: number, address: string): void {
    if (isHostName(address)) {
      const { host, envelope } = this.#routeTo(address);
      host.send(enclosed(envelope, datagram), port);
    } else {
      this.#noteAsked(address, port, null);
      this.#parts.send(enclosed(this.#envelopeToIp, datagram), port, address);
    }
  }

  /** Handles an untrusted datagram from a socket. */
  receive(datagram: Uint8Array, address: string, port: number): void {
    const { deliver, reject, isMember } = this.#parts;
    if (!hasEnvelope(datagram)) {
      deliver(datagram, this.#asked.size === 0 ? address : this.#askedAs(address, port), port, false);
      return;
    }
    const { source, target, content } = openEnvelope(datagram);
    const host = this.#byTag.get(source);
    // Do this first, so that a peer that moved is resolved again even if its datagram was meant for another host.
    const isGenuine = host?.heardAt(address);
    if (target !== noTag && target !== this.#ownTag) reject(datagram, address, port);
    else if (host === undefined) deliver(content, this.#askedAs(address, port), port, isMember && source !== noTag);
    else if (this.#asked.get(address)?.get(port) === null) deliver(content, address, port, false);
    else if (isGenuine === true) deliver(content, host.name, port, false);
    else reject(datagram, address, port);
  }

  /**
   * For a socket that is connected to one peer: the peer's current IP address, and a function that adds the envelope to
   * a datagram if one is needed.
   */
  linkTo(address: string): { readonly address: string | undefined; enclose(datagram: Buffer): Buffer } {
    const route = isHostName(address) ? this.#routeTo(address) : undefined;
    return {
      address: route === undefined ? address : route.host.current,
      enclose: (datagram) => enclosed(route === undefined ? this.#envelopeToIp : route.envelope, datagram),
    };
  }

  /**
   * Calls `shield.mute` with IP addresses in place of host names. The offsets of marks assume no envelope: members and
   * administrators are spared, and other clients are bound to IP addresses, so they send none.
   */
  mute(shield: Shield, senders: readonly Place[], sieve: Sieve | undefined): void {
    const resolved = (places: readonly Place[]): readonly Place[] =>
      places.flatMap(({ address, port }) => this.#addressesOf(address).map((ip) => ({ address: ip, port })));
    const envelope = this.#usesEnvelopes ? envelopeBytes : 0;
    const spared = resolved(sieve?.spared ?? []);
    shield.mute(resolved(senders), sieve && { ...sieve, spared, anyPortBytes: sieve.anyPortBytes + envelope });
  }

  /** Drops the datagrams that wait for a lookup, and cancels the lookups that have not started. */
  close(): void {
    this.#abort.abort();
    for (const { host } of this.#routes.values()) host.close();
  }

  #addressesOf(address: string): readonly string[] {
    return isHostName(address) ? (this.#routes.get(address)?.host.addresses ?? []) : [address];
  }

  #routeTo(name: string): Route {
    const known = this.#routes.get(name);
    if (known !== undefined) return known;
    const [oldest] = this.#routes.values();
    if (oldest !== undefined && this.#routes.size >= namesMax) {
      this.#routes.delete(oldest.host.name);
      this.#byTag.delete(tagOf(oldest.host.name));
    }
    const host: NamedHost = new NamedHost(name, {
      ...this.#hostParts,
      send: (datagram, port, address) => {
        this.#noteAsked(address, port, host);
        this.#parts.send(datagram, port, address);
      },
    });
    // A client sends no envelope, unless its own address is a host name. Its name for a server may not be the server's
    // own, and a server of an earlier release cannot read envelopes.
    const isPlain = !this.#parts.isMember && this.#ownTag === noTag;
    const route = { host, envelope: isPlain ? undefined : this.#envelopeTo(tagOf(name)) };
    this.#routes.set(name, route);
    this.#byTag.set(tagOf(name), host);
    return route;
  }

  #envelopeTo(target: Tag): Buffer {
    if (!this.#usesEnvelopes) this.#parts.onEnvelopes();
    this.#usesEnvelopes = true;
    return envelopeOf(this.#ownTag, target);
  }

  #noteAsked(address: string, port: number, host: NamedHost | null): void {
    if (this.#parts.isMember || this.#routes.size === 0) return;
    const ports = this.#asked.get(address);
    if (ports !== undefined) ports.set(port, host);
    else {
      if (this.#asked.size >= namesMax) this.#asked.clear();
      this.#asked.set(address, new Map([[port, host]]));
    }
  }

  /**
   * The name or address by which this transport contacted the sender. A port that it never sent to is assumed to be an
   * extra port that the server opened during a flood (../encryption/quiet-ports.ts).
   */
  #askedAs(address: string, port: number): string {
    const ports = this.#asked.get(address);
    const host = ports?.has(port) === true ? ports.get(port) : ports?.values().next().value;
    return host?.heardAt(address) === true ? host.name : address;
  }

  #report(event: NameEvent): void {
    const { names, me, ownAddresses } = this.#parts;
    names.onEvent?.(event);
    const conflict = conflictAmong(names.members?.() ?? [], (name) => {
      if (name === addressOf(me)) return ownAddresses();
      const host = this.#routes.get(name)?.host;
      return host?.problem === undefined ? (host?.addresses ?? []) : [];
    });
    if (conflict !== undefined && conflict !== this.#conflict)
      names.onEvent?.({ what: 'conflict', host: event.host, message: conflict });
    this.#conflict = conflict;
  }
}
