/**
 * Restarts of durable replicas under load: each in turn by SIGTERM, then by SIGKILL, then all at once. While one is
 * down the others, which came back before, must answer. In the end no answered increment may be lost, and the history
 * must be linearizable; exit code 1 where it is not. `npm run bench -- restarts --restarts 100 --operations 100000`.
 * With `--in-memory` the replicas forget, and are let in again by the others: never all at once. With
 * `--system ironkv` the counter is a key, which waits for its host while that is down.
 *
 * That a replica votes is seen from outside: once it is ready the other follower is held still, until an increment is
 * answered that was asked for after that. Clients ask as fast as they are answered, or `--rate` times a second.
 */
import { parseArgs } from 'node:util';
import { askStatus } from '../src/replication/client/status.js';
import { E } from '../src/spec/prelude.js';
import type { NodeProcess } from '../src/tools/processes/node-process.js';
import { ProcessCluster } from '../src/tools/processes/process-cluster.js';
import { Load, longestPauseMs, mistakeIn } from './restarts/load.js';

const { values } = parseArgs({
  options: {
    restarts: { type: 'string', default: '100' },
    operations: { type: 'string', default: '100000' },
    rate: { type: 'string' },
    system: { type: 'string', default: 'ironrsm' },
    'in-memory': { type: 'boolean', default: false },
  },
});
const durable = !values['in-memory'];
const isLog = values.system !== 'ironkv';
const cluster = await ProcessCluster.start({
  ...{ name: 'restarts', system: values.system, nodes: 3, check: 'inline', durable, within: process.cwd() },
  ...(isLog && { application: 'counter' }),
});
const load = new Load();
if (isLog) await load.open(cluster.name, cluster.replicas);
else await load.openKv(cluster.name, cluster.replicas);
await load.answers(Number(values.operations));
load.goOn(Number(values.rate ?? Number.POSITIVE_INFINITY));

const timed = async (done: Promise<unknown>): Promise<number> => {
  const fromMs = performance.now();
  await done;
  return Math.round(performance.now() - fromMs);
};

/** A replica besides `node` that does not lead. */
const bystander = async (node: NodeProcess): Promise<NodeProcess> => {
  const others = cluster.nodes.filter(({ id }) => id !== node.id);
  const asked = await askStatus({ cluster: cluster.name, replicas: others.map(({ address }) => address) }, 1000);
  if (E.isLeft(asked)) throw new Error(asked.left);
  return others.find((_, i) => asked.right[i]?.status?.leading === false) ?? bystander(node);
};

/** Starts `node` again; milliseconds until it is ready, and until an answer came that needed it. */
const comeBack = async (node: NodeProcess): Promise<{ readyMs: number; votingMs: number }> => {
  const held = isLog ? await bystander(node) : undefined;
  const fromMs = performance.now();
  const readyMs = await timed(cluster.restart(node));
  held?.pause();
  await load.freshAnswer().finally(() => held?.resume());
  return { readyMs, votingMs: Math.round(performance.now() - fromMs) };
};

const returns: Awaited<ReturnType<typeof comeBack>>[] = [];
for (let i = 0; i < Number(values.restarts); i++) {
  const node = cluster.nodes[i % 3];
  if (node === undefined) break;
  const signal = i % 6 < 3 ? 'SIGTERM' : 'SIGKILL';
  await node.end(signal);
  if (isLog) await load.freshAnswer();
  const back = await comeBack(node);
  returns.push(back);
  await load.answers(2_000);
  process.stderr.write(`restart ${i + 1}, ${signal}: ready in ${back.readyMs} ms, voting in ${back.votingMs} ms\n`);
}
const pauseMs = longestPauseMs(load.answered);
const all = durable ? cluster.nodes : [];
await Promise.all(all.map((node) => node.end('SIGKILL')));
const allBack = Promise.all(all.map((node) => cluster.restart(node)));
const allReadyMs = await timed(allBack);
const allServingMs = allReadyMs + (await timed(load.freshAnswer()));
await load.close();
const reports = await cluster.stop();
const mistake = load.failures[0] ?? mistakeIn(load.answered);
const violations = reports.reduce((sum, { stats }) => sum + (stats?.violations ?? 0), 0);
const spread = (ms: readonly number[]) => {
  const sorted = ms.toSorted((a, b) => a - b);
  return { median: sorted[Math.floor(sorted.length / 2)], max: sorted.at(-1) };
};
const result = {
  ...{ restarts: returns.length, answered: load.answered.length, violations, mistake: mistake ?? null, pauseMs },
  readyMs: spread(returns.map(({ readyMs }) => readyMs)),
  votingMs: spread(returns.map(({ votingMs }) => votingMs)),
  ...(durable && { allReadyMs, allServingMs }),
};
process.stdout.write(`${JSON.stringify(result)}\n`);
process.exitCode = mistake === undefined && violations === 0 ? 0 : 1;
