/** A cluster on this machine, each node in a process of its own, on free ports of the loopback interface. */

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { setPriority, tmpdir } from 'node:os';
import { join } from 'node:path';
import { stringify } from 'yaml';
import type { Runner } from '../../define/define-system.js';
import type { ClientKeys, PublicKey } from '../../network/encryption/key-ring.js';
import { newKeyFile, nodeKeyFile } from '../../operations/config/key-file.js';
import type { CheckLevel, NodeStats } from '../../operations/real-node/serve.js';
import { type EndPoint, endPoint, portOf } from '../../spec/endpoint.js';
import { E } from '../../spec/prelude.js';
import { freePorts, releasePorts } from './free-ports.js';
import { type NodeExit, NodeProcess, type NodeProcessOptions } from './node-process.js';

/** The options of `ProcessCluster.start`. */
export interface ProcessClusterOptions {
  readonly name: string;
  readonly nodes: number;
  /** The name of a system, or the absolute path of its module. */
  readonly system: string;
  /** The application, if the system replicates one. */
  readonly application?: string | undefined;
  /** The number of further nodes that are configured, but start only with `join`. */
  readonly joined?: number;
  /** The ID of each node; by default r1, r2 and so on. */
  readonly ids?: readonly string[] | undefined;
  /** For a system with roles: the roles of each node, by ID. */
  readonly roles?: Readonly<Record<string, readonly string[]>> | undefined;
  /** For a system with groups: the group of each node, those that may join included. */
  readonly groups?: readonly string[] | undefined;
  /** The number of addresses to reserve for admin commands. */
  readonly administrators?: number;
  readonly check: CheckLevel;
  /** Whether the nodes run their host code (the default) or their protocol. */
  readonly run?: Runner | undefined;
  readonly parameters?: Readonly<Record<string, number | string>> | undefined;
  /** The largest datagram that nodes send; by default that of every cluster on one machine. */
  readonly datagramBytesMax?: number | undefined;
  /** The directory of the nodes' audit journals, if they write any. */
  readonly journal?: string | undefined;
  /** The executable file of another build. */
  readonly bin?: string;
  /** Further options of `node` itself for each process. */
  readonly execArgv?: readonly string[];
  /** The directory into which each node writes a CPU profile at exit. */
  readonly profileDir?: string | undefined;
  /** Whether the nodes have data directories. */
  readonly durable?: boolean | undefined;
  /** The parent of the cluster's scratch directory; by default the system's temporary directory. */
  readonly within?: string | undefined;
  /** A bug, `SYSTEM/ID`, to inject into every node. After a violation, the protocol takes over from the host. */
  readonly plant?: string;
  /** The directory for violation traces; by default the working directory. */
  readonly traceDir?: string | undefined;
  /** Whether its nodes have keys. */
  readonly keys?: boolean | undefined;
  /** Whether its nodes serve clients of Redis. */
  readonly resp?: boolean | undefined;
  /** Further flags of `serve` for the node with this index. */
  readonly serveFlags?: ((index: number) => readonly string[]) | undefined;
  /** The highest protocol version that its nodes propose. */
  readonly holdVersion?: number | undefined;
  /** The nodes' `--max-memory`. */
  readonly memoryBytesMax?: number | undefined;
  /** The nodes' niceness, from 0 to 19, to give this process priority. */
  readonly niceness?: number | undefined;
  /** Runs for each initial node before any starts, for example to restore its data directory. */
  readonly prepare?: ((node: NodeProcessOptions) => Promise<unknown>) | undefined;
}

/** A node's exit status and final counters. */
export interface NodeReport {
  readonly id: string;
  readonly exit: NodeExit;
  readonly stats: NodeStats | undefined;
  /** The last lines of its log. */
  readonly lastWords: string;
}

/** The name of the key that authorizes admin commands. */
const administratorId = 'administrator';

const folders = new Set<string>();

process.on('exit', () => {
  for (const folder of folders) rmSync(folder, { recursive: true, force: true });
});

/** Removes a directory now, instead of at exit. */
const removeDirectory = (folder: string): void => {
  rmSync(folder, { recursive: true, force: true });
  folders.delete(folder);
};

/** Generates a key file next to the cluster configuration, and returns the public key. */
const newKey = (configFile: string, id: string): PublicKey => {
  const made = newKeyFile(nodeKeyFile(configFile, id));
  if (E.isLeft(made)) throw new Error(made.left);
  return made.right;
};

