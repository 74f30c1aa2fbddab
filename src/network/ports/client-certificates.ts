/** Decides what a client's certificate allows, and ends the connections whose certificate has lost its rights. */
import { X509Certificate } from 'node:crypto';
import type { Socket } from 'node:net';
import type { DetailedPeerCertificate, TLSSocket } from 'node:tls';
import { Revocations } from './revocations.js';

/** The part of a cluster configuration that concerns clients' certificates. */
export interface ClientRules {
  /** As `Revocations` takes them. */
  readonly revoked?: readonly string[] | undefined;
  /** As DER in base64. A node that does not know such an authority refuses its clients, so the limit fails closed. */
  readonly readOnlyAuthorities?: readonly string[] | undefined;
}

type Access = 'full' | 'read' | 'none';

/** A property and not a set, because HTTP/2 hands out only a proxy of its socket. */
const readOnlyMark = Symbol('read-only');

/** Whether the client of this socket may only read. */
export const isReadOnlyClient = (socket: Socket): boolean => Reflect.get(socket, readOnlyMark) === true;

/** The client's certificate, followed by its issuers. */
const chainOf = (socket: TLSSocket): readonly X509Certificate[] => {
  const links = new Set<DetailedPeerCertificate>();
  let link: DetailedPeerCertificate | undefined = socket.getPeerCertificate(true);
  for (; link?.raw !== undefined && !links.has(link); link = link.issuerCertificate) links.add(link);
  return [...links].map(({ raw }) => new X509Certificate(raw));
};

/** Whether `issuer` has signed `certificate`. */
export const isIssuedBy = (certificate: X509Certificate, issuer: X509Certificate): boolean =>
  issuer.ca && certificate.checkIssued(issuer) && certificate.verify(issuer.publicKey);

/** Every link is verified, because the client chooses which certificates it sends. */
const leadsTo = ([first, ...rest]: readonly X509Certificate[], authorities: readonly X509Certificate[]): boolean => {
  if (first === undefined) return false;
  if (authorities.some((authority) => authority.raw.equals(first.raw) || isIssuedBy(first, authority))) return true;
  return rest[0] !== undefined && isIssuedBy(first, rest[0]) && leadsTo(rest, authorities);
};

/** The clients of one port that requires certificates. OpenSSL has verified each at its handshake. */
export class ClientCertificates {
  readonly #open = new Map<TLSSocket, Access>();
  #revoked = new Revocations([]);
  #full: readonly X509Certificate[];
  #readOnly: readonly X509Certificate[] = [];
  /** Until OpenSSL has trusted an authority outside `#full`, its verdict is enough. */
  #checksIssuer = false;

  constructor(authorities: readonly X509Certificate[]) {
    this.#full = authorities;
  }

  /** All authorities that OpenSSL must trust, in PEM. */
  get trusted(): string[] {
    return [...this.#full, ...this.#readOnly].map(String);
  }

  /** Applies new authorities and rules, also to the open connections. */
  update(authorities: readonly X509Certificate[], { revoked = [], readOnlyAuthorities = [] }: ClientRules): void {
    const isDropped = (old: X509Certificate): boolean => !authorities.some(({ raw }) => raw.equals(old.raw));
    this.#checksIssuer ||= readOnlyAuthorities.length > 0 || this.#full.some(isDropped);
    this.#full = authorities;
    this.#readOnly = readOnlyAuthorities.map((text) => new X509Certificate(Buffer.from(text, 'base64')));
    this.#revoked = new Revocations(revoked);
    for (const [socket, access] of this.#open) if (this.#accessOf(socket) !== access) socket.destroy();
  }

  /** Whether the client may stay after its handshake. */
  admits(socket: TLSSocket): boolean {
    const access = this.#accessOf(socket);
    if (access === 'none') return false;
    if (access === 'read') Reflect.set(socket, readOnlyMark, true);
    this.#open.set(socket, access);
    socket.once('close', () => this.#open.delete(socket));
    return true;
  }

  #accessOf(socket: TLSSocket): Access {
    if (!this.#checksIssuer && this.#revoked.isEmpty) return 'full';
    const chain = chainOf(socket);
    if (this.#revoked.refuses(chain)) return 'none';
    if (!this.#checksIssuer) return 'full';
    if (leadsTo(chain, this.#readOnly)) return 'read';
    return leadsTo(chain, this.#full) ? 'full' : 'none';
  }
}
