/** Follows a campaign to its end, and reports it as the command for one machine would. */
import { appendFileSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Conclusion, type ExitCode, exitCodes, UsageError } from '../../platform/outcome.js';
import { printable } from '../../platform/text/printable.js';
import type { Kind, Report, Tally } from '../../tools/campaign/kind.js';
import type { Queue } from '../../tools/campaign/nats/queue.js';
import type { Campaign, ItemResult, JobResult } from '../../tools/campaign/records.js';
import { OrderedResults } from '../../tools/campaign/results.js';
import { ProgressLine } from '../output/progress.js';

/** The watcher's output paths and abort signal. */
export interface WatchOptions {
  /** The directory for the counterexample. */
  readonly out: string;
  /** A file for one line of JSON per result. */
  readonly results: string | undefined;
  readonly signal: AbortSignal;
}

const logSeconds = 30;

const say = (line: string): void => {
  process.stdout.write(`${printable(line)}\n`);
};

const writing = (path: string, write: () => void): void => {
  try {
    write();
  } catch (error) {
    throw new UsageError(`${path} cannot be written (${(error as NodeJS.ErrnoException).code}).`);
  }
};

/** Watches one campaign once. */
export class Watcher {
  readonly #queue: Queue;
  readonly #campaign: Campaign;
  readonly #kind: Kind<unknown, unknown>;
  readonly #options: WatchOptions;
  readonly #tally: Tally<unknown>;
  readonly #results: OrderedResults;
  readonly #crashed: Record<'job' | 'why' | 'replay', string>[] = [];
  readonly #counterexamples = new Map<number, string>();
  readonly #workers = new Set<string>();
  #counted = 0;
  #redelivered = 0;

  constructor(queue: Queue, campaign: Campaign, kind: Kind<unknown, unknown>, options: WatchOptions) {
    this.#queue = queue;
    this.#campaign = campaign;
    this.#kind = kind;
    this.#options = options;
    this.#tally = kind.tally(campaign.settings);
    this.#results = new OrderedResults(campaign, (item, job) => this.#count(item, job));
  }

  /** Prints the report, and returns the exit code and the JSON fields. */
  async run(): Promise<Pick<Conclusion, 'exitCode' | 'fields'>> {
    const { name, kind, items } = this.#campaign;
    const { results } = this.#options;
    if (results !== undefined) writing(results, () => writeFileSync(results, ''));
    const line = new ProgressLine({ logSeconds });
    const status = await this.#follow(line).finally(() => line.clear());
    const complete = status === 'finished';
    if (complete) await this.#queue.end(this.#campaign, 'finished');
    this.#results.flush();
    const report = this.#tally.report();
    const counterexample = await this.#save(report);
    for (const { job, why, replay } of this.#crashed) {
      say(`CRASHED ${job}: ${why}`);
      say(`reproduce: ${replay}`);
    }
    const total = items - this.#kind.preparatoryItems;
    const workers = this.#workers.size;
    say(
      `campaign ${name} is ${status}: ${this.#counted} of ${total} results from ${workers} worker${workers === 1 ? '' : 's'}`,
    );
    const fields = {
      campaign: name,
      kind,
      status,
      ...report.fields,
      complete,
      results: this.#counted,
      total,
      workers,
      redelivered: this.#redelivered,
      crashed: this.#crashed,
      counterexample,
    };
    return { exitCode: this.#exitCode(report, complete), fields };
  }

  #exitCode({ exitCode }: Report, complete: boolean): ExitCode {
    if (exitCode === exitCodes.violation) return exitCode;
    if (this.#crashed.length > 0) return exitCodes.internal;
    return exitCode === exitCodes.ok && !complete ? exitCodes.inconclusive : exitCode;
  }

  /** Returns the status at the end. `finished` means that every needed result has arrived. */
  async #follow(line: ProgressLine): Promise<Campaign['status']> {
    const { unit, preparatoryItems } = this.#kind;
    const total = this.#campaign.items - preparatoryItems;
    let { status } = this.#campaign;
    for await (const update of this.#queue.results(this.#campaign, this.#options.signal)) {
      if (update !== 'quiet') {
        this.#workers.add(update.result.worker);
        this.#results.add(update.result);
      }
      if (this.#results.isComplete) return 'finished';
      if (update === 'quiet') {
        // The status was read before this quiet period, so every result from before that status has arrived.
        if (status === 'cancelled') return status;
        if (status === 'finished') await this.#queue.enqueue(this.#campaign, this.#results.missingJobs());
        ({ status } = await this.#queue.campaign(this.#campaign.name, this.#campaign.id));
      }
      // Stored results arrive at once, and would distort the estimate.
      if (update !== 'quiet' && update.isStored) continue;
      const done = Math.max(0, this.#results.received - preparatoryItems);
      const workers = this.#workers.size === 0 ? 'waiting for a worker' : `${this.#workers.size} workers so far`;
      line.show(() => `${done} of ${total} ${unit}, ${workers}`, done === 0 ? undefined : { done, total });
    }
    return status === 'finished' ? 'running' : status;
  }

  #count({ item, value, crash, counterexample }: ItemResult, { worker, deliveries }: JobResult): void {
    const { settings } = this.#campaign;
    const job = this.#kind.label(settings, item);
    if (crash === undefined) this.#tally.add(item, value);
    else this.#crashed.push({ job, why: crash, replay: this.#kind.replay(settings, item) });
    if (counterexample !== undefined) this.#counterexamples.set(item, counterexample);
    if (item < this.#kind.preparatoryItems) return;
    this.#counted++;
    if (deliveries > 1) this.#redelivered++;
    const { results } = this.#options;
    if (results !== undefined)
      writing(results, () => appendFileSync(results, `${JSON.stringify({ job, worker, deliveries, value, crash })}\n`));
  }

  /** Fetches the counterexample of the reported violation, and returns its path. */
  async #save({ counterexample }: Report): Promise<string | null> {
    const object = counterexample && this.#counterexamples.get(counterexample.item);
    if (counterexample === undefined || object === undefined) return null;
    const { out } = this.#options;
    const path = join(out, `${this.#campaign.name}${counterexample.suffix}`);
    const text = await this.#queue.getObject(object);
    writing(path, () => {
      mkdirSync(out, { recursive: true });
      writeFileSync(path, text);
    });
    say(`saved in ${path}`);
    if (counterexample.replayFlags !== undefined)
      say(`inspect it: ironkeel replay ${path}${counterexample.replayFlags}`);
    return path;
  }
}
