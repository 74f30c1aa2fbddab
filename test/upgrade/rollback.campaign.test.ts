/** An upgrade from the last release with kills, moves and a rollback raises no alarm, and no node loses its quorum. */
import { execFile } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { expect, it, onTestFinished } from 'vitest';
import { earlierBuild, lastRelease, whyNoBuild } from '../../bench/upgrade/earlier-build.js';
import { connect } from '../../src/index.js';
import { binFile } from '../../src/platform/package-root.js';
import type { NodeProcess } from '../../src/tools/processes/node-process.js';
import { ProcessCluster } from '../../src/tools/processes/process-cluster.js';
import { tcpPorts } from '../etcd/processes.js';

const patiently = { timeout: 120_000, interval: 100 };
const moving = { administrators: 1, parameters: { delegateKeysMax: 8 } };
/** The last release's protocol version of IronRSM and Raft. */
const releasedVersion = 9;
const releasedOfIronkv = 6;

const systems = [
  { name: 'IronRSM', settings: { system: 'ironrsm', application: 'kv', nodes: 3 }, holdVersion: releasedVersion },
  { name: 'Raft', settings: { system: 'raft', application: 'kv', nodes: 3 }, holdVersion: releasedVersion },
  {
    name: 'IronKV',
    settings: { system: 'ironkv', nodes: 2, ...moving },
    owners: ['r2', 'r1'],
    holdVersion: releasedOfIronkv,
  },
  {
    name: 'groups',
    settings: { system: 'ironkv-replicated', nodes: 4, groups: ['g1', 'g1', 'g1', 'g2'], ...moving },
    owners: ['g2', 'g1'],
    holdVersion: releasedOfIronkv,
  },
];

it.for(systems)('$name is upgraded, rolled back and upgraded again', async (system, { skip }) => {
  const missing = whyNoBuild(lastRelease);
  skip(missing !== undefined, missing);
  const { settings, owners } = system;
  const { bin: earlier } = earlierBuild(lastRelease);
  const ports = await tcpPorts(settings.nodes);
  const cluster = await ProcessCluster.start({
    ...settings,
    name: 'rollback',
    check: 'inline',
    durable: true,
    bin: earlier,
    serveFlags: (i) => ['--metrics', `127.0.0.1:${ports[i]}`],
  });
  const ids = cluster.nodes.map(({ id }) => id);
  const store = await connect(cluster.configFile, { timeoutMs: 300_000 });
  let isOver = false;
  onTestFinished(async () => {
    isOver = true;
    await store.close();
    await cluster.stop();
  });

  const readyz = (id: string): Promise<string> =>
    fetch(`http://127.0.0.1:${ports[ids.indexOf(id)]}/readyz`).then(
      async (reply) => (await reply.text()).trim(),
      () => 'down',
    );
  /** The nodes of this build that have been ready since their start. */
  const watched = new Set<string>();
  const readiness = new Map<string, number>();
  const watch = async (): Promise<void> => {
    for (; !isOver; await sleep(100))
      for (const id of [...watched]) {
        const text = await readyz(id);
        if (watched.has(id)) readiness.set(text, (readiness.get(text) ?? 0) + 1);
      }
  };
  const written: string[] = [];
  const write = async (prefix: string): Promise<void> => {
    for (let i = 0; !isOver; i++, await sleep(200)) {
      await store.call('set', `${prefix}${i}`, `${prefix}${i}`);
      written.push(`${prefix}${i}`);
    }
  };
  const running = Promise.all([watch(), write('a'), write('n'), write('z')]);
  running.catch(() => undefined);

  const shard = ['client', '--config', cluster.configFile, '--timeout', '300000', 'shard', 'm', ''];
  let moves = 0;
  const move = (): Promise<unknown> | undefined =>
    owners && promisify(execFile)(process.execPath, [binFile, ...shard, owners[moves++ % 2] as string]);
  const cycle = async (
    id: string,
    signal: 'SIGKILL' | 'SIGTERM',
    isWatched: boolean,
    start: (ended: NodeProcess) => Promise<unknown>,
  ): Promise<void> => {
    watched.delete(id);
    await cluster.node(id).end(signal);
    // Long enough for an election, and for the others to notice that the node is gone.
    if (signal === 'SIGKILL') await sleep(3000);
    await start(cluster.node(id));
    await expect.poll(() => readyz(id), patiently).toBe('ready');
    if (isWatched) watched.add(id);
    const count = written.length;
    await expect.poll(() => written.length, patiently).toBeGreaterThan(count + 3);
  };
  /** A range moves while the first node is killed, and again between nodes of different builds. */
  const roll = async (bin: string | undefined, holdVersion: number | undefined): Promise<void> => {
    for (const [i, id] of ids.entries())
      await Promise.all([
        i === 0 || i === ids.length - 1 ? move() : undefined,
        cycle(id, i === 0 ? 'SIGKILL' : 'SIGTERM', bin === undefined, (node) =>
          cluster.restart(node, { bin, holdVersion }),
        ),
      ]);
  };
  await roll(undefined, system.holdVersion);
  await roll(earlier, undefined);
  await roll(undefined, undefined);
  // One of the three leads.
  for (const id of ids.slice(0, 3))
    await cycle(id, 'SIGKILL', true, (node) => cluster.restart(node, { bin: undefined }));
  if (settings.system !== 'ironkv') {
    await cycle('r1', 'SIGKILL', true, () => cluster.join('r1', { bin: undefined }).ready);
    await move();
  }
  isOver = true;
  await running;

  expect((await Promise.all(written.map((key) => store.call('get', key)))).map(String)).toEqual(written);
  const events = cluster.nodes.flatMap((node) => node.log().map(({ event }) => event));
  expect(events.filter((event) => event === 'violation' || event === 'monitorWarning')).toEqual([]);
  expect(readiness.get('ready')).toBeGreaterThan(100);
  expect([...readiness.keys()].filter((text) => /no quorum|outdated|down/.test(text))).toEqual([]);
});
