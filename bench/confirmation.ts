/**
 * What confirmed results cost a service's write: one cluster with them and one without, which take turns under one
 * client, so that a busy machine is as busy for both. `npm run bench -- confirmation --system raft`.
 */

import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { connect } from '../src/index.js';
import { packageRoot } from '../src/platform/package-root.js';
import { ProcessCluster } from '../src/tools/processes/process-cluster.js';

const { values: flags } = parseArgs({
  options: { system: { type: 'string', default: 'ironrsm' }, rounds: { type: 'string', default: '6' } },
});

interface Likes {
  like(args: { readonly post: number }): Promise<unknown>;
}

const start = async (confirmResults: string) => {
  const cluster = await ProcessCluster.start({
    system: flags.system,
    name: `confirm-${confirmResults}`,
    nodes: 3,
    application: join(packageRoot, 'bench', 'confirmation', 'likes.mjs'),
    check: 'inline',
    durable: true,
    parameters: { confirmResults },
  });
  const client = await connect(cluster.configFile, { timeoutMs: 60_000 });
  return { cluster, client, cpuMs: 0, elapsedMs: 0 };
};

type Side = Awaited<ReturnType<typeof start>>;

const write = async (side: Side, clients: number, count: number): Promise<void> => {
  const before = await side.cluster.totals();
  const startMs = performance.now();
  let left = count;
  const loop = async (): Promise<void> => {
    while (left-- > 0) await (side.client as unknown as Likes).like({ post: left % 1000 });
  };
  await Promise.all(Array.from({ length: clients }, loop));
  side.elapsedMs += performance.now() - startMs;
  side.cpuMs += (await side.cluster.totals()).cpuMs - before.cpuMs;
};

const confirmed = await start('true');
const unconfirmed = await start('false');
const sides = [confirmed, unconfirmed];
const rounds = Number(flags.rounds);

for (const [clients, count] of [
  [64, 2500],
  [1, 250],
] as const) {
  for (const side of sides) {
    await write(side, clients, 4 * count);
    Object.assign(side, { cpuMs: 0, elapsedMs: 0 });
  }
  for (let round = 0; round < rounds; round++)
    for (const side of round % 2 === 0 ? sides : sides.toReversed()) await write(side, clients, count);
  const words = (figure: 'cpuMs' | 'elapsedMs'): string => {
    const perWrite = sides.map((side) => `${((1000 * side[figure]) / rounds / count).toFixed(0)} µs`);
    return `${perWrite.join(' against ')} (${(confirmed[figure] / unconfirmed[figure]).toFixed(2)})`;
  };
  console.log(`${clients} in flight: CPU time ${words('cpuMs')}, elapsed ${words('elapsedMs')}`);
}

for (const { client, cluster } of sides) {
  await client.close();
  await cluster.stop();
}
