/** In every engine, keys and administrators change on running processes, and the old ones stop working. */
import { readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { parse, stringify } from 'yaml';
import { loadAsClient } from '../../src/cli/client-flags.js';
import { contextOf } from '../../src/cluster/registry/tool-context.js';
import { E } from '../../src/spec/prelude.js';
import { freePorts } from '../../src/tools/processes/free-ports.js';
import { ProcessCluster, type ProcessClusterOptions } from '../../src/tools/processes/process-cluster.js';
import { command } from '../../src/vitest/contract/command.js';
import { campaignOnly, isCampaign } from '../campaign-size.js';

const patience = { timeout: 60_000 };

const start = async (options: Pick<ProcessClusterOptions, 'system' | 'nodes'> & Partial<ProcessClusterOptions>) => {
  const cluster = await ProcessCluster.start({ name: 'access', check: 'inline', durable: true, ...options });
  onTestFinished(async () => void (await cluster.stop(0)));
  const config = cluster.configFile;
  const original: object = parse(readFileSync(config, 'utf8'));
  /** Changes the configuration, and returns what each running node logs about it. */
  const reload = (change: object) => {
    writeFileSync(config, stringify({ ...original, ...change }));
    const running = cluster.nodes.filter(({ gone }) => !gone);
    return Promise.all(
      running.map(async (node) => {
        const outcomes = () => node.log().filter(({ event }) => event.startsWith('reload'));
        const { length } = outcomes();
        process.kill(node.pid as number, 'SIGHUP');
        return (await vi.waitUntil(() => outcomes()[length], patience)).message;
      }),
    );
  };
  const administrators = (await freePorts(1)).map((port) => `127.0.0.1:${port}`);
  return { cluster, config, reload, administrators, pathOf: (name: string) => join(dirname(config), name) };
};

const onBoth = (text: string): readonly unknown[] => [expect.stringContaining(text), expect.stringContaining(text)];

/** Replaces the administrator, adds and removes a client, and expects their open sessions to stop working. */
const expectKeysRevoked = async (options: Pick<ProcessClusterOptions, 'system' | 'application' | 'groups'>) => {
  const { cluster, config, reload, administrators, pathOf } = await start({
    ...options,
    nodes: 2,
    keys: true,
    administrators: 1,
  });
  const run = (key: string, ...words: string[]) => command(...words, '--config', config, '--key', pathOf(`${key}.key`));
  const [web, ops] = [
    (await command('keys', 'new', pathOf('web.key'))).key,
    (await command('keys', 'new', pathOf('ops.key'))).key,
  ];
  const { system } = await loadAsClient({ config });
  const session = async (key: string) => {
    const loaded = await loadAsClient({ config, key: pathOf(`${key}.key`) });
    const opened = await (await system.tools()).store?.open(contextOf(loaded), 700);
    if (opened === undefined || E.isLeft(opened)) throw new Error(`no session for ${key}`);
    onTestFinished(() => opened.right.close());
    const writes = async () => E.isRight(await opened.right.set(Buffer.from('k'), Buffer.from(key)));
    await vi.waitUntil(writes, patience);
    return writes;
  };
  const oldAdministratorWrites = await session('administrator');

  expect(await reload({ administrators, keys: { administrators: { ops }, clients: { web } } })).toEqual(
    onBoth('in effect'),
  );
  expect(await reload({ administrators: [], keys: { clients: {} } })).toEqual(onBoth('last administrator'));
  const [clientWrites, nodeWrites] = [await session('web'), await session('r2')];
  await reload({ administrators, keys: { administrators: { ops }, clients: {} } });
  expect(await Promise.all([clientWrites(), oldAdministratorWrites()])).toEqual([false, false]);
  return { cluster, run, nodeWrites, pathOf };
};

test.runIf(isCampaign)(
  'wormpaxos, whose members are fixed, revokes the keys of a client and an administrator',
  async () => {
    await expectKeysRevoked({ system: 'wormpaxos', application: 'kv' });
  },
);

test.each([
  ['raft', { system: 'raft', application: 'kv' }],
  ...campaignOnly(
    ['a group', { system: 'ironkv', groups: ['g1', 'g1'] }],
    ['ironrsm', { system: 'ironrsm', application: 'kv' }],
    ['ironkv', { system: 'ironkv' }],
  ),
])('%s revokes the keys of a client, an administrator and a removed node', async (_, options) => {
  const { cluster, run, nodeWrites, pathOf } = await expectKeysRevoked(options);
  await run('ops', 'member', 'remove', 'r2');
  expect((await cluster.node('r2').exited).code).toBe(0);
  await vi.waitUntil(async () => !(await nodeWrites()), patience);
  await run('ops', 'client', 'set', 'k', 'ops', '--timeout', String(patience.timeout));
  expect(await nodeWrites()).toBe(false);
  await run('ops', 'snapshot', 'save', pathOf('backup'));
});

test.runIf(isCampaign)('groups without administrators gain one, and a new member replays its commands', async () => {
  const { cluster, config, reload, administrators } = await start({
    system: 'ironkv',
    nodes: 2,
    joined: 1,
    groups: ['g1', 'g2', 'g1'],
  });
  const run = (...words: string[]) => command(...words, '--config', config, '--timeout', String(patience.timeout));
  await run('client', 'set', 'k', 'v');
  expect(await reload({ administrators })).toEqual(onBoth('in effect'));
  // The command is refused until the new cluster has agreed on its protocol version.
  await vi.waitFor(() => run('client', 'shard', 'a', 'z', 'g2'), patience);
  await run('client', 'set', 'k', 'moved');
  await cluster.node('r1').end('SIGKILL');
  await cluster.restart(cluster.node('r1'));
  const added = cluster.join('r3');
  await vi.waitUntil(() => added.log().some(({ event }) => event === 'returning'), patience);
  await run('member', 'add', 'r3');
  await run('member', 'remove', 'r1');
  expect((await run('client', 'get', 'k')).value).toBe('moved');
});
