/** Patroni and two PostgreSQL servers on three nodes, configured as in docs/etcd.md. */
import { execFile, execFileSync, spawn } from 'node:child_process';
import { chownSync, existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, onTestFailed, onTestFinished, test } from 'vitest';
import { parse } from 'yaml';
import { blocksIn } from '../package/read-document.js';
import { expectHealthy } from '../quota/processes.js';
import { patiently } from './client.js';
import { connect, gatewaysForTest, isInstalled, leaderOf, portOf, scratch, tcpPorts } from './processes.js';

const releases = '/usr/lib/postgresql';
const guide = readFileSync(new URL('../../docs/etcd.md', import.meta.url), 'utf8');
const example = parse(blocksIn(guide).find(({ heading }) => heading === 'Run PostgreSQL with Patroni')?.text ?? '');
const slowly = { ...patiently, interval: 500 };

const idOfPostgres = (flag: string): number => Number(execFileSync('id', [flag, 'postgres']));

/** Starts Patroni with its PostgreSQL server. Both end with the test. */
const startServer = async (name: string, endpoints: readonly number[]) => {
  const [cwd, bin, [port, restPort]] = [
    scratch(),
    join(releases, readdirSync(releases)[0] ?? '', 'bin'),
    await tcpPorts(2),
  ];
  // PostgreSQL refuses to run as root.
  const user = process.getuid?.() === 0 ? { uid: idOfPostgres('-u'), gid: idOfPostgres('-g') } : undefined;
  if (user) chownSync(cwd, user.uid, user.gid);
  const config = {
    ...example,
    name,
    etcd3: { hosts: endpoints.map((each) => `127.0.0.1:${each}`).join() },
    restapi: { listen: `127.0.0.1:${restPort}`, connect_address: `127.0.0.1:${restPort}` },
    watchdog: { mode: 'off' },
    postgresql: {
      ...example.postgresql,
      listen: `127.0.0.1:${port}`,
      data_dir: join(cwd, 'data'),
      bin_dir: bin,
      parameters: { unix_socket_directories: cwd, dynamic_shared_memory_type: 'mmap' },
    },
  };
  writeFileSync(join(cwd, 'patroni.yaml'), JSON.stringify(config));
  const env = { PATH: process.env.PATH, HOME: cwd };
  const patroni = spawn('patroni', ['patroni.yaml'], { cwd, env, ...user, stdio: ['ignore', 'ignore', 'pipe'] });
  let log = '';
  patroni.stderr.on('data', (text: Buffer) => {
    log += text;
  });
  const kill = (): void => {
    patroni.kill('SIGKILL');
    const file = join(cwd, 'data', 'postmaster.pid');
    if (!existsSync(file)) return;
    process.kill(Number.parseInt(readFileSync(file, 'utf8'), 10), 'SIGKILL');
    rmSync(file);
  };
  onTestFinished(kill);
  onTestFailed(() => console.error(log.slice(-4000)));
  /** Resolves to nothing if the server is down. */
  const sql = (query: string): Promise<string> =>
    new Promise((done) =>
      execFile(join(bin, 'psql'), ['-XAtc', query, `postgres://postgres@127.0.0.1:${port}`], { env }, (_, out) =>
        done(out.trim()),
      ),
    );
  return {
    sql,
    kill,
    log: (): string => log,
    role: () => sql("select case when pg_is_in_recovery() then 'standby' else 'primary' end"),
  };
};

test.runIf(isInstalled('patroni') && existsSync(releases)).each(['ironrsm', 'raft'] as const)(
  "on %s, PostgreSQL fails over when its primary dies, but not when Ironkeel's leader does",
  async (system) => {
    const cluster = await gatewaysForTest({ system });
    const ports = cluster.nodes.map(portOf);
    await Promise.all(ports.map(connect));
    const leader = await leaderOf(cluster);
    // The primary starts on the node that will die, and learns of the others from the member list.
    const one = await startServer('one', [portOf(leader)]);
    await expect.poll(one.log, slowly).toContain('the leader with the lock');
    const two = await startServer('two', ports);
    await one.sql('create table orders as select 42 as id');
    await expect.poll(() => two.sql('select id from orders'), slowly).toBe('42');

    const seen = new Set<string>();
    const roles = async (): Promise<string> => {
      const both = (await Promise.all([one.role(), two.role()])).join();
      seen.add(both);
      return both;
    };
    await leader.end('SIGKILL');
    // Without renewals, the primary's lease would end within these cycles.
    const cycles = (): number => one.log().split('the leader with the lock').length;
    const { ttl, loop_wait } = example.bootstrap.dcs;
    for (const until = cycles() + ttl / loop_wait + 3; cycles() < until; await sleep(250))
      expect(await roles()).toBe('primary,standby');
    expect(one.log()).not.toMatch(/demot/i);

    one.kill();
    await expect.poll(roles, slowly).toBe(',primary');
    expect(await two.sql('insert into orders select id + 1 from orders returning id')).toContain('43');
    expect(seen).not.toContain('primary,primary');
    expectHealthy(cluster.nodes.filter((node) => node !== leader));
  },
  300_000,
);
