/** `INFO shards`: how full each host or group of a sharded store is. */
import type { RespStore } from './store.js';

/** One owner. The sizes are absent if it did not report them, and `limitBytes` is 0 without a quota. */
export interface OwnerFill {
  readonly name: string;
  /** `undefined` if the owner did not answer. */
  readonly keys: number | undefined;
  readonly usedBytes?: number;
  readonly limitBytes?: number;
}

/** A store that can ask its owners. */
export interface StoreWithFills extends RespStore {
  readonly fills: () => Promise<readonly OwnerFill[]>;
}

export const hasFills = (store: RespStore): store is StoreWithFills => 'fills' in store;

/** The lines of the section, in the style of Redis's `slave0` and `db0`. */
export const fillLines = (fills: readonly OwnerFill[]): readonly (readonly [string, string])[] =>
  fills.map(({ name, keys, usedBytes, limitBytes }, i) => {
    const state = keys === undefined ? 'state=down' : `state=up,keys=${keys}`;
    const memory = usedBytes === undefined ? '' : `,used_memory=${usedBytes},maxmemory=${limitBytes}`;
    return [`shard${i}`, `name=${name},${state}${memory}`];
  });
