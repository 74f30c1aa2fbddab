/** Counts the nodes that a run loses for good, by role. */
import type { EndPoint } from '../../spec/endpoint.js';
import type { RoleGroup } from '../../spec/roles.js';

/**
 * Limits the permanent losses in each role. A cluster-wide limit is not enough: with three acceptors and two other
 * nodes, two lost acceptors are a minority of the cluster, but a majority of the acceptors.
 */
export class RoleBudget {
  readonly #groups: readonly RoleGroup[];
  readonly #lost = new Set<EndPoint>();

  constructor(groups: readonly RoleGroup[] = []) {
    this.#groups = groups;
  }

  /** Whether every role of `host` can do without it. */
  canLose(host: EndPoint): boolean {
    return this.#groups.every(
      ({ hosts, lossesMax }) =>
        !hosts.includes(host) || hosts.filter((other) => other === host || this.#lost.has(other)).length <= lossesMax,
    );
  }

  lose(host: EndPoint): void {
    this.#lost.add(host);
  }

  /** `host` has rejoined. */
  regain(host: EndPoint): void {
    this.#lost.delete(host);
  }
}
