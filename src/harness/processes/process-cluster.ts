/** A cluster on this machine, each node in a process of its own, on free ports of the loopback interface. */

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { setPriority, tmpdir } from 'node:os';
import { join } from 'node:path';
import { stringify } from 'yaml';
import type { ClientKeys, PublicKey } from '../../network/sealed/key-ring.js';
import { type EndPoint, endPoint, portOf } from '../../spec/endpoint.js';
import { E } from '../../spec/prelude.js';
import type { Runner } from '../../system/define-system.js';
import { newKeyFile, nodeKeyFile } from '../../system/key-file.js';
import type { CheckLevel, NodeStats } from '../../system/serve.js';
import { freePorts, releasePorts } from './free-ports.js';
import { type NodeExit, NodeProcess, type NodeProcessOptions } from './node-process.js';

/** What runs. */
export interface ProcessClusterOptions {
  readonly name: string;
  readonly nodes: number;
  /** The name of a system, or the absolute path of its module. */
  readonly system: string;
  /** The application, if the system replicates one. */
  readonly application?: string | undefined;
  /** Further nodes that the file names, and that are not started: they may join (`join`). */
  readonly joined?: number;
  /** The ID of each node; by default r1, r2 and so on. */
  readonly ids?: readonly string[] | undefined;
  /** For a system with roles: the roles of each node, by ID. */
  readonly roles?: Readonly<Record<string, readonly string[]>> | undefined;
  /** For a system with groups: the group of each node, those that may join included. */
  readonly groups?: readonly string[] | undefined;
  /** End points, on free ports, from which orders may come. */
  readonly administrators?: number;
  readonly check: CheckLevel;
  /** Whose steps the nodes take; by default their host code's. */
  readonly run?: Runner | undefined;
  readonly parameters?: Readonly<Record<string, number | string>> | undefined;
  /** The largest datagram that nodes send; by default that of every cluster on one machine. */
  readonly datagramBytesMax?: number | undefined;
  /** The folder of the nodes' journals, if they write any. */
  readonly journal?: string | undefined;
  /** The executable file of another build. */
  readonly bin?: string;
  /** Further options of `node` itself for each process. */
  readonly execArgv?: readonly string[];
  /** The folder into which each node writes a CPU profile when it ends, if any. */
  readonly profileDir?: string | undefined;
  /** Whether its nodes remember what they did when they are started again. */
  readonly durable?: boolean | undefined;
  /** Where the cluster's folder is made, which is removed in the end; by default among temporary files. */
  readonly within?: string | undefined;
  /** A bug, `SYSTEM/ID`, planted in every node; the protocol goes on in their hosts' places. */
  readonly plant?: string;
  /** Where the traces of violations go; by default the working directory. */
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
  /** The nodes' niceness, from 0 to 19, where they are to give way to this process. */
  readonly niceness?: number | undefined;
  /** Runs for each initial node before any starts, for example to restore its data directory. */
  readonly prepare?: ((node: NodeProcessOptions) => Promise<unknown>) | undefined;
}

/** How a node ended, and what it had counted. */
export interface NodeReport {
  readonly id: string;
  readonly exit: NodeExit;
  readonly stats: NodeStats | undefined;
  /** The last lines of its log. */
  readonly lastWords: string;
}

/** Whose key gives orders, where there are keys. */
const administratorId = 'administrator';

const folders = new Set<string>();

process.on('exit', () => {
  for (const folder of folders) rmSync(folder, { recursive: true, force: true });
});

/** Removes the folder, unless the process does so first. */
const removeFolder = (folder: string): void => {
  rmSync(folder, { recursive: true, force: true });
  folders.delete(folder);
};

/** Makes the key of a node beside the cluster's file; the public half. */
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
    ...(members &&
      administrators.length > 0 && {
        keys: { administrators: { [administratorId]: newKey(configFile, administratorId) } },
      }),
    ...(parameters && { parameters }),
    ...(options.datagramBytesMax !== undefined && { network: { datagramBytesMax: options.datagramBytesMax } }),
  };
};

const execArgvOf = ({ execArgv = [], profileDir }: ProcessClusterOptions): readonly string[] =>
  profileDir === undefined ? execArgv : [...execArgv, '--cpu-prof', '--cpu-prof-dir', profileDir];

/** Rejects once a node has ended that was ready: others that are not would wait for it for ever. */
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
  /** What clients need where the nodes have keys. */
  readonly keys: ClientKeys | undefined;
  readonly #folder: string;
  readonly #made: readonly NodeProcessOptions[];
  #nodes: readonly NodeProcess[];
  /** Those in whose place others run now. */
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

  /** Starts the processes and waits until all listen. Throws, with none left running, where one does not. */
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
      // One that did not start is told of below.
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

  /** The secret key of who may give orders, where there are keys. */
  get administratorKey(): string | undefined {
    return this.keys && nodeKeyFile(this.configFile, administratorId);
  }

  /** The addresses of all nodes, ended ones too. */
  get replicas(): readonly EndPoint[] {
    return this.nodes.map((n) => n.address);
  }

  /** The processes that run last, one for each node. */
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
   * Starts a node that ended again, as a supervisor would; it is ready when this resolves, and throws where it ends.
   * `changed`: what is otherwise than before.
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

  /** Starts one of those that may join, or one that lost its folder; it is ready once the others count on it. */
  join(id: string): NodeProcess {
    const made = this.#made.find((options) => options.id === id);
    if (made === undefined) throw new Error(`the cluster configuration has no node ${id}`);
    if (made.dataDir !== undefined) rmSync(made.dataDir, { recursive: true, force: true });
    const node = new NodeProcess({ ...made, join: made.dataDir !== undefined });
    const before = this.#nodes.find((other) => other.id === id);
    if (before !== undefined) this.#before.push(before);
    this.#nodes = [...this.#nodes.filter((other) => other !== before), node];
    return node;
  }

  /**
   * Starts a node that ended again, on an empty folder, and waits until it is ready or has ended; what it said, if it
   * ended.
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

  /** What the nodes counted so far, all together. */
  async totals(): Promise<Totals> {
    return totalsOf(await Promise.all(this.nodes.map((n) => n.stats())));
  }

  /** Stops every node that runs, cleanly or after `graceMs` by SIGKILL, and removes the folder; how each ended. */
  async stop(graceMs?: number): Promise<readonly NodeReport[]> {
    const reports = await Promise.all(
      [...this.#before, ...this.nodes].map(async (node) => {
        const exit = node.gone ? await node.exited : await node.end('SIGTERM', graceMs);
        return { id: node.id, exit, stats: node.lastStats, lastWords: node.logTail() };
      }),
    );
    releasePorts([...this.#made.map(({ address }) => address), ...this.administrators].map(portOf));
    removeFolder(this.#folder);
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

/** Adds up what nodes told; one that told nothing counts nothing. */
export const totalsOf = (stats: readonly (NodeStats | undefined)[]): Totals => {
  const sum = (key: keyof Totals): number => stats.reduce((total, s) => total + (s?.[key] ?? 0), 0);
  return { steps: sum('steps'), stepsChecked: sum('stepsChecked'), violations: sum('violations'), cpuMs: sum('cpuMs') };
};
