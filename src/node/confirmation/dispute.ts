/**
 * Ends a dispute that no result can win. Each member has one vote for a position: the digest on its disk, or an
 * abstention. Once no digest can reach a majority, the position fails (systems/ironrsm/proof/Verdict.tla).
 */
import type { Executed, TrailView, VerdictInputs } from '../../refinement/service-results.js';
import type { EndPoint } from '../../spec/endpoint.js';
import type { Member, Tally } from './tally.js';
import { encodeVote, type VoteMessage } from './vote-message.js';

/** The dependencies of a `Dispute`. */
export interface DisputeParts<M> {
  readonly me: EndPoint;
  /** The cluster ID. */
  readonly birth: number;
  readonly inputs: VerdictInputs<M>;
  readonly executed: () => Executed;
  readonly tally: () => Tally;
  /** Whether a member has asked this replica for a state that it must not have. */
  readonly awaitsState: (member: EndPoint) => boolean;
  readonly afterSync: (callback: () => void) => void;
  readonly sendAside: (target: EndPoint, message: Uint8Array) => void;
  readonly offer: (message: M) => void;
}

/** A position that only an operator can fail, because the `absent` members may have confirmed one of its results. */
export interface Deadlock {
  readonly batch: number;
  readonly absent: readonly EndPoint[];
}

/** The comparison of the first position that is not confirmed. */
interface Inquiry {
  readonly tally: Tally;
  readonly position: number;
  readonly sinceTick: number;
  readonly digests: Map<Member, number>;
  /** An operator's command lapses, so that it cannot take effect long after it has timed out. */
  orderedUntilTick: number;
  /** When this replica last proposed the rollback, and how long it waits from then on. */
  offered?: { readonly tick: number; readonly gap: number } | undefined;
}

/** In ticks, of which a real node has ten a second. */
const ticks = { absence: 30, order: 20, copy: 100, offerGapMax: 16 } as const;

/** Whether no digest can reach a majority, even if all `open` members vote for it. */
export const isHopeless = (digests: readonly number[], open: number, quorum: number): boolean =>
  open < quorum && digests.every((digest) => digests.filter((other) => other === digest).length + open < quorum);

export class Dispute<M> {
  readonly #parts: DisputeParts<M>;
  /** When each incarnation last reported. */
  readonly #heard = new Map<EndPoint, { readonly life: number; readonly tick: number }>();
  #inquiry: Inquiry | undefined;
  /** The members that abstained before a rollback, and have not caught up since. */
  #behind: readonly EndPoint[] = [];
  #pausedUntilTick = 0;
  #ticks = 0;

  constructor(parts: DisputeParts<M>) {
    this.#parts = parts;
  }

  /** Whether requests must wait, so that a member that lags is offered a state that nobody disputes. */
  get pausesRequests(): boolean {
    return this.#ticks < this.#pausedUntilTick;
  }

