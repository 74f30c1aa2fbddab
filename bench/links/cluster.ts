/** A durable, judged cluster with default parameters behind emulated links, or a cluster of etcd for comparison. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { newKeyFile, nodeKeyFile } from '../../src/operations/config/key-file.js';
import { binFile } from '../../src/platform/package-root.js';
import { E } from '../../src/spec/prelude.js';
import { addressOf, EmulatedNetwork, type Link } from './network.js';
import { LinkedNode, ports, until } from './node.js';
import type { Program } from './program.js';

/** The options of `LinkedCluster.create`. */
export interface ClusterOptions {
  /** A system of Ironkeel, or `etcd`. */
  readonly system: string;
  readonly application?: string;
  readonly gateway?: 'etcd' | 'resp';
  /** Between any two hosts. */
  readonly link: Link;
  /** The initial nodes, named a, b and so on. Default: 3. */
  readonly nodes?: number;
  /** Further nodes, which are configured as `joined` and do not start with the cluster. */
  readonly joined?: number;
  /** The group of each node. */
  readonly groups?: readonly string[];
  readonly keys?: boolean;
  /** Further flags of `serve`. */
  readonly serveFlags?: readonly string[];
  /** Added to each sync of a node. It needs strace. */
  readonly syncMs?: number | undefined;
  /** A command that runs a node's command, for example under a memory limit. */
  readonly wrap?: (node: LinkedNode) => readonly string[];
}

const peerUrl = ({ ip }: LinkedNode): string => `http://${ip}:${ports.peer}`;

/** A preloaded library would miss etcd's system calls. With `-D`, the node remains the child that a signal reaches. */
const slowSyncs = (ms: number): readonly string[] => [
  ...['strace', '-D', '-f', '--seccomp-bpf', '-qq', '-o', '/dev/null', '-e', 'signal=none'],
  ...['-e', 'trace=fsync,fdatasync', '-e', `inject=fsync,fdatasync:delay_enter=${Math.round(1000 * ms)}`],
];

/** Clients and admin commands run on host 0. */
export class LinkedCluster {
  readonly options: ClusterOptions;
  readonly network: EmulatedNetwork;
  /** The working directory of all programs. */
  readonly directory: string;
  readonly configFile: string;
  readonly nodes: readonly LinkedNode[];
  readonly #founders: readonly LinkedNode[];
  readonly #publicKeys = new Map<string, string>();

