/** Every admin command and client operation with each limited key, and the change of a key on a running node. */
import { fileURLToPath } from 'node:url';
import { expect, it, onTestFinished } from 'vitest';
import { loadCluster } from '../../src/cluster/registry/cluster-config.js';
import { operationsOf } from '../../src/cluster/registry/operations.js';
import { connect, watch } from '../../src/index.js';
import { withClientKey } from '../../src/operations/config/client-config.js';
import { type ClusterConfig, clientSocketFor } from '../../src/operations/config/cluster-file.js';
import { openWatchPort } from '../../src/replication/client/watch-port.js';
import { messagePermits } from '../../src/replication/key-limits.js';
import { operationCodec } from '../../src/replication/shared/applications/kv-commands.js';
import { joined, type ServiceMessage } from '../../src/replication/shared/messages.js';
import { watchMessageIn } from '../../src/services/watch/messages.js';
import { E } from '../../src/spec/prelude.js';
import { campaignOnly, isCampaign } from '../campaign-size.js';
import { loadProgram, pathOf, withDescendants } from '../cli/command-tree.js';
import { patiently, SecuredNode } from './secured-node.js';

type Cluster = 'service' | 'groups';

/** For each command that takes a key: its cluster, its words, and which limited keys may run it. */
const commandRows: Readonly<Record<string, readonly [Cluster, string, 'all' | 'backup' | 'none']>> = {
  status: ['service', '', 'all'],
  'member list': ['service', '', 'all'],
  'member add': ['service', 'd', 'none'],
  'member remove': ['service', 'a', 'none'],
  'member replace': ['service', 'a d', 'none'],
  'parameter list': ['service', '', 'all'],
  'parameter set': ['service', 'sessionsMax 20000', 'none'],
  resolve: ['service', '--batch 1', 'none'],
  'transfer-leadership': ['service', '', 'none'],
  'snapshot save': ['service', 'SAVED', 'backup'],
  'group list': ['groups', '', 'all'],
  'group add': ['groups', 'g2', 'none'],
  'group remove': ['groups', 'g1', 'none'],
  'group transfer-leadership': ['groups', 'a', 'none'],
  rebalance: ['groups', '--apply --periods 1', 'none'],
};

/**
 * `client` sends the operations below, `dashboard` the requests of `status`, and the page of `dev` both. `serve` takes
 * only a node's key, and test/events/cluster tries `events`.
 */
const otherCommands = ['client', 'dashboard', 'dev', 'events', 'serve'];

it('the table has a row for every command that takes a key', async () => {
  const withKey = withDescendants(await loadProgram()).filter(({ options }) =>
    options.some(({ long }) => long === '--key'),
  );
  expect(withKey.map((command) => pathOf(command).replace('ironkeel ', '')).toSorted()).toEqual(
    [...Object.keys(commandRows), ...otherCommands].toSorted(),
  );
});

/** Tries each command where it would have an effect: the additions while node d waits, and the others once it is in. */
const tryCommands = async (node: SecuredNode, cluster: Cluster, keys: readonly string[]): Promise<void> => {
  const run = (line: string, key: string) =>
    node.bench.run(...line.split(' '), '--config', node.config, '--key', node.at(`${key}.key`));
  const tryRows = async (areAdditions: boolean): Promise<void> => {
    for (const [command, [of, words, allowed]] of Object.entries(commandRows))
      for (const key of of === cluster && / (add|replace)$/.test(command) === areAdditions ? keys : []) {
        const line = `${command} ${words}`.trim().replace('SAVED', node.at(`saved-${key}`));
        const { code, stdout, stderr } = await run(line, key);
        const isRefused = /keys\.administrators/.test(stdout + stderr);
        const outcome = isRefused ? 'refused' : `${code === 0 ? 'done' : 'failed'}: ${stdout}${stderr}`;
        expect
          .soft(outcome, `${line} with ${key}`)
          .toMatch(allowed === 'all' || allowed === key ? /^done/ : /^refused/);
      }
  };
  const [port] = await node.bench.ports(1);
  const group = cluster === 'groups' ? ['--group', 'g2'] : [];
  await node.bench.run('config', 'add', `d=127.0.0.1:${port}`, ...group, '--config', node.config);
  await node.reload();
  const d = node.bench.start('serve', '--config', node.config, '--node', 'd', '--join', '--data-dir', node.at('d'));
  await Promise.any(['returning', 'waiting'].map((event) => d.printed(`"event":"${event}"`)));
  await tryRows(true);
  expect(await run(cluster === 'groups' ? 'group add g2' : 'member add d', 'admin')).toMatchObject({ code: 0 });
  await tryRows(false);
};

