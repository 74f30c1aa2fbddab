/** Clients that do what a load tells them, each in its own session. Light, so that what is measured is the service. */
import { UnderWay } from '../../client/under-way.js';
import { E } from '../../spec/prelude.js';
import type { Ending } from './tally.js';

/** A client of any system, as a load needs it. `R` what it asks, `O` how that ends. */
export interface LoopPort<R, O> {
  /** Asks; the id of the request. */
  request(asked: R, timeoutMs: number): number;
  onSettled(callback: (id: number, outcome: O) => void): void;
  onTime(): void;
  /** One more on its socket. */
  another(): LoopPort<R, O>;
  close(): Promise<void>;
}

/** Something that a client does: one request, or several one after the other. */
export interface Operation<R, O> {
  readonly asked: R;
  /** Whether this is the answer that it should get. */
  readonly accept: (outcome: O) => boolean;
  /** What belongs to it, and is asked once this one is answered. */
  readonly next?: Operation<R, O>;
}

/** How clients are opened, and what is done when they have done something. */
export interface LoadClientsOptions<R, O> {
  readonly clients: number;
  /** So many sockets are shared by the clients, in turn; absent: each has its own. */
  readonly sockets?: number | undefined;
  /** Opens a client on a socket of its own. `Left`: one sentence. */
  readonly openPort: () => Promise<E.Either<string, LoopPort<R, O>>>;
  /** After which a request without an answer is given up. */
  readonly timeoutMs: number;
  /** What began at `sinceMs` has ended, with `outcome`, which was `accepted` or not. */
  readonly ended: (client: number, sinceMs: number, outcome: O, accepted: boolean) => void;
}

/** How often clients are asked whether they want to try again. */
const tickMs = 20;

interface Doing<R, O> {
  readonly operation: Operation<R, O>;
  readonly sinceMs: number;
}

/** Several clients. */
export class LoadClients<R, O extends Ending> {
  readonly #options: LoadClientsOptions<R, O>;
  readonly #ports: LoopPort<R, O>[] = [];
  #ticker: NodeJS.Timeout | undefined;

  private constructor(options: LoadClientsOptions<R, O>) {
    this.#options = options;
  }

  /** Opens their sockets. Throws where one cannot be opened. */
  static async open<R, O extends Ending>(options: LoadClientsOptions<R, O>): Promise<LoadClients<R, O>> {
    const clients = new LoadClients<R, O>(options);
    for (let i = 0; i < options.clients; i++) clients.#ports.push(await clients.#opened(i));
    clients.#ticker = setInterval(() => {
      for (const port of clients.#ports) port.onTime();
    }, tickMs);
    return clients;
  }

  /** Has the client do it; `sinceMs`: the moment from which on its time counts. */
  readonly do = (client: number, operation: Operation<R, O>, sinceMs: number): void => {
    this.#ask(client, { operation, sinceMs });
  };

  /** Ends all sessions; what is under way ends as closed. */
  async close(): Promise<void> {
    clearInterval(this.#ticker);
    await Promise.all(this.#ports.map((port) => port.close()));
  }

  /** By client and id of the request. */
  readonly #underWay: UnderWay<Doing<R, O>>[] = [];

  #ask(client: number, doing: Doing<R, O>): void {
    const id = this.#ports[client]?.request(doing.operation.asked, this.#options.timeoutMs) ?? 0;
    this.#underWay[client]?.put(id, doing);
  }

  async #opened(client: number): Promise<LoopPort<R, O>> {
    const { clients, sockets = clients, openPort } = this.#options;
    const beside = this.#ports[client - sockets];
    const opened = beside === undefined ? await openPort() : E.right(beside.another());
    if (E.isLeft(opened)) throw new Error(opened.left);
    const underWay = new UnderWay<Doing<R, O>>();
    this.#underWay.push(underWay);
    opened.right.onSettled((id, outcome) => {
      const { operation, sinceMs } = underWay.take(id) as Doing<R, O>;
      const accepted = operation.accept(outcome);
      if (accepted && operation.next !== undefined) this.#ask(client, { operation: operation.next, sinceMs });
      else this.#options.ended(client, sinceMs, outcome, accepted);
    });
    return opened.right;
  }
}
