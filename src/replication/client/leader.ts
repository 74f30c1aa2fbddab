/** Whom a client asks: the replica that it believes to lead, or all (README.md, "What clients add"). */
import type { EndPoint } from '../../spec/endpoint.js';
import { type Ballot, ballotOrd, configurationOf } from '../shared/messages.js';

/** What one client knows of the replicas. */
export class Leader {
  /** The members of the last configuration that it heard of, by index. */
  #replicas: readonly EndPoint[];
  #configuration = 1;
  /** All that were ever members, each as a list of targets: those that were removed may still have something to say. */
  readonly #single: Map<EndPoint, readonly EndPoint[]>;
  /** As a list of targets. */
  #believed: readonly EndPoint[] | undefined;
  /** The highest view that a redirect named. */
  #view: Ballot | undefined;

  constructor(replicas: readonly EndPoint[]) {
    this.#replicas = replicas;
    this.#single = new Map(replicas.map((replica) => [replica, [replica]]));
  }

  /** The replica that is believed to lead; `undefined` where none is. */
  get believed(): EndPoint | undefined {
    return this.#believed?.[0];
  }

  /** Whom to ask: the believed one, or all. Must not be changed. */
  get targets(): readonly EndPoint[] {
    return this.#believed ?? this.#replicas;
  }

  /** All members, as far as it knows. Must not be changed. */
  get replicas(): readonly EndPoint[] {
    return this.#replicas;
  }

  /** All that it was made with or heard of, members or not, the caller's own. */
  get known(): readonly EndPoint[] {
    return [...this.#single.keys()];
  }

  /** Whether `view` names its proposer by its place among members that this client does not know. */
  isBehind(view: Ballot): boolean {
    return configurationOf(view) > this.#configuration;
  }

  /** A replica in `view` tells who the members are. */
  learn(view: Ballot, members: readonly EndPoint[]): void {
    const configuration = configurationOf(view);
    if (configuration <= this.#configuration || members.length === 0) return;
    this.#configuration = configuration;
    this.#replicas = members;
    for (const member of members) if (!this.#single.has(member)) this.#single.set(member, [member]);
    if (this.believed !== undefined && !members.includes(this.believed)) this.#believed = undefined;
  }

  isReplica(source: EndPoint): boolean {
    return this.#single.has(source);
  }

  /** A replica did what only the leader does. */
  isLed(by: EndPoint): void {
    this.#believed = this.#single.get(by);
  }

  /** The believed one is silent: nobody is believed any more. */
  isSilent(): void {
    this.#believed = undefined;
  }

  /**
   * Follows a redirect to a higher view, or away from the replica that was believed to lead; the one that is believed
   * now, `undefined` where the redirect is not followed. Not to a view that was followed before and whose proposer was
   * silent: so two replicas cannot send a client to and fro.
   */
  redirect(source: EndPoint, view: Ballot): EndPoint | undefined {
    // Of another configuration the index would be that of somebody else.
    if (configurationOf(view) !== this.#configuration) return undefined;
    const proposer = this.#replicas[view.proposer];
    const order = this.#view === undefined ? 1 : ballotOrd.compare(view, this.#view);
    if (proposer === undefined || order < 0 || (order === 0 && this.believed !== source)) return undefined;
    this.#view = view;
    this.isLed(proposer);
    return proposer;
  }
}
