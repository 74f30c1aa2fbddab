/** The examples as real processes. */
import { tmpdir } from 'node:os';
import { describe, expect, it, onTestFinished } from 'vitest';
import { AskingClient } from '../../../src/client/asking-client.js';
import { loadCluster } from '../../../src/cluster/registry/cluster-config.js';
import { contextOf } from '../../../src/cluster/registry/tool-context.js';
import { withClient } from '../../../src/define/tools/answer.js';
import { codecOf } from '../../../src/network/codec/message-codec.js';
import { E } from '../../../src/spec/prelude.js';
import { clientWords } from '../../../src/tla/mpcal/clients.js';
import { nodeSchema } from '../../../src/tla/mpcal/shared/messages.js';
import type { NodeProcess } from '../../../src/tools/processes/node-process.js';
import { ProcessCluster, type ProcessClusterOptions, totalsOf } from '../../../src/tools/processes/process-cluster.js';
import { isCampaign, sized } from '../../campaign-size.js';
import { Bench } from '../../cli/command-line.js';
import { command, RawClient } from '../../redis/raw-client.js';
import { type ExampleName, exampleFile } from './models.js';

const timeoutMs = 120_000;

const start = async (name: ExampleName, nodes: number, options: Partial<ProcessClusterOptions> = {}) => {
  const system = exampleFile(name, 'cluster.yaml');
  const cluster = await ProcessCluster.start({ name, system, nodes, check: 'inline', traceDir: tmpdir(), ...options });
  onTestFinished(async () => {
    const totals = totalsOf((await cluster.stop()).map(({ stats }) => stats));
    expect(totals).toMatchObject({ violations: 0, stepsChecked: totals.steps });
  });
  const { socket } = contextOf(await loadCluster(cluster.configFile));
  const { replicas } = cluster;
  /** Asks any node, or only the node with the number `only`. */
  const ask = async (request: string, only?: number, limitMs = timeoutMs): Promise<unknown> => {
    const words = clientWords(replicas, 0, only === undefined ? replicas : replicas.slice(only - 1, only));
    const reply = await withClient(AskingClient.open(name, codecOf(nodeSchema), words, socket), (client) =>
      client.ask(request, limitMs),
    );
    if (E.isLeft(reply)) throw new Error(`${request}: ${reply.left.message}`);
    return reply.right;
  };
  return { cluster, ask, node: (number: number) => cluster.nodes[number - 1] as NodeProcess };
};

const commandLine = (): Bench => {
  const bench = new Bench();
  onTestFinished(() => bench.clean());
  return bench;
};

describe('the Modular PlusCal examples as processes', () => {
  it.runIf(isCampaign)('locksvc keeps its owner when the token moves to another node', async () => {
    const { ask } = await start('locksvc', sized(2, 3));
    expect([await ask('lock alice', 1), await ask('lock bob', 2), await ask('holder', 2)]).toEqual([
      true,
      false,
      'alice',
    ]);
    expect([await ask('unlock alice', 2), await ask('holder', 1)]).toEqual([true, null]);
  });

  it.runIf(isCampaign)('dqueue returns its items in order', async () => {
    const { ask } = await start('dqueue', sized(2, 3));
    for (const item of ['x', 'y']) expect(await ask(`enqueue ${item}`)).toBe(true);
    expect([await ask('dequeue'), await ask('dequeue'), await ask('dequeue')]).toEqual(['x', 'y', null]);
  });

  it.runIf(isCampaign)('pbkvs promotes the backup when the primary stops', async () => {
    const { ask, node } = await start('pbkvs', 3);
    expect(await ask('put k 1')).toBe(true);
    // On a busy machine the arbiter may just have suspected the backup, and cannot promote it. The test then retries.
    const readWithoutPrimary = (): Promise<unknown> => {
      node(2).pause();
      return ask('get k', 3, 5000).finally(() => node(2).resume());
    };
    await expect.poll(readWithoutPrimary, { timeout: timeoutMs, interval: 3000 }).toBe('1');
    expect([await ask('cas k 1 2'), await ask('get k')]).toEqual([true, '2']);
  });

  it('raftkvs serves the command line and Redis clients, also without its first node', async () => {
    const { cluster, node } = await start('raftkvs', 3, { resp: true });
    const client = ['client', '--config', cluster.configFile, '--timeout', String(timeoutMs)];
    const cli = commandLine();
    expect(await cli.run(...client, 'set', 'n', '40')).toMatchObject({ code: 0, stdout: 'OK\n' });
    expect(await cli.run(...client, 'incr', 'n')).toMatchObject({ code: 0, stdout: '41\n' });
    await node(1).end('SIGKILL');

    const redis = new RawClient(node(2).respPort as number);
    onTestFinished(() => void redis.socket.destroy());
    await redis.says(command('INCR', 'n') + command('GETDEL', 'n') + command('GET', 'n'), ':42\r\n$2\r\n42\r\n$-1\r\n');
    await redis.says(command('SET', 'b', '\xff\0') + command('GET', 'b'), '+OK\r\n$2\r\n\xff\0\r\n');
    await redis.says(command('SET', 'b', 'x', 'EX', '9'), '-ERR this store has no expiry; nothing was executed\r\n');
    await redis.says(command('KEYS', '*'), '-ERR this store cannot list its keys\r\n');
    redis.socket.write(command('MSET', 'b', '1', 'c', '1') + command('MGET', 'b', 'c') + command('WATCH', 'b'));
    for (const flag of ['--resp-split', '--resp-split', '--resp-watch-values'])
      expect(await redis.line()).toMatch(new RegExp(`^-ERR .*nothing was executed.*${flag}`));
  });

  it('refuses a Redis gateway for a spec that is no key-value store', async () => {
    const serve = ['serve', '--config', exampleFile('dqueue', 'cluster.yaml'), '--node', 'a', '--in-memory'];
    const { code, stderr } = await commandLine().run(...serve, '--resp', '0');
    expect(stderr).toContain('dqueue has no Redis gateway, because deployment.clients.requests lacks get: [key]');
    expect(code).toBe(2);
  });
});
