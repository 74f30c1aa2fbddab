/**
 * What a monitor costs: one cluster with it and one without, which take turns under one client, so that a busy machine
 * is as busy for both. `npm run bench -- monitor --system raft`.
 */

import { parseArgs } from 'node:util';
import { connect } from '../src/index.js';
import { ProcessCluster } from '../src/tools/processes/process-cluster.js';

const { values: flags } = parseArgs({
  options: { system: { type: 'string', default: 'ironrsm' }, rounds: { type: 'string', default: '10' } },
});

const clusters = new Map([
  ['ironrsm', { nodes: 3, application: 'kv' }],
  ['raft', { nodes: 3, application: 'kv' }],
  ['ironkv', { nodes: 1 }],
  ['ironkv-replicated', { nodes: 3, groups: ['g1', 'g1', 'g1'] }],
]);
const settings = clusters.get(flags.system);
if (settings === undefined) throw new Error(`--system must be one of ${[...clusters.keys()].join(', ')}`);
const rounds = Number(flags.rounds);
if (!(Number.isInteger(rounds) && rounds > 0)) throw new Error('--rounds must be a positive integer');

const start = async (mode: 'stop' | 'off') => {
  const cluster = await ProcessCluster.start({
    ...settings,
    system: flags.system,
    name: `monitor-${mode}`,
    check: 'inline',
    durable: true,
    serveFlags: () => ['--monitor', mode],
  });
  return { cluster, client: await connect(cluster.configFile, { timeoutMs: 60_000 }), cpuMs: 0 };
};

type Side = Awaited<ReturnType<typeof start>>;

const value = 'v'.repeat(128);

const write = async (side: Side, inFlight: number, count: number): Promise<void> => {
  const before = await side.cluster.totals();
  let left = count;
  const loop = async (): Promise<void> => {
    while (left-- > 0) await side.client.call('set', `key${left % 1000}`, value);
  };
  await Promise.all(Array.from({ length: inFlight }, loop));
  side.cpuMs += (await side.cluster.totals()).cpuMs - before.cpuMs;
};

const monitored = await start('stop');
const unmonitored = await start('off');
const sides = [monitored, unmonitored];

for (const [inFlight, count] of [
  [64, 2000],
  [1, 200],
] as const) {
  for (const side of sides) {
    await write(side, inFlight, 6 * count);
    side.cpuMs = 0;
  }
  for (let round = 0; round < rounds; round++)
    for (const side of round % 2 === 0 ? sides : sides.toReversed()) await write(side, inFlight, count);
  const perWrite = sides.map(({ cpuMs }) => `${((1000 * cpuMs) / rounds / count).toFixed(0)} µs`);
  const ratio = (monitored.cpuMs / unmonitored.cpuMs).toFixed(2);
  console.log(`${inFlight} in flight: CPU time ${perWrite.join(' against ')} (${ratio})`);
}

for (const { client, cluster } of sides) {
  await client.close();
  await cluster.stop();
}
