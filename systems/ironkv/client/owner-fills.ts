/** Gives a gateway's store the figures for `INFO shards` and `INFO keyspace`. */

import type { ClusterConfig } from '../../../src/operations/config/cluster-file.js';
import type { OwnerFill, StoreWithFills } from '../../../src/redis/owner-fills.js';
import type { RespStore } from '../../../src/redis/store.js';
import { E } from '../../../src/spec/prelude.js';
import { Surveyor } from './balance/surveyor.js';

const askFills = async (config: ClusterConfig): Promise<readonly OwnerFill[]> => {
  const opened = await Surveyor.open(config);
  return E.isLeft(opened) ? [] : opened.right.fills().finally(() => opened.right.close());
};

const reportTimeoutMs = 1000;

/** The members of a group hold the same keys, and the leader's copy is the most recent. */
const countKeysWithTtl = async (config: ClusterConfig): Promise<number> => {
  const { ClusterMonitor } = await import('../../../src/tools/status/cluster-monitor.js');
  const opened = await ClusterMonitor.open(config, { userData: false });
  if (E.isLeft(opened)) return 0;
  const { nodes } = await opened.right.poll(reportTimeoutMs).finally(() => opened.right.close());
  const owners = nodes.filter(({ group, role }) => group === undefined || role === 'leader');
  return owners.reduce((sum, { figures }) => sum + (figures?.keys_with_ttl ?? 0), 0);
};

/** Concurrent calls share one request, so that many clients cannot open a socket each. */
const shared = <A>(ask: () => Promise<A>): (() => Promise<A>) => {
  let pending: Promise<A> | undefined;
  return () => {
    pending ??= ask().finally(() => {
      pending = undefined;
    });
    return pending;
  };
};

/** `store`, with the functions that ask all owners. */
export const withFills = (store: RespStore, config: ClusterConfig): StoreWithFills => ({
  ...store,
  fills: shared(() => askFills(config)),
  countKeysWithTtl: shared(() => countKeysWithTtl(config)),
});
