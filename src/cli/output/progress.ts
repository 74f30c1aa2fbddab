/** The progress line of every long command, on stderr, with an estimate of the time left. */

/** How much of a known amount of work is done. */
export interface Share {
  readonly done: number;
  readonly total: number;
}

/** The stream for the progress line. */
export interface ProgressOutput {
  readonly isTTY?: boolean;
  write(text: string): unknown;
}

/** Tests replace the output and the clock. */
export interface ProgressOptions {
  /** Seconds between lines if the output is not a terminal. `IRONKEEL_PROGRESS` overrides it. By default, no lines. */
  readonly logSeconds?: number;
  readonly output?: ProgressOutput;
  readonly nowMs?: () => number;
}

const terminalPeriodMs = 200;

/** The estimate uses only this much of the past, because workers join and leave. */
const windowMs = 120_000;

const eraseLine = '\r\x1b[K';

/** A duration with at most two units, such as `45 s`, `3 min 20 s` or `2 h 5 min`. */
export const durationText = (ms: number): string => {
  const seconds = Math.max(1, Math.round(ms / 1000));
  const minutes = Math.floor(seconds / 60);
  if (minutes === 0) return `${seconds} s`;
  return minutes < 60 ? `${minutes} min ${seconds % 60} s` : `${Math.floor(minutes / 60)} h ${minutes % 60} min`;
};

/** Rewrites one line on a terminal. In a log, it appends a line at long intervals. */
export class ProgressLine {
  readonly #output: ProgressOutput;
  readonly #nowMs: () => number;
  readonly #periodMs: number;
  readonly #samples: { readonly atMs: number; readonly done: number }[] = [];
  #shownMs: number;
  #isVisible = false;

  constructor({ logSeconds, output = process.stderr, nowMs = () => performance.now() }: ProgressOptions = {}) {
    const seconds = Number(process.env.IRONKEEL_PROGRESS ?? logSeconds);
    const logPeriodMs = seconds > 0 ? seconds * 1000 : Number.POSITIVE_INFINITY;
    this.#output = output;
    this.#nowMs = nowMs;
    this.#periodMs = output.isTTY === true ? terminalPeriodMs : logPeriodMs;
    this.#shownMs = nowMs();
  }

  /** Shows `text` if a line is due. With a `share`, the line ends with the estimate. */
  show(text: () => string, share?: Share): void {
    const atMs = this.#nowMs();
    // The first call is the baseline: loading, self-tests and earlier results say nothing about the current rate.
    if (share !== undefined && this.#samples.length === 0) this.#samples.push({ atMs, done: share.done });
    if (atMs - this.#shownMs < this.#periodMs) return;
    this.#shownMs = atMs;
    const line = `${text()}${share === undefined ? '' : this.#estimate(share, atMs)}`;
    this.#isVisible = this.#output.isTTY === true;
    this.#output.write(this.#isVisible ? `${eraseLine}${line}` : `${line}\n`);
  }

  /** Erases the line, so that other output can follow. */
  clear(): void {
    if (this.#isVisible) this.#output.write(eraseLine);
    this.#isVisible = false;
  }

  #estimate({ done, total }: Share, atMs: number): string {
    const samples = this.#samples;
    samples.push({ atMs, done });
    // If one unit of work takes longer than the window, an older sample stays, or the rate would be zero.
    for (let next = samples[1]; next && atMs - next.atMs >= windowMs && next.done < done; next = samples[1])
      samples.shift();
    const [first] = samples;
    if (first === undefined || done <= first.done || done >= total) return '';
    return `, about ${durationText(((total - done) * (atMs - first.atMs)) / (done - first.done))} left`;
  }
}
