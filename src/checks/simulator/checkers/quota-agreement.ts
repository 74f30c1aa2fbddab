/**
 * Gives each process a memory limit, and checks how the nodes agree on a quota from those (docs/nodes.md). The limits
 * are far above what a run stores. The runs with `QuotaOffers` cover a full store.
 */
import type { MemoryLimit } from '../../../node/memory-quota.js';
import type { Random } from '../../../platform/random.js';
import type { Switchover } from '../../../refinement/definition.js';
import type { NodeHealth } from '../../../refinement/health.js';
import type { HostTypes } from '../../../refinement/system-types.js';
import { equalValues } from '../../../refinement/values/index.js';
import { type Check, holds, violated } from '../../../spec/check.js';
import type { EndPoint } from '../../../spec/endpoint.js';
import { natMax } from '../../../spec/nat.js';
import type { Progress } from './progress.js';

const limitsBytes = [1, 2, 3, 4, 5, 6].map((gibibytes) => gibibytes * 2 ** 30);

/** Simulated time for an exchange of limits, an election and a commit. */
const agreementMsMax = 10_000;

/** The check's view of a node. */
interface LimitedNode<S> {
  readonly state: S | undefined;
  readonly gate: { readonly crashed: boolean };
  readonly health: NodeHealth | undefined;
}

/** Without a leader, each node holds data of its own. */
const replicasOf = (host: EndPoint, { leader, members = [] }: NodeHealth): readonly EndPoint[] =>
  leader === undefined ? [host] : members;

/** The memory limits of one run. */
export class QuotaAgreement<T extends HostTypes> {
  readonly #switchover: Switchover<T['state'], T['message']>;
  readonly #nodes: ReadonlyMap<EndPoint, LimitedNode<T['state']>>;
  readonly #random: Random;
  /** The limits of each host's processes, oldest first. */
  readonly #limits = new Map<EndPoint, readonly number[]>();

  constructor(
    switchover: Switchover<T['state'], T['message']>,
    nodes: ReadonlyMap<EndPoint, LimitedNode<T['state']>>,
    random: Random,
  ) {
    this.#switchover = switchover;
    this.#nodes = nodes;
    this.#random = random;
  }

  /** The limit of a new process of `host`. Some restarts change it. */
  limitOf(host: EndPoint): MemoryLimit {
    const earlier = this.#limits.get(host) ?? [];
    const bytes = (this.#random.chance(0.7) ? earlier.at(-1) : undefined) ?? this.#random.pick(limitsBytes);
    this.#limits.set(host, [...earlier, bytes]);
    return { bytes, isDefault: this.#random.chance(0.5) };
  }

  /** Checks an input from the runtime of `host`. A report of an earlier process may justify it. */
  offers(host: EndPoint, input: T['message']): Check {
    const offered = [...limitsBytes, natMax].find((bytes) =>
      equalValues(this.#switchover.quota?.message(bytes), input),
    );
    if (offered === undefined) return holds;
    const health = this.#nodes.get(host)?.health;
    if (health === undefined || offered <= (health.memory?.limitBytes ?? natMax)) return holds;
    const smaller = replicasOf(host, health).filter((replica) =>
      this.#limits.get(replica)?.every((bytes) => bytes < offered),
    );
    const rule = "a quota is never raised above a replica's memory limit";
    return smaller.length === 0 ? holds : violated('INVARIANT', rule, { host, offered, smaller });
  }

  /** The liveness goal that each leader's quota is the lowest limit, provided that all replicas run and follow it. */
  settled(): Progress {
    const waiting = (): readonly string[] =>
      [...this.#nodes].flatMap(([host, { health }]) => {
        const lowest = health && this.#lowestLimit(host, health);
        return lowest === undefined || lowest === health?.memory?.limitBytes
          ? []
          : [`${host} to set the quota to the lowest memory limit, ${lowest} bytes`];
      });
    return {
      withinSteps: Infinity,
      withinMs: agreementMsMax,
      reached: () => waiting().length === 0,
      waitingFor: waiting,
    };
  }

  #lowestLimit(host: EndPoint, own: NodeHealth): number | undefined {
    const { active, quota } = this.#switchover;
    const follows = (replica: EndPoint): boolean => {
      const { state, health, gate } = this.#nodes.get(replica) ?? {};
      if (state === undefined || health?.memory === undefined || active(state) < (quota?.since ?? Infinity))
        return false;
      const isLed = health.leader === undefined || health.leader.address === host;
      return (
        isLed &&
        gate?.crashed === false &&
        health.members?.includes(replica) !== false &&
        health.configuration === own.configuration
      );
    };
    const replicas = replicasOf(host, own);
    if (![host, ...replicas].every(follows)) return undefined;
    return Math.min(...[host, ...replicas].flatMap((replica) => this.#limits.get(replica)?.at(-1) ?? []));
  }
}
