/** The demo's workload: each client increments shared counters, and overwrites a key of its own. */

import { E } from '../../spec/prelude.js';
import { demoTimeoutMs, serviceTimeoutMs as timeoutMs } from '../../tools/service.js';
import type { CommandError, KvClient } from '../client/client.js';
import { ReplicatedKvLoad } from './kv-load.js';

const counters = 16;

/** Throws for a failure that no fault of the cluster explains. */
const isAcknowledged = (reply: E.Either<CommandError, unknown>): boolean => {
  if (E.isLeft(reply) && (!('known' in reply.left) || reply.left.tag === 'TooLarge'))
    throw new Error(reply.left.message);
  return E.isRight(reply);
};

/** The demo's clients. Their history can be checked against the linearizability model `kv`. */
export class DemoLoad extends ReplicatedKvLoad {
  start(clients: number): void {
    this.run(clients, (i) =>
      this.withStore(async (store) => {
        for (let n = 1; this.isRunning; n++) {
          if (n % 3 === 0) await this.#write(store, `client ${i}`, `note-${i}`, n);
          else await this.#increment(store, `client ${i}`, `count-${(i * 5 + n) % counters}`);
        }
      }),
    );
  }

  /** Increments `key` once, in a new session, and returns whether that was acknowledged. */
  increment(key: string): Promise<boolean> {
    return this.withStore((store) => this.#increment(store, `client of ${key}`, key, demoTimeoutMs));
  }

  async #increment(store: KvClient, client: string, key: string, limitMs = timeoutMs): Promise<boolean> {
    const send = () => store.incr(Buffer.from(key), { timeoutMs: limitMs });
    const acknowledged = isAcknowledged(await this.record(client, { op: 'incr', key, args: [] }, send, (sum) => sum));
    this.ledger.incremented(key, acknowledged);
    return acknowledged;
  }

  async #write(store: KvClient, client: string, key: string, value: number): Promise<void> {
    const send = () => store.set(Buffer.from(key), Buffer.from(String(value)), { timeoutMs });
    const reply = await this.record(client, { op: 'set', key, args: [String(value)] }, send, () => null);
    this.ledger.wrote(key, value, isAcknowledged(reply));
  }
}
