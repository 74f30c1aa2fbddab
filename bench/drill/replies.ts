/** Fills the reply cache of a key-value store, as idle clients do whose last reply was large. */

import { RsmClient } from '../../src/replication/client/client.js';
import { KvClient } from '../../src/replication/client/typed.js';
import { endPoint } from '../../src/spec/endpoint.js';
import { E } from '../../src/spec/prelude.js';
import type { LinkedCluster } from '../links/cluster.js';
import { ports } from '../links/node.js';

/** Together they nearly reach the default of `replyBytesMax`. */
const [clientCount, replyBytes] = [66, 1_000_000];

const orThrow = <A>(result: E.Either<unknown, A>): A => {
  if (E.isLeft(result)) throw new Error(`the reply cache was not filled: ${JSON.stringify(result.left)}`);
  return result.right;
};

/** `name` is the cluster's. The clients stay open until the process exits, because closing drops their replies. */
export const fillReplyCache = async ({ nodes }: LinkedCluster, name: string): Promise<void> => {
  const replicas = nodes.map(({ ip }) => endPoint(`${ip}:${ports.peer}`));
  const socket = orThrow(await RsmClient.open({ cluster: name, replicas }));
  const options = { timeoutMs: 60_000 };
  orThrow(await new KvClient(socket).set('page', 'x'.repeat(replyBytes), options));
  // The reply to a plain read is not cached.
  const commands = [
    { tag: 'increment', key: 'visits', by: 1 },
    { tag: 'get', key: 'page' },
  ] as const;
  const call = async (): Promise<unknown> => orThrow(await new KvClient(socket.another()).all(commands, options));
  for (let i = 0; i < clientCount; i += 3) await Promise.all([call(), call(), call()]);
};
