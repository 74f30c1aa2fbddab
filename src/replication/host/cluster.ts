/** What a replica knows of its cluster: who the members are now, which of them it is, and how many make a quorum. */
import type { EndPoint } from '../../spec/endpoint.js';
import { natMax } from '../../spec/nat.js';
import type { Configuration, ServiceParameters } from '../shared/configuration.js';
import { sessionIdsMax } from '../shared/messages.js';
import { defaultSizes, type Sizes } from '../shared/sizes.js';

/** One object for the life of a replica, handed to all its roles. A configuration of the log brings other members. */
export class Cluster<P extends ServiceParameters = ServiceParameters> {
  readonly me: EndPoint;
  readonly parameters: P;
  readonly sizes: Sizes;
  /** -1 where this replica is no member. */
  myIndex = -1;
  /** The members by index. */
  replicas: readonly EndPoint[] = [];
  /** Every member but this one, ascending by index. */
  others: readonly EndPoint[] = [];
  indexOf: ReadonlyMap<EndPoint, number> = new Map();
  quorum = 0;

  /**
   * The cluster as its file describes it, for the replica at `me`; throws where that names one end point twice, or has
   * a window with which the keys of requests would leave the safe integers.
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

  /** From now on these are the members. */
  consistOf(replicas: readonly EndPoint[]): void {
    this.replicas = replicas;
    this.others = replicas.filter((replica) => replica !== this.me);
    this.indexOf = new Map(replicas.map((replica, index) => [replica, index]));
    this.myIndex = this.indexOf.get(this.me) ?? -1;
    this.quorum = Math.floor(replicas.length / 2) + 1;
  }
}

/** Adds `index` to a list of indices that ascends, in place; says whether it was new. */
export const insertAscending = (list: number[], index: number): boolean => {
  let i = list.length;
  while (i > 0 && (list[i - 1] as number) > index) i--;
  if (i > 0 && list[i - 1] === index) return false;
  list.splice(i, 0, index);
  return true;
};
