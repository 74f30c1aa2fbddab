/** Keeps a connection's configuration current while the cluster's members change. */
import { setTimeout as sleep } from 'node:timers/promises';
import { lookMsDefault } from '../../client/member-discovery.js';
import { MemberList } from '../../client/member-list.js';
import type { ClusterConfig } from '../../operations/config/cluster-file.js';
import { E } from '../../spec/prelude.js';
import type { LoadedCluster } from '../registry/cluster-config.js';
import { contextOf, toolsOf } from '../registry/tool-context.js';

/** A copy of `config` whose nodes and keys grow as its sockets discover members. A new node's ID is its address. */
export const withMemberList = (config: ClusterConfig): ClusterConfig => {
  const nodes = [...config.nodes];
  const keys = new Map(config.keys?.members);
  const memberList = new MemberList(nodes.map(({ address }) => address));
  memberList.follow(({ address, key, group }) => {
    if (key !== '') keys.set(address, key);
    if (!nodes.some((node) => node.address === address))
      nodes.push({ id: address, address, joined: true, ...(group !== undefined && { group }) });
  });
  return { ...config, nodes, memberList, ...(config.keys && { keys: { ...config.keys, members: keys } }) };
};

/** How long a poll waits for replies. */
const pollMs = 1000;

/** A store's client asks for the members as soon as it opens, whatever the cluster's application is. */
const poll = async (cluster: LoadedCluster, signal: AbortSignal): Promise<void> => {
  const opened = await (await toolsOf(cluster.system)).store?.open(contextOf(cluster), pollMs);
  // The next call reports why no socket can be opened.
  if (opened === undefined || E.isLeft(opened)) return;
  await Promise.allSettled([sleep(pollMs, undefined, { signal })]);
  await opened.right.close();
};

/**
 * Polls the members while no socket of the connection does, as before its first call. The timer does not keep the
 * process alive. Returns the function that stops it.
 */
export const pollWhileIdle = (cluster: LoadedCluster): (() => Promise<void>) => {
  const { memberList } = cluster.config;
  if (memberList === undefined || cluster.system.capabilities?.membership !== true) return async () => undefined;
  const stopping = new AbortController();
  let seenReports = 0;
  let polling: Promise<unknown> = Promise.resolve();
  const check = async (): Promise<void> => {
    if (memberList.reports === seenReports) await poll(cluster, stopping.signal);
    seenReports = memberList.reports;
  };
  const timer = setInterval(() => {
    polling = Promise.allSettled([check()]);
  }, lookMsDefault).unref();
  return async () => {
    clearInterval(timer);
    stopping.abort();
    await polling;
  };
};
