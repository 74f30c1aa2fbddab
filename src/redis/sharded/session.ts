/** A connection's session on a sharded store. It turns each use into a call for the connection's pipelines. */
import type { Command } from '../../key-value/commands.js';
import type { Gate } from '../../network/ports/memory/gate.js';
import { listKeys, storeSize } from '../key-space.js';
import type { RespStore, StoreFailure, StoreSession } from '../store.js';
import type { Call, Finished, Origin } from './calls.js';
import { KeyOrder } from './key-order.js';
import { type Owners, ownersOf } from './owners.js';
import { Pipeline } from './pipeline.js';
import { localOwner, type RespOrder, type ShardedStore } from './shards.js';

const firstKey = new Uint8Array();

export class ShardedSession implements StoreSession {
  /** Set it while a Redis command makes its requests. Their values then wait for room in its connection. */
  origin: Origin | undefined;
  readonly #owners: Owners;
  readonly #calls: Pipeline | KeyOrder;
  #count = 0;

  constructor(owners: Owners, order: RespOrder, onHeldBytes: (bytes: number) => void = () => undefined) {
    this.#owners = owners;
    this.#calls = order === 'key' ? new KeyOrder(owners, onHeldBytes) : new Pipeline(owners, order, onHeldBytes);
  }

  /** The size to expect of a value in another process. Only such a value can be held back if it is larger. */
  likelyBytesAt(key: Uint8Array): number | undefined {
    const { shards, sizes } = this.#owners;
    return shards.ownerOf(key) === localOwner ? undefined : sizes.likelyBytes;
  }

  /** The presumed owner of a key. */
  ownerOf(key: Uint8Array): number {
    return this.#owners.shards.ownerOf(key);
  }

  /** The failure for `commands` if the owner of any key is down. None should be sent then, so that none executes. */
  outageOf(commands: readonly Command[]): StoreFailure | undefined {
    const { ownerOf, outageAt } = this.#owners.shards;
    for (const { key } of commands) {
      const outage = outageAt(ownerOf(key));
      if (outage !== undefined) return outage;
    }
    return undefined;
  }

  request(command: Command, settled: Parameters<StoreSession['request']>[1]): void {
    const { origin } = this;
    this.#calls.add({
      tag: 'one',
      number: this.#count++,
      sinceMs: 0,
      origin,
      key: command.key,
      command,
      settled,
    });
  }

  all(...[commands, expected, settled, options]: Parameters<StoreSession['all']>): void {
    this.#calls.add({
      tag: 'all',
      commands,
      expected,
      settled,
      options,
      ...this.#next((commands[0] ?? expected[0])?.key),
    });
  }

  versions(...[keys, settled]: Parameters<NonNullable<StoreSession['versions']>>): void {
    this.#calls.add({ tag: 'versions', keys, settled, ...this.#next(keys[0]) });
  }

  keys(cursor: string, count: number, prefix?: Uint8Array): ReturnType<StoreSession['keys']> {
    return this.#onAllKeys((session) => session.keys(cursor, count, prefix));
  }

  listKeys(prefix: Uint8Array, take: (keys: readonly Uint8Array[]) => boolean): Promise<string | undefined> {
    return this.#onAllKeys((session) => listKeys(session, prefix, take));
  }

  size(): Promise<number | string> {
    return this.#onAllKeys(storeSize);
  }

  randomKey(): ReturnType<StoreSession['randomKey']> {
    return this.#onAllKeys((session) => session.randomKey());
  }

  clear(): ReturnType<StoreSession['clear']> {
    return this.#onAllKeys((session) => session.clear());
  }

  async countKeys(): ReturnType<StoreSession['countKeys']> {
    const count = await this.#onAllKeys((session) => session.countKeys());
    return typeof count === 'string' ? undefined : count;
  }

  close(): void {
    this.#calls.close();
  }

  /** Resolves with the result of `ask`, or with an error message. */
  #onAllKeys<A>(ask: (session: StoreSession) => Promise<A>): Promise<A | string> {
    return new Promise((resolve) => {
      const run = (session: StoreSession): Promise<void> => ask(session).then(resolve);
      const settled = (result: Finished | StoreFailure): void => {
        if (result.tag === 'failed') resolve(result.error.message);
      };
      this.#calls.add({ tag: 'whole', run, settled, ...this.#next() });
    });
  }

  #next(key: Uint8Array = firstKey): Pick<Call, 'number' | 'sinceMs' | 'origin' | 'key'> {
    return { number: this.#count++, sinceMs: 0, origin: this.origin, key };
  }
}

/** `store`, with sessions whose requests wait at their owners' shares of `gate`. */
export const routedStore = (store: ShardedStore, gate: Gate, order: RespOrder): RespStore => {
  const owners = ownersOf(store, gate);
  return { ...store, session: (onHeldBytes) => new ShardedSession(owners(), order, onHeldBytes) };
};
