/** Puts a campaign's results in order, so that its report does not depend on which worker was faster. */
import { type Campaign, type ItemResult, type JobResult, jobsUpTo } from './records.js';

/** Passes each item that counts to `onItem`, once and in ascending order. */
export class OrderedResults {
  readonly #campaign: Campaign;
  readonly #onItem: (item: ItemResult, job: JobResult) => void;
  readonly #waiting = new Map<number, JobResult>();
  #nextJob = 0;
  #lastItem: number;
  /** Items that have arrived, in any order. */
  received = 0;

  constructor(campaign: Campaign, onItem: (item: ItemResult, job: JobResult) => void) {
    this.#campaign = campaign;
    this.#onItem = onItem;
    this.#lastItem = campaign.items - 1;
  }

  /** Whether no further result can change the report. */
  get isComplete(): boolean {
    return this.#nextJob >= jobsUpTo(this.#campaign, this.#lastItem);
  }

  /** The jobs that are needed and have no result. */
  missingJobs(): readonly number[] {
    const count = jobsUpTo(this.#campaign, this.#lastItem) - this.#nextJob;
    return Array.from({ length: count }, (_, i) => this.#nextJob + i).filter((job) => !this.#waiting.has(job));
  }

  /** Takes a result in any order. */
  add(result: JobResult): void {
    if (result.job < this.#nextJob || this.#waiting.has(result.job)) return;
    this.received += result.items.length;
    this.#waiting.set(result.job, result);
    for (let next = this.#waiting.get(this.#nextJob); next !== undefined; next = this.#waiting.get(this.#nextJob)) {
      this.#waiting.delete(this.#nextJob++);
      this.#pass(next);
    }
  }

  /** Passes on the results behind the gaps too: a violation counts even if an earlier seed never ran. */
  flush(): void {
    for (const result of [...this.#waiting.values()].sort((a, b) => a.job - b.job)) this.#pass(result);
    this.#waiting.clear();
  }

  #pass(result: JobResult): void {
    for (const item of result.items) {
      if (item.item > this.#lastItem) return;
      this.#lastItem = Math.min(this.#lastItem, item.lastItem ?? this.#lastItem);
      this.#onItem(item, result);
    }
  }
}
