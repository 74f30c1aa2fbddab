/** WormSpace on real processes with disks: the client, the command line, and servers that are killed under load. */
import { afterEach, describe, expect, it } from 'vitest';
import { loadCluster } from '../../src/cluster/registry/cluster-config.js';
import { contextOf } from '../../src/cluster/registry/tool-context.js';
import { E } from '../../src/index.js';
import { ProcessCluster } from '../../src/tools/processes/process-cluster.js';
import { addressOf, handOver, WormSpaceClient } from '../../systems/wormspace/index.js';
import { service } from '../../systems/wormspace/tools/tools.js';
import { isCampaign, sized } from '../campaign-size.js';
import { Bench, lastJson } from '../cli/command-line.js';

const patienceMs = 120_000;

const cleanUps: (() => Promise<unknown>)[] = [];
afterEach(async () => {
  for (const cleanUp of cleanUps.splice(0).reverse()) await cleanUp();
});

const right = <A>(reply: E.Either<unknown, A>): A => {
  if (E.isLeft(reply)) throw new Error(JSON.stringify(reply.left));
  return reply.right;
};

const text = (reply: E.Either<unknown, Uint8Array | null>): string | null => {
  const value = right(reply);
  return value && Buffer.from(value).toString();
};

const failure = (tag: string, known = 'not executed') => ({ left: { tag, known } });

const start = async (nodes: number, parameters: Readonly<Record<string, number | string>>): Promise<ProcessCluster> => {
  const cluster = await ProcessCluster.start({
    name: 'registers',
    system: 'wormspace',
    nodes,
    check: 'inline',
    durable: true,
    parameters: parameters as Readonly<Record<string, number>>,
  });
  cleanUps.push(() => cluster.stop());
  return cluster;
};

const open = async ({ configFile }: ProcessCluster): Promise<WormSpaceClient> => {
  const client = right(await WormSpaceClient.open(configFile, { timeoutMs: patienceMs }));
  cleanUps.push(() => client.close());
  return client;
};

describe('one server', () => {
  it('serves the client, which reports bad input with typed errors', async () => {
    const cluster = await start(1, { registerBytesMax: 100_000 });
    const [first, second] = [await open(cluster), await open(cluster)];
    const [x, y] = [Buffer.from('x'), Buffer.from('y')];
    expect(await first.write(0, x)).toMatchObject(failure('Unallocated'));
    expect([text(await first.owner(0)), text(await first.alloc(0, x)), text(await second.alloc(0, y))]).toEqual([
      null,
      'x',
      'x',
    ]);

    const token = right(await first.captureSegment(0));
    const listened = first.listen(1);
    expect(text(await second.write(1, y, { token: handOver(token, 1, second.address) }))).toBe('y');
    expect(text(await listened)).toBe('y');
    const values = Array.from({ length: 600 }, (_, i) => Buffer.from(String(i)));
    expect((await first.writeBatch(100, values, { token })).map(text)).toEqual(values.map(String));
    expect(right(await first.write(2, new Uint8Array(100_000)))).toHaveLength(100_000);

    expect(await first.write(100, y, { token })).toMatchObject(failure('TokenSpent'));
    expect(await second.write(3, y, { token })).toMatchObject(failure('TokenStale'));
    expect(await first.write(3, y, { token: handOver(token, 3, second.address) })).toMatchObject(
      failure('TokenMismatch'),
    );
    expect(await first.write(3, new Uint8Array(100_001))).toMatchObject(failure('ValueTooLarge'));
    expect(await first.write(-1, x)).toMatchObject(failure('BadArgument'));
    expect(await first.write(3, x, { token: {} as never })).toMatchObject(failure('BadArgument'));
    expect([text(await second.read(100)), text(await second.read(3))]).toEqual(['0', null]);
    expect(await first.listen(3, { timeoutMs: 1 })).toMatchObject({ left: { tag: 'Timeout' } });

    right(await first.trim(0));
    expect(await second.read(1)).toMatchObject(failure('Trimmed'));
    expect(await second.write(3, x)).toMatchObject(failure('Trimmed'));
    const waiting = first.listen(addressOf(1, 0));
    await first.close();
    expect([await waiting, await first.read(0)]).toMatchObject([{ left: { tag: 'Closed' } }, failure('Closed')]);
    expect(first.stepsChecked).toBeGreaterThan(0);
    expect(await WormSpaceClient.open(cluster.configFile, { keyFile: 'client.key' })).toMatchObject({
      left: expect.stringContaining('has no node keys'),
    });
  });

  it('serves the command line', async () => {
    const { configFile } = await start(1, { registers: 'chain' });
    const bench = new Bench();
    cleanUps.push(() => bench.clean());
    const run = (words: string) =>
      bench.run('client', '--config', configFile, '--timeout', String(patienceMs), ...words.split(' '));
    const printed: readonly (readonly [string, string])[] = [
      ['owner 0', '(nil)'],
      ['alloc 0 alice', 'alice'],
      ['capture 7', '(captured)'],
      ['write 7 first', 'first'],
      ['write 7 second', 'first'],
      ['write-unsafe 8 fast', 'fast'],
      ['write-batch 8 x y', 'fast\ny'],
      ['listen 9', 'y'],
      ['read 10', '(nil)'],
      ['trim 0', 'OK'],
    ];
    for (const [words, stdout] of printed)
      expect({ words, ...(await run(words)) }).toMatchObject({ code: 0, stdout: `${stdout}\n` });
    expect(await run('read 7')).toMatchObject({ code: 2, stderr: expect.stringContaining('TRIMMED') });
    expect(await run('write 1024 x')).toMatchObject({ code: 2, stderr: expect.stringContaining('UNALLOCATED') });
    expect(lastJson((await run('alloc 1 bob --json')).stdout)).toMatchObject({ ok: true, value: 'bob' });
    expect(await run('read seven')).toMatchObject({
      code: 2,
      stderr: expect.stringContaining('ADDRESS must be a whole number'),
    });
    expect(await run('write-batch 2047 x y')).toMatchObject({
      code: 2,
      stderr: expect.stringContaining('two segments'),
    });
  });
});

it.runIf(isCampaign).each(['paxos', 'chain'])(
  '%s loses nothing while its servers are killed in turn',
  async (registers) => {
    const cluster = await start(3, { registers });
    const context = contextOf(await loadCluster(cluster.configFile));
    const load = await service.start(context);
    cleanUps.push(load.stop);
    const answered = (): number => load.history.recorded().filter(({ outcome }) => outcome === 'ok').length;
    const progress = async (): Promise<void> => {
      const goal = answered() + sized(60, 1000);
      await expect.poll(answered, { timeout: patienceMs }).toBeGreaterThan(goal);
    };
    const inService = async (): Promise<number> =>
      (await context.askNodes(1000)).filter((status) =>
        ['acceptor', 'head', 'middle', 'tail'].includes(String(status?.role)),
      ).length;

    for (const node of cluster.nodes.slice(0, sized(2, 3))) {
      await progress();
      await node.end('SIGKILL');
      await progress();
      await cluster.restart(node);
      await expect.poll(inService, { timeout: patienceMs }).toBe(3);
    }
    await load.stop();
    expect([await load.lost(), load.judge()]).toEqual([0, 'linearizable']);
    expect(await cluster.totals()).toMatchObject({ violations: 0 });
  },
  4 * patienceMs,
);
