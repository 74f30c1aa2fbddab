/** What a gateway needs to know of a sharded store in order to use several owners at once. */
import type { RespStore, StoreFailure, StoreSession } from '../store.js';

/** Which of a connection's commands keep their order: all, or those on the same key. */
export type RespOrder = 'connection' | 'key';

/** The owner in the gateway's own process. It answers without a round trip, and the sizes of its values are known. */
export const localOwner = -1;

/** A failure after which the request has not executed, and never will. */
export interface Refusal extends StoreFailure {
  readonly error: { readonly message: string; readonly known: 'not executed' };
}

/** The owners of a store's keys, by numbers from 0. */
export interface Shards {
  /** The requests that one session can have in flight. */
  readonly window: number;
  readonly count: () => number;
  /** The presumed owner. A wrong answer costs time, but not correctness. */
  readonly ownerOf: (key: Uint8Array) => number;
  /** The failure for the commands of an owner that is down. */
  readonly outageAt: (owner: number) => StoreFailure | undefined;
  /** A session whose requests execute in any order. It must get no transactions. */
  readonly unordered: () => StoreSession;
}

export interface ShardedStore extends RespStore {
  readonly shards: Shards;
}

export const isSharded = (store: RespStore): store is ShardedStore => 'shards' in store;
