/** The drill's writes, and the check that each acknowledged one is still there. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { BatchClient } from './stores.js';

interface Written {
  readonly batch: number;
  readonly position: number;
  readonly count: number;
  readonly bytes: number;
}

const callsInFlight = 16;
const patienceMs = 300_000;

const retried = async <A>(call: () => Promise<A>): Promise<A> => {
  for (const untilMs = performance.now() + patienceMs; ; await sleep(100)) {
    try {
      return await call();
    } catch (error) {
      if (performance.now() > untilMs) throw error;
    }
  }
};

const inParallel = async (count: number, work: (i: number) => Promise<void>): Promise<void> => {
  let next = 0;
  const worker = async (): Promise<void> => {
    while (next < count) await work(next++);
  };
  await Promise.all(Array.from({ length: callsInFlight }, worker));
};

/** Every value is different, and is written to a key of its own. */
export class Writes {
  client: BatchClient;
  /** In the order of their acknowledgements. */
  readonly acknowledged: Written[] = [];
  readonly #valueBytes: number;
  #batches = 0;

  constructor(client: BatchClient, valueBytes: number) {
    this.client = client;
    this.#valueBytes = valueBytes;
  }

  fill(values: number): Promise<void> {
    const each = Math.min(100, Math.ceil(50_000 / this.#valueBytes));
    return inParallel(Math.ceil(values / each), (i) =>
      this.#write(Math.min(each, values - i * each), this.#valueBytes),
    );
  }

  /** Writes one small value after another during `work`. Resolves to the longest write, in milliseconds. */
  async during(work: () => Promise<unknown>): Promise<number> {
    let [isOver, longestMs] = [false, 0];
    const write = async (): Promise<void> => {
      for (; !isOver; await sleep(50)) {
        const sinceMs = performance.now();
        await this.#write(1, 100);
        longestMs = Math.max(longestMs, performance.now() - sinceMs);
      }
    };
    const end = (): void => {
      isOver = true;
    };
    await Promise.all([write(), work().finally(end)]);
    return longestMs;
  }

  /** Rejects if an acknowledged value is missing or wrong. */
  verify(): Promise<void> {
    return inParallel(this.acknowledged.length, async (i) => {
      const { batch, position, count, bytes } = this.acknowledged[i] as Written;
      const found = await retried(() => this.client.read(position, count));
      const wrong = this.#values(batch, count, bytes).findIndex((value, j) => value !== found[j]);
      if (wrong >= 0) throw new Error(`value ${wrong} of batch ${batch} was acknowledged, but is missing or wrong`);
    });
  }

  #values(batch: number, length: number, bytes: number): readonly string[] {
    return Array.from({ length }, (_, i) => ''.padEnd(bytes, `${batch}.${i} `));
  }

  async #write(count: number, bytes: number): Promise<void> {
    const batch = this.#batches++;
    const position = await retried(() => this.client.write(batch, this.#values(batch, count, bytes)));
    this.acknowledged.push({ batch, position, count, bytes });
  }
}