/** For each operation of a store: its arguments, and whether it only reads. */
const operationRows: Readonly<Record<string, readonly [string, boolean]>> = {
  get: ['k', true],
  keys: ['k', true],
  size: ['', true],
  set: ['k 2', false],
  del: ['k', false],
  cas: ['k 1 2', false],
  incr: ['k', false],
  add: ['k 2', false],
  append: ['k 2', false],
  swap: ['k 2', false],
  request: ['x', false],
  shard: ['a b g1', false],
  'take-back': ['g1', false],
};

const open = async (node: SecuredNode, key: string, config = node.config, timeoutMs = 30_000) => {
  const client = await connect(config, { keyFile: node.at(`${key}.key`), timeoutMs });
  onTestFinished(() => client.close());
  return client;
};

/** A node drops a request that the key may not send, so its caller times out. */
const droppedMs = 300;

const tryOperations = async (node: SecuredNode): Promise<void> => {
  const writer = await open(node, 'client');
  await writer.call('set', 'k', '1');
  const operations = await operationsOf((await loadCluster(node.config)).system);
  const names = Object.keys(operations).filter((name) => name in writer.operations);
  expect(names.filter((name) => !(name in operationRows))).toEqual([]);
  for (const key of ['reader', 'backup']) {
    const [aware, unaware] = [await open(node, key), await open(node, key, node.unlimitedConfig())];
    for (const name of names) {
      const [words = '', isRead] = operationRows[name] ?? [];
      const args = words.split(' ').filter(Boolean);
      if (isRead && key === 'reader') await aware.call(name, ...args);
      else {
        if (name !== 'request') await expect(aware.call(name, ...args), name).rejects.toThrow('NOPERM');
        await expect(unaware.with({ timeoutMs: droppedMs }).call(name, ...args), name).rejects.toThrow();
      }
    }
  }
  expect(await writer.call('get', 'k')).toBe('1');
  expect(node.log).toContain('"what":"forbidden"');
};

it.each(['ironrsm', ...campaignOnly('raft', 'wormpaxos')])(
  '%s lets a read-only key only read, and a backup key not even that',
  { timeout: 120_000 },
  async (system) => {
    const node = new SecuredNode();
    await node.generate('--system', system);
    await node.credential('add key reader --only read');
    await node.serve();
    await tryOperations(node);
  },
);

it.runIf(isCampaign)('IronKV enforces the limits, also for admin commands', { timeout: 120_000 }, async () => {
  const node = new SecuredNode();
  await node.generate('--system', 'ironkv');
  await node.credential('add key reader --only read');
  await node.serve();
  await tryOperations(node);
  await tryCommands(node, 'groups', ['reader', 'backup']);
  const flags = ['--config', node.config, '--key', node.at('backup.key')];
  expect(await node.bench.run('snapshot', 'save', node.at('saved'), ...flags)).toMatchObject({ code: 0 });
});

it('one write spoils a request of a read-only key, wherever it is', () => {
  const key = Uint8Array.of(1);
  const get = { tag: 'get', key } as const;
  const del = { tag: 'delete', key } as const;
  const permits = (...operations: readonly Parameters<typeof operationCodec.encode>[0][]): boolean => {
    const value = joined(operations.map((operation) => operationCodec.encode(operation)));
    return messagePermits('kv', () => true)({ tag: 'read', reader: 1, number: 1, value }, 'read');
  };
  expect(permits(get, { tag: 'all', expected: [], commands: [get] })).toBe(true);
  expect([permits(get, del), permits({ tag: 'all', expected: [], commands: [get, del] })]).toEqual([false, false]);
  expect([permits({ tag: 'clear' }), permits()]).toEqual([false, false]);
  for (const tag of ['change', 'join', 'upgrade', 'stateRequest', 'catchUpRequest'])
    expect(messagePermits('kv', () => true)({ tag } as ServiceMessage, 'read')).toBe(false);
});

