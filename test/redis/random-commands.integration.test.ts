/** Sends the same random commands to redis-server and to the gateways of both systems, and compares the replies. */
import { describe, expect, it, onTestFinished } from 'vitest';
import { Random } from '../../src/platform/random.js';
import { commandTable } from '../../src/redis/dispatch.js';
import { sized } from '../campaign-size.js';
import { engineGateways } from './engine-gateways.js';
import { PipelinedClient, type Value, type Words } from './pipelined-client.js';
import { type Burst, connections, SequenceGenerator } from './random-commands.js';
import { redisServerVersion, startRedisServer } from './redis-server.js';
import { type Exchange, ReplyComparison } from './reply-comparison.js';

const commandsPerSeed = 250;

/**
 * Tests of their own cover these: the other script commands, and commands that end the connection or that Redis 7.0
 * lacks.
 */
const notGenerated = /^(?:eval.+|script|quit|sentinel|cluster|delex|digest|.*subscribe)$/;

const connectTo = (address: number | string): readonly PipelinedClient[] => {
  const clients = Array.from({ length: connections }, () => new PipelinedClient(address));
  onTestFinished(() => {
    for (const client of clients) client.close();
  });
  return clients;
};

const repliesTo = async (bursts: readonly Burst[], clients: readonly PipelinedClient[]): Promise<Value[]> => {
  for (const client of clients) await client.send([['RESET'], ['FLUSHALL']]);
  const replies: Value[] = [];
  for (const { connection, commands } of bursts)
    replies.push(...(await (clients[connection] as PipelinedClient).send(commands)));
  return replies;
};

const describeDifference = (seed: number, exchanges: readonly Exchange[], at: number): string => {
  const brief = (value: unknown): string =>
    JSON.stringify(value)
      .replace(/(.)\1{30,}/g, '$1...')
      .slice(0, 300);
  const lines = exchanges
    .slice(Math.max(0, at - 8), at + 1)
    .map(({ connection, words, expected }) => `  ${connection}: ${brief(words)} -> ${brief(expected)}`);
  return `seed ${seed}, command ${at}:\n${lines.join('\n')}\n  but the gateway replied ${brief(exchanges[at]?.actual)}`;
};

/** Fails on any difference. Returns the names of the commands that were sent, and the ways in which EXEC ended. */
const compare = async (port: number, seeds: number, includes: (words: Words) => boolean): Promise<Set<string>> => {
  const redis = await startRedisServer('--databases', '1');
  onTestFinished(redis.stop);
  const reference = connectTo(redis.socket);
  const gateway = connectTo(port);
  const differences: string[] = [];
  const seen = new Set<string>();
  for (let seed = 1; seed <= seeds && differences.length < 10; seed++) {
    const startMs = Date.now();
    const bursts = new SequenceGenerator(new Random(seed), startMs)
      .bursts(commandsPerSeed)
      .map(({ connection, commands }) => ({ connection, commands: commands.filter(includes) }));
    const [expected, actual] = await Promise.all([repliesTo(bursts, reference), repliesTo(bursts, gateway)]);
    const exchanges = bursts
      .flatMap(({ connection, commands }) => commands.map((words) => ({ connection, words })))
      .map((sent, i): Exchange => ({ ...sent, expected: expected[i] as Value, actual: actual[i] as Value }));
    const comparison = new ReplyComparison(Date.now() - startMs);
    const at = exchanges.findIndex((exchange) => !comparison.accepts(exchange));
    if (at >= 0) differences.push(describeDifference(seed, exchanges, at));
    for (const { words, expected: reply } of exchanges) {
      const name = words[0]?.toLowerCase() ?? '';
      seen.add(name);
      if (name === 'exec') seen.add(typeof reply === 'string' ? reply.slice(0, 10) : 'committed');
    }
  }
  expect(differences.join('\n')).toBe('');
  return seen;
};

// Other versions of Redis word some errors differently, and other processors round INCRBYFLOAT differently.
describe.skipIf(redisServerVersion !== 7.0 || process.arch !== 'x64').each(Object.entries(engineGateways))(
  '%s',
  (_, start) => {
    const seeds = sized(12, 400);

    it(`replies to ${seeds * commandsPerSeed} random commands as Redis 7.0 does`, async () => {
      const seen = await compare(await start(2), seeds, () => true);
      // EXEC was committed, aborted by WATCH in RESP2 and in RESP3, and refused.
      const goals = [...commandTable.keys(), 'committed', 'null *', '_', '-EXECABORT'];
      expect(goals.filter((goal) => !seen.has(goal) && !notGenerated.test(goal))).toEqual([]);
    });

    it('replies as Redis does at protocol version 1, except for WATCH', async () => {
      const seen = await compare(await start(1), sized(6, 40), ([name]) => name !== 'WATCH');
      expect(seen).toContain('committed');
    });
  },
);
