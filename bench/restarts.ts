/**
 * Restarts of durable replicas under load: each in turn by SIGTERM, then by SIGKILL, then all at once. While one is
 * down the others, which came back before, must answer. In the end no answered increment may be lost, and the history
 * must be linearizable; exit code 1 where it is not. `npm run campaign:restarts -- --restarts 100 --operations 100000`.
 * With `--in-memory` the replicas forget, and are let in again by the others: never all at once. With
 * `--system ironkv` the counter is a key, which waits for its host while that is down.
 */
import { parseArgs } from 'node:util';
import { ProcessCluster } from '../src/cli/processes/process-cluster.js';
import { Load, mistakeIn } from './restarts/load.js';

const { values } = parseArgs({
  options: {
    restarts: { type: 'string', default: '100' },
    operations: { type: 'string', default: '100000' },
    system: { type: 'string', default: 'ironrsm' },
    'in-memory': { type: 'boolean', default: false },
  },
});
const durable = !values['in-memory'];
const isLog = values.system === 'ironrsm';
const cluster = await ProcessCluster.start({
  ...{ name: 'restarts', system: values.system, nodes: 3, check: 'inline', durable, within: process.cwd() },
  ...(isLog && { application: 'counter' }),
});
const load = new Load();
if (isLog) await load.open(cluster.name, cluster.replicas);
else await load.openKv(cluster.name, cluster.replicas);
await load.answers(Number(values.operations));
const backMs: number[] = [];
const timed = async (restarting: Promise<unknown>): Promise<number> => {
  const fromMs = performance.now();
  await restarting;
  return Math.round(performance.now() - fromMs);
};
for (let i = 0; i < Number(values.restarts); i++) {
  const node = cluster.nodes[i % 3];
  if (node === undefined) break;
  const signal = i % 6 < 3 ? 'SIGTERM' : 'SIGKILL';
  await node.end(signal);
  const served = timed(load.answers(100));
  if (isLog) await served;
  load.until += 10_000;
  backMs.push(await timed(cluster.restart(node)));
  const servedMs = await served;
  process.stderr.write(`restart ${i + 1}, ${signal}: served after ${servedMs} ms, back in ${backMs.at(-1)} ms\n`);
}
const all = durable ? cluster.nodes : [];
await Promise.all(all.map((node) => node.end('SIGKILL')));
const allBackMs = durable ? await timed(Promise.all(all.map((node) => cluster.restart(node)))) : null;
await load.answers(1_000);
await load.close();
const reports = await cluster.stop();
const mistake = load.failures[0] ?? mistakeIn(load.answered);
const violations = reports.reduce((sum, { stats }) => sum + (stats?.violations ?? 0), 0);
const sorted = [...backMs].sort((a, b) => a - b);
const medianMs = sorted[Math.floor(sorted.length / 2)];
const longestMs = Math.round(load.answered.reduce((max, { askedMs, toldMs }) => Math.max(max, toldMs - askedMs), 0));
const result = { restarts: backMs.length, answered: load.answered.length, violations, mistake: mistake ?? null };
process.stdout.write(`${JSON.stringify({ ...result, medianMs, maxMs: sorted.at(-1), allBackMs, longestMs })}\n`);
process.exitCode = mistake === undefined && violations === 0 ? 0 : 1;
