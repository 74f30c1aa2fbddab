/** Runs one delivered job at a time, and decides what becomes of it. */

import { UsageError } from '../../platform/outcome.js';
import { JobProcess } from './job-process.js';
import type { Kind, Outcome } from './kind.js';
import { type Campaign, deliveriesMax, type ItemResult, itemsOf } from './records.js';
import type { WorkerCode } from './worker-code.js';

/** An item's result before its counterexample, here still as text, is in the object store. */
export type RanItem = Pick<ItemResult, 'item' | 'crash'> & Partial<Outcome>;

/** What becomes of a job. */
export type JobEnd =
  | { readonly tag: 'ran'; readonly items: readonly RanItem[] }
  /** It crashed, and has deliveries left. */
  | { readonly tag: 'retry'; readonly why: string }
  /** This worker cannot load the campaign, which is not the job's fault. */
  | { readonly tag: 'refused'; readonly why: string }
  | { readonly tag: 'aborted' };

/** Owns one job process, and replaces it after a crash or for another campaign. */
export class JobRunner {
  readonly #code: WorkerCode;
  #process: JobProcess | undefined;
  #isVerified = false;
  #isAborted = false;
  #processCpuMs = 0;
  /** The job in flight. */
  current: { readonly campaign: Campaign; readonly job: number } | undefined;
  /** CPU time of all items so far, without loading. */
  cpuMs = 0;

  constructor(code: WorkerCode) {
    this.#code = code;
  }

  /** Throws a `UsageError` if the code on disk has changed. */
  async run(campaign: Campaign, job: number, deliveries: number): Promise<JobEnd> {
    if (deliveries > deliveriesMax) {
      const crash = `no worker finished it in ${deliveriesMax} deliveries`;
      return { tag: 'ran', items: itemsOf(campaign, job).map((item) => ({ item, crash })) };
    }
    this.current = { campaign, job };
    this.#isAborted = false;
    try {
      const kind = await this.#code.kindOf(campaign);
      const end = await this.#runItems(kind, campaign, job, deliveries === deliveriesMax);
      if (this.#isAborted) return { tag: 'aborted' };
      if (!this.#isVerified || kind.startsProcesses) this.#code.requireUnchanged(campaign);
      this.#isVerified = true;
      return end;
    } finally {
      this.current = undefined;
    }
  }

  /** Ends the job process, and with it the job in flight. */
  abort(): void {
    this.#isAborted = true;
    this.#process?.stop();
  }

  async #runItems(kind: Kind<unknown, unknown>, campaign: Campaign, job: number, isLast: boolean): Promise<JobEnd> {
    const items: RanItem[] = [];
    let { lastItem } = campaign;
    for (const item of itemsOf(campaign, job)) {
      if (item > lastItem || this.#isAborted) break;
      const child = await this.#processFor(kind, campaign);
      if (typeof child === 'string') return { tag: 'refused', why: child };
      const answer = await child.ask({ item });
      if ('crash' in answer) {
        if (!isLast) return { tag: 'retry', why: `${kind.label(campaign.settings, item)}: ${answer.crash}` };
        items.push({ item, crash: `${answer.crash}, in the last of ${deliveriesMax} deliveries` });
        continue;
      }
      this.cpuMs += answer.cpuMs - this.#processCpuMs;
      this.#processCpuMs = answer.cpuMs;
      items.push({ item, ...answer.outcome });
      lastItem = Math.min(lastItem, answer.outcome.lastItem ?? lastItem);
    }
    return { tag: 'ran', items };
  }

  /** The process, or why there is none. */
  async #processFor(kind: Kind<unknown, unknown>, campaign: Campaign): Promise<JobProcess | string> {
    if (this.#process?.isAlive === true && this.#process.campaignId === campaign.id) return this.#process;
    this.#process?.stop();
    const names = this.#code.namesFor(campaign);
    try {
      this.#process = new JobProcess(this.#code.jobModule, campaign, kind.plantOf?.(campaign.settings, names));
    } catch (error) {
      if (error instanceof UsageError) return error.message;
      throw error;
    }
    this.#isVerified = false;
    const answer = await this.#process.ask({ campaign, names });
    if ('crash' in answer) return answer.crash;
    this.#processCpuMs = answer.cpuMs;
    return this.#process;
  }
}
