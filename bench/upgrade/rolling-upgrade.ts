/**
 * A rolling upgrade under load. Three nodes of an earlier build are replaced one at a time by nodes of this build,
 * while clients of both builds increment one counter. The first node is killed with SIGKILL, so this build must replay
 * its WAL; it is also the first leader of IronRSM, and the first owner of the counter in IronKV. After
 * the last one the cluster switches to the new protocol version, if any, and both clients go on.
 */

import { packageRoot } from '../../src/platform/package-root.js';
import type { EndPoint } from '../../src/spec/endpoint.js';
import { E } from '../../src/spec/prelude.js';
import { ProcessCluster } from '../../src/tools/processes/process-cluster.js';
import * as ironkv from '../../systems/ironkv/index.js';
import * as ironrsm from '../../systems/ironrsm/index.js';
import { type Increment, Load, longestPauseMs, mistakeIn } from '../restarts/load.js';
import { earlierBuild } from './earlier-build.js';
import { processorWaitMs } from './processor-time.js';
import { awaitKeyVersions, noticesSameValue } from './watch-probe.js';

/** Keys of IronKV wait for their host, which can take a minute to start on a busy machine. */
const patience = { timeoutMs: 600_000 };

const settingsOf = {
  ironrsm: { application: 'kv' },
  ironkv: { administrators: 1 },
  raft: { application: 'kv' },
  'ironkv-replicated': { groups: ['g1', 'g1', 'g1'] },
} as const;

/** The systems that `rollingUpgrade` can drive. */
export const upgradedSystems = Object.keys(settingsOf) as readonly (keyof typeof settingsOf)[];

/** What to upgrade. */
export interface UpgradeOptions {
  /** The commit of the earlier build. */
  readonly from: string;
  readonly system: keyof typeof settingsOf;
  /** The least number of increments. */
  readonly operations: number;
  /** Increments in flight, for the client of each build. */
  readonly inFlight: number;
}

/** What happened. The upgrade worked if `mistake` is null. */
export interface UpgradeReport {
  readonly answered: number;
  /** By stage (all nodes old, after each replacement, after the switch), the answers to the client of each build. */
  readonly stages: readonly Readonly<Record<Build, number>>[];
  /**
   * Whether WATCH noticed a write of the same value: on the first new node while the others were old, and on each node
   * in the end.
   */
  readonly keyVersions: { readonly mixed: boolean; readonly upgraded: readonly boolean[] };
  readonly lost: number;
  readonly violations: number;
  readonly mistake: string | null;
  /** By node, the time from its signal until the new process was ready. */
  readonly upgradedMs: readonly number[];
  /** Of `upgradedMs`, how long the new process waited for a CPU; null if unknown. */
  readonly waitedMs: readonly (number | null)[];
  readonly pauseMs: number;
}

type Build = 'old' | 'new';

interface Libraries {
  readonly ironrsm: typeof ironrsm;
  readonly ironkv: typeof ironkv;
}

const opened = <A>(result: E.Either<string, A>): A => {
  if (E.isLeft(result)) throw new Error(result.left);
  return result.right;
};

const openClient = async (
  libraries: Libraries,
  system: UpgradeOptions['system'],
  { name: cluster, replicas }: ProcessCluster,
): Promise<readonly [{ close(): Promise<void> }, Increment]> => {
  if (system === 'ironkv' || system === 'ironkv-replicated') {
    const nodes = system === 'ironkv' ? { hosts: replicas } : { groups: { g1: replicas } };
    const store = opened(await libraries.ironkv.KvStoreClient.open({ cluster, ...nodes }));
    return [store, () => store.increment(Buffer.from('counter'), 1, patience)];
  }
  const client = opened(await libraries.ironrsm.RsmClient.open({ cluster, replicas }));
  const store = new libraries.ironrsm.KvClient(client);
  return [client, () => store.incr(Buffer.from('counter'), patience)];
};

const moveAllKeys = async ({ name, replicas, administrators }: ProcessCluster, recipient: EndPoint): Promise<void> => {
  const administrator = opened(await ironkv.Administrator.open({ cluster: name, hosts: replicas, administrators }));
  const moved = await administrator.shard({ lo: new Uint8Array(), hi: null, recipient }, patience.timeoutMs);
  await administrator.close();
  if (E.isLeft(moved)) throw new Error(moved.left.message);
};

