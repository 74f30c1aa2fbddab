/**
 * Two groups of three durable processes under Redis load. While a range moves between them, both leaders are killed.
 * One of them restarts from its disk, and the other with an empty one.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { type LoadedCluster, loadCluster } from '../../src/cluster/registry/cluster-config.js';
import { openMonitor } from '../../src/cluster/registry/tool-context.js';
import { monotonicNowMs } from '../../src/host/real-time.js';
import { GroupAdmin } from '../../src/operations/admin/groups/group-admin.js';
import { groupAddress } from '../../src/spec/groups.js';
import { E } from '../../src/spec/prelude.js';
import type { NodeProcess } from '../../src/tools/processes/node-process.js';
import { ProcessCluster, totalsOf } from '../../src/tools/processes/process-cluster.js';
import { awaitedLater, judgeHistory, lostIncrements } from '../../src/tools/service.js';
import { openAdministrator } from '../../systems/ironkv/tools/client.js';
import { counterKey, countersCount, RedisLoad } from './redis-load.js';

/** The size of a run. */
export interface FailoverOptions {
  readonly clients: number;
  /** The pause between a client's commands. */
  readonly thinkMs: number;
  /** Commands to answer before the kill, and again after the restarts. */
  readonly commands: number;
  /** Parameters that differ from the defaults. */
  readonly parameters?: Readonly<Record<string, number>>;
}

/** Only a hung run takes this long for a step. */
const patienceMs = 180_000;

const until = async (what: string, holds: () => boolean | Promise<boolean>): Promise<void> => {
  for (const deadlineMs = performance.now() + patienceMs; !(await holds()); await sleep(20))
    if (performance.now() > deadlineMs) throw new Error(`gave up waiting for ${what}`);
};

/** Moves most counters to g2, and back and forth, until `isOver`. Returns the number of moves. */
const keepMoving = async ({ config }: LoadedCluster, isOver: () => boolean): Promise<number> => {
  const administrator = await openAdministrator(config);
  const lo = Buffer.from(counterKey(countersCount / 4));
  let moves = 0;
  try {
    while (!isOver()) {
      const recipient = groupAddress(moves % 2 === 0 ? 'g2' : 'g1');
      const moved = await administrator.shard({ lo, hi: null, recipient }, patienceMs);
      if (E.isRight(moved)) moves++;
      else if (moved.left.tag !== 'RecipientSilent') throw new Error(moved.left.message);
    }
    return moves;
  } finally {
    await administrator.close();
  }
};

/** Waits until a move has sent some keys and has others left. Returns the leaders of g1 and g2 at that moment. */
const leadersDuringMove = async (cluster: ProcessCluster, loaded: LoadedCluster): Promise<readonly NodeProcess[]> => {
  const monitor = await openMonitor(loaded, { userData: true });
  let leaders: readonly NodeProcess[] = [];
  await until('a move in progress', async () => {
    const { groups = [], shards } = await monitor.poll(1000);
    leaders = groups.flatMap(({ leader }) => cluster.nodes.find(({ id }) => id === leader) ?? []);
    const isMidway = (next: string | null): boolean =>
      next !== null && next > counterKey(countersCount / 4) && next < counterKey((3 * countersCount) / 4);
    return leaders.length === 2 && shards?.moves.some(({ next }) => isMidway(next)) === true;
  }).finally(() => monitor.close());
  return leaders;
};

const makeLeader = async ({ config, system }: LoadedCluster, node: NodeProcess): Promise<void> => {
  const codec = system.groupCodec as NonNullable<typeof system.groupCodec>;
  const leads = await GroupAdmin.with({ config, codec, commands: true }, async (admin) =>
    E.right(await admin.transferLeadership('g1', node.address, monotonicNowMs() + patienceMs)),
  );
  if (E.isLeft(leads) || !leads.right) throw new Error(`${node.id} did not become the leader`);
};

const run = async (cluster: ProcessCluster, load: RedisLoad, { clients, commands }: FailoverOptions) => {
  const loaded = await loadCluster(cluster.configFile);
  const answered = (): Promise<void> => {
    const count = load.answered + commands;
    return until('replies', () => load.answered >= count);
  };
  await load.fill();
  load.start(clients);
  await answered();
  let isOver = false;
  const moving = awaitedLater(keepMoving(loaded, () => isOver));
  let wiped: NodeProcess;
  try {
    const leaders = await leadersDuringMove(cluster, loaded);
    load.longestMs = 0;
    await Promise.all(leaders.map((leader) => leader.end('SIGKILL')));
    // Both groups must serve without the killed nodes.
    await answered();
    const [first, second] = leaders as [NodeProcess, NodeProcess];
    wiped = cluster.join(first.id);
    await Promise.all([wiped.ready, cluster.restart(second)]);
    await answered();
  } finally {
    isOver = true;
  }
  const moves = await moving;
  await load.stop();
  const longestPauseMs = Math.round(load.longestMs);
  // The node that lost its disk answers for its group, so its copy is the one that is checked.
  await makeLeader(loaded, wiped);
  const lost = lostIncrements(load.ledger, await load.readBack());
  const { answered: replies, errors, ledger, history } = load;
  const linearizable = judgeHistory('table', history);
  return { longestPauseMs, moves, replies, unknownIncrements: ledger.unknown, errors, lost, linearizable };
};

/** Runs the scenario. `longestPauseMs` is the longest that any Redis command waited for its reply after the kill. */
export const groupFailover = async (options: FailoverOptions) => {
  const cluster = await ProcessCluster.start({
    name: 'failover',
    system: 'ironkv',
    nodes: 6,
    groups: ['g1', 'g1', 'g1', 'g2', 'g2', 'g2'],
    administrators: 1,
    check: 'inline',
    durable: true,
    resp: true,
    // Small pieces and pauses make a move last long enough to be hit.
    parameters: { delegateKeysMax: 4, delegateRestMs: 25, ...options.parameters },
  });
  const load = new RedisLoad(cluster, options.thinkMs);
  const result = await run(cluster, load, options).catch(async (error: unknown) => {
    const logs = (await cluster.stop()).map(({ id, lastWords }) => `${id}:\n${lastWords}`);
    await load.stop().catch(() => undefined);
    throw new Error(`${String(error)}\n${logs.join('\n')}`, { cause: error });
  });
  const reports = await cluster.stop();
  return { ...result, violations: totalsOf(reports.map(({ stats }) => stats)).violations };
};