const entry = fileURLToPath(new URL('../../dist/src/index.js', import.meta.url));
const service = `import { S, service } from ${JSON.stringify(entry)};
export default service({ name: 'till', init: 0, requests: {
  pay: { args: { sum: S.nat }, apply: (total, { sum }) => [total + sum, 'ok'] },
  payOut: { apply: () => [0, 'ok'] },
  total: { returns: S.nat, read: (total) => total },
} });
`;

/** Subscribes to `total` without the library's checks. Returns how often the node has reported a result. */
const rawWatch = async (node: SecuredNode, key: string): Promise<() => number> => {
  const loaded = await loadCluster(node.config);
  const config = E.toUnion(withClientKey(loaded.config, '', node.at(`${key}.key`))) as ClusterConfig;
  const opened = await openWatchPort({ ...clientSocketFor(config), replicas: config.nodes.map((one) => one.address) });
  if (E.isLeft(opened)) throw new Error(opened.left);
  const { watches, close } = opened.right;
  onTestFinished(close);
  let reports = 0;
  const receive = watches.receive.bind(watches);
  watches.receive = (source, bytes) => {
    reports += Number(watchMessageIn(bytes)?.tag === 'results');
    receive(source, bytes);
  };
  const nothing = (): void => undefined;
  watches.add({ request: Buffer.from('total'), read: nothing, onReply: nothing, onFull: nothing });
  return () => reports;
};

it("a service's keys are limited to reads or to named requests", { timeout: 120_000 }, async () => {
  const node = new SecuredNode();
  await node.generate('--system', 'raft', '--application', node.bench.file('till.mjs', service));
  const typo = await node.bench.run('credential', 'add', 'key', 'x', '--requests', 'pya', '--config', node.config);
  expect(typo.stderr).toContain('till has no request "pya"');
  await node.serve();
  await node.credential('add key reader --only read');
  await node.change('add key payer --requests pay');

  const [reader, payer] = [await open(node, 'reader'), await open(node, 'payer')];
  const [ofReader, ofPayer] = [await rawWatch(node, 'reader'), await rawWatch(node, 'payer')];
  await payer.call('pay', 5);
  for (const [client, lines] of [
    [payer, ['payOut', 'total', '"payOut"', ' payOut', 'payOut@1 {}']],
    [reader, ['payOut', 'pay 1']],
  ] as const) {
    await expect(client.call('payOut')).rejects.toMatchObject({ known: 'not executed', message: /NOPERM/ });
    for (const line of lines)
      await expect(client.with({ timeoutMs: droppedMs }).call('request', line), line).rejects.toThrow();
  }
  const totals = watch(reader, 'total');
  expect((await totals.next()).value).toBe(5);
  await expect.poll(ofReader, patiently).toBeGreaterThan(1);
  expect(ofPayer()).toBe(0);

  await node.change('revoke key reader');
  await payer.call('pay', 1);
  await expect(totals.next()).rejects.toThrow('no longer accept');

  await node.change('add key viewer --only read');
  await tryCommands(node, 'service', ['viewer', 'payer', 'backup']);
});

it("a node's key changes by reloads, and each step serves the clients of the step before", async () => {
  const node = new SecuredNode();
  await node.generate();
  await node.serve();
  const oldFile = node.read('a.key');
  const first = await open(node, 'client');
  await node.credential('renew key a');
  const newFile = node.read('a.key');
  node.bench.file('a.key', oldFile);
  expect(await node.reload()).toMatch(/reloadRefused.*copy its new key file/);
  node.bench.file('a.key', newFile);
  expect(await node.reload()).toContain("Changed: the nodes' keys");
  expect(await first.call('incr', 'k')).toBe(1);

  const oldConfig = node.bench.file('old.yaml', node.read('cluster.yaml'));
  await node.credential('switch key a');
  const second = await open(node, 'client');
  expect(await second.call('incr', 'k')).toBe(2);
  await node.reload();
  expect(await first.call('incr', 'k')).toBe(3);

  await node.change('retire key a');
  expect(await second.call('incr', 'k')).toBe(4);
  for (const client of [first, await open(node, 'client', oldConfig), await open(node, 'previous/a')])
    await expect(client.with({ timeoutMs: droppedMs }).call('incr', 'k')).rejects.toThrow();
  await expect.poll(() => second.call('get', 'k'), patiently).toBe('4');
}, 120_000);
