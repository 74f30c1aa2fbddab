/** Redis clients that use every gateway of a cluster, move on when theirs dies, and record what they were told. */

import { setTimeout as sleep } from 'node:timers/promises';
import { Redis } from 'ioredis';
import type { Call, Result } from '../../src/checks/linearizability/index.js';
import type { ProcessCluster } from '../../src/tools/processes/process-cluster.js';
import { RecordedLoad } from '../../src/tools/recorded-load.js';

/** The number of counters. */
export const countersCount = 120;

/** The `n`th counter, in the order of the keys. */
export const counterKey = (n: number): string => `key-${String(n).padStart(4, '0')}`;

/** The load. Its clients increment and read counters, and overwrite and read a note beside each. */
export class RedisLoad extends RecordedLoad {
  /** Commands that were answered. */
  answered = 0;
  /** The longest that an answered command took. */
  longestMs = 0;
  /** Error replies. A lost connection is none. */
  readonly errors: string[] = [];
  readonly #cluster: ProcessCluster;
  readonly #thinkMs: number;

  /** `thinkMs`: the pause between a client's commands. */
  constructor(cluster: ProcessCluster, thinkMs: number) {
    super();
    this.#cluster = cluster;
    this.#thinkMs = thinkMs;
  }

  start(clients: number): void {
    this.run(clients, (client) => this.#run(client));
  }

  /** Increments every counter once, so that each has a value to move. */
  async fill(): Promise<void> {
    const redis = this.#connect(0);
    for (let n = 0; n < countersCount; n++) await this.#increment(redis, 'filler', counterKey(n));
    redis.disconnect();
  }

  /** Reads every counter and note, as part of the history. Returns the counters. */
  async readBack(): Promise<ReadonlyMap<string, number>> {
    const redis = this.#connect(0);
    const found = new Map<string, number>();
    for (const key of this.ledger.keys()) {
      found.set(key, Number(await this.#get(redis, 'reader', key)));
      await this.#get(redis, 'reader', `${key}-note`);
    }
    redis.disconnect();
    return found;
  }

  #connect(turn: number): Redis {
    const ports = this.#cluster.nodes.flatMap((node) => (node.gone ? [] : (node.respPort ?? [])));
    const redis = new Redis(ports[turn % ports.length] as number, '127.0.0.1', { retryStrategy: () => null });
    // The pending command fails too, and is recorded there.
    return redis.on('error', () => undefined);
  }

  async #run(client: number): Promise<void> {
    const name = `client ${client}`;
    let redis = this.#connect(client);
    for (let n = 0; this.isRunning; n++) {
      const key = counterKey((client * 31 + n * 7) % countersCount);
      const commands = [
        () => this.#increment(redis, name, key),
        () => this.#get(redis, name, key),
        () => this.#increment(redis, name, key),
        () => this.#set(redis, name, `${key}-note`, `${client}.${n}`),
        () => this.#increment(redis, name, key),
        () => this.#get(redis, name, `${key}-note`),
        () => this.#get(redis, name, key),
      ];
      if ((await commands[n % commands.length]?.()) === undefined) {
        redis.disconnect();
        redis = this.#connect(client + n);
      }
      await sleep(this.#thinkMs);
    }
    redis.disconnect();
  }

  async #increment(redis: Redis, name: string, key: string): Promise<Result | undefined> {
    const sum = await this.#recorded(name, { op: 'increment', key, args: [1] }, () => redis.incr(key));
    this.ledger.incremented(key, sum !== undefined);
    return sum;
  }

  #get(redis: Redis, name: string, key: string): Promise<Result | undefined> {
    return this.#recorded(name, { op: 'get', key, args: [] }, () => redis.get(key));
  }

  #set(redis: Redis, name: string, key: string, value: string): Promise<Result | undefined> {
    return this.#recorded(name, { op: 'set', key, args: [value] }, async () => (await redis.set(key, value)) === 'OK');
  }

  /** The reply; `undefined` if the outcome is unknown. */
  async #recorded(name: string, call: Call, send: () => Promise<Result>): Promise<Result | undefined> {
    const id = this.history.call(name, call);
    const startMs = performance.now();
    try {
      const result = await send();
      this.history.returned(id, result);
      this.answered++;
      this.longestMs = Math.max(this.longestMs, performance.now() - startMs);
      return result;
    } catch (error) {
      if (error instanceof Error && error.name === 'ReplyError') this.errors.push(error.message);
      this.history.gaveUp(id, Infinity);
      return undefined;
    }
  }
}
