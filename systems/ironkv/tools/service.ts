/** The clients of IronKV in `ironkeel plants --everywhere`, and an administrator that keeps moving a range. */

import type { ToolContext } from '../../../src/define/tools/context.js';
import type { RunningService } from '../../../src/define/tools/service.js';
import { type EndPoint, endPoint } from '../../../src/spec/endpoint.js';
import { E } from '../../../src/spec/prelude.js';
import { freePorts, releasePorts } from '../../../src/tools/processes/free-ports.js';
import { judgeHistory, lostIncrements, serviceTimeoutMs } from '../../../src/tools/service.js';
import * as kv from '../client/client.js';
import { bytesOf, KvLoad, keyOf, keysCount } from './mixed-load.js';

/** How long the unauthorized sender tries. */
const strangerMs = 200;

/** Requests the move from an unauthorized address. */
const orderWithoutRight = async (
  options: kv.ClientOptions,
  order: Parameters<kv.Administrator['shard']>[0],
): Promise<void> => {
  const ports = await freePorts(1);
  const administrators = ports.map((port) => endPoint(`127.0.0.1:${port}`));
  const stranger = await kv.Administrator.open({ ...options, administrators });
  if (E.isLeft(stranger)) throw new Error(stranger.left);
  await stranger.right.shard(order, strangerMs);
  await stranger.right.close();
  releasePorts(ports);
};

/** Starts the clients. */
export const startService = async ({ config }: ToolContext): Promise<RunningService> => {
  const { administrators = [] } = config;
  const replicas = config.nodes.map(({ address }) => address);
  const options = { cluster: config.cluster, hosts: replicas, datagramBytesMax: 8192 };
  const load = new KvLoad();
  const { history, ledger } = load;
  load.start(options);
  const administrator = await kv.Administrator.open({ ...options, administrators });
  if (E.isLeft(administrator)) throw new Error(administrator.left);
  let moves = 0;
  return {
    history,
    disturb: async () => {
      const recipient = replicas[++moves % replicas.length] as EndPoint;
      const order = { lo: bytesOf(keyOf(keysCount / 2)), hi: null, recipient };
      await orderWithoutRight(options, order);
      // A move that times out continues in the background.
      await administrator.right.shard(order, serviceTimeoutMs);
    },
    stop: async () => {
      await load.stop();
      await administrator.right.close();
    },
    lost: async () => lostIncrements(ledger, await load.readBack(options)),
    judge: () => judgeHistory('table', history),
  };
};
