/** A gateway of the Redis protocol before a host of a cluster in this process. */

import { expect, onTestFinished } from 'vitest';
import { hostGuard } from '../../src/node/host-guard.js';
import type { ClusterConfig } from '../../src/operations/config/cluster-file.js';
import { type ConnectionLimits, connectionLimits } from '../../src/redis/connection.js';
import { type GatewayOptions, type RespGateway, RespPort } from '../../src/redis/server.js';
import type { RespStore } from '../../src/redis/store.js';
import { E } from '../../src/spec/prelude.js';
import { kvRespStore } from '../../systems/ironkv/client/resp-store.js';
import type { LoopbackCluster } from '../ironkv/loopback-cluster.js';
import { RawClient } from './raw-client.js';

/** What stands behind the gateway of the host with this index. */
export const openStore = async (
  { configuration, options, started }: LoopbackCluster,
  index: number,
  timeoutMs = 60_000,
  hostActs = true,
): Promise<RespStore> => {
  const { host, node } = started[index] as (typeof started)[number];
  const config: ClusterConfig = {
    cluster: options.cluster,
    system: 'ironkv',
    application: undefined,
    nodes: configuration.hosts.map((address, i) => ({ id: `h${i}`, address })),
    parameters: {},
    network: { datagramBytesMax: 8192, inboxMessagesMax: 4096 },
  };
  const store = await kvRespStore({
    ...{ config, constants: configuration, host, hostActs: () => hostActs, me: node.me, timeoutMs },
    activeVersion: () => host.protocolVersion,
    guard: hostGuard(undefined),
    openDoor: (client, listener) => node.openDoor(client, listener),
  });
  if (E.isLeft(store)) throw new Error(store.left);
  return store.right;
};

/** A gateway before a store, on a free port. */
export const listen = async (
  store: RespStore,
  limits: ConnectionLimits = connectionLimits,
  options: GatewayOptions = {},
): Promise<RespGateway> => {
  const port = await RespPort.take({ host: '127.0.0.1', port: 0 }, limits, options);
  if (E.isLeft(port)) throw new Error(port.left);
  return port.right.serve(store);
};

/** A gateway before the host with this index. */
export const openGateway = async (
  cluster: LoopbackCluster,
  index: number,
  limits: ConnectionLimits = connectionLimits,
  timeoutMs = 60_000,
): Promise<RespGateway> => listen(await openStore(cluster, index, timeoutMs), limits);

/** A client of `gateway`. The end of the test ends all three, and fails it where a host broke a rule. */
export const clientForTest = (cluster: LoopbackCluster, gateway: RespGateway): RawClient => {
  const raw = new RawClient(gateway.port);
  onTestFinished(async () => {
    raw.socket.destroy();
    await gateway.close();
    await cluster.stop();
    expect(cluster.violations).toEqual([]);
  });
  return raw;
};
