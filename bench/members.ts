/**
 * Members that change under load: from three replicas to five and back, one of them killed in the middle of each change
 * and started again; then one that lost its machine is replaced. In the end no answered increment may be lost, and the
 * history must be linearizable; exit code 1 where it is not. `npm run bench -- members --rounds 10`. With
 * `--system ironkv` hosts join and leave; nobody takes the place of one that is lost, and no address is used twice.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { loadAsClient } from '../src/cli/client-flags.js';
import type { MemberChange, MembershipAdmin } from '../src/operations/admin/membership-admin.js';
import { E } from '../src/spec/prelude.js';
import type { NodeProcess } from '../src/tools/processes/node-process.js';
import { ProcessCluster } from '../src/tools/processes/process-cluster.js';
import { Load, longestPauseMs, mistakeIn } from './restarts/load.js';

const { values } = parseArgs({
  options: {
    rounds: { type: 'string', default: '1' },
    keys: { type: 'boolean', default: false },
    system: { type: 'string', default: 'ironrsm' },
  },
});
const rounds = Number(values.rounds);
const isLog = values.system !== 'ironkv';
const patienceMs = 60_000;
/** How long members may take to say who they are, under load. */
const answerMs = 5_000;

const cluster = await ProcessCluster.start({
  ...{ name: 'members', system: values.system, nodes: 3, joined: isLog ? 3 : 2 * rounds, administrators: 1 },
  ...{ check: 'inline', durable: true, within: process.cwd(), keys: values.keys },
  ...(isLog && { application: 'counter' }),
});
const key = cluster.administratorKey;
const { config, system } = await loadAsClient({ config: cluster.configFile, ...(key && { key }) });
const office = (await system.members?.()) as MembershipAdmin;
const load = new Load();
if (isLog) await load.open(cluster.name, cluster.replicas, cluster.keys);
else await load.openKv(cluster.name, cluster.replicas, cluster.keys);
load.until = Number.MAX_SAFE_INTEGER;

const members = ['r1', 'r2', 'r3'];

const nodeCalled = (id: string): NodeProcess => cluster.nodes.find((node) => node.id === id) as NodeProcess;

const named = (id: string | undefined): NonNullable<MemberChange['add']> | null => {
  const address = config.nodes.find((node) => node.id === id)?.address;
  return address === undefined ? null : { address, key: config.keys?.members.get(address) ?? '' };
};

/** Orders a change, again where it was refused: who was killed may have had to answer. */
const order = async (change: MemberChange, untilMs = performance.now() + patienceMs): Promise<void> => {
  const told = await office.ask(config, answerMs);
  const ended = E.isLeft(told) ? told : await office.order(config, told.right, change, patienceMs);
  if (E.isLeft(ended)) {
    if (performance.now() > untilMs) throw new Error(ended.left);
    await sleep(100);
    return order(change, untilMs);
  }
  if (!ended.right.late) return;
  const logs = cluster.nodes.map((node) => `${node.id} (${node.gone ? 'ended' : 'runs'}): ${node.logTail(3)}`);
  throw new Error(`a change was not done in time: ${JSON.stringify(ended.right.told)}\n${logs.join('\n')}`);
};

/** Makes a change, in the middle of which `killed` is killed and started again; what it took. */
const change = async (what: string, comes?: string, goes?: string, killed?: string): Promise<void> => {
  const fromMs = performance.now();
  const joins = comes === undefined ? undefined : cluster.join(comes);
  const ordered = order({ add: named(comes), remove: named(goes)?.address ?? null });
  if (killed !== undefined) {
    await sleep(20);
    await nodeCalled(killed).end('SIGKILL');
    await cluster.restart(nodeCalled(killed));
  }
  await ordered;
  await joins?.ready;
  const leaves = goes === undefined ? undefined : nodeCalled(goes);
  if (leaves !== undefined && (await leaves.exited).code !== 0 && killed !== goes && leaves.exit?.signal === null)
    throw new Error(`${goes} did not end by itself: ${leaves.logTail()}`);
  const tookMs = Math.round(performance.now() - fromMs);
  const pauseMs = longestPauseMs(load.answered.filter(({ toldMs }) => toldMs >= fromMs));
  process.stderr.write(`${what}: ${tookMs} ms, longest pause ${pauseMs} ms\n`);
};

let changes = 0;
const spare = Array.from({ length: isLog ? 3 : 2 * rounds }, (_, i) => `r${i + 4}`);
for (let round = 0; round < rounds; round++) {
  for (const kill of [1, 0]) {
    const comes = spare.shift() as string;
    await change(`add ${comes}, kill ${members[kill]}`, comes, undefined, members[kill]);
    members.push(comes);
  }
  for (const kill of [1, 2]) {
    const goes = members.shift() as string;
    await change(`remove ${goes}, kill ${members[kill]}`, undefined, goes, members[kill]);
    if (isLog) spare.push(goes);
  }
  changes += 4;
  if (!isLog) continue;
  const [lost, comes] = [members.shift() as string, spare.shift() as string];
  await nodeCalled(lost).end('SIGKILL');
  await change(`replace ${lost}, which is lost, by ${comes}`, comes, lost);
  members.push(comes);
  spare.push(lost);
  changes++;
}
await load.close();
const reports = await cluster.stop();
const mistake = load.failures[0] ?? mistakeIn(load.answered);
const violations = reports.reduce((sum, { stats }) => sum + (stats?.violations ?? 0), 0);
const pauseMs = longestPauseMs(load.answered);
const result = { changes, answered: load.answered.length, violations, mistake: mistake ?? null, pauseMs };
process.stdout.write(`${JSON.stringify(result)}\n`);
process.exitCode = mistake === undefined && violations === 0 ? 0 : 1;
