/** One benchmark: starts a cluster of processes, puts the system's load on it, and measures. */

import { loadCluster } from '../../../cluster/registry/cluster-config.js';
import { configuredName, systemNamed } from '../../../cluster/registry/systems.js';
import { contextOf, toolsOf } from '../../../cluster/registry/tool-context.js';
import type { Runner, System } from '../../../define/define-system.js';
import type { BenchTool, LoadFlag, LoadSettings } from '../../../define/tools/bench.js';
import type { StoreTool } from '../../../define/tools/store.js';
import { parseConfig } from '../../../operations/config/cluster-file.js';
import type { CheckLevel } from '../../../operations/real-node/serve.js';
import { UsageError } from '../../../platform/outcome.js';
import { E } from '../../../spec/prelude.js';
import { diskOf } from '../../../tools/bench/disk.js';
import { measured } from '../../../tools/bench/measure.js';
import { nodesGiveWay } from '../../../tools/bench/open-loop.js';
import { storeBench } from '../../../tools/bench/store-bench.js';
import { ProcessCluster } from '../../../tools/processes/process-cluster.js';

/** A system that can be measured. */
export interface BenchedSystem {
  /** Its name, or the path of its module. */
  readonly name: string;
  readonly system: System;
  readonly bench: BenchTool;
  readonly store: StoreTool | undefined;
  /** The optional flags that its load honors. */
  readonly flags: readonly LoadFlag[];
}

/** The load and the cluster of one benchmark. */
export interface BenchRun extends LoadSettings {
  /** For a system with groups, the size of each group. */
  readonly nodes: number;
  /** Only for a system with groups; by default 1. */
  readonly groups?: number | undefined;
  readonly check: CheckLevel;
  readonly run: Runner;
  readonly application?: string | undefined;
  /** The directory for CPU profiles of the nodes. */
  readonly profileDir?: string | undefined;
  /** The directory for journals of the nodes. */
  readonly journal?: string | undefined;
  readonly durable?: boolean | undefined;
  /** Whether nodes and clients encrypt their traffic. */
  readonly keys?: boolean | undefined;
}

/** Loads the system `name` with its benchmark. Throws a `UsageError` if it has none. */
export const benchedSystem = async (name: string): Promise<BenchedSystem> => {
  const system = await systemNamed(name);
  const { store, bench = store && storeBench(store) } = await toolsOf(system);
  if (bench === undefined) throw new UsageError(`${name} has no benchmark: add "bench" or "store" to its tools.`);
  return { name, system, bench, store, flags: bench.flags ?? ['--nodes', '--keys'] };
};

/** The settings of the load, without those that it does not honor. */
const loadFields = (settings: LoadSettings, flags: readonly LoadFlag[]) => {
  const { clients, sockets, datagramBytesMax, bundle, rate, op, workload, records, valueBytes } = settings;
  return {
    clients,
    ...(sockets !== undefined && { sockets }),
    ...(datagramBytesMax !== undefined && { datagramBytesMax }),
    ...(rate === undefined ? { bundle } : { rate }),
    ...(workload === undefined ? flags.includes('--op') && { op } : { workload }),
    ...(flags.includes('--value-bytes') && { valueBytes }),
    ...(flags.includes('--records') && { records }),
  };
};

/** The group of each node; `undefined` for a system without groups. */
const groupsFor = ({ system }: BenchedSystem, { nodes, groups = 1 }: BenchRun): readonly string[] | undefined =>
  system.groups === true
    ? Array.from({ length: nodes * groups }, (_, i) => `g${Math.floor(i / nodes) + 1}`)
    : undefined;

/** Refuses a cluster size that the system does not allow, before any process is started. */
const checkSize = (benched: BenchedSystem, settings: BenchRun): void => {
  const { system, bench } = benched;
  const { nodes: count, application } = settings;
  const groups = groupsFor(benched, settings);
  const nodes = Array.from({ length: groups?.length ?? count }, (_, i) => ({
    id: `r${i + 1}`,
    address: `127.0.0.1:${7000 + i}`,
    group: groups?.[i],
  }));
  const file = { cluster: 'bench', system: system.name, application, nodes, parameters: bench.parameters };
  const config = parseConfig(JSON.stringify(file), 'the benchmark cluster', [system]);
  const checked = E.isLeft(config) ? config : system.check(config.right);
  if (E.isLeft(checked)) throw new UsageError(...checked.left.map((why) => `With --nodes ${count}: ${why}`));
};

/** Runs the benchmark and returns the fields of its result. Throws if a node does not start. */
export const runBenchmark = async (benched: BenchedSystem, settings: BenchRun) => {
  const { name, bench, flags } = benched;
  const { nodes, check, run, application, profileDir, journal, durable, keys, rate, datagramBytesMax } = settings;
  checkSize(benched, settings);
  const disk = diskOf(durable === true);
  const groups = groupsFor(benched, settings);
  const cluster = await ProcessCluster.start({
    // A benchmark loads as many records as it was asked to.
    memoryBytesMax: Number.MAX_SAFE_INTEGER,
    name: 'bench',
    system: configuredName(name),
    nodes: groups?.length ?? nodes,
    groups,
    administrators: bench.administrators ?? 0,
    application,
    check,
    run,
    journal,
    keys,
    profileDir,
    datagramBytesMax,
    parameters: bench.parameters,
    niceness: rate === undefined ? undefined : nodesGiveWay,
    ...disk.cluster,
  });
  const load = await loadCluster(cluster.configFile)
    .then((loaded) => bench.start(contextOf(loaded), settings))
    .catch(async (error: unknown) => {
      await cluster.stop();
      throw error;
    });
  return {
    ...(await measured(cluster, load, settings)),
    ...disk.fields,
    ...(keys && { keys }),
    nodes,
    ...(groups && { groups: new Set(groups).size }),
    check,
    run,
    ...(application !== undefined && { app: application }),
    ...loadFields(settings, flags),
    ...bench.fields?.(settings),
  };
};
