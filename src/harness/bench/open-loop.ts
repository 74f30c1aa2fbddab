/**
 * Requests that come when they come, whether or not earlier ones are answered: a load of many users who know nothing of
 * each other. Each one's time counts from the moment at which it was to be made, so that what had to wait behind a slow
 * answer is counted as slow (Tene's "coordinated omission").
 */
import type { LoadResult } from '../../system/tools/bench.js';
import { LoadClients, type LoadClientsOptions, type Operation } from './load-clients.js';
import { type Ending, Tally } from './tally.js';

/**
 * How much the nodes on this machine give way to the load (`nice`): clients that share the processors with them, and
 * come late, would measure themselves.
 */
export const nodesGiveWay = 10;

/** Operations that are made before answers have their turn: a load that caught up first would hear none any more. */
const madeAtOnceMax = 4096;

/** The share of its time after which an operation that was not even made is given up. */
const lateShare = 1 / 4;

/** What is asked, and how often. */
export interface OpenLoopOptions<R, O> extends Omit<LoadClientsOptions<R, O>, 'ended'> {
  /** Operations a second, of all clients together, at equal distances. */
  readonly rate: number;
  readonly operation: (client: number, sequence: number) => Operation<R, O>;
}

/** An open loop of many clients, who take turns. */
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

  /** Opens the sockets and starts asking. Throws where a socket cannot be opened. */
  static async over<R, O extends Ending>(options: OpenLoopOptions<R, O>): Promise<OpenLoop<R, O>> {
    const tally = new Tally();
    const ended = (_client: number, sinceMs: number, outcome: O, accepted: boolean): void =>
      tally.count(sinceMs, outcome, accepted);
    return new OpenLoop(options, await LoadClients.open({ ...options, ended }), tally);
  }

  /** Starts to count: what came before was warm-up. */
  measure(): void {
    this.#tally.start();
  }

  /** Stops counting; what was counted. The clients go on until `close`. */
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
