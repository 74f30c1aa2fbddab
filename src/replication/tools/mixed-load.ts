/** Short-lived clients that cover a replica's main paths: writes, reads that bypass the log, and transactions. */

import { setTimeout as sleep } from 'node:timers/promises';
import { callOf, resultOf } from '../../checks/key-value/recorded.js';
import type { CallId } from '../../checks/linearizability/index.js';
import { bytesOf } from '../../define/tools/answer.js';
import { textOfKey } from '../../key-value/commands.js';
import { E } from '../../spec/prelude.js';
import { serviceTimeoutMs as timeoutMs } from '../../tools/service.js';
import type * as rsm from '../client/client.js';
import type { KvKeyCommand, KvKeyReply } from '../shared/applications/kv.js';
import { ReplicatedKvLoad } from './kv-load.js';

const clients = 4;
/** The concurrent requests of each client. */
const lanes = 3;
/** The requests per lane before a client is replaced by a new one. */
const rounds = 20;
const counters = 16;
/** Without think time, the load would saturate the replicas and cause only view changes. */
const thinkMs = 2;

const counterOf = (n: number): string => `count-${n % counters}`;

const incrementOf = (key: string): KvKeyCommand => ({ tag: 'increment', key: bytesOf(key), by: 1 });
const getOf = (key: string): KvKeyCommand => ({ tag: 'get', key: bytesOf(key) });

/** The commands of the `n`th request. Half of the requests only read, to exercise leadership confirmation. */
const commandsOf = (n: number): readonly KvKeyCommand[] => {
  const key = counterOf(n * 5);
  if (n % 4 === 0) return [incrementOf(key)];
  if (n % 4 === 1) return [incrementOf(key), getOf(counterOf(n)), incrementOf(counterOf(n * 3 + 1))];
  return [getOf(key)];
};

/** The mixed workload. Its history can be checked against the linearizability model `table`. */
export class RsmLoad extends ReplicatedKvLoad {
  start(): void {
    this.run(clients, async (place) => {
      for (let n = place; this.isRunning; n += rounds)
        await this.withStore((store) =>
          Promise.all(
            Array.from({ length: lanes }, (_, lane) => this.#lane(store, `client ${place}.${lane}`, n + lane)),
          ),
        );
    });
  }

  async #lane(store: rsm.KvClient, name: string, from: number): Promise<void> {
    for (let n = from; this.isRunning && n < from + rounds; n++) {
      await this.#ask(store, name, commandsOf(n));
      await sleep(thinkMs);
    }
  }

  /** The model sees the commands of a transaction as separate, concurrent calls. */
  async #ask(store: rsm.KvClient, name: string, commands: readonly KvKeyCommand[]): Promise<void> {
    const ids = commands.map((command, i) => this.history.call(`${name}.${i}`, callOf(command)));
    const answer = await store.all(commands, { timeoutMs });
    // A request that certainly did not execute also counts as unknown, which cannot cause a false alarm.
    if (E.isLeft(answer) && !('known' in answer.left)) throw new Error(answer.left.message);
    for (const [i, { tag, key }] of commands.entries()) {
      this.#ended(ids[i] as CallId, E.isRight(answer) ? answer.right[i] : undefined);
      if (tag === 'increment') this.ledger.incremented(textOfKey(key), E.isRight(answer));
    }
  }

  #ended(id: CallId, reply: KvKeyReply | undefined): void {
    if (reply === undefined) this.history.gaveUp(id);
    else this.history.returned(id, resultOf(reply));
  }
}
