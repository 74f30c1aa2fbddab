/**
 * An open loop: requests start at a fixed rate, whether or not earlier ones were answered. Latency counts from the
 * scheduled start, which avoids coordinated omission (Tene).
 */
import type { LoadResult } from '../../define/tools/bench.js';
import { LoadClients, type LoadClientsOptions, type Operation } from './load-clients.js';
import { type Ending, Tally } from './tally.js';

/** The niceness of local nodes. If they starved the load generator of CPU, its delays would count as their latency. */
export const nodesGiveWay = 10;

/** Caps the operations started per turn, so that a load that is catching up still processes replies. */
const madeAtOnceMax = 4096;

/** An operation is dropped if it has not started within this share of its timeout. */
const lateShare = 1 / 4;

/** The clients, operations and rate of an open loop. */
export interface OpenLoopOptions<R, O> extends Omit<LoadClientsOptions<R, O>, 'ended'> {
  /** Evenly spaced operations per second, across all clients. */
  readonly rate: number;
  readonly operation: (client: number, sequence: number) => Operation<R, O>;
}

/** An open loop that uses its clients round-robin. */
export class OpenLoop<R, O extends Ending> {
  readonly #options: OpenLoopOptions<R, O>;
  readonly #clients: LoadClients<R, O>;
  readonly #tally: Tally;
  readonly #startedAt = performance.now();
  #made = 0;
  #timer: NodeJS.Timeout;

  private constructor(options: OpenLoopOptions<R, O>, clients: LoadClients<R, O>, tally: Tally) {
    this.#options = options;
    this.#clients = clients;
    this.#tally = tally;
    this.#timer = setTimeout(this.#turn, 1);
  }

  /** Opens the sockets and starts the load. Throws if a socket cannot be opened. */
  static async over<R, O extends Ending>(options: OpenLoopOptions<R, O>): Promise<OpenLoop<R, O>> {
    const tally = new Tally();
    const ended = (_client: number, sinceMs: number, outcome: O, accepted: boolean): void =>
      tally.count(sinceMs, outcome, accepted);
    return new OpenLoop(options, await LoadClients.open({ ...options, ended }), tally);
  }

  /** Ends the warm-up and starts measuring. */
  measure(): void {
    this.#tally.start();
  }

  /** Stops measuring and returns the result. The clients continue until `close`. */
  result(): LoadResult {
    return this.#tally.result();
  }

  /** Ends all sessions. */
  async close(): Promise<void> {
    clearTimeout(this.#timer);
    await this.#clients.close();
  }

  readonly #turn = (): void => {
    const { rate, clients, operation, timeoutMs } = this.#options;
    const due = ((performance.now() - this.#startedAt) / 1000) * rate;
    const missed = Math.floor(due - this.#made - ((lateShare * timeoutMs) / 1000) * rate);
    if (missed > 0) {
      this.#tally.fail('never asked, the load fell behind', missed);
      this.#made += missed;
    }
    for (const until = Math.min(due, this.#made + madeAtOnceMax); this.#made < until; this.#made++) {
      const client = this.#made % clients;
      const sinceMs = this.#startedAt + (this.#made / rate) * 1000;
      this.#clients.do(client, operation(client, Math.floor(this.#made / clients)), sinceMs);
    }
    this.#timer = setTimeout(this.#turn, 1);
  };
}
