/** A service that is not deterministic, on real nodes whose leaders fail. */
import { rmSync } from 'node:fs';
import { afterEach, beforeEach, expect, it, onTestFinished } from 'vitest';
import { Partitions } from '../../src/cli/dev/partitions.js';
import { connect } from '../../src/index.js';
import { campaignOnly, isCampaign, sized } from '../campaign-size.js';
import { Bench } from '../cli/command-line.js';
import { BankClients, randomBank } from './random-bank.js';
import { eventually, serviceCluster } from './releases.js';

let bench: Bench;
beforeEach(() => {
  bench = new Bench();
});
afterEach(() => bench.clean());

const clientOf = async (config: string) => {
  const client = await connect(config, { timeoutMs: 120_000 });
  onTestFinished(() => client.close());
  return client;
};

const expectNoFault = ({ nodes }) => {
  for (const { stderr } of Object.values(nodes)) expect(stderr).not.toMatch(/"event":"(violation|understudy)/);
};

it.each(['ironrsm', ...campaignOnly('raft', 'wormpaxos')])(
  '%s keeps every acknowledged result through failed leaders, a partition, a change of members and a rolling deployment',
  async (engine) => {
    // The module's path ends its line of the configuration, so a setting can follow it.
    const settings = `\nadministrators: ["127.0.0.1:${(await bench.ports(1))[0]}"]`;
    const hasTimers = engine !== 'wormpaxos';
    const [old, edited] = [0, 1].map(
      (release) => bench.file(`bank-${release}.mjs`, randomBank(release, hasTimers)) + settings,
    );
    const partitions = new Partitions(bench.folder);
    const cluster = await serviceCluster(
      bench,
      engine,
      'test',
      'abc',
      isCampaign ? { execArgv: partitions.execArgv } : {},
    );
    await cluster.serve('abc', old);
    const clients = new BankClients(cluster.config(old), sized(1, 2));
    onTestFinished(() => clients.stop());
    const progress = () => {
      const goal = clients.acknowledged.size + sized(30, 100);
      return eventually(() => expect(clients.acknowledged.size).toBeGreaterThan(goal));
    };
    const failLeader = async (signal, module: string) => {
      await progress();
      const leader = await cluster.leader();
      if (signal === 'SIGKILL') await cluster.stop(leader);
      else cluster.nodes[leader].child.kill('SIGSTOP');
      await progress();
      if (signal === 'SIGKILL') await cluster.serve(leader, module);
      else cluster.nodes[leader].child.kill('SIGCONT');
    };
    for (let round = 0; round < sized(1, 2); round++)
      for (const signal of ['SIGKILL', 'SIGSTOP']) await failLeader(signal, old);
    if (isCampaign) {
      const places = (await cluster.rows()).map(({ id, address }) => ({ id, address }));
      partitions.set(places, await cluster.leader(), true);
      await progress();
      await progress();
      partitions.reconnectAll();
    }
    if (isCampaign && engine !== 'wormpaxos') {
      const member = async (...words: string[]) =>
        expect(await bench.run('member', ...words, '--config', cluster.config(old))).toMatchObject({
          code: 0,
          stderr: '',
        });
      const removed = await cluster.leader();
      await member('remove', removed);
      await cluster.nodes[removed].ended;
      await progress();
      rmSync(cluster.data(removed), { recursive: true });
      const joiner = cluster.start(removed, old, '--join');
      await joiner.printed('"event":"returning"');
      await member('add', removed);
      await joiner.printed('"event":"ready"');
    }
    // The leader restarts last, so that its successor has a choice of old and new code.
    const leader = await cluster.leader();
    for (const id of [...'abc'.replace(leader, ''), leader]) {
      await cluster.restart(id, edited, 'SIGTERM');
      await progress();
    }
    if (isCampaign) await failLeader('SIGKILL', edited);
    await clients.stop();
    const auditor = await clientOf(cluster.config(edited));
    const releases = (await eventually(() => clients.audit(auditor, hasTimers))).map(({ fee }) => Math.floor(fee / 10));
    expect([releases[0], releases.at(-1)]).toEqual([0, 1]);
    expect(releases).toEqual(releases.toSorted());
    expectNoFault(cluster);
  },
);

const slow = (entries: number) => `import { PersistentMap, S, service } from 'ironkeel';
const used = () => { const { user, system } = process.threadCpuUsage(); return (user + system) / 1000; };
const v1 = service({ name: 'slow', init: PersistentMap.empty(), requests: {
  burn: { args: { ms: S.nat }, apply: (s, { ms }) => { for (const end = used() + ms; used() < end; ); return [s.set(0, 1), 'ok']; } },
  fill: { args: { first: S.nat }, apply: (s, { first }) =>
    [s.withMutations((draft) => { for (let i = 0; i < ${entries / 20}; i++) draft.set(first + i, 1); }), 'ok'] } } });`;

const migrating = (entries: number) => `${slow(entries)}
const migrate = (s) => (console.error('migrating'), PersistentMap.of(Array.from(s, ([key, n]) => [key, { n }])));
export default service({ name: 'slow', init: PersistentMap.empty(), upgrade: { from: v1, migrate }, requests: {
  total: { returns: S.nat, read: (s) => [...s.values()].reduce((sum, { n }) => sum + n, 0) } } });`;

const viewsOf = async ({ rows }) => new Set((await rows()).map(({ view }) => view));

it.each(['raft', ...campaignOnly('ironrsm', 'wormpaxos')])('a slow request changes no leader of %s', async (engine) => {
  const module = bench.file('slow.mjs', `${slow(20)}\nexport default v1;`);
  const cluster = await serviceCluster(bench, engine);
  await cluster.serve('abc', module);
  const client = await clientOf(cluster.config(module));
  await client.burn({ ms: 1 });
  const views = await viewsOf(cluster);
  expect(await client.burn({ ms: sized(1500, 3000) })).toBe('ok');
  expect(await viewsOf(cluster)).toEqual(views);
});

it.runIf(isCampaign).each([
  ['ironrsm', 'changes no leader'],
  ['raft', 'changes no leader'],
  ['wormpaxos', 'changes no leader'],
  ['raft', 'survives a killed leader'],
])('on %s, a migration of a million entries %s', async (engine, what) => {
  const entries = 1_000_000;
  const [v1, v2] = [`${slow(entries)}\nexport default v1;`, migrating(entries)].map((text, i) =>
    bench.file(`v${i}.mjs`, text),
  );
  const cluster = await serviceCluster(bench, engine);
  await cluster.serve('abc', v1);
  const old = await clientOf(cluster.config(v1));
  for (let first = 0; first < entries; first += entries / 20) await old.fill({ first });
  const leader = await cluster.leader();
  await cluster.restart(leader, v2, 'SIGTERM');
  await old.burn({ ms: 1 });
  const second = await cluster.leader();
  await cluster.restart(second, v2, 'SIGTERM');
  await old.burn({ ms: 1 });
  // The last restart starts the migration, and must not be that of a leader.
  const [last] = 'abc'.replace(leader, '').replace(second, '');
  await cluster.stop(last, 'SIGTERM');
  await old.burn({ ms: 1 });
  const migrator = await cluster.leader();
  await cluster.serve(last, v2);
  if (what === 'survives a killed leader') {
    await cluster.nodes[migrator].printed('migrating');
    await cluster.restart(migrator, v2);
  }
  await cluster.reaches(2);
  expect(await (await clientOf(cluster.config(v2))).total()).toBe(entries);
  if (what === 'changes no leader') {
    expect(await cluster.leader()).toBe(migrator);
    expect(Object.values(cluster.nodes).flatMap(({ stderr }) => stderr.match(/migrating/g) ?? [])).toHaveLength(1);
  }
  expectNoFault(cluster);
});
