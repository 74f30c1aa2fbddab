/** A tool's side of the reports: it fetches one from each node, over one socket. */
import { drawNumber } from '../../../node/bootstrap/draw.js';
import { bootstrapCodec, type Message } from '../../../node/bootstrap/messages.js';
import type { EndPoint } from '../../../spec/endpoint.js';
import { E } from '../../../spec/prelude.js';
import { type NodeReport, parseReport } from './report.js';
import { type Cursor, encodeReportMessage, pageBytes, type ReportPage, reportMessageIn } from './report-messages.js';

/** A node's reply. A node of a release without reports only says whether it has joined its cluster. */
export type NodeAnswer =
  | { readonly tag: 'report'; readonly report: NodeReport; readonly roundTripMs: number }
  | { readonly tag: 'condition'; readonly condition: Message<'condition'> };

/** The part of a transport that a `ReportClient` needs. */
export interface ReportSocket {
  onAside(callback: (source: EndPoint, message: Uint8Array) => void): void;
  sendAside(target: EndPoint, message: Uint8Array): void;
}

/** The nodes to query, and how long to wait. */
export interface ReportQuery {
  readonly targets: readonly EndPoint[];
  readonly timeoutMs: number;
  /** Whether the answers so far show that `target` is not worth waiting for. */
  readonly isGone?: (target: EndPoint, answers: ReadonlyMap<EndPoint, NodeAnswer>) => boolean;
}

interface Fetch {
  readonly pages: Map<number, Uint8Array>;
  pageCount: number;
  /** Pages below this one have been requested. */
  requested: number;
  roundTripMs: number;
  conditions: number;
}

const retryMs = 200;

/** Pages in flight to one node. */
const windowPages = 16;

/** A node that answers this many probes, but none of the requests sent just before them, does not support reports. */
const probesMax = 3;

const padding = new Uint8Array(pageBytes);

/** Fetches reports. Each has only the events that this client has not received, at the times of its own clock. */
export class ReportClient {
  readonly #socket: ReportSocket;
  readonly #wantsUserData: boolean;
  readonly #cursors = new Map<EndPoint, Cursor>();
  /** The nodes that sent a report last time. They need no probe. */
  #reporting: ReadonlySet<EndPoint> = new Set();
  /** What must be added to each node's clock to get this machine's. */
  readonly #offsetsMs = new Map<EndPoint, number>();
  #nonce = 0;

  constructor(socket: ReportSocket, wantsUserData: boolean) {
    this.#socket = socket;
    this.#wantsUserData = wantsUserData;
  }

  /** The answers that arrive in time. Call it again only after it has resolved. */
  ask({ targets, timeoutMs, isGone }: ReportQuery): Promise<ReadonlyMap<EndPoint, NodeAnswer>> {
    this.#nonce = drawNumber();
    const answers = new Map<EndPoint, NodeAnswer>();
    const fetches = new Map<EndPoint, Fetch>();
    for (const target of targets)
      fetches.set(target, { pages: new Map(), pageCount: 1, requested: 1, roundTripMs: 0, conditions: 0 });
    const startedMs = performance.now();
    return new Promise((resolve) => {
      let timer: NodeJS.Timeout | undefined;
      const finish = (): void => {
        clearTimeout(timer);
        fetches.clear();
        this.#reporting = new Set([...answers].flatMap(([target, { tag }]) => (tag === 'report' ? [target] : [])));
        resolve(answers);
      };
      // Count the timeout down in rounds. If this process is suspended, a single timer for the whole wait would fire
      // before the replies are read, and healthy nodes would count as down.
      const round = (leftMs: number): void => {
        timer = leftMs > retryMs ? setTimeout(round, retryMs, leftMs - retryMs) : setTimeout(finish, leftMs);
        for (const [target, fetch] of fetches) this.#requestMissing(target, fetch);
      };
      this.#socket.onAside((source, bytes) => {
        const fetch = fetches.get(source);
        const answer = fetch && this.#receive(source, bytes, fetch, performance.now() - startedMs);
        if (answer === undefined) return;
        answers.set(source, answer);
        fetches.delete(source);
        if ([...fetches.keys()].every((target) => isGone?.(target, answers) === true)) finish();
      });
      round(timeoutMs);
      if (targets.length === 0) finish();
    });
  }

  #receive(source: EndPoint, bytes: Uint8Array, fetch: Fetch, elapsedMs: number): NodeAnswer | undefined {
    const message = reportMessageIn(bytes);
    if (message !== undefined)
      return message.tag === 'page' && message.nonce === this.#nonce
        ? this.#onPage(source, message, fetch, elapsedMs)
        : undefined;
    const other = bootstrapCodec.decode(bytes);
    if (E.isLeft(other) || other.right.tag !== 'condition' || other.right.question !== this.#nonce) return undefined;
    if (fetch.pages.size > 0) return undefined;
    if (++fetch.conditions >= probesMax) return { tag: 'condition', condition: other.right };
    this.#requestMissing(source, fetch);
    return undefined;
  }

  #onPage(
    source: EndPoint,
    { page, pages, bytes }: ReportPage,
    fetch: Fetch,
    elapsedMs: number,
  ): NodeAnswer | undefined {
    if (fetch.pages.size === 0) {
      fetch.pageCount = pages;
      fetch.roundTripMs = elapsedMs;
    }
    if (pages !== fetch.pageCount || page >= pages) return undefined;
    fetch.pages.set(page, new Uint8Array(bytes));
    while (fetch.requested < Math.min(pages, fetch.pages.size + windowPages)) this.#request(source, fetch.requested++);
    if (fetch.pages.size < pages) return undefined;
    const report = parseReport(Buffer.concat([...fetch.pages].sort(([a], [b]) => a - b).map(([, part]) => part)));
    if (report === undefined) return undefined;
    const last = report.events.at(-1);
    if (last !== undefined) this.#cursors.set(source, { run: report.state.run, after: last.number });
    return { tag: 'report', report: this.#onOwnClock(source, report, elapsedMs), roundTripMs: fetch.roundTripMs };
  }

  /** The node wrote the report within the last `elapsedMs`. Its offset changes only as far as that requires. */
  #onOwnClock(source: EndPoint, report: NodeReport, elapsedMs: number): NodeReport {
    if (report.timeMs === undefined) return report;
    const highestMs = Date.now() - report.timeMs;
    const offsetMs = Math.min(highestMs, Math.max(highestMs - Math.ceil(elapsedMs), this.#offsetsMs.get(source) ?? 0));
    this.#offsetsMs.set(source, offsetMs);
    return { ...report, events: report.events.map((event) => ({ ...event, timeMs: event.timeMs + offsetMs })) };
  }

  #requestMissing(target: EndPoint, fetch: Fetch): void {
    for (let page = 0; page < fetch.requested; page++) if (!fetch.pages.has(page)) this.#request(target, page);
    if (fetch.pages.size === 0 && !this.#reporting.has(target))
      this.#socket.sendAside(target, bootstrapCodec.encode({ tag: 'inquire', question: this.#nonce }));
  }

  #request(target: EndPoint, page: number): void {
    const { run, after } = this.#cursors.get(target) ?? { run: 0, after: 0 };
    const [nonce, wantsUserData] = [this.#nonce, this.#wantsUserData];
    this.#socket.sendAside(
      target,
      encodeReportMessage({ tag: 'request', nonce, page, run, after, wantsUserData, padding }),
    );
  }
}
