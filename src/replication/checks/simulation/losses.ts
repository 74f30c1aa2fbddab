/**
 * Limits host losses during membership changes: a majority of the current and of every possible next configuration must
 * survive. Fault injection and the operator both obey this, so such a run must make progress.
 */
import type { Losses } from '../../../checks/simulator/simulated-system.js';
import type { MemberChange, MembershipView } from '../../../operations/admin/membership-admin.js';
import type { EndPoint } from '../../../spec/endpoint.js';
import type { ServiceReplica } from '../../protocol/state.js';

/** A member list that the cluster has, or may get, from `configuration` on. */
interface Prospect {
  readonly configuration: number;
  readonly members: readonly EndPoint[];
}

/** The members with and without the awaited replica, which may either join or be lost first. */
const prospectsOf = (configuration: number, members: readonly EndPoint[], awaited?: EndPoint): Prospect[] =>
  [members, ...(awaited === undefined ? [] : [[...members, awaited]])].map((members) => ({ configuration, members }));

/** The hosts that one run has lost. */
export class MemberLosses implements Losses<ServiceReplica> {
  readonly #hosts: readonly EndPoint[];
  readonly #lost = new Set<EndPoint>();
  readonly #ordered: Prospect[] = [];

  constructor(hosts: readonly EndPoint[]) {
    this.#hosts = hosts;
  }

  /** Records a change that was issued, and may execute for as long as the reported configuration lasts. */
  ordered({ configuration, members }: MembershipView, { add, remove }: MemberChange): void {
    const rest = members.filter((member) => member !== remove);
    this.#ordered.push(...prospectsOf(configuration, rest, add?.address));
  }

  canSpare(host: EndPoint, stateOf: (host: EndPoint) => ServiceReplica): boolean {
    const survives = (other: EndPoint): boolean => other !== host && !this.isLost(other);
    const membershipOf = (other: EndPoint) => stateOf(other).executor.machine.membership;
    // The latest configuration that a survivor has reached. Later decisions may be known only to lost hosts, so the
    // survivors need a majority in this configuration and in every later one.
    const known = Math.max(...this.#hosts.filter(survives).map((other) => membershipOf(other).configuration));
    const present = this.#hosts.map(membershipOf).flatMap(({ configuration, members, awaited }) =>
      prospectsOf(
        configuration,
        members.map(({ address }) => address),
        awaited?.address,
      ),
    );
    return [...present, ...this.#ordered].every(
      ({ configuration, members }) => configuration < known || 2 * members.filter(survives).length > members.length,
    );
  }

  lose(host: EndPoint): void {
    this.#lost.add(host);
  }

  isLost(host: EndPoint): boolean {
    return this.#lost.has(host);
  }
}
