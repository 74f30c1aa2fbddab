/**
 * A workload with a recorded history. Until they are stopped, IronKV clients increment counters and run mixed commands
 * on a few contended keys, called notes.
 */

import { E } from '../../../src/spec/prelude.js';
import { opened, RecordedLoad } from '../../../src/tools/recorded-load.js';
import * as kv from '../client/client.js';
import { RecordedKvStore } from '../client/recorded.js';

/** The number of clients. */
export const kvClients = 4;
/** The requests in flight per client. */
const lanes = 8;
/** The number of counter keys. */
export const keysCount = 2000;
const timeoutMs = 5000;
/** The timeout of the final reads. It is longer, because all keys are read at once and the reads queue up. */
const readTimeoutMs = 30_000;

/** The `n`th counter key, in key order. */
export const keyOf = (n: number): string => `key-${String(n).padStart(6, '0')}`;
/** A key or value in UTF-8. */
export const bytesOf = (text: string): Uint8Array => Buffer.from(text);

/** Keys that all clients modify with many kinds of commands. Half sort below the counters, and half above. */
const noteKeys = Array.from({ length: 16 }, (_, i) => bytesOf(`${i % 2 === 0 ? 'a' : 'z'}-note-${i}`));

/** A client's `n`th request on a note key. */
const changeNote = (store: RecordedKvStore, n: number): Promise<E.Either<kv.RequestError, unknown>> => {
  const key = noteKeys[(n * 5) % noteKeys.length] as Uint8Array;
  const options = { timeoutMs };
  const value = bytesOf(String(n % 10));
  const requests = [
    () => store.set(key, value, { ...options, when: 'absent' }),
    () => store.append(key, value, options),
    () => store.length(key, options),
    () => store.compareAndSet(key, value, bytesOf('1'), options),
    () => store.get(key, options),
    () => store.set(key, value, { ...options, when: 'present' }),
    () => store.increment(key, n, options),
    () => store.delete(key, options),
    () => store.compareAndSet(key, null, value, options),
    () => store.set(key, value, options),
    // Both keys are in the same half, so they normally have the same owner.
    () =>
      store.setAll(
        [
          { key, value },
          { key: noteKeys[(n * 5 + 2) % noteKeys.length] as Uint8Array, value },
        ],
        options,
      ),
  ];
  return (requests[n % requests.length] as (typeof requests)[number])();
};

/** Clients that increment counters, a few at a time, and modify notes until they are stopped. */
export class KvLoad extends RecordedLoad {
  start(options: kv.ClientOptions): void {
    this.run(kvClients, async (i) => {
      const client = await opened(kv.KvStoreClient.open(options));
      await this.#client(i, client).finally(() => client.close());
    });
  }

  /** Reads the final value of each counter in the ledger. Throws if the service does not answer. */
  async readBack(options: kv.ClientOptions, limitMs = readTimeoutMs): Promise<ReadonlyMap<string, number>> {
    const client = await opened(kv.KvStoreClient.open(options));
    return this.readNumbers({
      get: (key) => client.get(key, { timeoutMs: limitMs }),
      close: () => client.close(),
    });
  }

  async #client(i: number, client: kv.KvStoreClient): Promise<void> {
    const store = new RecordedKvStore(client, this.history, `client ${i}`);
    for (let n = i; this.isRunning; n += lanes) {
      const keys = Array.from({ length: lanes - 1 }, (_, k) => keyOf(((n + k) * 7919) % keysCount));
      const counted = keys.map(async (key) => {
        const answer = await store.increment(bytesOf(key), 1, { timeoutMs });
        this.ledger.incremented(key, E.isRight(answer));
        if (E.isRight(answer)) this.gaps.answered();
      });
      await Promise.all([...counted, changeNote(store, (n - i) / lanes + i * 3)]);
    }
  }
}
