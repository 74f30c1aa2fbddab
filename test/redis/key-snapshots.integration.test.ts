/** KEYS, DBSIZE and FLUSHALL on IronKV, while other clients write and ranges move. */
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { Pauses } from '../../systems/ironkv/client/pauses.js';
import { Runs } from '../../systems/ironkv/client/runs.js';
import { keySnapshotVersion } from '../../systems/ironkv/shared/key-snapshots.js';
import { LoopbackCluster } from '../ironkv/loopback-cluster.js';
import { clientForTest, listen, openStore } from './kv-gateway.js';
import { PipelinedClient, type Value } from './pipelined-client.js';
import { fill, whileRenaming } from './renames.js';

/** Host 0 has the keys below "m", and host 1 the others. Each has a gateway. */
const start = async (version = keySnapshotVersion, timeoutMs = 60_000) => {
  const cluster = await LoopbackCluster.start(2, { delegateKeysMax: 100 }, version);
  const administrator = await cluster.administrator();
  const move = async (lo: string, hi: string | null, host: number): Promise<void> => {
    const order = { lo: Buffer.from(lo), hi: hi && Buffer.from(hi), recipient: cluster.configuration.hosts[host] };
    expect(await administrator.shard(order, 60_000)).toHaveProperty('right');
  };
  await move('m', null, 1);
  const gateways = [await listen(await openStore(cluster, 0, timeoutMs)), await listen(await openStore(cluster, 1))];
  clientForTest(cluster, gateways[0]);
  onTestFinished(() => gateways[1].close());
  onTestFinished(() => void vi.restoreAllMocks());
  const connect = (host = 0): PipelinedClient => {
    const client = new PipelinedClient(gateways[host].port);
    onTestFinished(() => client.close());
    return client;
  };
  return { cluster, connect, move, client: connect() };
};

const lengthOf = (reply: Value): number | string => (typeof reply === 'string' ? reply : reply.items.length);

/** Repeats `check` until `work` has ended. */
const during = async (work: Promise<unknown>, check: () => Promise<void>): Promise<void> => {
  let isOver = false;
  const ended = work.finally(() => {
    isOver = true;
  });
  do await check();
  while (!isOver);
  await ended;
};

describe('KEYS and DBSIZE', () => {
  it('see a key that is being renamed under exactly one name', async () => {
    const { client, connect } = await start();
    await fill(client, 'b', 2500);
    await client.ask('SET', 'a:job', 'v');
    await whileRenaming(connect(1), ['a:job', 'c:job'], async () => {
      for (let i = 0; i < 10; i++) expect(lengthOf(await client.ask('KEYS', '*:job'))).toBe(1);
    });
  });

  it('never miss a token that a client passes between two owners, nor the keys of a moving range', async () => {
    const { client, connect, move } = await start();
    const worker = connect(1);
    await fill(client, 'b', 1500);
    await client.ask('SET', 'a:token', 'v');
    const names = ['a:token', 'z:token'];
    const pass = async (): Promise<void> => {
      await worker.ask('SET', names[1], 'v');
      await worker.ask('DEL', names[0]);
      names.reverse();
    };
    const read = async (): Promise<void> => {
      const [keys, size] = await client.send([['KEYS', '*'], ['DBSIZE']]);
      expect([1501, 1502]).toContain(lengthOf(keys));
      expect([':1501', ':1502']).toContain(size);
    };
    const moves = move('b', 'c', 1).then(() => move('b', 'c', 0));
    await during(during(moves, read), pass);
  });

  it('share their pauses among many connections', async () => {
    const { client, connect } = await start();
    for (const prefix of 'az') await fill(client, prefix, 5);
    const attempt = vi.spyOn(Pauses.prototype, 'attempt');
    const replies = await Promise.all(Array.from({ length: 60 }, () => connect().send([['KEYS', '*'], ['DBSIZE']])));
    expect(new Set(replies.map((pair) => pair.map(lengthOf).join()))).toEqual(new Set(['10,:10']));
    expect(attempt.mock.calls.length).toBeLessThan(60);
  });

  it('leave no owner paused if their gateway dies', async () => {
    const { client, cluster, connect } = await start();
    vi.spyOn(Pauses.prototype, 'tell').mockReturnValue(new Promise(() => undefined));
    client.ask('DBSIZE').catch(() => undefined);
    await vi.waitUntil(() => vi.mocked(Pauses.prototype.tell).mock.calls.length > 0, { timeout: 30_000, interval: 1 });
    const writer = connect(1);
    expect(await writer.send(['a', 'z', 'a', 'z'].map((key) => ['INCR', key]))).toEqual([':1', ':1', ':2', ':2']);
    expect([0, 1].map((host) => cluster.hostAt(host).keySnapshots.entries)).toEqual([[], []]);
  });

  it('pause no owner while another is down', async () => {
    const { client, cluster } = await start(keySnapshotVersion, 1000);
    await cluster.started[1].node.close();
    for (const reply of await client.send([['DBSIZE']]))
      expect(reply).toMatch(/^-(TRYAGAIN .*--resp-timeout|CLUSTERDOWN)/);
    expect(cluster.hostAt(0).keySnapshots.entries).toEqual([]);
  });
});

/** Once a scan has read a page with a value of the worker, the worker renames that value, unless it is held back. */
const renameBehindScans = (worker: PipelinedClient): void => {
  const { request } = Runs.prototype;
  let name = 'k9';
  const rename = async (): Promise<void> => {
    const next = `k${Number(name.slice(1)) - 1}`;
    if ((await worker.ask('RENAME', name, next)) === '+OK') name = next;
  };
  vi.spyOn(Runs.prototype, 'request').mockImplementation(function (this: Runs, command, settled) {
    const isFirstPage = command.tag === 'keys' && command.key.length === 0;
    const isDraining = vi.mocked(Pauses.prototype.attempt).mock.calls.length > 0;
    if (!isFirstPage || isDraining) request.call(this, command, settled);
    else request.call(this, command, (page) => void rename().then(() => settled(page)));
  });
};

describe('FLUSHALL', () => {
  it.each([
    ['deletes', keySnapshotVersion, /^\+OK$/, 0],
    ['before the version switch, reports', keySnapshotVersion - 1, /^-ERR .* after 4 scans, which is the limit/, 1],
  ])('%s a value that a RENAME carries behind each scan', async (_, version, reply, left) => {
    const { client, connect } = await start(version);
    await client.ask('SET', 'k9', 'old');
    vi.spyOn(Pauses.prototype, 'attempt');
    renameBehindScans(connect(1));
    expect(await client.ask('FLUSHALL')).toMatch(reply);
    vi.restoreAllMocks();
    expect([lengthOf(await client.ask('KEYS', '*')), await client.ask('DBSIZE')]).toEqual([left, `:${left}`]);
  });

  it('succeeds while other clients keep adding keys and a range moves', async () => {
    const { client, connect, move } = await start();
    const writer = connect(1);
    await fill(client, 'b', 1500);
    let added = 0;
    const add = async (): Promise<void> => {
      const keys = ['a', 'z'].map((prefix) => `${prefix}${added++}`);
      expect(await writer.send(keys.map((key) => ['SET', key, 'v']))).toEqual(['+OK', '+OK']);
    };
    const flush = async (): Promise<void> => expect(await client.ask('FLUSHALL')).toBe('+OK');
    await during(Promise.all([move('b', 'c', 1), flush()]), add);
    expect(lengthOf(await client.ask('KEYS', 'b*'))).toBe(0);
  });
});
