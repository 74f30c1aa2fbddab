/** Counts the nodes that a run loses for good, by role. */
import type { EndPoint } from '../../spec/endpoint.js';
import type { RoleGroup } from '../../spec/roles.js';

/** Without it, a cluster of three acceptors and two other nodes could lose two acceptors, a minority of five. */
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
