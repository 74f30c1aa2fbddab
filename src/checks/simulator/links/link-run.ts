/** Puts a run on links, and measures its costs. */
import { checksumOf } from '../../../network/checksum.js';
import type { Resequencer } from '../../../network/inbox.js';
import { Random } from '../../../platform/random.js';
import type { NodeHealth } from '../../../refinement/health.js';
import type { EndPoint } from '../../../spec/endpoint.js';
import { selectedFaults } from '../faults/faults.js';
import type { RunNetwork, SimulatedDatagram } from '../machine/simulated-network.js';
import type { VirtualTime } from '../machine/virtual-time.js';
import type { RunOptions } from '../run-result.js';
import { BulkScript } from './bulk-script.js';
import type { BulkStore, BulkWorkload } from './bulk-workload.js';
import { isClean, type Link, type LinkCosts } from './link.js';
import { SimulatedLinks } from './simulated-links.js';

/** A seed offset. The links have their own random stream. */
const apart = 2 ** 49 + 2 ** 41;

/** The parts of a run that its links use. */
export interface LinkRunParts {
  readonly options: RunOptions;
  readonly time: VirtualTime;
  readonly nodes: ReadonlyMap<EndPoint, { readonly health: NodeHealth | undefined }>;
  readonly deliver: (datagram: SimulatedDatagram) => void;
}

/** The links of one run. */
export class LinkRun {
  readonly links: SimulatedLinks;
  readonly workload: BulkWorkload;
  readonly #nodes: LinkRunParts['nodes'];
  /** The views that had a leader, by the group's first member. */
  readonly #views = new Map<EndPoint | undefined, Set<string>>();
  /** The sizes of the clients' messages, by checksum, so that a retry does not count. */
  readonly #requests = new Map<string, number>();
  #store: BulkStore | undefined;
  #finalCosts: LinkCosts | undefined;
  #script: BulkScript | undefined;

  constructor(link: Link, { options, time, nodes, deliver }: LinkRunParts) {
    const links = new SimulatedLinks(link, time, new Random(apart + options.seed), deliver);
    const hasFaults = selectedFaults(options).length > 0 || (options.strengths ?? options.triggers) !== undefined;
    const health = () => new Map([...nodes].map(([me, node]) => [me, node.health]));
    this.links = links;
    this.#nodes = nodes;
    const cutOff = (hosts: readonly EndPoint[]): void => {
      this.#finalCosts = this.costs();
      links.isolate(hosts);
    };
    this.workload = {
      cutOff: !hasFaults && isClean(link) ? cutOff : undefined,
      retainBytesMax: options.seed % 2 === 1 ? Math.max(2 ** 16, Math.ceil(2.5 * link.valueBytes)) : undefined,
      drive: (store) => {
        this.#store = store as BulkStore;
        this.#script = new BulkScript(
          { link, time, links, hasFaults, health, elections: () => this.#elections },
          this.#store,
        );
        return this.#script.progress;
      },
    };
  }

  /** Gives every transport the limits of a real node, in place of the simulator's small ones. */
  withRealLimits(network: RunNetwork): RunNetwork {
    return {
      open: (options) => network.open({ ...options, datagramBytesMax: 1200, inboxMessagesMax: 65_536, sizes: {} }),
      deliver: (datagram) => network.deliver(datagram),
    };
  }

  /** The resequencer for a new process. It lets the messages of a stack or a group around the store pass. */
  resequencerOf<M>(host: EndPoint): Resequencer<M> | undefined {
    return this.#store?.resequencer(host) as Resequencer<M> | undefined;
  }

  onRequest(source: EndPoint, bytes: Uint8Array): void {
    this.#requests.set(`${source} ${checksumOf(bytes, 0, bytes.length, 0)}`, bytes.length);
  }

  onStep(me: EndPoint): void {
    const { leader, members = [] } = this.#nodes.get(me)?.health ?? {};
    if (leader?.address === me)
      this.#views.set(members[0], (this.#views.get(members[0]) ?? new Set<string>()).add(leader.view));
  }

  /** Call it once, at the end. */
  costs(): LinkCosts {
    if (this.#finalCosts !== undefined) return this.#finalCosts;
    const { wireBytes, overflows } = this.links;
    const requestBytes = [...this.#requests.values()].reduce((sum, bytes) => sum + bytes, 0);
    const wirePerByte = Number((this.links.takeBusiestBytes() / requestBytes).toFixed(2));
    return {
      wireBytes,
      ...(requestBytes > 0 && { wirePerByte }),
      overflows,
      elections: this.#elections,
      ...this.#script?.costs,
    };
  }

  get #elections(): number {
    return [...this.#views.values()].reduce((sum, { size }) => sum + size - 1, 0);
  }
}