/** The contents of the cluster configuration. If the nodes have keys, it also generates the administrator's. */
const configurationOf = (
  options: ProcessClusterOptions,
  configFile: string,
  described: readonly Pick<NodeProcessOptions, 'id' | 'address'>[],
  administrators: readonly EndPoint[],
  members: ReadonlyMap<EndPoint, PublicKey> | undefined,
): object => {
  const { name, system, application, parameters } = options;
  return {
    cluster: name,
    system,
    nodes: described.map((node, i) => ({
      ...node,
      ...(options.roles && { role: options.roles[node.id] }),
      ...(options.groups && { group: options.groups[i] }),
      ...(members && { key: members.get(node.address) }),
    })),
    ...(application && { application }),
    ...(administrators.length > 0 && { administrators }),
    ...(members && {
      keys: {
        // Load generators open many sockets, each with a key of its own.
        clients: 'any',
        ...(administrators.length > 0 && {
          administrators: { [administratorId]: newKey(configFile, administratorId) },
        }),
      },
    }),
    ...(parameters && { parameters }),
    ...(options.datagramBytesMax !== undefined && { network: { datagramBytesMax: options.datagramBytesMax } }),
  };
};

const execArgvOf = ({ execArgv = [], profileDir }: ProcessClusterOptions): readonly string[] =>
  profileDir === undefined ? execArgv : [...execArgv, '--cpu-prof', '--cpu-prof-dir', profileDir];

/** Rejects when a node exits after it was ready. The nodes that are still starting would wait for it forever. */
const endAfterReady = async (node: NodeProcess): Promise<never> => {
  await node.ready;
  const { code } = await node.exited;
  throw new Error(`the node ${node.id} exited with code ${code} before all nodes were ready:\n${node.logTail()}`);
};

/** The nodes' processes, and the file that describes them. */
export class ProcessCluster {
  readonly name: string;
  readonly configFile: string;
  readonly administrators: readonly EndPoint[];
  /** The public keys that clients need, if the nodes have keys. */
  readonly keys: ClientKeys | undefined;
  readonly #folder: string;
  readonly #made: readonly NodeProcessOptions[];
  #nodes: readonly NodeProcess[];
  /** Processes that a restart or a join has replaced. */
  readonly #before: NodeProcess[] = [];

  private constructor(
    name: string,
    folder: string,
    configFile: string,
    made: readonly NodeProcessOptions[],
    founders: number,
    administrators: readonly EndPoint[],
    keys: ClientKeys | undefined,
  ) {
    this.keys = keys;
    this.#made = made;
    this.#nodes = made.slice(0, founders).map((options) => new NodeProcess(options));
    this.administrators = administrators;
    this.name = name;
    this.#folder = folder;
    this.configFile = configFile;
  }

  /** Starts the processes and waits until all are ready. If one fails, it stops all of them and throws. */
  static async start(options: ProcessClusterOptions): Promise<ProcessCluster> {
    const folder = mkdtempSync(join(options.within ?? tmpdir(), 'ironkeel-'));
    folders.add(folder);
    const { nodes: founders, joined = 0 } = options;
    const ports = await freePorts(founders + joined + (options.administrators ?? 0));
    const addresses = ports.map((port) => endPoint(`127.0.0.1:${port}`));
    const described = addresses
      .slice(0, founders + joined)
      .map((address, i) => ({ id: options.ids?.[i] ?? `r${i + 1}`, address, ...(i >= founders && { joined: true }) }));
    const administrators = addresses.slice(founders + joined);
    const configFile = join(folder, 'cluster.yaml');
    const members =
      options.keys === true ? new Map(described.map((node) => [node.address, newKey(configFile, node.id)])) : undefined;
    const { name, check, run, journal, traceDir, plant, durable, resp } = options;
    writeFileSync(configFile, stringify(configurationOf(options, configFile, described, administrators, members)));
    const made = described.map(
      (node, i): NodeProcessOptions => ({
        ...node,
        configFile,
        check,
        run,
        journal,
        traceDir,
        resp,
        serveFlags: options.serveFlags?.(i),
        holdVersion: options.holdVersion,
        memoryBytesMax: options.memoryBytesMax,
        logFile: join(folder, `${node.id}.log`),
        ...(durable && { dataDir: join(folder, node.id) }),
        execArgv: execArgvOf(options),
        ...(options.bin !== undefined && { bin: options.bin }),
        ...(plant && { planted: { plant, traceDir: folder } }),
      }),
    );
    for (const node of made.slice(0, founders)) await options.prepare?.(node);
    const cluster = new ProcessCluster(
      name,
      folder,
      configFile,
      made,
      founders,
      administrators,
      members && { members },
    );
    const { nodes } = cluster;
    for (const { pid } of options.niceness === undefined ? [] : nodes) {
      // A failed spawn is reported below.
      if (pid !== undefined) setPriority(pid, options.niceness ?? 0);
    }
    try {
      await Promise.race([Promise.all(nodes.map((n) => n.ready)), ...nodes.map(endAfterReady)]);
    } catch (error) {
      await cluster.stop();
      throw error;
    }
    return cluster;
  }

