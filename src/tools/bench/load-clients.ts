/** The clients of a load, each with its own session. They are lightweight, so that the service is the bottleneck. */
import { PendingRequests } from '../../client/pending-requests.js';
import { E } from '../../spec/prelude.js';
import type { Ending } from './tally.js';

/** The client interface that a load needs. `R` is a request, and `O` its outcome. */
export interface LoopPort<R, O> {
  /** Sends a request and returns its ID. */
  request(asked: R, timeoutMs: number): number;
  onSettled(callback: (id: number, outcome: O) => void): void;
  onTime(): void;
  /** Creates another client on the same socket. */
  another(): LoopPort<R, O>;
  close(): Promise<void>;
}

/** One measured operation: a single request, or a sequence of them. */
export interface Operation<R, O> {
  readonly asked: R;
  /** Whether the outcome is the expected one. */
  readonly accept: (outcome: O) => boolean;
  /** The operation's next request, sent once this one's outcome is accepted. */
  readonly next?: Operation<R, O>;
}

/** How a load opens its clients and receives their outcomes. */
export interface LoadClientsOptions<R, O> {
  readonly clients: number;
  /** The number of sockets, which clients share round-robin. By default, each client has its own. */
  readonly sockets?: number | undefined;
  /** Opens a client on its own socket. Returns `Left` with the reason on failure. */
  readonly openPort: () => Promise<E.Either<string, LoopPort<R, O>>>;
  /** The timeout of a request. */
  readonly timeoutMs: number;
  /** Called when an operation that started at `sinceMs` has ended. */
  readonly ended: (client: number, sinceMs: number, outcome: O, accepted: boolean) => void;
}

/** How often the clients' retry timers are polled. */
const tickMs = 20;

interface Doing<R, O> {
  readonly operation: Operation<R, O>;
  readonly sinceMs: number;
}

/** Runs operations on a pool of clients. */
export class LoadClients<R, O extends Ending> {
  readonly #options: LoadClientsOptions<R, O>;
  readonly #ports: LoopPort<R, O>[] = [];
  #ticker: NodeJS.Timeout | undefined;

  private constructor(options: LoadClientsOptions<R, O>) {
    this.#options = options;
  }

  /** Opens the clients. Throws if a socket cannot be opened. */
  static async open<R, O extends Ending>(options: LoadClientsOptions<R, O>): Promise<LoadClients<R, O>> {
    const clients = new LoadClients<R, O>(options);
    for (let i = 0; i < options.clients; i++) clients.#ports.push(await clients.#opened(i));
    clients.#ticker = setInterval(() => {
      for (const port of clients.#ports) port.onTime();
    }, tickMs);
    return clients;
  }

  /** Starts an operation on a client. Its latency counts from `sinceMs`. */
  readonly do = (client: number, operation: Operation<R, O>, sinceMs: number): void => {
    this.#ask(client, { operation, sinceMs });
  };

  /** Closes all sessions, which fails the requests in flight. */
  async close(): Promise<void> {
    clearInterval(this.#ticker);
    await Promise.all(this.#ports.map((port) => port.close()));
  }

  /** By client and id of the request. */
  readonly #inFlight: PendingRequests<Doing<R, O>>[] = [];

  #ask(client: number, doing: Doing<R, O>): void {
    const id = this.#ports[client]?.request(doing.operation.asked, this.#options.timeoutMs) ?? 0;
    this.#inFlight[client]?.put(id, doing);
  }

  async #opened(client: number): Promise<LoopPort<R, O>> {
    const { clients, sockets = clients, openPort } = this.#options;
    const beside = this.#ports[client - sockets];
    const opened = beside === undefined ? await openPort() : E.right(beside.another());
    if (E.isLeft(opened)) throw new Error(opened.left);
    const underWay = new PendingRequests<Doing<R, O>>();
    this.#inFlight.push(underWay);
    opened.right.onSettled((id, outcome) => {
      const { operation, sinceMs } = underWay.take(id) as Doing<R, O>;
      const accepted = operation.accept(outcome);
      if (accepted && operation.next !== undefined) this.#ask(client, { operation: operation.next, sinceMs });
      else this.#options.ended(client, sinceMs, outcome, accepted);
    });
    return opened.right;
  }
}
