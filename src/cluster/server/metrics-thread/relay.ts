/** Passes the requests of the metrics port to the node, and answers in its place while a disk call blocks it. */
import { stallWords } from '../../../tools/status/disk-watch.js';
import type { Answer } from '../metrics-port.js';

/** Probes time out after a second by default. */
const blockedMsMin = 500;

const plainMetrics = 'text/plain; version=0.0.4; charset=utf-8';

/** The last scrape, if any, with the two gauges that are known to have changed. */
const blockedMetrics = (last: string, blockedMs: number): string => {
  let text = last;
  for (const [name, value] of Object.entries({ ready: 0, sync_pending_seconds: blockedMs / 1000 })) {
    const sample = new RegExp(`^ironkeel_${name} .*$`, 'm');
    const line = `ironkeel_${name} ${value}`;
    text = sample.test(text) ? text.replace(sample, line) : `${text}${line}\n`;
  }
  return text;
};

/** The relay of one port. A node that hangs for another reason gets no help, so that its liveness probe fails. */
export class Relay {
  /** How long one disk call has blocked the node, as of the last `look`. */
  blockedMs = 0;
  readonly #ask: (path: string) => void;
  readonly #waiting = new Map<string, ((answer: Answer) => void)[]>();
  #lastMetrics = '';
  #call = { count: 0, sinceMs: 0 };

  /** `ask` passes a path to the node. */
  constructor(ask: (path: string) => void) {
    this.#ask = ask;
  }

  answerTo(path: string): Promise<Answer> {
    if (this.blockedMs >= blockedMsMin) return Promise.resolve(this.#ownAnswerTo(path));
    const waiting = this.#waiting.get(path) ?? [];
    this.#waiting.set(path, waiting);
    return new Promise((resolve) => {
      if (waiting.push(resolve) === 1) this.#ask(path);
    });
  }

  /** Takes an answer of the node. */
  answered(path: string, answer: Answer): void {
    if (path === '/metrics' && answer.status === 200) this.#lastMetrics = answer.text;
    this.#settle(path, answer);
  }

  /** Call it several times a second, with the count of `NodeTimes.diskCalls`. */
  look(count: number, nowMs: number): void {
    if (count !== this.#call.count) this.#call = { count, sinceMs: nowMs };
    this.blockedMs = count % 2 === 0 ? 0 : Math.round(nowMs - this.#call.sinceMs);
    if (this.blockedMs < blockedMsMin) return;
    for (const path of this.#waiting.keys()) this.#settle(path, this.#ownAnswerTo(path));
  }

  #settle(path: string, answer: Answer): void {
    for (const resolve of this.#waiting.get(path) ?? []) resolve(answer);
    this.#waiting.delete(path);
  }

  #ownAnswerTo(path: string): Answer {
    if (path === '/livez') return { status: 200, text: 'alive\n' };
    if (path === '/metrics')
      return { status: 200, text: blockedMetrics(this.#lastMetrics, this.blockedMs), contentType: plainMetrics };
    return { status: 503, text: `${stallWords(this.blockedMs)}\n` };
  }
}
