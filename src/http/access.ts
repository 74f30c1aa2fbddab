/** Decides who may use the HTTP port: tokens for programs, and the checks that keep foreign web pages out. */
import { hash } from 'node:crypto';
import type { IncomingHttpHeaders } from 'node:http';
import { isIP } from 'node:net';
import type { ClusterConfig, Token } from '../operations/config/cluster-file.js';
import { sendSignal } from '../platform/signals.js';
import { addressOf, isLoopback } from '../spec/endpoint.js';
import { forbidden, Problem, quoted } from './problems.js';

/** What a request has proved. */
export interface Login {
  /** The name of its token, or null if the port asks for none. */
  readonly caller: string | null;
  readonly only?: Token['only'];
}

const anonymous: Login = { caller: null };

const unauthorized = (detail: string, challenge: string): Problem =>
  new Problem(401, 'UNAUTHORIZED', detail, { headers: ['www-authenticate', challenge] });

const noToken = unauthorized('send a token in the header "Authorization: Bearer TOKEN"', 'Bearer');
const wrongToken = unauthorized('the token is unknown, or was revoked', 'Bearer error="invalid_token"');

const hostNameIn = (host: string): string =>
  host
    .replace(/:\d*$/, '')
    .replace(/^\[(.*)\]$/, '$1')
    .replace(/\.$/, '')
    .toLowerCase();

/** The part of a cluster configuration that concerns the port. */
export type AccessRules = Pick<ClusterConfig, 'tokens' | 'http' | 'nodes'>;

/** The rules of one configuration. */
export class Access {
  /** By the hash of the token. A client cannot choose its hash, so the time of a lookup reveals no token. */
  readonly #logins: ReadonlyMap<string, Login> | undefined;
  readonly #origins: ReadonlySet<string>;
  readonly #hostNames: ReadonlySet<string>;
  #lastAllowedHost: string | undefined;

  constructor({ tokens, http = {}, nodes }: AccessRules) {
    const logins = [...(tokens ?? [])].flatMap(([caller, { hashes, only }]) =>
      hashes.map((one): [string, Login] => [one, { caller, only }]),
    );
    this.#logins = tokens && new Map(logins);
    this.#origins = new Set(http.origins);
    this.#hostNames = new Set(
      [...(http.hosts ?? []), ...nodes.map(({ address }) => addressOf(address))].map(hostNameIn),
    );
  }

  get needsToken(): boolean {
    return this.#logins !== undefined;
  }

  /** Whether the pages of this origin may call the port. */
  allowsOrigin(origin: string): boolean {
    return this.#origins.has(origin);
  }

  /** Refuses a request that a foreign web page may have sent. */
  pageProblem(headers: IncomingHttpHeaders): Problem | undefined {
    const { host = '', origin } = headers;
    // A page can make its own name resolve to this port, and then needs no CORS. It has no token, though.
    if (!this.needsToken && !this.#allowsHost(host))
      return forbidden(
        `the Host ${quoted(host)} is not a name of this node: add it to http.hosts in the configuration`,
      );
    if (origin !== undefined)
      return this.allowsOrigin(origin)
        ? undefined
        : forbidden(`the Origin ${quoted(origin)} is not allowed: add it to http.origins in the configuration`);
    // An image, a script or a frame sends no Origin. Its page could not read the reply, but would learn the status.
    const site = headers['sec-fetch-site'];
    return site === 'cross-site' || site === 'same-site'
      ? forbidden('a web page may call this port only with fetch or EventSource')
      : undefined;
  }

  loginOf({ authorization }: IncomingHttpHeaders): Login | Problem {
    if (this.#logins === undefined) return anonymous;
    const token = /^Bearer +(\S+)$/i.exec(authorization ?? '')?.[1];
    if (token === undefined) return noToken;
    const login = this.#logins.get(hash('sha256', token));
    if (login === undefined) sendSignal({ tag: 'loginRefused', credential: 'token' });
    return login ?? wrongToken;
  }

  #allowsHost(host: string): boolean {
    if (host === this.#lastAllowedHost) return true;
    const name = hostNameIn(host);
    if (isIP(name) === 0 && !(/[a-z]/.test(name) && isLoopback(name)) && !this.#hostNames.has(name)) return false;
    this.#lastAllowedHost = host;
    return true;
  }
}

/** Whether `login` may send the request `name`. */
export const maySend = ({ only }: Login, name: string, isRead: boolean): boolean =>
  only === undefined || (only === 'read' ? isRead : only.includes(name));

/** Whether `login` may act as one of `consumers`. A read-only token may not: events show what every caller has done. */
export const mayConsume = ({ only }: Login, consumers: readonly string[]): boolean =>
  only === undefined || (only !== 'read' && consumers.some((name) => only.includes(name)));

/** The refusal of a token that is too limited. */
export const tooLimited = ({ only }: Login): Problem =>
  forbidden(`this token is limited to ${only === 'read' ? 'reads' : only?.join(', ')}: use another one`);
