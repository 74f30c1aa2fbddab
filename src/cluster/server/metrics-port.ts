/** The read-only HTTP server for `/livez`, `/readyz` and `/metrics`. */
import { createServer, type Server } from 'node:http';
import type { AddressInfo, Socket } from 'node:net';
import type { GatewayAddress } from '../../network/ports/address.js';

/** Supplies the content of the endpoints. */
export interface MetricsSource {
  /** Why the node cannot serve now, or `undefined` if it is ready. */
  unready(): string | undefined;
  metrics(): Promise<{ readonly text: string; readonly contentType: string }>;
}

export interface Answer {
  readonly status: number;
  readonly text: string;
  readonly contentType?: string;
}

const pageAt = async (path: string, told: MetricsSource): Promise<Answer> => {
  switch (path) {
    // Any response shows that the process is alive.
    case '/livez':
      return { status: 200, text: 'alive\n' };
    case '/readyz': {
      const why = told.unready();
      return why === undefined ? { status: 200, text: 'ready\n' } : { status: 503, text: `${why}\n` };
    }
    case '/metrics':
      return { status: 200, ...(await told.metrics()) };
    default:
      return { status: 404, text: 'not found: use /livez, /readyz or /metrics\n' };
  }
};

/** The response to a GET of `path`. A failure to collect metrics must not crash the node, so it never rejects. */
export const answerOf = (told: MetricsSource, path: string): Promise<Answer> =>
  pageAt(path, told).catch((error: unknown) => ({ status: 500, text: `${String(error)}\n` }));

/** The time limit for receiving a request, so that slow clients cannot hold connections open. */
const requestMsMax = 5_000;

/** Closes the oldest connection to make room. Rejecting the newest would let idle clients fail a liveness probe. */
const limitConnections = (server: Server, connectionsMax: number): void => {
  const open = new Set<Socket>();
  server.on('connection', (socket) => {
    open.add(socket);
    socket.once('close', () => open.delete(socket));
    const [oldest] = open;
    if (oldest === undefined || open.size <= connectionsMax) return;
    open.delete(oldest);
    oldest.destroy();
  });
};

/** A metrics server, on any thread. */
export type OpenPort = Pick<MetricsPort, 'port' | 'close'>;

/** A running metrics server. */
export class MetricsPort {
  readonly #server: Server;

  private constructor(server: Server) {
    this.#server = server;
  }

  /** Starts listening. Returns the error's code if that fails. */
  static async take(
    { host, port }: GatewayAddress,
    answerTo: (path: string) => Promise<Answer>,
    connectionsMax: number,
  ): Promise<MetricsPort | string> {
    const limits = { requestTimeout: requestMsMax, headersTimeout: requestMsMax, maxHeaderSize: 8 * 1024 };
    const server = createServer(limits, (request, response) => {
      const isQuestion = request.method === 'GET' || request.method === 'HEAD';
      const refused: Answer = { status: 405, text: 'only GET and HEAD are supported\n' };
      const answered = isQuestion ? answerTo((request.url ?? '').split('?', 1)[0] ?? '') : refused;
      void Promise.resolve(answered).then(({ status, text, contentType = 'text/plain; charset=utf-8' }) => {
        response.writeHead(status, { 'content-type': contentType });
        response.end(text);
      });
    });
    limitConnections(server, connectionsMax);
    const error = await new Promise<NodeJS.ErrnoException | undefined>((resolve) => {
      // The listener stays: a failed accept is also an `error` event, and must not end the process.
      server.on('error', resolve);
      server.listen({ host, port, exclusive: true }, () => resolve(undefined));
    });
    return error === undefined ? new MetricsPort(server) : (error.code ?? error.message);
  }

  get port(): number {
    return (this.#server.address() as AddressInfo).port;
  }

  /** Stops listening and closes all connections. */
  async close(): Promise<void> {
    await new Promise<void>((resolve) => {
      this.#server.close(() => resolve());
      this.#server.closeAllConnections();
    });
  }
}
