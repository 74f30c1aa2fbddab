/** Compares the members' reports with one history of this replica, and finds how much of it a majority has on disk. */
import type { Voter } from '../../refinement/service-results.js';
import type { EndPoint } from '../../spec/endpoint.js';
import type { HistoryAt } from '../../spec/result-history.js';
import type { HistoryReport, Link } from '../digest-message.js';
import { OwnHistory } from './own-history.js';

/** What is known of one incarnation of another member. */
export interface Member extends Voter {
  /** The highest position at which it had this replica's history, or -1. */
  agreed: number;
  /** The lowest position above `agreed` at which it had another history. */
  differsAt: number | undefined;
  /** The position at which it has promised not to vote. */
  abstainsAt: number | undefined;
  /** The last survey that it has answered, and its position then. */
  answered: { readonly survey: number; readonly position: number } | undefined;
  /** Its links that this replica has not reached. */
  ahead: Link[];
}

/** A member with another history. One of the batches from `batch` to `lastBatch` is the first that differs. */
export interface Difference {
  readonly peer: EndPoint;
  readonly batch: number;
  readonly lastBatch: number;
  /** The last request of `batch` that changed this replica's history, if that is known. */
  readonly request: string | undefined;
}

/** Beyond this, only the latest link is kept, which covers the others. */
const aheadMax = 64;

const remember = (ahead: Link[], link: Link): void => {
  ahead[Math.min(ahead.length, aheadMax)] = link;
};

/** A replica that installs a peer's state starts a new tally, because that state may continue another history. */
export class Tally {
  readonly own: OwnHistory;
  /** This replica's last link that is on its disk. */
  durable: Link | undefined;
  /** The last link that a majority has on disk. */
  confirmed: Link | undefined;
  /** A position at which a majority has another history than this replica. */
  outvotedAt: number | undefined;
  #others: readonly Member[] = [];
  #isMember = false;
  /** Links that peers know to be confirmed, and that this replica has not reached. */
  #claims: Link[] = [];

  /** `earlier` are the histories that lead to `now`, as far as they are known. */
  constructor(now: HistoryAt, earlier: readonly HistoryAt[] = []) {
    this.own = new OwnHistory(earlier[0] ?? now);
    for (const batch of [...earlier, now]) this.own.executed(batch);
  }

  get isMember(): boolean {
    return this.#isMember;
  }

  get others(): readonly Member[] {
    return this.#others;
  }

  get quorum(): number {
    return Math.floor((this.#others.length + Number(this.#isMember)) / 2) + 1;
  }

  /** How many of the others a majority needs beside this replica. */
  get othersNeeded(): number {
    return this.quorum - Number(this.#isMember);
  }

  get confirmedPosition(): number {
    return this.confirmed?.position ?? -1;
  }

  /** Whether a member has another history or abstains, and no majority has confirmed this one that far. */
  get isDisputed(): boolean {
    return this.#others.some(
      ({ differsAt = -1, abstainsAt = -1 }) => Math.max(differsAt, abstainsAt) > this.confirmedPosition,
    );
  }

  get differences(): readonly Difference[] {
    return this.#others.flatMap(({ address: peer, agreed, differsAt }): readonly Difference[] => {
      if (differsAt === undefined) return [];
      const change = this.own.changeAfter(agreed);
      const isKnown = change !== undefined && change.position <= differsAt && this.own.digestAt(agreed) !== undefined;
      if (!isKnown) return [{ peer, batch: agreed + 1, lastBatch: differsAt, request: undefined }];
      const isOnly = (this.own.changeAfter(change.position)?.position ?? Infinity) > differsAt;
      return [
        { peer, batch: change.position, lastBatch: isOnly ? change.position : differsAt, request: change.request },
      ];
    });
  }

  /** A new incarnation inherits nothing: it has not computed what its predecessor reported. */
  setMembers(members: readonly Voter[], me: Voter): void {
    const before = this.#others;
    this.#isMember = members.some(({ address, life }) => address === me.address && life === me.life);
    this.#others = members
      .filter(({ address, life }) => address !== me.address || life !== me.life)
      .map(
        ({ address, life }) =>
          before.find((known) => known.address === address && known.life === life) ?? {
            address,
            life,
            agreed: -1,
            differsAt: undefined,
            abstainsAt: undefined,
            answered: undefined,
            ahead: [],
          },
      );
  }

  reported(link: Link, { from, life, confirmed, echo }: HistoryReport, survey: number): void {
    if (confirmed !== null) this.#compareClaim(confirmed);
    const member = this.#others.find((other) => other.address === from && other.life === life);
    if (member === undefined) return;
    if (echo === survey && member.answered?.survey !== survey) member.answered = { survey, position: link.position };
    this.compare(member, link);
  }

  /** Call it after `own` has advanced. */
  compareAhead(): void {
    for (const member of this.#others)
      if (member.ahead.length > 0) for (const link of member.ahead.splice(0)) this.compare(member, link);
    if (this.#claims.length > 0) for (const link of this.#claims.splice(0)) this.#compareClaim(link);
  }

  /** Raises `confirmed` as far as the reports and `durable` allow. */
  count(): void {
    const positions = this.#others.map(({ agreed }) => agreed);
    if (this.#isMember) positions.push(this.durable?.position ?? -1);
    const position = positions.sort((a, b) => b - a)[this.quorum - 1] ?? -1;
    const digest = position > this.confirmedPosition ? this.own.digestAt(position) : undefined;
    if (digest !== undefined) this.confirmed = { position, digest };
  }

  /** Takes a link that is on the member's disk. */
  compare(member: Member, link: Link): void {
    const { position, digest } = link;
    // A delayed report may describe a history that the member has since replaced by a state transfer.
    if (position <= member.agreed) return;
    const own = this.own.digestAt(position);
    if (own === digest) {
      member.agreed = position;
      if ((member.differsAt ?? Infinity) <= position) member.differsAt = undefined;
    } else if (own !== undefined) member.differsAt = Math.min(member.differsAt ?? position, position);
    else if (position > this.own.position) remember(member.ahead, link);
  }

  #compareClaim(link: Link): void {
    const { position, digest } = link;
    if (position <= this.confirmedPosition) return;
    const own = this.own.digestAt(position);
    if (own === digest) this.confirmed = link;
    else if (own !== undefined) this.outvotedAt ??= position;
    else if (position > this.own.position) remember(this.#claims, link);
  }
}
