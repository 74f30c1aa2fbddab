/** Gives a gateway's store the figures for `INFO shards`. */
import type { OwnerFill, StoreWithFills } from '../../../src/redis/owner-fills.js';
import type { RespStore } from '../../../src/redis/store.js';
import { E } from '../../../src/spec/prelude.js';
import type { ClusterConfig } from '../../../src/system/config/cluster-file.js';
import { Surveyor } from './balance/surveyor.js';

const askFills = async (config: ClusterConfig): Promise<readonly OwnerFill[]> => {
  const opened = await Surveyor.open(config);
  return E.isLeft(opened) ? [] : opened.right.fills().finally(() => opened.right.close());
};

/** Concurrent calls share one request, so that many clients cannot open a socket each. */
export const withFills = (store: RespStore, config: ClusterConfig): StoreWithFills => {
  let pending: Promise<readonly OwnerFill[]> | undefined;
  const fills = (): Promise<readonly OwnerFill[]> => {
    pending ??= askFills(config).finally(() => {
      pending = undefined;
    });
    return pending;
  };
  return { ...store, fills };
};