const replaceAll = async (cluster: ProcessCluster, before: Libraries, options: UpgradeOptions) => {
  const { system, operations, inFlight } = options;
  const share = Math.ceil(operations / 5);
  const load = new Load();
  const stages: Record<Build, number>[] = [];
  let stage = { old: 0, new: 0 };
  /** Waits for a share of the operations, and for answers to both clients. */
  const runStage = async (): Promise<void> => {
    stage = { old: 0, new: 0 };
    stages.push(stage);
    await load.answers(share);
    while (stage.old === 0 || stage.new === 0) await load.freshAnswer();
  };
  for (const [build, libraries] of [
    ['old', before],
    ['new', { ironrsm, ironkv }],
  ] as const) {
    const [client, increment] = await openClient(libraries, system, cluster);
    const counted: Increment = async () => {
      const count = await increment();
      if (E.isRight(count)) stage[build]++;
      return count;
    };
    load.drive(client, counted, inFlight);
  }
  await runStage();
  const upgradedMs: number[] = [];
  const waitedMs: (number | null)[] = [];
  let mixed = false;
  for (const [i, node] of cluster.nodes.entries()) {
    const fromMs = performance.now();
    // The clients keep going, so that requests are in flight when the node ends.
    load.until = load.answered.length + share;
    await node.end(i === 0 ? 'SIGKILL' : 'SIGTERM');
    // A majority keeps answering meanwhile. A host of IronKV is the only one with its keys.
    if (system !== 'ironkv') await load.freshAnswer();
    const { pid = 0, respPort = 0 } = await cluster.restart(node, { bin: undefined });
    upgradedMs.push(Math.round(performance.now() - fromMs));
    waitedMs.push(processorWaitMs(pid) ?? null);
    // From a host of this build to one of the earlier build, for as long as there is one.
    if (system === 'ironkv') await moveAllKeys(cluster, cluster.replicas[(i + 1) % 3] as EndPoint);
    await runStage();
    if (i === 0) mixed = await noticesSameValue(respPort);
  }
  const upgraded: boolean[] = [];
  for (const { respPort = 0 } of cluster.nodes) upgraded.push(await awaitKeyVersions(respPort));
  await runStage();
  await load.close();
  return { load, stages, keyVersions: { mixed, upgraded }, upgradedMs, waitedMs };
};

/** Runs one upgrade, and ends all its processes. */
export const rollingUpgrade = async (options: UpgradeOptions): Promise<UpgradeReport> => {
  const { from, system } = options;
  const { bin, load: loadModule } = earlierBuild(from);
  const before: Libraries = {
    ironrsm: await loadModule('systems/ironrsm/index.js'),
    ironkv: await loadModule('systems/ironkv/index.js'),
  };
  // Key versions came in the same release as protocol versions.
  const hadKeyVersions = 'rulesOf' in (await loadModule<object>('src/index.js'));
  const cluster = await ProcessCluster.start({
    name: 'upgrade',
    nodes: 3,
    system,
    check: 'inline',
    durable: true,
    resp: true,
    within: `${packageRoot}/.ironkeel`,
    bin,
    ...settingsOf[system],
  });
  const [killed] = cluster.nodes;
  const { load, ...timings } = await replaceAll(cluster, before, options).catch(async (error: unknown) => {
    await cluster.stop();
    throw error;
  });
  const killedExit = await killed?.exited;
  const reports = await cluster.stop();
  const violations = reports.reduce((sum, { stats }) => sum + (stats?.violations ?? 0), 0);
  const failed = reports.find(({ exit }) => exit !== killedExit && exit.code !== 0);
  const { mixed, upgraded } = timings.keyVersions;
  const ofSwitch =
    mixed !== hadKeyVersions || upgraded.includes(false)
      ? 'key versions were not in use exactly while all nodes supported them'
      : undefined;
  const mistake =
    load.failures[0] ?? mistakeIn(load.answered) ?? ofSwitch ?? (failed && `${failed.id}: ${failed.lastWords}`) ?? null;
  const { answered, failures } = load;
  return {
    answered: answered.length,
    lost: failures.length,
    violations,
    mistake,
    ...timings,
    pauseMs: longestPauseMs(answered),
  };
};
