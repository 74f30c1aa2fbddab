/** Runs clients against a real cluster, and records their requests. A workload only decides what each client sends. */
import type { Call, Result } from '../checks/linearizability/index.js';
import type { StoreClient } from '../define/tools/store.js';
import { E } from '../spec/prelude.js';
import { GapRecorder } from './gap-recorder.js';
import { type History, newHistory } from './history.js';
import { Ledger } from './ledger.js';

/** The client in `opening`. Throws the reason if it could not be opened. */
export const opened = async <Client>(opening: Promise<E.Either<string, Client>>): Promise<Client> => {
  const client = await opening;
  if (E.isLeft(client)) throw new Error(client.left);
  return client.right;
};

/** Concurrent clients, with their history and their acknowledged writes. */
export class RecordedLoad {
  readonly history: History = newHistory();
  readonly ledger: Ledger = new Ledger();
  readonly gaps: GapRecorder = new GapRecorder();
  #isRunning = true;
  #ended: Promise<readonly PromiseSettledResult<void>[]> = Promise.resolve([]);

  /** True until `stop`. Each client checks it between two requests. */
  get isRunning(): boolean {
    return this.#isRunning;
  }

  /** Starts `count` clients, numbered from 0. Call it once. */
  run(count: number, client: (index: number) => Promise<void>): void {
    this.#ended = Promise.allSettled(Array.from({ length: count }, (_, index) => client(index)));
  }

  /** Waits until every client has finished its requests. Then throws the error of a client that failed. */
  async stop(): Promise<void> {
    this.#isRunning = false;
    for (const ended of await this.#ended) if (ended.status === 'rejected') throw ended.reason;
  }

  /**
   * Sends a request, and records it with its reply. Every failure counts as an unknown outcome, which cannot cause a
   * false alarm. `client` may have only one request in flight.
   */
  async record<Failure, Reply>(
    client: string,
    call: Call,
    send: () => Promise<E.Either<Failure, Reply>>,
    resultOf: (reply: Reply) => Result,
  ): Promise<E.Either<Failure, Reply>> {
    const id = this.history.call(client, call);
    const reply = await send();
    if (E.isLeft(reply)) this.history.gaveUp(id);
    else {
      this.history.returned(id, resultOf(reply.right));
      this.gaps.answered();
    }
    return reply;
  }

  /**
   * Reads the number under each key of the ledger, 0 for an absent key, as part of the history. Closes `store`. Throws
   * if a read fails.
   */
  async readNumbers(store: Pick<StoreClient, 'get' | 'close'>): Promise<ReadonlyMap<string, number>> {
    const textOf = (value: Uint8Array | null): string | null => value && Buffer.from(value).toString();
    const read = async (key: string, lane: number): Promise<[string, number]> => {
      const get = () => store.get(Buffer.from(key));
      const value = await this.record(`reader ${lane}`, { op: 'get', key, args: [] }, get, textOf);
      if (E.isLeft(value)) throw new Error(`"${key}" could not be read back: ${value.left.message}`);
      return [key, Number(textOf(value.right) ?? 0)];
    };
    return new Map(await Promise.all(this.ledger.keys().map(read)).finally(() => store.close()));
  }
}