  private constructor(options: ClusterOptions, network: EmulatedNetwork, directory: string) {
    const { nodes = 3, joined = 0 } = options;
    const isEtcd = options.system === 'etcd';
    this.options = options;
    this.network = network;
    this.directory = directory;
    this.configFile = join(directory, 'cluster.yaml');
    const launch = (node: LinkedNode, flags: readonly string[]): Program => {
      const command = isEtcd ? this.#etcdCommand(node) : this.#serveCommand(node);
      const disk = options.syncMs ? slowSyncs(options.syncMs) : [];
      return network.run(node.host, [...(options.wrap?.(node) ?? []), ...disk, ...command, ...flags]);
    };
    const readyPath = isEtcd ? '/health' : '/readyz';
    this.nodes = Array.from({ length: nodes + joined }, (_, i) => {
      const id = String.fromCharCode(0x61 + i);
      return new LinkedNode({ id, host: i + 1, dataDir: join(directory, id), readyPath, launch });
    });
    this.#founders = this.nodes.slice(0, nodes);
    this.configure('links');
    process.on('exit', this.#removeDirectory);
  }

  /** Prepares the network and the configuration. Call `isolate` first, and `close` at the end. */
  static async create(options: ClusterOptions): Promise<LinkedCluster> {
    const { nodes = 3, joined = 0 } = options;
    const directory = mkdtempSync(join(tmpdir(), 'ironkeel-links-'));
    const network = await EmulatedNetwork.start(1 + nodes + joined, directory);
    await network.linkAll(options.link);
    return new LinkedCluster(options, network, directory);
  }

  /** Writes the configuration. A restored cluster needs a new name. */
  configure(name: string): void {
    const { system, application, groups, keys } = this.options;
    const nodes = this.nodes.map((node, i) => ({
      id: node.id,
      address: `${node.ip}:${ports.peer}`,
      group: groups?.[i],
      ...(keys && { key: this.#publicKey(node.id) }),
      ...(!this.#founders.includes(node) && { joined: true }),
    }));
    const administrators = [`${addressOf(0)}:${ports.administrator}`];
    const access = keys ? { clients: 'any', administrators: { ops: this.#publicKey('ops') } } : undefined;
    const config = { cluster: name, system, application, administrators, keys: access, nodes };
    writeFileSync(this.configFile, JSON.stringify(config));
  }

  /** Starts the initial nodes, and waits until they are ready. */
  async start(): Promise<void> {
    for (const node of this.#founders) node.start();
    for (const node of this.#founders) await node.ready();
  }

  /** Runs a command of Ironkeel with the configuration. With keys, an admin command needs `--key ops.key`. */
  ironkeel(words: readonly string[], bin = binFile): Program {
    return this.network.run(0, [process.execPath, bin, ...words, '--config', this.configFile]);
  }

  /** Waits until one of these nodes reports that it leads. */
  async leader(among = this.nodes): Promise<LinkedNode> {
    let leader: LinkedNode | undefined;
    await until('a node leads', async () => {
      const leads = await Promise.all(among.map((node) => node.metric('ironkeel_leader|etcd_server_is_leader')));
      leader = among[leads.indexOf(1)];
      return leader;
    });
    return leader as LinkedNode;
  }

  /** The views or terms with a leader that the nodes have logged. A change of members starts one too. */
  get views(): number {
    const pattern = /became leader at term (\d+)|"event":"leader","leader".*"view":("[^"]*"|\d+)/g;
    const viewsOf = ({ log }: LinkedNode, i: number): readonly string[] =>
      [...log.matchAll(pattern)].map(([, term, view]) => `${this.options.groups?.[i]} ${term ?? view}`);
    return new Set(this.nodes.flatMap(viewsOf)).size;
  }

  /** The log lines that report a violation or an internal error. */
  get violations(): readonly string[] {
    return this.nodes.flatMap(({ log }) => log.match(/^.*"event":"(?:violation|internal)".*$/gm) ?? []);
  }

  /** Kills all programs, and deletes their data. */
  async close(): Promise<void> {
    await this.network.close();
    process.off('exit', this.#removeDirectory);
    this.#removeDirectory();
  }

  readonly #removeDirectory = (): void => rmSync(this.directory, { recursive: true, force: true, maxRetries: 5 });

  #publicKey(id: string): string {
    const known = this.#publicKeys.get(id);
    if (known !== undefined) return known;
    const made = newKeyFile(nodeKeyFile(this.configFile, id));
    if (E.isLeft(made)) throw new Error(made.left);
    this.#publicKeys.set(id, made.right);
    return made.right;
  }

  #serveCommand({ id, ip, bin, dataDir }: LinkedNode): readonly string[] {
    const { gateway, serveFlags = [] } = this.options;
    const identity = ['--config', this.configFile, '--node', id, '--data-dir', dataDir];
    const listeners = ['--metrics', `${ip}:${ports.metrics}`];
    if (gateway !== undefined) listeners.push(`--${gateway}`, `${ip}:${ports.gateway}`);
    return [process.execPath, bin, 'serve', ...identity, ...listeners, '--trust-network', ...serveFlags];
  }

  #etcdCommand(node: LinkedNode): readonly string[] {
    const url = `http://${node.ip}:${ports.gateway}`;
    const flags = {
      name: node.id,
      'data-dir': node.dataDir,
      'listen-client-urls': url,
      'advertise-client-urls': url,
      'listen-metrics-urls': `http://${node.ip}:${ports.metrics}`,
      'listen-peer-urls': peerUrl(node),
      'initial-advertise-peer-urls': peerUrl(node),
      'initial-cluster': this.#founders.map((other) => `${other.id}=${peerUrl(other)}`).join(),
      'pre-vote': true,
    };
    return ['etcd', ...Object.entries(flags).map(([name, value]) => `--${name}=${value}`)];
  }
}
