/**
 * Finds a moment at which paused hosts own every key of a range between them, so that no piece is in transit either
 * (README.md, "Key snapshots").
 */
import { eventLoop, loopNowMs } from '../../../src/network/event-loop.js';
import { E } from '../../../src/spec/prelude.js';
import { type OwnedRange, type SnapshotVerdict, snapshotLimits } from '../shared/key-snapshots.js';
import type { Ending, Report, SnapshotPort, Step } from './snapshot-port.js';

/** By host. */
export type Reports = ReadonlyMap<number, Report>;

/** The owners of a range, while they are paused. */
export interface Pause {
  readonly id: number;
  readonly owners: Reports;
}

/** Why a step has failed. `outage`: a host is down. `message` has the failure of a caller's own work. */
export type Failure =
  | { readonly tag: Exclude<SnapshotVerdict, 'done'> | 'timeout' | 'resting' }
  | { readonly tag: 'outage' | 'message'; readonly message: string };

export type Result<A> = E.Either<Failure, A>;

/** What to do while the owners of `range` are paused. */
export interface PausedWork<A> {
  readonly range: OwnedRange;
  readonly step: 'pause' | 'drain';
  readonly deadlineMs: number;
  /** It must end the pause with `tell`, which fails if the pause of any owner had lapsed. */
  readonly finish: (pause: Pause) => Promise<Result<A>>;
}

/** The limit of the first attempt's pause. It doubles with each further attempt. */
const firstPauseMs = 500;

/** The margin allows for a host's clock that is slower than the gateway's. */
export const lastPauseMs = 0.95 * snapshotLimits.pauseMs;

/** After a pause, writes run for this many times as long. Otherwise DBSIZE in a loop would keep the hosts paused. */
const restFactor = 3;

const noKey = new Uint8Array();

/** The reported ranges with their owners, ascending. */
export const partsOf = (reports: Reports): readonly (OwnedRange & { readonly host: number })[] =>
  [...reports]
    .flatMap(([host, { snapshot }]) => snapshot.owned.map((range) => ({ ...range, host })))
    .sort((a, b) => Buffer.compare(a.lo, b.lo));

const isSameBound = (a: Uint8Array | null, b: Uint8Array | null): boolean =>
  a === null || b === null ? a === b : Buffer.compare(a, b) === 0;

/** Whether each key of `range` is in exactly one report. */
export const covers = (reports: Reports, range: OwnedRange): boolean => {
  const parts = partsOf(reports);
  const ends = [range.lo, ...parts.map(({ hi }) => hi)];
  return ends.every((end, i) => isSameBound(end, parts[i]?.lo ?? range.hi));
};

export const ownersIn = (reports: Reports): Reports =>
  new Map([...reports].filter(([, { snapshot }]) => snapshot.owned.length > 0));

/** Whether a later attempt may succeed. */
export const isTransient = ({ tag }: Failure): boolean => tag === 'LAPSED' || tag === 'TOO_MANY_SNAPSHOTS';

/** The last report of each host, and when it arrived. */
class Survey {
  readonly reports = new Map<number, Report>();
  readonly #arrivalsMs = new Map<number, number>();

  add(host: number, report: Report): void {
    this.reports.set(host, report);
    this.#arrivalsMs.set(host, loopNowMs());
  }

