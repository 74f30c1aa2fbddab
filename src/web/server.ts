/** The HTTP server of the dashboard and the viewer. It decides who may read and who may act, before any route runs. */
import { createHash, randomBytes, timingSafeEqual } from 'node:crypto';
import { createServer, type IncomingMessage, type Server } from 'node:http';
import { type AddressInfo, isIP } from 'node:net';
import { hostname } from 'node:os';
import { isLoopback, joinAddress } from '../spec/endpoint.js';
import { E } from '../spec/prelude.js';
import { pageJson } from './escape.js';

export interface Reply {
  readonly status: number;
  readonly type: 'text/html' | 'text/plain' | 'application/json';
  readonly body: string;
}

export const htmlReply = (body: string): Reply => ({ status: 200, type: 'text/html', body });

export const jsonReply = (value: unknown): Reply => ({ status: 200, type: 'application/json', body: pageJson(value) });

export const textReply = (status: number, text: string): Reply => ({ status, type: 'text/plain', body: `${text}\n` });

/** Handlers by method and path, such as `GET /`. Every route but a `GET` needs the token. */
export type Routes = Readonly<Record<string, (query: URLSearchParams) => Reply | Promise<Reply>>>;

export interface ServerOptions {
  readonly host: string;
  /** 0 takes any free port. */
  readonly port: number;
  /** Further names under which browsers reach the server, such as that of a reverse proxy. */
  readonly allowedHosts?: readonly string[];
  /** Whether reading needs the token too. It always does if other machines can reach the server. */
  readonly isPrivate: boolean;
  readonly routes: Routes;
}

const replyHeaders = {
  'cache-control': 'no-store',
  // A page in another site's frame could be overlaid, so that a user presses its buttons unknowingly.
  'content-security-policy': "frame-ancestors 'none'",
  'cross-origin-resource-policy': 'same-origin',
  // The address of a page can contain the token.
  'referrer-policy': 'no-referrer',
  'x-content-type-options': 'nosniff',
};

const parsed = (url: string): URL | undefined => (URL.canParse(url) ? new URL(url) : undefined);

const sha256 = (text: string): Buffer => createHash('sha256').update(text).digest();

/** A listening server. */
export class WebServer {
  readonly #options: ServerOptions;
  readonly #server: Server;
  readonly #token = randomBytes(16).toString('base64url');
  readonly #names: ReadonlySet<string>;

  private constructor(options: ServerOptions) {
    const { host, allowedHosts = [] } = options;
    const names = ['localhost', host, ...(isLoopback(host) ? [] : [hostname()]), ...allowedHosts];
    this.#options = options;
    this.#names = new Set(names.map((name) => name.toLowerCase()));
    this.#server = createServer({ requestTimeout: 10_000, headersTimeout: 10_000 }, (request, response) => {
      void this.#reply(request)
        .catch((error: unknown) => textReply(500, error instanceof Error ? error.message : String(error)))
        .then(({ status, type, body }) => {
          response.writeHead(status, { ...replyHeaders, 'content-type': `${type}; charset=utf-8` }).end(body);
        });
    });
  }

  /** `Left`: the code of the error, such as `EADDRINUSE`. */
  static async listen(options: ServerOptions): Promise<E.Either<string, WebServer>> {
    const web = new WebServer(options);
    const error = await new Promise<NodeJS.ErrnoException | undefined>((resolve) => {
      // The listener stays: a failed accept is also an `error` event, and must not end the process.
      web.#server.on('error', resolve);
      web.#server.listen({ host: options.host, port: options.port, exclusive: true }, () => resolve(undefined));
    });
    return error === undefined ? E.right(web) : E.left(error.code ?? error.message);
  }

  /** The address to open. It contains the token if any route needs it. */
  get url(): string {
    const { host, routes } = this.#options;
    const { port } = this.#server.address() as AddressInfo;
    const name = host === '0.0.0.0' || host === '::' ? hostname() : host;
    const needsToken = this.#isPrivate || Object.keys(routes).some((route) => !route.startsWith('GET '));
    return `http://${joinAddress(name, port)}/${needsToken ? `?token=${this.#token}` : ''}`;
  }

  async close(): Promise<void> {
    await new Promise<void>((resolve) => {
      this.#server.close(() => resolve());
      this.#server.closeAllConnections();
    });
  }

  get #isPrivate(): boolean {
    return this.#options.isPrivate || !isLoopback(this.#options.host);
  }

  async #reply(request: IncomingMessage): Promise<Reply> {
    const refusal = this.#whyForeign(request);
    if (refusal !== undefined) return textReply(403, refusal);
    const url = parsed(`http://server${request.url}`);
    if (url?.pathname === '/favicon.ico') return { status: 204, type: 'text/plain', body: '' };
    const method = request.method === 'HEAD' ? 'GET' : request.method;
    const name = `${method} ${url?.pathname}`;
    const { routes } = this.#options;
    const route = Object.hasOwn(routes, name) ? routes[name] : undefined;
    if (url === undefined || route === undefined) return textReply(404, 'There is no such page.');
    const hasToken = timingSafeEqual(sha256(url.searchParams.get('token') ?? ''), sha256(this.#token));
    if (!hasToken && (this.#isPrivate || method !== 'GET'))
      return textReply(403, 'The token is missing or wrong. Open the full address that the command printed.');
    return route(url.searchParams);
  }

  /**
   * Another site can point its own name at this address (DNS rebinding), and then read the replies as its own. It
   * cannot do that with an IP address, so those are always accepted.
   */
  #whyForeign({ headers: { host = '', origin } }: IncomingMessage): string | undefined {
    const asked = parsed(`http://${host}`);
    const name = asked?.hostname.replace(/^\[(.*)\]$/, '$1') ?? '';
    if (isIP(name) === 0 && !this.#names.has(name))
      return `This server does not answer to the host name "${name}". Use its IP address, or pass --allow-host.`;
    if (origin !== undefined && parsed(origin)?.host !== asked?.host)
      return 'This server does not accept requests from the pages of other sites.';
    return undefined;
  }
}
