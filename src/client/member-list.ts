/** The members that the sockets of one connection have discovered. Each socket reports to the list and follows it. */
import type { EndPoint } from '../spec/endpoint.js';

/** A node, as another node has reported it. */
export interface ReportedMember {
  readonly address: EndPoint;
  /** Its public key, or '' in a cluster without keys. */
  readonly key: string;
  /** The name of its replicated group, if it is in one. */
  readonly group?: string;
}

type Follower = (member: ReportedMember) => void;

/** Former members stay in the list, so a late report from a stale node can never hide a current member. */
export class MemberList {
  readonly #configured: readonly EndPoint[];
  readonly #discovered = new Map<EndPoint, ReportedMember>();
  readonly #followers = new Set<Follower>();
  /** The number of reports so far, including those without news. */
  reports = 0;

  constructor(configured: readonly EndPoint[]) {
    this.#configured = configured;
  }

  /** Adds the new members. `isSameHost` recognizes a configured node that the cluster knows by another name. */
  report(members: readonly ReportedMember[], isSameHost: (one: EndPoint, other: EndPoint) => boolean): void {
    this.reports++;
    for (const member of members) {
      const { address, key } = member;
      if (this.#discovered.get(address)?.key === key) continue;
      if (this.#configured.some((known) => known === address || isSameHost(known, address))) continue;
      this.#discovered.set(address, member);
      for (const follower of this.#followers) follower(member);
    }
  }

  /** Calls `follower` for each member discovered so far, and for each new member or key until the result is called. */
  follow(follower: Follower): () => void {
    for (const member of this.#discovered.values()) follower(member);
    this.#followers.add(follower);
    return () => void this.#followers.delete(follower);
  }
}
