/** Increments of one counter under way while replicas come and go, and what is wrong with their answers. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { ClientKeys } from '../../src/network/encryption/key-ring.js';
import { CounterClient } from '../../src/replication/client/client.js';
import type { EndPoint } from '../../src/spec/endpoint.js';
import { E } from '../../src/spec/prelude.js';
import { KvStoreClient } from '../../systems/ironkv/index.js';
import { RsmClient } from '../../systems/ironrsm/index.js';

const clients = 8;
const requestsOfEach = 24;

/** Increments the counter, and returns its new value. */
export type Increment = () => Promise<E.Either<{ readonly message: string }, number>>;

/** An increment that was answered: with `count`, between two moments. */
interface Answered {
  readonly count: number;
  readonly askedMs: number;
  readonly toldMs: number;
}

/** Increments without end. */
export class Load {
  readonly answered: Answered[] = [];
  readonly failures: string[] = [];
  /** Clients rest once so many are answered. */
  until = 0;
  readonly #patience: { readonly timeoutMs: number };
  #isOver = false;
  /** Between two increments, and when the next may be asked for. */
  #gapMs = 0;
  #nextMs = 0;
  readonly #running: Promise<void>[] = [];
  readonly #opened: { close(): Promise<void> }[] = [];

  /** Who is not answered for `timeoutMs` fails. */
  constructor(timeoutMs = 60_000) {
    this.#patience = { timeoutMs };
  }

  async open(cluster: string, replicas: readonly EndPoint[], keys?: ClientKeys): Promise<void> {
    for (let i = 0; i < clients; i++) {
      const opened = await RsmClient.open({ cluster, replicas, keys });
      if (E.isLeft(opened)) throw new Error(opened.left);
      this.#opened.push(opened.right);
      const counter = new CounterClient(opened.right);
      for (let j = 0; j < requestsOfEach; j++) this.#running.push(this.#ask(() => counter.increment(this.#patience)));
    }
  }

  /** As `open`, where the counter is a key of IronKV. */
  async openKv(cluster: string, hosts: readonly EndPoint[], keys?: ClientKeys): Promise<void> {
    const key = Buffer.from('counter');
    for (let i = 0; i < clients; i++) {
      const opened = await KvStoreClient.open({ cluster, hosts, keys });
      if (E.isLeft(opened)) throw new Error(opened.left);
      const store = opened.right;
      this.#opened.push(store);
      for (let j = 0; j < requestsOfEach; j++)
        this.#running.push(this.#ask(() => store.increment(key, 1, this.#patience)));
    }
  }

  /** Lets a client that the caller has opened keep `inFlight` increments in flight; `close` closes it. */
  drive(client: { close(): Promise<void> }, increment: Increment, inFlight: number): void {
    this.#opened.push(client);
    for (let i = 0; i < inFlight; i++) this.#running.push(this.#ask(increment));
  }

  async #ask(increment: Increment): Promise<void> {
    while (!this.#isOver) {
      if (this.answered.length >= this.until) await sleep(5);
      else {
        if (this.#gapMs > 0) await this.#turn();
        const askedMs = performance.now();
        const count = await increment();
        if (E.isRight(count)) this.answered.push({ count: count.right, askedMs, toldMs: performance.now() });
        else this.failures.push(count.left.message);
      }
    }
  }

  #turn(): Promise<void> {
    const nowMs = performance.now();
    this.#nextMs = Math.max(this.#nextMs + this.#gapMs, nowMs);
    return sleep(this.#nextMs - nowMs);
  }

  /** From now on clients never rest, and ask `rate` times a second at most. */
  goOn(rate: number): void {
    this.until = Number.POSITIVE_INFINITY;
    this.#gapMs = 1000 / rate;
  }

  /** Waits until `more` further increments were answered. */
  async answers(more: number): Promise<void> {
    const until = this.answered.length + more;
    this.until = Math.max(this.until, until);
    while (this.answered.length < until) await sleep(5);
  }

  /** Waits until an increment is answered that was asked for after this call. Throws once one has failed. */
  async freshAnswer(): Promise<void> {
    const sinceMs = performance.now();
    while ((this.answered.at(-1)?.askedMs ?? 0) <= sinceMs) {
      if (this.failures.length > 0) throw new Error(this.failures[0]);
      this.until = Math.max(this.until, this.answered.length + 1);
      await sleep(5);
    }
  }

  async close(): Promise<void> {
    this.#isOver = true;
    await Promise.all(this.#running);
    for (const client of this.#opened) await client.close();
  }
}

/**
 * What is wrong with a history of increments that were all answered. It is linearizable if their counts are 1, 2, 3 and
 * so on, and nobody was told a count before a smaller one was asked for.
 */
export const mistakeIn = (answered: readonly Answered[]): string | undefined => {
  const ordered = [...answered].sort((a, b) => a.count - b.count);
  let lastAskedMs = 0;
  for (const [i, { count, askedMs, toldMs }] of ordered.entries()) {
    if (count !== i + 1) return `increment ${i + 1} was answered with ${count}`;
    if (lastAskedMs > toldMs) return `the count ${count} was told before a smaller one was asked for`;
    lastAskedMs = Math.max(lastAskedMs, askedMs);
  }
  return undefined;
};

/** The longest time without any answer, in milliseconds. */
export const longestPauseMs = (answered: readonly Answered[]): number => {
  const told = answered.map(({ toldMs }) => toldMs).sort((a, b) => a - b);
  return Math.round(told.reduce((max, ms, i) => Math.max(max, ms - (told[i - 1] ?? ms)), 0));
};
