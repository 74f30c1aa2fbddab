/**
 * A rolling upgrade under load: a cluster of an earlier build, whose nodes are replaced one after the other by those of
 * this one. While builds are mixed the cluster must answer; in the end no answered increment may be lost, the history
 * must be linearizable, and no judge may have refused a step; exit code 1 where it is not so. `npm run
 * campaign:upgrade -- --from COMMIT --system ironrsm|ironkv --operations 20000`.
 */
import { parseArgs } from 'node:util';
import { ProcessCluster } from '../src/harness/processes/process-cluster.js';
import type { EndPoint } from '../src/spec/endpoint.js';
import { E } from '../src/spec/prelude.js';
import { Administrator } from '../systems/ironkv/index.js';
import { Load, longestPauseMs, mistakeIn } from './restarts/load.js';
import { earlierBuild } from './upgrade/earlier-build.js';
import { processorWaitMs } from './upgrade/processor-time.js';

/**
 * Keys of IronKV wait for their host, however long it takes to start: a node needs less than a second of a processor
 * for that, and on a busy machine waited more than a minute for it. An answer that is late is not lost.
 */
const patienceMs = 600_000;

/** The build that people have, and whose formats test/upgrade/earlier holds. */
const lastBuild = '208061844aed924b8d24adc0086d2f416b3d8e8c';

const { values } = parseArgs({
  options: {
    from: { type: 'string', default: lastBuild },
    system: { type: 'string', default: 'ironrsm' },
    operations: { type: 'string', default: '20000' },
  },
});
const { from, system } = values;
const isRsm = system === 'ironrsm';
const share = Math.ceil(Number(values.operations) / 4);
const before = earlierBuild(from);
const cluster = await ProcessCluster.start({
  ...{ name: 'upgrade', nodes: 3, system, check: 'inline', durable: true, within: process.cwd(), bin: before },
  ...(isRsm ? { application: 'counter' as const } : { administrators: 1 }),
});
/** Has every key of IronKV moved to another host, of whatever build. */
const moveTo = async (recipient: EndPoint | undefined): Promise<void> => {
  if (isRsm || recipient === undefined) return;
  const { name, replicas: hosts, administrators } = cluster;
  const administrator = await Administrator.open({ cluster: name, hosts, administrators });
  if (E.isLeft(administrator)) throw new Error(administrator.left);
  const moved = await administrator.right.shard({ lo: new Uint8Array(), hi: null, recipient }, 60_000);
  if (E.isLeft(moved)) throw new Error(moved.left.message);
  await administrator.right.close();
};
const load = new Load(patienceMs);
if (isRsm) await load.open(cluster.name, cluster.replicas);
else await load.openKv(cluster.name, cluster.replicas);
await load.answers(share);
const upgradedMs: number[] = [];
/** Of `upgradedMs`, for how long the new process had no processor: null where that is not known. */
const waitedMs: (number | null)[] = [];
for (const [i, node] of cluster.nodes.entries()) {
  const fromMs = performance.now();
  // Clients that rest would look like a pause.
  load.until = Infinity;
  const { code } = await node.end('SIGTERM');
  if (code !== 0) throw new Error(`the node ${node.id} of the earlier build ended with ${code}:\n${node.logTail()}`);
  // A majority goes on meanwhile; a host of IronKV is alone with its keys.
  if (isRsm) await load.answers(share / 10);
  const { pid = 0 } = await cluster.restart(node, { bin: undefined });
  upgradedMs.push(Math.round(performance.now() - fromMs));
  load.until = 0;
  waitedMs.push(processorWaitMs(pid) ?? null);
  await load.answers(share / 2);
  // From a host of this build to one of the earlier, as long as there is one.
  await moveTo(cluster.replicas[(i + 1) % 3]);
  await load.answers(share / 2);
}
await load.close();
const reports = await cluster.stop();
const violations = reports.reduce((sum, { stats }) => sum + (stats?.violations ?? 0), 0);
const failed = reports.filter(({ exit }) => exit.code !== 0).map(({ id, lastWords }) => `${id}: ${lastWords}`);
const mistake = load.failures[0] ?? mistakeIn(load.answered) ?? failed[0] ?? null;
const { length: answered } = load.answered;
const told = { system, from, answered, lost: load.failures.length, violations, mistake };
process.stdout.write(`${JSON.stringify({ ...told, upgradedMs, waitedMs, pauseMs: longestPauseMs(load.answered) })}\n`);
process.exitCode = mistake === null && violations === 0 ? 0 : 1;
