/** Chooses a client's targets: the presumed leader, or all replicas (README.md, "What clients add"). */
import type { EndPoint } from '../../spec/endpoint.js';
import { type Ballot, ballotOrd, configurationOf } from '../shared/messages.js';

/** A client's view of the members and their leader. */
export class Leader {
  /** The members of the latest known configuration, by index. */
  #replicas: readonly EndPoint[];
  #configuration = 1;
  /** A one-element target list for every replica ever known. Removed replicas stay, because they may still reply. */
  readonly #single: Map<EndPoint, readonly EndPoint[]>;
  /** The presumed leader, as a target list. */
  #believed: readonly EndPoint[] | undefined;
  /** The last presumed leader, even if it has been silent since. */
  #last: EndPoint | undefined;
  /** The highest view that a redirect named. */
  #view: Ballot | undefined;

  constructor(replicas: readonly EndPoint[]) {
    this.#replicas = replicas;
    this.#single = new Map(replicas.map((replica) => [replica, [replica]]));
  }

  /** The presumed leader, if any. */
  get believed(): EndPoint | undefined {
    return this.#believed?.[0];
  }

  /** The presumed leader, or else all members. Do not modify the array. */
  get targets(): readonly EndPoint[] {
    return this.#believed ?? this.#replicas;
  }

  /** The members of the latest known configuration. Do not modify the array. */
  get replicas(): readonly EndPoint[] {
    return this.#replicas;
  }

  /** Every replica ever known, including former members, in a new array. */
  get known(): readonly EndPoint[] {
    return [...this.#single.keys()];
  }

  /** Whether `view` belongs to a later configuration, whose member indices this client cannot resolve. */
  isBehind(view: Ballot): boolean {
    return configurationOf(view) > this.#configuration;
  }

  /** Adopts the members that a replica in `view` reported, if their configuration is newer. */
  learn(view: Ballot, members: readonly EndPoint[]): void {
    const configuration = configurationOf(view);
    if (configuration <= this.#configuration || members.length === 0) return;
    this.#configuration = configuration;
    this.#replicas = members;
    for (const member of members) this.meet(member);
    if (this.believed !== undefined && !members.includes(this.believed)) this.#believed = undefined;
  }

  /** Adds a replica to the known ones, which a client asks for the members when it gets no reply. */
  meet(replica: EndPoint): void {
    if (!this.#single.has(replica)) this.#single.set(replica, [replica]);
  }

  isReplica(source: EndPoint): boolean {
    return this.#single.has(source);
  }

  /** Makes `by` the presumed leader. */
  isLed(by: EndPoint): void {
    this.#believed = this.#single.get(by);
    this.#last = by;
  }

  /** Presumes the last leader again, so that a large request is not sent to every replica. */
  recall(): void {
    if (this.#last !== undefined && this.#replicas.includes(this.#last)) this.isLed(this.#last);
  }

  /** Forgets the presumed leader, because it did not reply. */
  isSilent(): void {
    this.#believed = undefined;
  }

  /** Like `isSilent`, but `recall` does not bring that leader back. */
  forget(): void {
    this.#believed = undefined;
    this.#last = undefined;
  }

  /**
   * Follows a redirect to a higher view, or one to the same view that comes from the presumed leader. Returns the new
   * leader, or `undefined` if the redirect is ignored. Ignoring all others keeps two replicas from sending a client
   * back and forth.
   */
  redirect(source: EndPoint, view: Ballot): EndPoint | undefined {
    // In another configuration, the index could refer to a different replica.
    if (configurationOf(view) !== this.#configuration) return undefined;
    const proposer = this.#replicas[view.proposer];
    const order = this.#view === undefined ? 1 : ballotOrd.compare(view, this.#view);
    if (proposer === undefined || order < 0 || (order === 0 && this.believed !== source)) return undefined;
    this.#view = view;
    this.isLed(proposer);
    return proposer;
  }
}
