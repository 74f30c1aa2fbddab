/** A closed loop: each client keeps a fixed number of requests in flight. */
import type { LoadResult } from '../../define/tools/bench.js';
import { LoadClients, type LoadClientsOptions, type Operation } from './load-clients.js';
import { type Ending, Tally } from './tally.js';

/** The clients and operations of a closed loop. */
export interface LoopOptions<R, O> extends Omit<LoadClientsOptions<R, O>, 'ended' | 'timeoutMs'> {
  readonly bundle: number;
  readonly operation: (client: number, sequence: number) => Operation<R, O>;
  readonly timeoutMs?: number;
  readonly onAnswered?: (() => void) | undefined;
}

/** The default timeout of a request. */
export const requestTimeoutMs = 10_000;

/** A closed loop of many clients. */
export class ClosedLoop<R, O extends Ending> {
  readonly #options: LoopOptions<R, O>;
  readonly #sequences: number[];
  readonly #tally = new Tally();
  #clients: LoadClients<R, O> | undefined;

  private constructor(options: LoopOptions<R, O>) {
    this.#options = options;
    this.#sequences = new Array<number>(options.clients).fill(0);
  }

  /** Opens the sockets and starts the load. Throws if a socket cannot be opened. */
  static async over<R, O extends Ending>(options: LoopOptions<R, O>): Promise<ClosedLoop<R, O>> {
    const { clients, bundle, timeoutMs = requestTimeoutMs } = options;
    const loop = new ClosedLoop<R, O>(options);
    loop.#clients = await LoadClients.open({ ...options, timeoutMs, ended: loop.#ended });
    for (let i = 0; i < clients; i++) {
      for (let n = 0; n < bundle; n++) loop.#ask(i);
    }
    return loop;
  }

  /** Ends the warm-up and starts measuring. */
  measure(): void {
    this.#tally.start();
  }

  /** How many requests were answered since `measure`. */
  get answered(): number {
    return this.#tally.answered;
  }

  /** Stops measuring and returns the result. The clients continue until `close`. */
  result(): LoadResult {
    return this.#tally.result();
  }

  /** Ends all sessions. */
  async close(): Promise<void> {
    const clients = this.#clients;
    this.#clients = undefined;
    await clients?.close();
  }

  #ask(client: number): void {
    const sequence = this.#sequences[client] ?? 0;
    this.#sequences[client] = sequence + 1;
    this.#clients?.do(client, this.#options.operation(client, sequence), performance.now());
  }

  readonly #ended = (client: number, sinceMs: number, outcome: O, accepted: boolean): void => {
    if (accepted) this.#options.onAnswered?.();
    this.#tally.count(sinceMs, outcome, accepted);
    this.#ask(client);
  };
}
