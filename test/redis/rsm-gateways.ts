/**
 * Gateways of the Redis protocol before replicas of IronRSM in this process, and their clients. Whoever starts some
 * calls `stopGateways` after each test.
 */
import { expect, vi } from 'vitest';
import { hostGuard } from '../../src/node/host-guard.js';
import type { ClusterConfig } from '../../src/operations/config/cluster-file.js';
import { type RespGateway, RespPort } from '../../src/redis/server.js';
import type { RespStore } from '../../src/redis/store.js';
import { rsmRespStore } from '../../src/replication/client/resp-store.js';
import { E } from '../../src/spec/prelude.js';
import { protocolVersion } from '../../systems/ironrsm/shared/messages.js';
import { clusterName, LoopbackReplicas, type StartedReplica } from '../ironrsm/loopback-replicas.js';
import { RawClient } from './raw-client.js';

let cluster: LoopbackReplicas | undefined;
const gateways: RespGateway[] = [];
const clients: RawClient[] = [];

/** Ends clients, gateways and replicas; no step of a replica may have been a violation. */
export const stopGateways = async (): Promise<void> => {
  for (const { socket } of clients.splice(0)) socket.destroy();
  for (const gateway of gateways.splice(0)) await gateway.close();
  const violations = cluster?.violations ?? [];
  await cluster?.stop();
  cluster = undefined;
  expect(violations).toEqual([]);
};

/** Opens a gateway before a replica; `change` may change what stands behind it. */
export const openGateway = async (
  { configuration }: LoopbackReplicas,
  { host, node }: StartedReplica,
  change: (store: RespStore) => RespStore = (store) => store,
  timeoutMs = 60_000,
  activeVersion = 1,
): Promise<number> => {
  const config: ClusterConfig = {
    cluster: clusterName,
    system: 'ironrsm',
    application: 'kv',
    nodes: configuration.replicas.map((address, i) => ({ id: `r${i}`, address })),
    parameters: {},
    network: { datagramBytesMax: 8192, inboxMessagesMax: 4096 },
  };
  const store = await rsmRespStore({
    ...{ config, constants: configuration, host, hostActs: () => true, me: node.me, timeoutMs },
    activeVersion: () => activeVersion,
    guard: hostGuard(undefined),
    openDoor: (client, listener) => node.openDoor(client, listener),
  });
  if (E.isLeft(store)) throw new Error(store.left);
  await vi.waitFor(() => expect(store.right.loading?.()).toBeUndefined(), { timeout: 30_000 });
  const port = await RespPort.take({ host: '127.0.0.1', port: 0 });
  if (E.isLeft(port)) throw new Error(port.left);
  gateways.push(port.right.serve(change(store.right)));
  return port.right.port;
};

/** Replicas at protocol `version`, with a gateway before each. */
export const startGateways = async (
  replicas: number,
  parameters: Readonly<Record<string, number>> = {},
  version = protocolVersion,
) => {
  const started = await LoopbackReplicas.start(replicas, parameters);
  cluster = started;
  if (version > 1) await started.upgrade(version);
  const ports: number[] = [];
  for (const replica of started.started) ports.push(await openGateway(started, replica));
  return { cluster: started, ports };
};

/** A connection to a gateway. */
export const client = (port: number): RawClient => {
  const raw = new RawClient(port);
  clients.push(raw);
  return raw;
};
