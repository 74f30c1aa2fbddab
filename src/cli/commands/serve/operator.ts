/** What the operator of a node sees of it: lines in its log, and, with `--metrics`, a port that programs ask. */
import { type GatewayAddress, gatewayAddressOf } from '../../../gateway/address.js';
import type { GatewayCounts } from '../../../gateway/server.js';
import { packageVersion } from '../../../harness/package-root.js';
import { Durations } from '../../../host/durations.js';
import { E } from '../../../spec/prelude.js';
import { newNodeTimes } from '../../../system/node-times.js';
import type { ServedNode } from '../../../system/serve.js';
import { UsageError } from '../../../system/tools/outcome.js';
import type { LoadedCluster } from '../../cluster-config.js';
import type { Log } from '../../output/log.js';
import { listenAddress } from './host-names.js';
import type { Measured } from './metrics.js';
import type { MetricsPort } from './metrics-port.js';
import { NodeWatch } from './watch.js';

/** The address of the flag `--metrics`. */
export const metricsAddress = (text: string): GatewayAddress => {
  const address = gatewayAddressOf(text);
  if (address !== undefined) return address;
  throw new UsageError(`--metrics takes PORT, HOST:PORT or [IPV6]:PORT, not "${text}".`);
};

/** Sees one node, from its start to its end. */
export class Operator {
  /** Where durations are counted; absent where nobody can ask for them. */
  readonly times: Measured['times'] | undefined;
  /** What its gateway counts, if it has one. */
  gateway: GatewayCounts | undefined;
  /** Absent for an in-memory node. */
  dataDir: string | undefined;
  /** How often this process has replaced damaged or rolled-back storage. */
  storageRejoins = 0;
  readonly #loaded: LoadedCluster;
  readonly #me: LoadedCluster['config']['nodes'][number];
  readonly #log: Log;
  #port: MetricsPort | undefined;
  #node: ServedNode | undefined;
  #watch: NodeWatch | undefined;
  /** Why the node cannot serve, whatever its system says. */
  #unready: (() => string) | undefined = () => 'the node is starting';

  constructor(loaded: LoadedCluster, me: LoadedCluster['config']['nodes'][number], isAsked: boolean, log: Log) {
    this.#loaded = loaded;
    this.#me = me;
    this.#log = log;
    this.times = isAsked ? { ...newNodeTimes(), command: new Durations() } : undefined;
  }

  /** Opens the port of `--metrics`, if there is one: it is told why the node waits, too. */
  async listen(metrics: string | undefined, connectionsMax: number): Promise<void> {
    if (metrics === undefined) return;
    // Only now: these are a sixth of all that a node loads, which is most of the time that it takes to come back.
    const [{ metricsOf }, { MetricsPort }] = await Promise.all([import('./metrics.js'), import('./metrics-port.js')]);
    const told = { unready: () => this.unready(), metrics: async () => metricsOf(this.#measured()) };
    const taken = await MetricsPort.take(
      await listenAddress(metricsAddress(metrics), '--metrics', this.#log),
      told,
      connectionsMax,
    );
    if (E.isLeft(taken)) throw new UsageError(`The metrics server cannot start: ${taken.left}.`);
    this.#port = taken.right;
    // Before the node takes part: until then there is most to ask.
    this.#log('info', 'metrics', { port: taken.right.port });
  }

  /** The node does not take part yet: `why` says in one sentence what it waits for. */
  waits(why: () => string): void {
    this.#unready = why;
  }

  /** The node takes part from now on. */
  enters(node: ServedNode): void {
    this.#node = node;
    this.#unready = undefined;
    this.#watch = new NodeWatch(node, this.#log, (address) => this.#nameOf(address));
  }

  /** The node is about to end. */
  stopping(): void {
    this.#unready = () => 'the node is stopping';
    this.#watch?.end();
  }

  /** Frees the port. */
  async close(): Promise<void> {
    this.#watch?.end();
    await this.#port?.close();
  }

  /** Why the node cannot serve now, in one sentence; `undefined` where it can. */
  unready(): string | undefined {
    if (this.#unready !== undefined) return this.#unready();
    const { health, peers } = this.#node?.observed() ?? {};
    const { members = [], quorum = 0, behind } = health ?? {};
    const running = members.filter(
      (member) => member === this.#me.address || peers?.some(({ address, answers }) => answers && address === member),
    );
    if (running.length < quorum)
      return `no quorum: ${running.length} of ${members.length} members are reachable, and ${quorum} are needed`;
    return behind === undefined ? undefined : `the node is catching up: it is ${behind} batches behind`;
  }

  #nameOf(address: string): string {
    return this.#loaded.config.nodes.find((node) => node.address === address)?.id ?? address;
  }

  #measured(): Measured {
    const { config, system } = this.#loaded;
    const about = { version: packageVersion(), cluster: config.cluster, system: system.name, node: this.#me.id };
    return {
      ...{ about, me: this.#me.address },
      isReady: this.unready() === undefined,
      stats: this.#node?.stats(),
      observed: this.#node?.observed(),
      gateway: this.gateway,
      storage: this.dataDir === undefined ? undefined : { directory: this.dataDir, rejoins: this.storageRejoins },
      times: this.times as Measured['times'],
      nameOf: (address) => this.#nameOf(address),
    };
  }
}
