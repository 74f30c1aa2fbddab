/** A light load that can run for hours: its clients pause between requests, and it keeps no history. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Percentiles } from '../dashboard/model.js';

export interface LoadClient {
  /** Sends request number `n`, and returns whether it was answered. */
  request(n: number): Promise<boolean>;
  close(): Promise<void>;
}

const clients = 2;
const pauseMs = 20;

export class SteadyLoad {
  readonly #open: () => Promise<LoadClient>;
  #done: Promise<unknown> | undefined;
  #latenciesMs: number[] = [];
  #requests = 0;
  #isRunning = true;

  constructor(open: () => Promise<LoadClient>) {
    this.#open = open;
  }

  start(): void {
    this.#done = Promise.all(Array.from({ length: clients }, () => this.#run()));
  }

  /** The latency of the requests that were answered since the last call. */
  takeLatency(): Percentiles | undefined {
    const sorted = this.#latenciesMs.sort((a, b) => a - b);
    this.#latenciesMs = [];
    const at = (share: number): number => sorted[Math.floor(sorted.length * share)] as number;
    return sorted.length === 0 ? undefined : { p50Ms: at(0.5), p99Ms: at(0.99) };
  }

  async stop(): Promise<void> {
    this.#isRunning = false;
    await this.#done;
  }

  async #run(): Promise<void> {
    const client = await this.#open();
    while (this.#isRunning) {
      const startMs = performance.now();
      if (await client.request(this.#requests++)) this.#latenciesMs.push(performance.now() - startMs);
      await sleep(pauseMs);
    }
    await client.close();
  }
}