  /** The path of the administrator's secret key, if the nodes have keys. */
  get administratorKey(): string | undefined {
    return this.keys && nodeKeyFile(this.configFile, administratorId);
  }

  /** The addresses of all nodes, ended ones too. */
  get replicas(): readonly EndPoint[] {
    return this.nodes.map((n) => n.address);
  }

  /** The latest process of each node. */
  get nodes(): readonly NodeProcess[] {
    return this.#nodes;
  }

  /** The latest process of the node `id`. Throws if that node was never started. */
  node(id: string): NodeProcess {
    const node = this.#nodes.find((other) => other.id === id);
    if (node === undefined) throw new Error(`the cluster has not started a node ${id}`);
    return node;
  }

  /**
   * Restarts an exited node, with the options in `changed`. Resolves when it is ready, and rejects if it exits first.
   */
  async restart(
    node: NodeProcess,
    changed: Pick<NodeProcessOptions, 'bin' | 'holdVersion' | 'memoryBytesMax'> = {},
  ): Promise<NodeProcess> {
    const again = new NodeProcess({ ...this.#madeFor(node), ...changed });
    this.#before.push(node);
    this.#nodes = this.#nodes.map((other) => (other === node ? again : other));
    await again.ready;
    return again;
  }

  /** Deletes the node's data directory, if any, and starts the node. It is ready once it is a voting member. */
  join(id: string, changed: Pick<NodeProcessOptions, 'bin'> = {}): NodeProcess {
    const made = this.#made.find((options) => options.id === id);
    if (made === undefined) throw new Error(`the cluster configuration has no node ${id}`);
    if (made.dataDir !== undefined) rmSync(made.dataDir, { recursive: true, force: true });
    const node = new NodeProcess({ ...made, ...changed, join: made.dataDir !== undefined });
    const before = this.#nodes.find((other) => other.id === id);
    if (before !== undefined) this.#before.push(before);
    this.#nodes = [...this.#nodes.filter((other) => other !== before), node];
    return node;
  }

  /**
   * Restarts an exited node on an empty data directory. Returns its error message if it refuses to start. Otherwise
   * stops it again, and returns `undefined`.
   */
  async startForgetful(node: NodeProcess): Promise<string | undefined> {
    const dataDir = join(this.#folder, `${node.id}-forgetful`);
    const logFile = `${dataDir}.log`;
    const again = new NodeProcess({ ...this.#madeFor(node), dataDir, journal: undefined, logFile });
    const isReady = await again.ready.then(
      () => true,
      () => false,
    );
    if (!isReady) return again.log().findLast(({ message }) => message !== undefined)?.message ?? again.logTail();
    await again.end('SIGTERM');
    return undefined;
  }

  /** The data directory of a node; `undefined` unless the cluster is durable. */
  dataDirOf(node: NodeProcess): string | undefined {
    return this.#madeFor(node).dataDir;
  }

  #madeFor({ id }: NodeProcess): NodeProcessOptions {
    return this.#made.find((options) => options.id === id) as NodeProcessOptions;
  }

  /** The sums of the nodes' current counters. */
  async totals(): Promise<Totals> {
    return totalsOf(await Promise.all(this.nodes.map((n) => n.stats())));
  }

  /** Stops all nodes, with SIGKILL after `graceMs`, and removes the cluster's directory. Reports on each process. */
  async stop(graceMs?: number): Promise<readonly NodeReport[]> {
    const reports = await Promise.all(
      [...this.#before, ...this.nodes].map(async (node) => {
        const exit = node.gone ? await node.exited : await node.end('SIGTERM', graceMs);
        return { id: node.id, exit, stats: node.lastStats, lastWords: node.logTail() };
      }),
    );
    releasePorts([...this.#made.map(({ address }) => address), ...this.administrators].map(portOf));
    removeDirectory(this.#folder);
    return reports;
  }
}

/** Sums over nodes. */
export interface Totals {
  readonly steps: number;
  readonly stepsChecked: number;
  readonly violations: number;
  readonly cpuMs: number;
}

/** Sums the nodes' counters. A node without a report counts as 0. */
export const totalsOf = (stats: readonly (NodeStats | undefined)[]): Totals => {
  const sum = (key: keyof Totals): number => stats.reduce((total, s) => total + (s?.[key] ?? 0), 0);
  return { steps: sum('steps'), stepsChecked: sum('stepsChecked'), violations: sum('violations'), cpuMs: sum('cpuMs') };
};
