/**
 * Keeps a wrong history from gaining a majority that it did not compute. There are two ways in which it could: a
 * replica copies the state, or the members change until those that hold a confirmed result are a minority. The guard
 * delays the messages that lead to either, which the protocol cannot tell from a slow network.
 */
import type { Guarded } from '../../refinement/service-results.js';
import type { EndPoint } from '../../spec/endpoint.js';
import type { Packet } from '../../spec/packet.js';
import type { Tally } from './tally.js';

/** The dependencies of a `HistoryGuard`. */
export interface GuardParts<M> {
  readonly me: EndPoint;
  readonly tally: () => Tally;
  readonly nowMs: () => number;
  /** How long the other members have to confirm or dispute a state before a lagging member may copy it. */
  readonly graceMs: number;
  /** Asks the peers for their links, because a survey has begun. */
  readonly ask: () => void;
  readonly deliver: (packet: Packet<M>) => void;
}

type Wanted = Exclude<Guarded, { readonly asks: 'result' | 'failure' | 'turn' }>;

/** Something that a sender has asked for. */
interface Case<M> {
  readonly wanted: Wanted;
  readonly source: EndPoint;
  readonly sinceMs: number;
  /** Only this survey and later ones began after the first message. */
  readonly survey: number;
  /** When its messages began to pass. */
  clearedMs: number | undefined;
  /** The last message, until it may pass. */
  parked: { readonly packet: Packet<M>; readonly atMs: number } | undefined;
}

const casesMax = 256;

const stateKey = (source: EndPoint): string => `state ${source}`;

const keyOf = (wanted: Wanted, source: EndPoint): string => {
  if (wanted.asks === 'change') return wanted.asks;
  // A transfer that is kept waiting starts again with a later state, which must not start the grace period again.
  return wanted.asks === 'state' ? stateKey(source) : `vote ${source} ${wanted.life}`;
};

/** A survey asks each member for a link that it reached after the question, so that no delayed report can answer it. */
export class HistoryGuard<M> {
  /** The number of the last survey. */
  survey: number;
  readonly #parts: GuardParts<M>;
  readonly #cases = new Map<string, Case<M>>();
  /** This replica's position when the survey began. */
  #surveyedAt = 0;
  #openCount = 0;

  /** `firstSurvey` must be random, because an earlier process's answers may still be in flight. */
  constructor(parts: GuardParts<M>, firstSurvey: number) {
    this.#parts = parts;
    this.survey = firstSurvey;
  }

  /** Whether a message waits for the peers' reports. */
  get isWaiting(): boolean {
    return this.#openCount > 0;
  }

  /** Whether `member` has asked for a state that it has not been given. */
  withholdsStateFrom(member: EndPoint): boolean {
    const known = this.#cases.get(stateKey(member));
    return known !== undefined && !this.#isConfirmed(known.wanted) && this.#parts.tally().isDisputed;
  }

  /** Whether the message may reach the host now. If not, the guard delivers it later. */
  admits(packet: Packet<M>, wanted: Wanted): boolean {
    if (this.#isConfirmed(wanted)) return true;
    const key = keyOf(wanted, packet.source);
    const earlier = this.#cases.get(key);
    if (earlier !== undefined && this.#hasExpired(earlier)) this.#cases.delete(key);
    const known = this.#cases.get(key) ?? this.#open(key, wanted, packet.source);
    if (known.clearedMs !== undefined || this.#review(known)) return this.#isHarmless(wanted);
    known.parked = { packet, atMs: this.#parts.nowMs() };
    return false;
  }

  /** Delivers the messages that may pass now. */
  review(): void {
    if (this.#openCount === 0) return;
    const { nowMs, graceMs, deliver } = this.#parts;
    for (const known of [...this.#cases.values()]) {
      if (known.clearedMs !== undefined || !this.#review(known)) continue;
      const { parked, wanted } = known;
      known.parked = undefined;
      // An operator whose command has timed out must not see it take effect when the dispute ends.
      if (parked !== undefined && (wanted.asks !== 'change' || nowMs() - parked.atMs <= graceMs))
        deliver(parked.packet);
    }
  }

  /** Call it when the members or the history have been replaced. The senders of parked messages repeat them. */
  reset(): void {
    this.#cases.clear();
    this.#openCount = 0;
  }

  #isConfirmed(wanted: Wanted): boolean {
    return wanted.asks === 'state' && wanted.position <= this.#parts.tally().confirmedPosition;
  }

  #open(key: string, wanted: Wanted, source: EndPoint): Case<M> {
    if (this.#cases.size >= casesMax) this.reset();
    const known = { wanted, source, sinceMs: this.#parts.nowMs(), survey: ++this.survey };
    const opened: Case<M> = { ...known, clearedMs: undefined, parked: undefined };
    this.#cases.set(key, opened);
    this.#openCount++;
    this.#surveyedAt = this.#parts.tally().own.position;
    this.#parts.ask();
    return opened;
  }

  #review(known: Case<M>): boolean {
    const isCleared = known.wanted.asks === 'state' ? this.#maySupply(known) : this.#mayChange(known);
    if (!isCleared) return false;
    known.clearedMs = this.#parts.nowMs();
    this.#openCount--;
    return true;
  }

  /** Whether a further message belongs to another transfer or another command than the one that was cleared. */
  #hasExpired({ wanted, clearedMs }: Case<M>): boolean {
    if (clearedMs === undefined) return false;
    return wanted.asks === 'change' ? this.#parts.nowMs() - clearedMs > this.#parts.graceMs : this.#isConfirmed(wanted);
  }

  /** The checks that apply to each message. A member that differs is about to stop, so a removal must not need it. */
  #isHarmless(wanted: Wanted): boolean {
    const { isDisputed, others } = this.#parts.tally();
    if (wanted.asks !== 'change') return wanted.asks === 'vote' || !isDisputed;
    const staying = others.filter(({ address }) => address !== wanted.removes);
    const differing = staying.filter(({ differsAt }) => differsAt !== undefined).length;
    const size = staying.length + Number(wanted.removes !== this.#parts.me);
    return 2 * differing < size || differing === 0;
  }

  /**
   * An unconfirmed state must be supplied too, or a member that lags could never help to confirm it. Its receiver must
   * first have shown that it holds no other history, which a majority may have confirmed without this replica.
   */
  #maySupply({ wanted, source, sinceMs, survey }: Case<M>): boolean {
    const tally = this.#parts.tally();
    if (this.#isConfirmed(wanted)) return true;
    if (tally.isDisputed || this.#parts.nowMs() - sinceMs < this.#parts.graceMs) return false;
    const receiver = tally.others.find(({ address }) => address === source);
    return receiver === undefined || (receiver.answered?.survey ?? -1) >= survey;
  }

  /**
   * Whether a majority of the present members holds every result that was ever confirmed. Each such result is on one of
   * any majority, so they must agree up to the furthest position that one of them had reached. An incarnation that is
   * being replaced cannot answer, so it is not among them, and the next configuration's majorities include one of them.
   */
  #mayChange({ survey }: Case<M>): boolean {
    const { others, othersNeeded } = this.#parts.tally();
    const agreeing = others.filter(({ answered, agreed }) => {
      return answered !== undefined && answered.survey >= survey && agreed >= answered.position;
    });
    const furthest = Math.max(this.#surveyedAt, ...agreeing.map(({ answered }) => answered?.position ?? 0));
    return agreeing.filter(({ agreed }) => agreed >= furthest).length >= othersNeeded;
  }
}
