/** The stores behind the Redis gateway, as subjects of a comparison. */
import { expect } from 'vitest';
import type { ProcessCluster } from '../../../src/tools/processes/process-cluster.js';
import { PipelinedClient, type Value } from '../../redis/pipelined-client.js';
import { type Burst, connections } from '../../redis/random-commands.js';
import { ReplyComparison } from '../../redis/reply-comparison.js';
import { ironkvLimits, kvLimits, redisEpisode, redisFilling, type StoreLimits } from './redis-episodes.js';
import { type Exchange, type Session, type Subject, times } from './subject.js';

const open = async ({ nodes }: ProcessCluster): Promise<Session<Burst>> => {
  const clients = times(connections, () => new PipelinedClient(nodes[0]?.respPort as number));
  await expect.poll(() => clients[0]?.ask('EXISTS', 'ready'), { timeout: 120_000 }).toBe(':0');
  // Both builds use the same Lua binary. If it fitted neither, all scripts would fail with equal replies.
  await expect.poll(() => clients[0]?.ask('EVAL', 'return 1', '0'), { timeout: 120_000 }).toBe(':1');
  return {
    send: ({ connection, commands }) => (clients[connection] as PipelinedClient).send(commands),
    close: () => {
      for (const client of clients) client.close();
    },
  };
};

/** Allows what the comparison with Redis allows: the time that a TTL has run, and orders that Redis leaves open. */
const firstDifference = (exchanges: readonly Exchange<Burst>[], elapsedMs: number): Exchange | undefined => {
  const comparison = new ReplyComparison(elapsedMs);
  for (const { request, ...replies } of exchanges)
    for (const [i, words] of request.commands.entries()) {
      const expected = (replies.expected as Value[])[i] as Value;
      const actual = (replies.actual as Value[])[i] as Value;
      if (!comparison.accepts({ connection: request.connection, words, expected, actual }))
        return { request: words, expected, actual };
    }
  return undefined;
};

const storeOf = (options: ReturnType<Subject<Burst>['options']>, limits: StoreLimits): Subject<Burst> => ({
  options: () => ({ ...options, resp: true, serveFlags: () => ['--resp-timeout', '120000'] }),
  open,
  episode: (random, scale) => redisEpisode(random, limits, scale),
  filling: redisFilling,
  firstDifference,
  resets: true,
});

/** The application `kv` on an engine. */
export const kvOn = (system: string): Subject<Burst> => storeOf({ system, application: 'kv' }, kvLimits);

/** One host of IronKV. */
export const ironkv: Subject<Burst> = storeOf({ system: 'ironkv' }, ironkvLimits);

/** One group of replicated IronKV. */
export const ironkvGroup: Subject<Burst> = storeOf({ system: 'ironkv-replicated', groups: ['g'] }, ironkvLimits);
