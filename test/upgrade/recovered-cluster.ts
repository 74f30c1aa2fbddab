/**
 * Starts nodes on data directories in this process. A data directory belongs to its node's address, so the nodes get
 * sockets of a simulated network, on which any address is free.
 */
import { SimulatedNetwork } from '../../src/checks/simulator/machine/simulated-network.js';
import { type LoadedCluster, loadCluster, nodeIn } from '../../src/cluster/registry/cluster-config.js';
import { asNode } from '../../src/cluster/registry/secret-key.js';
import { clientSocketFor } from '../../src/operations/config/cluster-file.js';
import type { ServedNode } from '../../src/operations/real-node/serve.js';
import { must } from './fixtures.js';

/** A running cluster. */
export class RecoveredCluster {
  readonly loaded: LoadedCluster;
  readonly #file: string;
  readonly #nodes: ServedNode[] = [];
  readonly #problems: unknown[] = [];
  readonly #network: SimulatedNetwork = new SimulatedNetwork((datagram) => {
    setImmediate(() => this.#network.deliver(datagram));
  });

  private constructor(file: string, loaded: LoadedCluster) {
    this.#file = file;
    this.loaded = loaded;
  }

  /** Starts the nodes, given as id and data directory, calls `use`, and stops them. Throws on any violation. */
  static async run(
    file: string,
    nodes: readonly (readonly [string, string])[],
    use: (cluster: RecoveredCluster) => Promise<void>,
  ): Promise<void> {
    const loaded = await loadCluster(file);
    // The upgrade step for a configuration whose absent list of clients admitted everyone.
    const keys = loaded.config.keys?.omitsClients ? { ...loaded.config.keys, clients: undefined } : loaded.config.keys;
    const cluster = new RecoveredCluster(file, { ...loaded, config: { ...loaded.config, keys } });
    try {
      await Promise.all(nodes.map(([id, directory]) => cluster.#start(id, directory)));
      await use(cluster);
      for (const node of cluster.#nodes) must(node.halt());
    } finally {
      for (const node of cluster.#nodes) await node.close();
    }
    if (cluster.#problems.length > 0) throw new Error(JSON.stringify(cluster.#problems));
  }

  /** The options that a client of either store needs. */
  get clientOptions() {
    const { config } = this.loaded;
    const addresses = config.nodes.map(({ address }) => address);
    return { ...clientSocketFor(config), replicas: addresses, hosts: addresses, dgram: this.#network.dgram };
  }

  /** The steps that the judges of all nodes have passed. */
  get stepsChecked(): number {
    return this.#nodes.reduce((sum, node) => sum + node.stats().stepsChecked, 0);
  }

  /** The status of each node's monitor. */
  get monitors() {
    return this.#nodes.map((node) => node.observed().monitor);
  }

  #start(id: string, dataDir: string): Promise<void> {
    const { config, system } = asNode(this.loaded, { config: this.#file, node: id }, () => undefined);
    return new Promise((resolve, reject) => {
      const fail = (problem: unknown): void => {
        this.#problems.push(problem);
        reject(new Error(`node ${id}: ${JSON.stringify(problem)}`));
      };
      const { promise: isMember, resolve: onBirth } = withResolver();
      const options = {
        me: nodeIn(config, this.#file, id).address,
        check: 'inline',
        dataDir,
        dgram: this.#network.dgram,
        objection: () => undefined,
        onBirth,
        onRefused: fail,
        onExcluded: fail,
        onOtherBirth: fail,
        onStateNotWritten: fail,
        onMonitorWarning: fail,
        onReturning: () => undefined,
        onWaiting: () => undefined,
      } as const;
      system
        .serve(config, options, 'host')
        .then((served) => this.#nodes.push(must(served)))
        .then(() => isMember)
        .then(resolve, reject);
    });
  }
}

const withResolver = (): { readonly promise: Promise<void>; readonly resolve: () => void } => {
  let resolve = (): void => undefined;
  const promise = new Promise<void>((done) => {
    resolve = () => done();
  });
  return { promise, resolve };
};
