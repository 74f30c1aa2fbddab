/** Sends a replica's durable links to its peers: at once to those that hold results, and periodically to all. */
import type { Executed } from '../../refinement/service-results.js';
import type { EndPoint } from '../../spec/endpoint.js';
import { encodeDigest, type HistoryReport, type Link } from '../digest-message.js';
import type { Tally } from './tally.js';

/** The dependencies of a `ReportExchange`. */
export interface ExchangeParts {
  readonly me: EndPoint;
  /** The cluster ID. */
  readonly birth: number;
  readonly isWanted: boolean;
  readonly nowMs: () => number;
  /** The time between two reports of an idle replica. */
  readonly repeatMs: number;
  readonly executed: () => Executed;
  readonly tally: () => Tally;
  readonly survey: () => number;
  readonly afterSync: (callback: () => void) => void;
  readonly send: (target: EndPoint, message: Uint8Array) => void;
  /** Called when the tally's `durable` has advanced. */
  readonly onDurable: () => void;
}

/** A peer's last report. */
interface Listener {
  readonly heardMs: number;
  readonly asks: boolean;
  readonly isWanted: boolean;
  readonly survey: number;
  /** This replica's position when it first saw `survey`. */
  readonly surveyedAt: number;
}

/** A peer's report counts for this many times `repeatMs`. */
const freshRepeats = 3;

export class ReportExchange {
  /** Whether this replica needs each new link of its peers at once. */
  asks = false;
  readonly #parts: ExchangeParts;
  readonly #listeners = new Map<EndPoint, Listener>();
  #syncing: { readonly tally: Tally; readonly position: number } | undefined;
  #told: { atMs: number; asks: boolean; durable: Link | undefined; confirmed: Link | undefined } | undefined;

  constructor(parts: ExchangeParts) {
    this.#parts = parts;
  }

  /** Whether a peer waits for this replica's links. */
  get isAsked(): boolean {
    for (const listener of this.#listeners.values()) if (listener.asks && this.#isFresh(listener)) return true;
    return false;
  }

  /** The settings of the other members that have reported recently. */
  get settings(): readonly boolean[] {
    return this.#parts.tally().others.flatMap(({ address }) => {
      const listener = this.#listeners.get(address);
      return listener !== undefined && this.#isFresh(listener) ? [listener.isWanted] : [];
    });
  }

  received({ from, asks, isWanted, survey }: HistoryReport): void {
    const before = this.#listeners.get(from);
    const isSame = before?.survey === survey;
    const surveyedAt = isSame ? before.surveyedAt : this.#parts.tally().own.position;
    const wasAsking = isSame && before.asks && this.#isFresh(before);
    this.#listeners.set(from, { heardMs: this.#parts.nowMs(), asks, isWanted, survey, surveyedAt });
    if (!asks || wasAsking) return;
    this.#tell(from);
    this.sync();
  }

  /**
   * A link counts only on disk. Otherwise a replica could crash, and execute its batch again with another result. After
   * an abstention it does not count at all, because the others may fail the position.
   */
  sync(): void {
    const tally = this.#parts.tally();
    const abstentions = this.#parts.executed().trail?.abstentions ?? [];
    const position = abstentions.reduce((last, from) => Math.min(last, from - 1), tally.own.position);
    const digest = tally.own.digestAt(position);
    if (digest === undefined || (this.#syncing?.tally === tally && this.#syncing.position === position)) return;
    const link = { position, digest };
    this.#syncing = { tally, position };
    this.#parts.afterSync(() => {
      if (tally !== this.#parts.tally()) return;
      tally.durable = link;
      for (const [peer, listener] of this.#listeners) if (listener.asks && this.#isFresh(listener)) this.#tell(peer);
      this.#parts.onDurable();
    });
  }

  /** Reports to the members, and to the others that ask. Unless `isUrgent`, it repeats itself only every `repeatMs`. */
  tellAll(isUrgent: boolean): void {
    const { nowMs, repeatMs, tally, me } = this.#parts;
    const { durable, confirmed, others } = tally();
    const told = this.#told;
    const isSame = told?.asks === this.asks && told.durable === durable && told.confirmed === confirmed;
    if (!isUrgent && isSame && nowMs() - told.atMs < repeatMs) return;
    this.#told = { atMs: nowMs(), asks: this.asks, durable, confirmed };
    const targets = new Set(others.map(({ address }) => address));
    for (const [peer, listener] of this.#listeners) {
      if (this.#isFresh(listener)) targets.add(peer);
      else this.#listeners.delete(peer);
    }
    targets.delete(me);
    for (const target of targets) this.#tell(target);
  }

  #isFresh({ heardMs }: Listener): boolean {
    return this.#parts.nowMs() - heardMs < freshRepeats * this.#parts.repeatMs;
  }

  #tell(target: EndPoint): void {
    const { me: from, birth, isWanted, executed, tally, survey, send } = this.#parts;
    const { durable, confirmed = null } = tally();
    if (durable === undefined) return;
    const listener = this.#listeners.get(target);
    const echo = listener !== undefined && durable.position >= listener.surveyedAt ? listener.survey : 0;
    const report = { from, life: executed().life, confirmed, asks: this.asks, isWanted, survey: survey(), echo };
    send(target, encodeDigest({ birth, position: durable.position, digest: durable.digest, report }));
  }
}
