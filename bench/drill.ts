/**
 * The operations drill: fills a store behind emulated links, and upgrades, kills, unplugs, replaces, backs up and
 * restores its nodes while a client writes. It fails if an acknowledged write is lost, or if a healthy leader is
 * replaced (bench/README.md, "Run the drill"): `npm run bench -- drill --store raft --values 5000`.
 */

import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { electionsIn, needlessElections } from './drill/elections.js';
import { probed, startMeter } from './drill/meter.js';
import { fillReplyCache } from './drill/replies.js';
import { allReady, backUp, killLeader, replace, restore, rollBack, timeoutMs, unplug, upgrade } from './drill/steps.js';
import { stores, upperHalf } from './drill/stores.js';
import { Writes } from './drill/writes.js';
import { LinkedCluster } from './links/cluster.js';
import { isolate } from './links/network.js';
import { earlierBuild, lastRelease } from './upgrade/earlier-build.js';

const { values: flags } = parseArgs({
  options: {
    store: { type: 'string', default: 'etcd' },
    values: { type: 'string' },
    rtt: { type: 'string', default: '30' },
    mbit: { type: 'string', default: '1000' },
    // A commit, the path of a build's bin/ironkeel.js, or `none`.
    from: { type: 'string', default: lastRelease },
    // The earlier build's protocol version. With it, this build fills the store, which is faster, and is rolled back.
    hold: { type: 'string' },
    // Replaces two disks during the upgrade, so that each build copies the state from the other.
    'replace-halfway': { type: 'boolean', default: false },
    // Runs the store on another engine.
    system: { type: 'string' },
    // A memory limit in MiB, which no node may reach. A key-value store then also gets a full reply cache.
    memory: { type: 'string', default: 'Infinity' },
    // A regular expression for the names of steps to leave out.
    skip: { type: 'string', default: '^$' },
    // For a machine so busy that nodes miss their heartbeats.
    'allow-elections': { type: 'boolean', default: false },
    // A directory for the nodes' logs.
    logs: { type: 'string' },
    'node-options': { type: 'string', default: '' },
  },
});
const store = stores[flags.store];
if (store === undefined) throw new Error(`--store must be one of ${Object.keys(stores).join(', ')}`);
const values = Number(flags.values ?? store.values);
const link = { rttMs: Number(flags.rtt), mbit: Number(flags.mbit) };
const limitMiB = Number(flags.memory);
if (!(Number.isInteger(values) && values > 0 && link.rttMs >= 0 && link.mbit > 0 && limitMiB > 0))
  throw new Error('--values, --rtt, --mbit and --memory must be positive numbers');
const earlierBin =
  flags.from === 'none' ? undefined : flags.from.endsWith('.js') ? flags.from : earlierBuild(flags.from).bin;

isolate();
const cluster = await LinkedCluster.create({
  ...store.cluster,
  system: flags.system ?? store.cluster.system,
  link,
  wrap: () => probed(limitMiB, flags['node-options']),
});
const isSkipped = (name: string): boolean => new RegExp(flags.skip).test(name);
const failures: string[] = [];

const saveLogs = (): void => {
  if (flags.logs === undefined) return;
  mkdirSync(flags.logs, { recursive: true });
  for (const { id, log } of cluster.nodes) writeFileSync(join(flags.logs, `${id}.log`), log);
};
setInterval(saveLogs, 5000).unref();
process.on('exit', saveLogs);

const print = (name: string, ...cells: readonly (string | number)[]): void =>
  console.log(name.padEnd(20) + cells.map((cell) => ` ${cell}`.padStart(12)).join(''));

