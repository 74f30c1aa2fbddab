/** A host's view of the cluster: the fixed configuration, and its current roster. */
import type { EndPoint } from '../../../src/spec/endpoint.js';
import { groupNameOf } from '../../../src/spec/groups.js';
import type { Configuration, Parameters } from '../shared/configuration.js';
import type { MembershipStatus, Roster } from '../shared/messages.js';
import { defaultSizes, type Sizes } from '../shared/sizes.js';

/** The cluster as one host sees it, indexed for fast lookup. */
export class Cluster {
  readonly me: EndPoint;
  /** The configured hosts that are not among the initial ones. */
  readonly joined: ReadonlySet<EndPoint>;
  readonly administrators: ReadonlySet<EndPoint>;
  readonly parameters: Parameters;
  readonly sizes: Sizes;
  /** By index. Hosts that have left keep their indices. */
  readonly hosts: EndPoint[] = [];
  readonly indexOf = new Map<EndPoint, number>();
  /** -1 until this host has joined. */
  myIndex = -1;
  #roster: Roster = { version: 0, hosts: [] };
  readonly #isGrouped: boolean;

  /** The initial cluster, as seen from `me`. Throws if the configuration lists an address twice. */
  constructor({ hosts, joined, grouped, administrators, parameters, sizes }: Configuration, me: EndPoint) {
    this.me = me;
    this.joined = new Set(joined);
    this.#isGrouped = grouped === true;
    this.administrators = new Set(administrators);
    this.parameters = parameters;
    this.sizes = { ...defaultSizes, ...sizes };
    this.roster = { version: 0, hosts: hosts.map((address) => ({ address, key: '', standing: 'member' })) };
    if (this.indexOf.size !== hosts.length) throw new Error('the configuration lists a host twice');
  }

  /** The list of hosts, never changed in place. */
  get roster(): Roster {
    return this.#roster;
  }

  /** Adopts a newer roster, which must keep every host at its index. */
  set roster(roster: Roster) {
    this.#roster = roster;
    for (let index = this.hosts.length; index < roster.hosts.length; index++) {
      const { address } = roster.hosts[index] as Roster['hosts'][number];
      this.hosts.push(address);
      this.indexOf.set(address, index);
    }
    this.myIndex = this.indexOf.get(this.me) ?? -1;
  }

  /** Whether `source` may be a host that joined later. */
  mayHaveJoined(source: EndPoint): boolean {
    // Not simulated: only replicated IronKV takes this path.
    return this.joined.has(source) || (this.#isGrouped && groupNameOf(source) !== undefined);
  }

  /** The membership status of the host at `index`. */
  standingOf(index: number): MembershipStatus | undefined {
    return this.#roster.hosts[index]?.standing;
  }
}
