/**
 * Records the simulated operator's commands with the outcomes that `ironkeel member` would report, and checks those
 * against the configurations in the log.
 */

import type { MemberChange, MembershipView, Objection } from '../../../operations/admin/membership-admin.js';
import { equalValues } from '../../../refinement/values/index.js';
import { type Check, holds, violated } from '../../../spec/check.js';
import type { EndPoint } from '../../../spec/endpoint.js';
import { type Fate, fateOf } from '../../client/admin-commands.js';
import { changed } from '../../protocol/membership.js';
import type { Membership, Message } from '../../shared/messages.js';

/** An admin command that was sent. */
export interface Entry {
  readonly change: MemberChange;
  readonly order: Message<'change'>;
  /**
   * The command's outcome. For a command that was deliberately sent although it is invalid, this is the reason why it
   * is invalid. Replicas must ignore such a command.
   */
  end: Fate | Objection;
  /** The reported configuration from which `end` was derived. */
  seenIn: number;
}

const isInFlight = ({ end }: Entry): boolean => end === 'open' || end === 'awaited';

const isIn = ({ members }: Membership, address: EndPoint): boolean => members.some((m) => m.address === address);

const isCarriedOut = ({ add, remove, limits }: Message<'change'>, now: Membership): boolean =>
  (add === null || isIn(now, add.address)) &&
  (remove === null || remove === add?.address || (!isIn(now, remove) && now.awaited?.address !== remove)) &&
  (limits === null || equalValues(limits, now.limits));

/** The admin commands of one run. */
export class OrderBook {
  readonly #entries: Entry[] = [];
  readonly #configurations = new Map<number, Membership>();
  readonly #counts: Record<string, number> = {};
  #last = 0;
  /** The most recent cluster size that was odd. Coverage counts the changes between such sizes. */
  #size = 0;

  /** Records a command that was sent, despite `objection` if there is one. */
  sent(change: MemberChange, order: Message<'change'>, objection: Objection | undefined): void {
    this.#entries.push({ change, order, end: objection ?? 'open', seenIn: order.configuration });
  }

  /** Counts a change that the operator did not send. */
  withheld(objection: Objection): void {
    this.#count(`order refused: ${objection}`);
  }

  /** Updates the pending commands from a reported membership. */
  told(now: MembershipView): void {
    for (const entry of this.#entries.filter(isInFlight)) {
      entry.end = fateOf(entry.order.configuration, entry.change, now);
      entry.seenIn = now.configuration;
    }
  }

  /** The commands without a final outcome. */
  get underWay(): readonly Entry[] {
    return this.#entries.filter(isInFlight);
  }

  /** Records a membership that a replica has reached. */
  observe(membership: Membership, isPartitioned: boolean): void {
    const { configuration, members, awaited } = membership;
    if (configuration <= this.#last) return;
    const was = this.#configurations.get(configuration - 1);
    this.#last = configuration;
    this.#configurations.set(configuration, membership);
    const replaces = was !== undefined && awaited !== null && members.length < was.members.length;
    if (replaces && isPartitioned) this.#count('member replaced while partitioned');
    if (members.length % 2 === 0 || members.length === this.#size || awaited !== null) return;
    if (this.#size > 0) this.#count(`from ${this.#size} members to ${members.length}`);
    this.#size = members.length;
  }

  /** Event counts, by name. */
  get counts(): Readonly<Record<string, number>> {
    const counts: Record<string, number> = { 'run with an operator': 1, ...this.#counts };
    for (const entry of this.#entries) {
      const name = this.#wordsFor(entry);
      counts[name] = (counts[name] ?? 0) + 1;
    }
    return counts;
  }

  /** Checks each command's reported outcome against the log. */
  check(): Check {
    const wrong = this.#entries.find((entry) => !this.#isTrue(entry));
    if (wrong === undefined) return holds;
    const rule = 'an acknowledged admin command is in effect, and a refused one was not executed';
    return violated('ORDER_MISREPORTED', rule, { order: wrong.order, end: wrong.end, seenIn: wrong.seenIn });
  }

  #wordsFor({ order, end }: Entry): string {
    if (end === 'open' || end === 'awaited') return 'order left open';
    if (end === 'done') return this.#wasExecuted(order) ? 'order done' : 'order made needless by another';
    if (end === 'overtaken' && this.#wasExecuted(order)) return 'order executed and later undone';
    return `order refused: ${end === 'lost' || end === 'overtaken' ? 'another came first' : end}`;
  }

  /** Whether this command, or an equivalent one, produced the next configuration. */
  #wasExecuted(order: Message<'change'>): boolean {
    const [was, next] = [order.configuration, order.configuration + 1].map((of) => this.#configurations.get(of));
    return was !== undefined && next !== undefined && equalValues(changed(was, order, next.since - 1), next);
  }

  /**
   * Whether a command's reported outcome matches the log. It also passes if a configuration has not been observed,
   * which happens if it was reported but is not yet on any disk.
   */
  #isTrue({ order, end, seenIn }: Entry): boolean {
    const [was, seen] = [this.#configurations.get(order.configuration), this.#configurations.get(seenIn)];
    if (was === undefined || seen === undefined || end === 'open' || end === 'awaited') return true;
    if (end === 'done') return isCarriedOut(order, seen);
    if (end === 'overtaken') return !isCarriedOut(order, seen);
    return end === 'lost' ? !this.#wasExecuted(order) : changed(was, order, 0) === was;
  }

  #count(name: string): void {
    this.#counts[name] = (this.#counts[name] ?? 0) + 1;
  }
}
