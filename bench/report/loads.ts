/** One closed-loop load, for a running cluster of Ironkeel or of etcd. */
import { setTimeout as sleep } from 'node:timers/promises';
import { benchedSystem } from '../../src/cli/commands/bench/run-bench.js';
import { loadCluster } from '../../src/cluster/registry/cluster-config.js';
import { configuredName } from '../../src/cluster/registry/systems.js';
import { contextOf } from '../../src/cluster/registry/tool-context.js';
import type { LoadSettings, MeasuredLoad } from '../../src/define/tools/bench.js';
import { diskOf } from '../../src/tools/bench/disk.js';
import type { NodeProcess } from '../../src/tools/processes/node-process.js';
import { ProcessCluster, type ProcessClusterOptions } from '../../src/tools/processes/process-cluster.js';
import { type EtcdServers, loadEtcd } from '../peers/etcd.js';
import { assertNoRecompilationLoop, tracing } from './recompilations.js';
import type { Figure } from './table.js';

/** Each client has one request in flight. The clients are spread evenly over the connections. */
export interface Load extends Pick<LoadSettings, 'op' | 'clients' | 'warmUpSeconds' | 'seconds'> {
  readonly connections: number;
}

const data = { records: 1000, valueBytes: 128 } as const;

/** Reads find the keys that earlier writes have left. Throws if a request fails. */
export const etcdFigure = async (servers: EtcdServers, load: Load): Promise<Figure> => {
  const { requestsPerSecond, cpuMicros, p99Ms, errors } = await loadEtcd(servers, { ...data, ...load });
  if (errors > 0) throw new Error(`${errors} requests of etcd's client failed`);
  return { value: requestsPerSecond, cpuMicros, p99Ms };
};

/**
 * Calls `use`, and then stops the cluster, with SIGKILL after `graceMs`. Throws if a node stopped, reported a violation
 * or traced a recompilation loop.
 */
export const usingCluster = async <A>(
  starting: Promise<ProcessCluster>,
  use: (cluster: ProcessCluster) => Promise<A>,
  graceMs = 0,
): Promise<A> => {
  const cluster = await starting;
  try {
    const result = await use(cluster);
    const stopped = cluster.nodes.find(({ gone }) => gone);
    if (stopped !== undefined) throw new Error(`the node ${stopped.id} stopped:\n${stopped.logTail()}`);
    if ((await cluster.totals()).violations > 0) throw new Error('a node reported a violation');
    assertNoRecompilationLoop(cluster.nodes);
    return result;
  } finally {
    await cluster.stop(graceMs);
  }
};

/** The port of a node that was started with `--http 0`. */
export const httpPortOf = (node: NodeProcess): number =>
  node.log().findLast(({ event }) => event === 'ready')?.http as number;

/** New clients first find the leader and open sessions. etcd's clients also connect before the clock starts. */
const awaitReplies = async (running: MeasuredLoad, count: number): Promise<void> => {
  for (let ended = 0; ended < count;) {
    running.measure();
    await sleep(20);
    const { answered, errors } = running.result();
    ended += answered + errors;
  }
};

/** Calls `use` with three durable nodes, and a function that loads them through the system's own client. */
export const usingEngine = async <A>(
  name: string,
  options: Partial<ProcessClusterOptions>,
  use: (measure: (load: Load) => Promise<Figure>, cluster: ProcessCluster) => Promise<A>,
): Promise<A> => {
  const { system, bench, store } = await benchedSystem(name);
  const starting = ProcessCluster.start({
    name: 'report',
    system: configuredName(name),
    application: store?.application,
    nodes: 3,
    groups: system.groups === true ? ['g1', 'g1', 'g1'] : undefined,
    administrators: bench.administrators ?? 0,
    parameters: bench.parameters,
    check: 'inline',
    ...diskOf(true).cluster,
    ...tracing,
    ...options,
  });
  return usingCluster(starting, async (cluster) => {
    const context = contextOf(await loadCluster(cluster.configFile));
    return use(async (load) => {
      // A connection is one client object with its own socket, as it is for etcd.
      const spread = { clients: load.connections, bundle: load.clients / load.connections };
      const running = await bench.start(context, {
        ...data,
        ...load,
        ...spread,
        rate: undefined,
        timeoutMs: undefined,
        workload: undefined,
      });
      await awaitReplies(running, 2 * load.clients);
      await sleep(1000 * load.warmUpSeconds);
      const before = await cluster.totals();
      running.measure();
      await sleep(1000 * load.seconds);
      const { answered, seconds, p99Ms, errors, failures } = running.result();
      const after = await cluster.totals();
      await running.close();
      if (errors > 0) throw new Error(`requests to ${name} failed: ${JSON.stringify(failures)}`);
      return { value: answered / seconds, cpuMicros: (1000 * (after.cpuMs - before.cpuMs)) / answered, p99Ms };
    }, cluster);
  });
};
