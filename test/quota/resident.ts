/** Runs a seeded mix of memory pressures against real nodes, beside a client that must be served throughout. */
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, onTestFinished } from 'vitest';
import { Random } from '../../src/platform/random.js';
import { KvClient, RsmClient } from '../../src/replication/client/client.js';
import { E } from '../../src/spec/prelude.js';
import type { NodeProcess } from '../../src/tools/processes/node-process.js';
import type { ProcessCluster } from '../../src/tools/processes/process-cluster.js';
import { KvStoreClient } from '../../systems/ironkv/client/client.js';
import { PipelinedClient } from '../redis/pipelined-client.js';
import { fill, page, pressures, type Target, type UdpClient } from './pressure.js';
import { expectHealthy, patiently, startStore } from './processes.js';

/** The heap that Node chooses in a container of 512 MiB, and the limit that it reports there. */
export const asIn512MiB = [
  '--max-old-space-size=256',
  // Node's default in such a container. Here V8 sees the whole machine, for which Node would take 32.
  '--max-semi-space-size=4',
  '--import=data:text/javascript,process.constrainedMemory=()=>2**29',
];

/** Imitates a memory limit on a parent cgroup, which Node does not see. */
export const asUnderParentLimit = (bytes: number): string[] => {
  const files = { '/proc/self/cgroup': '0::/parent/node', '/sys/fs/cgroup/parent/memory.max': String(bytes) };
  const preload = `
    import fs from 'node:fs';
    import { syncBuiltinESMExports } from 'node:module';
    const read = fs.readFileSync;
    fs.readFileSync = (path, ...rest) => (${JSON.stringify(files)})[path] ?? read(path, ...rest);
    syncBuiltinESMExports();
    process.constrainedMemory = () => 0;`;
  return [`--import=data:text/javascript,${encodeURIComponent(preload)}`];
};

/** The highest resident memory of a node so far. Linux only. */
export const peakMebibytes = ({ pid }: NodeProcess): number =>
  Math.ceil(Number(/VmHWM:\s*(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'latin1'))?.[1]) / 1024);

const opened = <A>(result: E.Either<string, A>): A => (E.isLeft(result) ? expect.fail(result.left) : result.right);

const openUdp = async ({ name: cluster, replicas }: ProcessCluster, system: string): Promise<UdpClient> => {
  if (system === 'ironkv') return opened(await KvStoreClient.open({ cluster, hosts: replicas }));
  const client = opened(await RsmClient.open({ cluster, replicas }));
  return Object.assign(new KvClient(client), { close: () => client.close() });
};

/** Writes and reads on one connection until `isDone`. */
const behave = async (client: PipelinedClient, isDone: () => boolean): Promise<void> => {
  for (let n = 0; !isDone(); n++) {
    const value = String(n).padStart(8);
    expect([await client.ask('SET', 'mine', value), await client.ask('GET', 'mine')]).toEqual(['+OK', `$${value}`]);
    if (n % 20 === 19) expect(await client.ask('GET', 'page')).toHaveLength(page.length + 1);
    await sleep(50);
  }
};

/** One run. */
export interface Mix {
  readonly system: 'ironrsm' | 'raft' | 'ironkv';
  readonly nodes: number;
  readonly seed: number;
  readonly isFull: boolean;
  readonly execArgv?: string[];
  readonly kinds: readonly (keyof typeof pressures)[];
}

/** Applies the kinds in a random order, two at a time. Stalled clients stay. Returns the highest peak in MiB. */
export const expectWithin512MiB = async (mix: Mix): Promise<number> => {
  const { system, nodes, seed, isFull, kinds, execArgv = asIn512MiB } = mix;
  const cluster = await startStore({
    system,
    nodes,
    ...(system !== 'ironkv' && { application: 'kv' }),
    execArgv,
    serveFlags: () => ['--resp-timeout', String(patiently.timeout)],
  });
  const random = new Random(seed);
  const node = random.pick(cluster.nodes);
  const events = (): unknown[] => cluster.nodes.flatMap((one) => one.log().map(({ event }) => event));
  const target: Target = { port: node.respPort ?? 0, random, sockets: [], openUdp: () => openUdp(cluster, system) };
  const client = new PipelinedClient(target.port);
  let isDone = false;
  onTestFinished(() => {
    isDone = true;
    client.close();
    for (const socket of target.sockets) socket.destroy();
  });
  await expect
    .poll(() => client.ask('MSET', 'page', page, 'mine', ' '.repeat(8), 'count', '1000000'), patiently)
    .toBe('+OK');
  if (isFull) await fill(client);
  const peak = (): number => Math.max(...cluster.nodes.map(peakMebibytes));
  const press = async (): Promise<void> => {
    for (const left = [...kinds]; left.length > 0;) {
      const pair = [0, 1].flatMap(() => left.splice(Math.floor(random.next() * left.length), 1));
      await Promise.all(pair.map((kind) => pressures[kind](target)));
      expectHealthy(cluster.nodes);
      expect(peak(), `after ${pair.join(' and ')}`).toBeLessThan(512);
    }
    await expect.poll(events, patiently).toContain('clientClosed');
    isDone = true;
  };
  await Promise.all([press(), behave(client, () => isDone)]);
  expect(events().includes('quotaReached')).toBe(isFull);
  expect(peak()).toBeLessThan(512);
  return peak();
};