  get deadlock(): Deadlock | undefined {
    const inquiry = this.#inquiry;
    if (inquiry === undefined || this.#ticks - inquiry.sinceTick < ticks.absence) return undefined;
    const { tally, position } = inquiry;
    const open = this.#openMembers(inquiry);
    const mayVote = (member: Member): boolean => this.#isPresent(member) && !this.#parts.awaitsState(member.address);
    const canLog = tally.others.length - open.length >= tally.othersNeeded;
    if (!canLog || open.some(mayVote) || !this.#mayFail(inquiry, 0)) return undefined;
    return { batch: position, absent: open.map(({ address }) => address) };
  }

  /** An operator declares that the absent members have not voted. It counts only in a deadlock at this position. */
  order(position: number): void {
    if (this.#inquiry !== undefined && this.deadlock?.batch === position)
      this.#inquiry.orderedUntilTick = this.#ticks + ticks.order;
  }

  heard(from: EndPoint, life: number): void {
    this.#heard.set(from, { life, tick: this.#ticks });
  }

  /** Call it with the tally that a rollback ends. */
  rolledBack({ others }: Tally): void {
    const abstainers = others.filter(({ abstainsAt }) => abstainsAt !== undefined).map(({ address }) => address);
    // Under a stream of requests that differ, each state that such a member is offered would be disputed again.
    if (abstainers.some((address) => this.#behind.includes(address))) this.#pausedUntilTick = this.#ticks + ticks.copy;
    this.#behind = abstainers;
    this.#inquiry = undefined;
  }

  /** Call it when a member asks for a piece of a state that no rollback has withdrawn. */
  copies(member: EndPoint): void {
    if (this.#behind.includes(member)) this.#pausedUntilTick = 0;
  }

  tick(): void {
    this.#ticks++;
    const { executed, tally, afterSync } = this.#parts;
    const { trail } = executed();
    if (trail === undefined) return;
    const { others, confirmedPosition } = tally();
    this.#release(trail, confirmedPosition);
    this.#behind = this.#behind.filter((one) => others.some(({ address, agreed }) => address === one && agreed < 0));
    if (this.#behind.length === 0) this.#pausedUntilTick = 0;
    // A promise that a crash erased would let this replica vote after all.
    for (const position of trail.abstentions)
      afterSync(() => {
        for (const { address } of others) this.#send(address, 'abstains', position);
      });
    this.#inquire(trail, true);
    this.#decide();
  }

  /** The caller then counts the tally, and calls `proceed`. */
  receive({ from, life, says, position, digest }: VoteMessage): void {
    const { executed, inputs, offer } = this.#parts;
    const { trail } = executed();
    if (trail === undefined) return;
    const tally = this.#parts.tally();
    const decided = Math.max(trail.decided, tally.confirmedPosition);
    const member = tally.others.find((other) => other.address === from && other.life === life);
    this.heard(from, life);
    if (member !== undefined && digest !== null) {
      tally.compare(member, { position, digest });
      if (this.#inquiry?.position === position) this.#inquiry.digests.set(member, digest);
    }
    if (says === 'decided') this.#release(trail, position);
    if (says === 'decided' || says === 'answers') return;
    if (says !== 'abstains') this.#send(from, 'answers', position);
    if (position <= decided) this.#send(from, 'decided', decided);
    else if (says === 'excuses' && tally.own.position < position) offer(inputs.abstain(position));
    else if (says === 'abstains' && member !== undefined && position <= tally.own.position)
      member.abstainsAt = position;
  }

  /** Asks about the next position at once, if the last one has been confirmed. */
  proceed(): void {
    const { trail } = this.#parts.executed();
    if (trail !== undefined && this.#inquiry !== undefined) this.#inquire(trail, false);
  }

  #release(trail: TrailView, position: number): void {
    const { inputs, offer, tally } = this.#parts;
    const frees = trail.start !== undefined || trail.abstentions.some((from) => from <= position);
    if (frees && position > trail.decided && position <= tally().own.position) offer(inputs.release(position));
  }

  #inquire(trail: TrailView, repeats: boolean): void {
    const tally = this.#parts.tally();
    if (!tally.isDisputed || !tally.isMember || trail.start === undefined) {
      this.#inquiry = undefined;
      return;
    }
    const position = Math.max(trail.decided + 1, tally.confirmedPosition + 1, trail.start);
    const isNew = this.#inquiry?.tally !== tally || this.#inquiry.position !== position;
    if (isNew) this.#inquiry = { tally, position, sinceTick: this.#ticks, digests: new Map(), orderedUntilTick: 0 };
    if (!isNew && !repeats) return;
    const inquiry = this.#inquiry as Inquiry;
    const open = this.#openMembers(inquiry);
    const waiting = open.filter(({ address }) => this.#parts.awaitsState(address));
    // A member that abstains is of no use until the position is decided, so it is asked only if that ends the dispute.
    const excuses = this.#mayFail(inquiry, open.length - waiting.length);
    for (const member of open)
      this.#send(member.address, excuses && waiting.includes(member) ? 'excuses' : 'asks', position);
  }

  #decide(): void {
    const inquiry = this.#inquiry;
    if (inquiry === undefined) return;
    const { executed, inputs, offer } = this.#parts;
    const { position: opn, membership } = executed();
    const { position, tally } = inquiry;
    // A majority of an earlier configuration could confirm the position without any of these members.
    const hasAllVoters = (membership.since ?? 0) <= position;
    const isDecided = hasAllVoters && this.#mayFail(inquiry, this.#openMembers(inquiry).length);
    const isOrdered = this.#ticks < inquiry.orderedUntilTick && this.deadlock !== undefined;
    const digest = tally.own.digestAt(position - 1);
    if (!(isDecided || isOrdered) || digest === undefined) return;
    // A rollback that misses its `opn` moves the log on. If all replicas write, each would spoil the others' for good.
    const { tick = -Infinity, gap = 0 } = inquiry.offered ?? {};
    if (this.#ticks < tick + gap) return;
    inquiry.offered = { tick: this.#ticks, gap: Math.min(2 * gap || 1, ticks.offerGapMax) };
    offer(inputs.rollBack({ opn, position, digest }));
  }

  /** Whether this replica can go back to before the position, and no result can win with `open` more votes. */
  #mayFail({ tally, position, digests }: Inquiry, open: number): boolean {
    const { trail } = this.#parts.executed();
    if (trail?.start === undefined || trail.start >= position || position > tally.own.position) return false;
    const own = this.#voteAt(position);
    const votes = tally.others.flatMap((member) => digests.get(member) ?? []);
    if (own !== undefined) return isHopeless([...votes, own], open, tally.quorum);
    return isHopeless(votes, open + Number(!trail.abstentions.includes(position)), tally.quorum);
  }

  #openMembers({ tally, position, digests }: Inquiry): readonly Member[] {
    return tally.others.filter((member) => !digests.has(member) && member.abstainsAt !== position);
  }

  #isPresent({ address, life }: Member): boolean {
    const heard = this.#heard.get(address);
    return heard?.life === life && this.#ticks - heard.tick < ticks.absence;
  }

  /** `durable` never reaches a position at which this replica abstains. */
  #voteAt(position: number): number | undefined {
    const { durable, own } = this.#parts.tally();
    return durable !== undefined && position <= durable.position ? own.digestAt(position) : undefined;
  }

  #send(target: EndPoint, says: VoteMessage['says'], position: number): void {
    const { me: from, birth, executed, sendAside } = this.#parts;
    const digest = this.#voteAt(position) ?? null;
    sendAside(target, encodeVote({ birth, from, life: executed().life, says, position, digest }));
  }
}
