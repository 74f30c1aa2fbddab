/** A replica's view of its cluster: the current members, its own index, and the quorum size. */
import type { EndPoint } from '../../spec/endpoint.js';
import { natMax } from '../../spec/nat.js';
import type { Configuration, ServiceParameters } from '../shared/configuration.js';
import { sessionIdsMax } from '../shared/messages.js';
import { defaultSizes, type Sizes } from '../shared/sizes.js';

/** Shared by all roles of a replica, and updated in place when the membership changes. */
export class Cluster<P extends ServiceParameters = ServiceParameters> {
  readonly me: EndPoint;
  readonly parameters: P;
  readonly sizes: Sizes;
  /** -1 if this replica is not a member. */
  myIndex = -1;
  /** The members by index. */
  replicas: readonly EndPoint[] = [];
  /** Every member but this one, ascending by index. */
  others: readonly EndPoint[] = [];
  indexOf: ReadonlyMap<EndPoint, number> = new Map();
  quorum = 0;

  /**
   * Starts with the founding members. Throws if an endpoint is listed twice, or if the session window would take
   * request keys beyond the safe integers.
   */
  constructor({ replicas, parameters, sizes }: Configuration<P>, me: EndPoint) {
    if (new Set(replicas).size !== replicas.length) throw new Error('the configuration lists a replica twice');
    const windowMax = Math.floor(natMax / sessionIdsMax);
    if (parameters.sessionWindow > windowMax) throw new Error(`the session window must be at most ${windowMax}`);
    this.me = me;
    this.parameters = parameters;
    this.sizes = { ...defaultSizes, ...sizes };
    this.consistOf(replicas);
  }

  /** Replaces the list of members. */
  consistOf(replicas: readonly EndPoint[]): void {
    this.replicas = replicas;
    this.others = replicas.filter((replica) => replica !== this.me);
    this.indexOf = new Map(replicas.map((replica, index) => [replica, index]));
    this.myIndex = this.indexOf.get(this.me) ?? -1;
    this.quorum = Math.floor(replicas.length / 2) + 1;
  }
}

// Not simulated: only IronRSM calls this.
/** Inserts `index` into a sorted list, in place. Returns whether it was new. */
export const insertAscending = (list: number[], index: number): boolean => {
  let i = list.length;
  while (i > 0 && (list[i - 1] as number) > index) i--;
  if (i > 0 && list[i - 1] === index) return false;
  list.splice(i, 0, index);
  return true;
};
