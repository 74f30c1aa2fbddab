/** A connection outlives the nodes of its configuration. `contractSuite` tests that for every system with members. */
import { readFileSync, writeFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { parse, stringify } from 'yaml';
import { lookMsDefault } from '../../src/client/member-discovery.js';
import { MemberList } from '../../src/client/member-list.js';
import { type Connection, connect, watch } from '../../src/index.js';
import { ProcessCluster } from '../../src/tools/processes/process-cluster.js';
import { command } from '../../src/vitest/contract/command.js';

const patience = { timeout: 30_000 };

const statusOf = (connection: Connection): Promise<unknown> => connection.with({ timeoutMs: 1000 }).call('status');

it('follows an encrypted cluster to a node that it was never told of, even before its first call', async () => {
  const cluster = await ProcessCluster.start({
    name: 'moving',
    system: 'raft',
    application: `${resolve('examples/seats.ts')}#api`,
    nodes: 1,
    joined: 1,
    administrators: 1,
    keys: true,
    durable: true,
    check: 'inline',
  });
  onTestFinished(async () => void (await cluster.stop(0)));
  const [first] = cluster.nodes;
  const written = parse(readFileSync(cluster.configFile, 'utf8'));
  const file = `${cluster.configFile}.old.yaml`;
  writeFileSync(file, stringify({ ...written, nodes: written.nodes.slice(0, 1) }));
  const open = async (): Promise<Connection> => {
    const connection = await connect(file, { timeoutMs: patience.timeout });
    onTestFinished(() => connection.close());
    return connection;
  };
  const intervals = vi.spyOn(globalThis, 'setInterval');
  const unused = await open();
  const [[pollUnused]] = intervals.mock.calls.filter(([, ms]) => ms === lookMsDefault);
  intervals.mockRestore();
  const busy = await open();
  const seats = watch(busy, 'list');
  expect((await seats.next()).value).toEqual([]);

  const added = cluster.join('r2');
  const flags = ['--config', cluster.configFile, '--key', cluster.administratorKey ?? '', '--timeout', '60000'];
  const run = (...words: string[]) => command(...words, ...flags);
  await expect.poll(() => run('member', 'add', 'r2').then(Boolean, String), patience).toBe(true);
  pollUnused();
  for (const connection of [busy, unused])
    await expect.poll(() => statusOf(connection), patience).toHaveProperty([added.address]);
  await run('member', 'remove', 'r1');
  await expect.poll(() => first.gone, patience).toBe(true);

  await busy.with({ timeoutMs: 29_000 }).call('book', 1, 'ann');
  expect((await seats.next()).value).toEqual([{ seat: 1, guest: 'ann' }]);
  expect((await watch(unused, 'list').next()).value).toEqual([{ seat: 1, guest: 'ann' }]);
  await expect
    .poll(() => statusOf(unused), patience)
    .toEqual({ r1: null, [added.address]: expect.objectContaining({ members: 1 }) });
});

it('reports each discovered member and each new key once, and no alias of a configured node', () => {
  const list = new MemberList(['a:1']);
  const isSameHost = (one: string, other: string): boolean => one === 'a:1' && other === 'alias:1';
  const report = (key: string, ...addresses: string[]): void =>
    list.report(
      addresses.map((address) => ({ address, key })),
      isSameHost,
    );
  report('old', 'a:1', 'alias:1', 'b:1');
  const seen: string[] = [];
  const stop = list.follow(({ address, key }) => seen.push(`${address} ${key}`));
  report('old', 'b:1', 'c:1');
  report('new', 'a:1', 'b:1');
  stop();
  report('new', 'd:1');
  expect(seen).toEqual(['b:1 old', 'c:1 old', 'b:1 new']);
});