  /** A lower bound of the host's time at the local time `localMs`, if the host has answered. */
  timeAt(host: number, localMs: number): number | undefined {
    const report = this.reports.get(host);
    return report && Math.max(0, report.snapshot.time + localMs - (this.#arrivalsMs.get(host) ?? localMs));
  }
}

/** Shared by the connections of a gateway, which take turns to pause hosts. */
export class Pauses {
  readonly #port: SnapshotPort;
  readonly #timeoutMs: number;
  readonly #newId: () => number;
  #lastTurn: Promise<unknown> = Promise.resolve();
  #restsUntilMs = 0;

  constructor(port: SnapshotPort, timeoutMs: number, newId: () => number) {
    this.#port = port;
    this.#timeoutMs = timeoutMs;
    this.#newId = newId;
  }

  /** Waits until all hosts have answered, or enough of them to own the range. It pauses none. */
  async survey(range: OwnedRange): Promise<Result<Survey>> {
    const survey = new Survey();
    const { reports } = survey;
    const request: Step = { id: 0, step: 'survey', hi: range.hi, until: 0 };
    const onReport = (host: number, report: Report): boolean => {
      survey.add(host, report);
      return this.#port.members.every((one) => reports.has(one)) || covers(reports, range);
    };
    const requestFor = (host: number) => (reports.has(host) ? undefined : request);
    const failure = this.failureOf(await this.#port.ask({ from: range.lo, requestFor, onReport }, this.#timeoutMs));
    return failure === undefined ? E.right(survey) : E.left(failure);
  }

  /**
   * Makes one attempt, after `attempts` earlier ones. `onTurn` is called just before it starts. Fails with `resting` if
   * its turn comes after the deadline.
   */
  attempt<A>(work: PausedWork<A>, attempts: number, onTurn?: () => void): Promise<Result<A>> {
    const result = this.#lastTurn.then(async (): Promise<Result<A>> => {
      const waitMs = this.#restsUntilMs - loopNowMs();
      const isTooLate = Math.max(loopNowMs(), this.#restsUntilMs) >= work.deadlineMs;
      if (waitMs > 0 && !isTooLate) await new Promise<void>((resolve) => eventLoop.setTimeout(resolve, waitMs));
      onTurn?.();
      return isTooLate ? E.left({ tag: 'resting' }) : this.#attempt(work, attempts);
    });
    this.#lastTurn = result;
    return result;
  }

  /** Repeats `attempt` until the deadline. */
  async whilePaused<A>(work: PausedWork<A>, onFirstTurn: () => void): Promise<Result<A>> {
    let result = await this.attempt(work, 0, onFirstTurn);
    for (let attempts = 1; E.isLeft(result) && isTransient(result.left); attempts++) {
      const next = await this.attempt(work, attempts);
      if (E.isLeft(next) && next.left.tag === 'resting') break;
      result = next;
    }
    return result;
  }

  /** Makes every owner take a step. */
  async tell(pause: Pause, step: 'list' | 'resume'): Promise<Result<Pause>> {
    const waiting = new Set(pause.owners.keys());
    const request: Step = { id: pause.id, step, hi: null, until: 0 };
    let refusal: Failure | undefined;
    const requestFor = (host: number) => (waiting.has(host) ? request : undefined);
    const onReport = (host: number, { snapshot: { verdict } }: Report): boolean => {
      if (waiting.delete(host) && verdict !== 'done') refusal = { tag: verdict };
      return waiting.size === 0;
    };
    const ending = await this.#port.ask({ from: noKey, requestFor, onReport }, this.#timeoutMs);
    const failure = refusal ?? this.failureOf(ending);
    return failure === undefined ? E.right(pause) : E.left(failure);
  }

  /** Ends a snapshot on its owners, without waiting for them. It would also lapse by itself. */
  release(pause: Pause): void {
    if (pause.owners.size > 0) void this.tell(pause, 'resume');
  }

  failureOf(ending: Ending): Failure | undefined {
    if (typeof ending === 'number') return { tag: 'outage', message: this.#port.outageAt(ending) };
    return ending === 'timeout' ? { tag: 'timeout' } : undefined;
  }

  async #attempt<A>({ range, step, finish }: PausedWork<A>, attempts: number): Promise<Result<A>> {
    // Without the survey, the other hosts would pause in vain for one that is down.
    const survey = await this.survey(range);
    if (E.isLeft(survey)) return survey;
    const id = this.#newId();
    const startMs = loopNowMs();
    const limitMs = Math.min(firstPauseMs * 2 ** attempts, lastPauseMs);
    const owners = await this.#pause({ id, step, hi: range.hi, until: 0 }, range, survey.right, startMs + limitMs);
    const result = E.isLeft(owners) ? owners : await finish({ id, owners: owners.right });
    // A host whose report is still on its way may have paused too.
    if (E.isLeft(result)) this.release({ id, owners: survey.right.reports });
    const nowMs = loopNowMs();
    // A refusal comes at once, and the next attempt should not.
    const leastMs = E.isLeft(result) ? firstPauseMs / 2 : 0;
    this.#restsUntilMs = nowMs + Math.max(leastMs, restFactor * Math.min(nowMs - startMs, limitMs));
    return result;
  }

  /** Repeats `request` until the pieces in transit have arrived. Returns the owners' reports. */
  async #pause(request: Step, range: OwnedRange, survey: Survey, endMs: number): Promise<Result<Reports>> {
    const paused = new Map<number, Report>();
    let refusal: Failure | undefined;
    const requestFor = (host: number): Step => {
      const until = survey.timeAt(host, endMs);
      return until === undefined ? { ...request, step: 'survey' } : { ...request, until: Math.floor(until) };
    };
    const onReport = (host: number, report: Report): boolean => {
      const { step, verdict } = report.snapshot;
      if (step === 'survey') survey.add(host, report);
      else if (verdict === 'done') paused.set(host, report);
      else refusal = { tag: verdict };
      return refusal !== undefined || covers(paused, range);
    };
    const ending = await this.#port.ask({ from: range.lo, requestFor, onReport }, endMs - loopNowMs());
    const failure = refusal ?? (ending === 'timeout' ? ({ tag: 'LAPSED' } as const) : this.failureOf(ending));
    return failure === undefined ? E.right(ownersIn(paused)) : E.left(failure);
  }
}
