/**
 * The operations drill: fills a store behind emulated links, and upgrades, kills, replaces, backs up and restores its
 * nodes while a client writes. It fails if an acknowledged write is lost (docs/performance.md, "The drill").
 * `npm run bench -- drill --store raft --values 5000`.
 */
import { parseArgs } from 'node:util';
import { startMeter } from './drill/meter.js';
import { backUp, killLeader, replace, restore, timeoutMs, upgrade } from './drill/steps.js';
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
  },
});
const store = stores[flags.store];
if (store === undefined) throw new Error(`--store must be one of ${Object.keys(stores).join(', ')}`);
const values = Number(flags.values ?? store.values);
const link = { rttMs: Number(flags.rtt), mbit: Number(flags.mbit) };
if (!(Number.isInteger(values) && values > 0 && link.rttMs >= 0 && link.mbit > 0))
  throw new Error('--values, --rtt and --mbit must be positive numbers');
const earlierBin =
  flags.from === 'none' ? undefined : flags.from.endsWith('.js') ? flags.from : earlierBuild(flags.from).bin;

isolate();
const cluster = await LinkedCluster.create({ ...store.cluster, link });

const print = (name: string, ...cells: readonly (string | number)[]): void =>
  console.log(name.padEnd(20) + cells.map((cell) => ` ${cell}`.padStart(12)).join(''));

const step = async (name: string, work: () => Promise<unknown>, load?: Writes): Promise<void> => {
  const [sinceMs, views, stop] = [performance.now(), cluster.views, startMeter(cluster)];
  const working = work();
  const pauseMs = await load?.during(() => working);
  const remark = await working;
  const { cpuMs, peakMiB } = stop();
  const seconds = [performance.now() - sinceMs, cpuMs].map((ms) => (ms / 1000).toFixed(1));
  print(
    name,
    ...seconds,
    pauseMs?.toFixed(0) ?? '',
    cluster.views - views,
    peakMiB,
    ...(typeof remark === 'string' ? [remark] : []),
  );
  if (cluster.violations.length > 0) throw new Error(cluster.violations.join('\n'));
};

const moveHalf = async (): Promise<void> => {
  await cluster.ironkeel(['client', '--timeout', `${timeoutMs}`, 'shard', upperHalf, '', 'g2']).succeeded();
};

try {
  for (const node of cluster.nodes) node.bin = earlierBin ?? node.bin;
  await cluster.start();
  const writes = new Writes(await store.connect(cluster), store.valueBytes);
  print('step', 'seconds', 'CPU s', 'pause ms', 'new views', 'peak MiB');
  await step('fill', () => writes.fill(values), writes);
  // The upgrade comes first, so that the other steps test this build.
  if (earlierBin !== undefined) await step('upgrade', () => upgrade(cluster), writes);
  await step('kill the leader', () => killLeader(cluster), writes);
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
  await step('replace a node', () => replace(cluster), writes);
  await step('verify', () => writes.verify());
  await writes.client.close();
  console.log('Every acknowledged write was read back.');
} finally {
  await cluster.close();
}