const step = async (name: string, work: () => Promise<unknown>, load?: Writes): Promise<void> => {
  if (isSkipped(name)) return;
  const [sinceMs, electionsBefore, stop] = [performance.now(), electionsIn(cluster), startMeter(cluster)];
  const working = work();
  const pauseMs = await load?.during(() => working);
  const remark = await working;
  const { cpuMs, peakMiB, stallMs } = stop();
  if (peakMiB >= limitMiB) failures.push(`a node reached ${limitMiB} MiB in the step "${name}"`);
  const seconds = [performance.now() - sinceMs, cpuMs].map((ms) => (ms / 1000).toFixed(1));
  // A node logs a new leader at its next poll.
  await sleep(400);
  const elections = electionsIn(cluster) - electionsBefore;
  if (!flags['allow-elections']) failures.push(...needlessElections(name, elections));
  print(
    name,
    ...seconds,
    pauseMs?.toFixed(0) ?? '',
    stallMs,
    elections,
    peakMiB,
    ...(typeof remark === 'string' ? [remark] : []),
  );
  if (cluster.violations.length > 0) throw new Error(cluster.violations.join('\n'));
};

const moveHalf = async (): Promise<void> => {
  await cluster.ironkeel(['client', '--timeout', `${timeoutMs}`, 'shard', upperHalf, '', 'g2']).succeeded();
};

const quotaUsed = async (): Promise<string> => {
  const leader = await cluster.leader();
  const share =
    (await leader.metric('ironkeel_store_used_bytes')) / (await leader.metric('ironkeel_store_quota_bytes'));
  return `${Math.round(100 * share)}% of the quota`;
};

const cacheReplies = async (clusterName: string, load: Writes): Promise<void> => {
  if (Number.isFinite(limitMiB) && store.cluster.application === 'kv')
    await step('cache replies', () => fillReplyCache(cluster, clusterName).then(quotaUsed), load);
};

try {
  for (const node of cluster.nodes) {
    if (flags.hold === undefined) node.bin = earlierBin ?? node.bin;
    node.start(...(flags.hold === undefined ? [] : ['--hold-version', flags.hold]));
  }
  await allReady(cluster);
  const writes = new Writes(await store.connect(cluster), store.valueBytes);
  print('step', 'seconds', 'CPU s', 'pause ms', 'stall ms', 'elections', 'peak MiB');
  // Release 0.4.0 takes in less than 1 MB per second at 30 ms, so a store for an upgrade is filled without the delay.
  if (earlierBin !== undefined) await cluster.network.linkAll({ ...link, rttMs: 0 });
  await step('fill', () => writes.fill(values).then(quotaUsed), writes);
  await cluster.network.linkAll(link);
  if (earlierBin !== undefined && flags.hold !== undefined)
    await step('roll back', () => rollBack(cluster, earlierBin));
  // The upgrade comes first, so that the other steps test this build.
  if (earlierBin !== undefined) await step('upgrade', () => upgrade(cluster, flags['replace-halfway']), writes);
  await cacheReplies('links', writes);
  await step('kill the leader', () => killLeader(cluster), writes);
  const writeSome = (): Promise<void> => writes.fill(Math.ceil(10_000 / store.valueBytes));
  await step('unplug a follower', () => unplug(cluster, 'follower', writeSome), writes);
  await step('unplug the leader', () => unplug(cluster, 'leader', writeSome), writes);
  await step('replace a node', () => replace(cluster), writes);
  for (const side of ['sender', 'receiver'] as const)
    await step(
      `kill the ${side}`,
      () => replace(cluster, { side, afterBytes: (values * store.valueBytes) / 2 }),
      writes,
    );
  if (store.cluster.groups !== undefined) await step('move half', moveHalf, writes);
  const backedUp = writes.acknowledged.length;
  await step('back up', () => backUp(cluster), writes);
  await step('verify', () => writes.verify());
  await writes.client.close();
  await step('restore', () => restore(cluster));
  writes.acknowledged.splice(backedUp);
  writes.client = await store.connect(cluster);
  if (!isSkipped('restore')) await cacheReplies('restored', writes);
  await step('replace again', () => replace(cluster), writes);
  await step('verify again', () => writes.verify());
  await writes.client.close();
  if (!isSkipped('verify')) console.log('Every acknowledged write was read back.');
  if (failures.length > 0) throw new Error(failures.join('\n'));
} finally {
  await cluster.close();
}
// The clients of the cached replies are still open.
process.exit();
