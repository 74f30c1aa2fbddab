/** A worker: takes the jobs of every campaign whose code it has, and records each result before it acknowledges. */
import { EventEmitter, once } from 'node:events';
import { UsageError } from '../../platform/outcome.js';
import { type JobEnd, JobRunner, type RanItem } from './job-runner.js';
import type { Delivery, Queue } from './nats/queue.js';
import { type Campaign, campaignFormat, deliveriesMax, type ItemResult } from './records.js';
import type { WorkerCode } from './worker-code.js';

/** How a worker runs. */
export interface WorkerOptions {
  /** Its name in results. */
  readonly name: string;
  /** Jobs at the same time. */
  readonly jobs: number;
  /** If given, the worker takes only this campaign, and stops at its end. */
  readonly only: Campaign | undefined;
  readonly log: (line: string) => void;
}

/** Where a worker's time went, summed over its job processes. */
export interface WorkerTimes {
  jobs: number;
  /** In job processes. */
  runMs: number;
  /** Between two consecutive jobs: recording a result, and fetching the next job. */
  queueMs: number;
}

/** A campaign that had no job to hand out yields to the others for this long. */
const emptyPauseMs = 5000;

/** Runs jobs until `stop`. */
export class Worker {
  readonly times: WorkerTimes = { jobs: 0, runMs: 0, queueMs: 0 };
  readonly #queue: Queue;
  readonly #code: WorkerCode;
  readonly #options: WorkerOptions;
  readonly #runners: readonly JobRunner[];
  /** The running campaigns that this worker can run, by name. */
  readonly #campaigns = new Map<string, Campaign>();
  readonly #refusedIds = new Set<string>();
  readonly #emptyAtMs = new WeakMap<Campaign, number>();
  readonly #changes = new EventEmitter().setMaxListeners(0);
  readonly #stopping = new AbortController();
  #failure: unknown;

  constructor(queue: Queue, code: WorkerCode, options: WorkerOptions) {
    this.#queue = queue;
    this.#code = code;
    this.#options = options;
    this.#runners = Array.from({ length: options.jobs }, () => new JobRunner(code));
  }

  /** CPU time of the items that have run. */
  get runCpuMs(): number {
    return this.#runners.reduce((sum, { cpuMs }) => sum + cpuMs, 0);
  }

  /** Resolves once the worker has stopped and has handed its unfinished jobs back. */
  async run(): Promise<void> {
    const { only } = this.#options;
    const mismatch = only && this.#code.mismatch(only);
    if (only !== undefined && mismatch !== undefined) this.#refuse(only, mismatch);
    const loops = [this.#followCampaigns(), ...this.#runners.map((runner) => this.#takeJobs(runner))];
    await Promise.all(loops.map((loop) => loop.catch((error: unknown) => this.#fail(error))));
    if (this.#failure !== undefined) throw this.#failure;
  }

  /** Aborts the jobs in flight. */
  stop(): void {
    this.#stopping.abort();
    this.#onChange();
  }

  #fail(error: unknown): void {
    this.#failure ??= error;
    this.stop();
  }

  async #followCampaigns(): Promise<void> {
    const { only, log } = this.#options;
    for await (const { name, campaign } of this.#queue.campaignChanges(this.#stopping.signal)) {
      if (only !== undefined && name !== only.name) continue;
      const isOver = typeof campaign !== 'object' || ['finished', 'cancelled'].includes(campaign.status);
      const wasKnown = this.#campaigns.delete(name);
      if (campaign === 'unreadable')
        log(`Leaving campaign ${name} alone: it is not in format ${campaignFormat}, so it needs another release.`);
      else if (campaign?.status === 'running' && !this.#refusedIds.has(campaign.id)) {
        const mismatch = this.#code.mismatch(campaign);
        if (mismatch !== undefined) this.#refuse(campaign, mismatch);
        else this.#campaigns.set(name, campaign);
        if (mismatch === undefined && !wasKnown) log(`Working on campaign ${name}.`);
      } else if (wasKnown) log(`Campaign ${name} is ${campaign?.status ?? 'deleted'}.`);
      if (only !== undefined && isOver) this.stop();
      this.#onChange();
    }
  }

  #refuse({ name, id }: Campaign, why: string): void {
    if (this.#refusedIds.has(id)) return;
    this.#refusedIds.add(id);
    this.#campaigns.delete(name);
    const reason = why.replace(/\.?$/, '.');
    if (this.#options.only === undefined) this.#options.log(`Leaving campaign ${name} alone: ${reason}`);
    else this.#fail(new UsageError(`This worker cannot run campaign ${name}: ${reason}`));
  }

  #onChange(): void {
    for (const runner of this.#runners) {
      const { current } = runner;
      const isUnwanted = current !== undefined && !this.#needs(current.campaign, current.job);
      if (this.#stopping.signal.aborted || isUnwanted) runner.abort();
    }
    this.#changes.emit('change');
  }

  /** Whether the job can still change the campaign's result. */
  #needs({ name, id, batch }: Campaign, job: number): boolean {
    const latest = this.#campaigns.get(name);
    return latest?.id === id && job * batch <= latest.lastItem;
  }

  /** The oldest campaign that may have jobs. */
  #choose(): Campaign | undefined {
    const sinceMs = performance.now() - emptyPauseMs;
    const rank = (campaign: Campaign): number => Math.max(sinceMs, this.#emptyAtMs.get(campaign) ?? sinceMs);
    return [...this.#campaigns.values()].sort(
      (a, b) => rank(a) - rank(b) || a.submittedAt.localeCompare(b.submittedAt),
    )[0];
  }

  async #takeJobs(runner: JobRunner): Promise<void> {
    let settle: (() => Promise<void>) | undefined;
    while (!this.#stopping.signal.aborted) {
      const campaign = this.#choose();
      if (campaign === undefined && settle === undefined) {
        runner.abort();
        await once(this.#changes, 'change');
        continue;
      }
      // The last result is recorded while the next job is fetched, so a job costs one round trip. Nothing is fetched
      // further ahead: if a job kills this machine, a waiting job would lose a delivery along with it.
      const startMs = performance.now();
      const [delivery] = await Promise.all([campaign && this.#queue.take(campaign), settle?.()]);
      if (delivery !== undefined && settle !== undefined) this.times.queueMs += performance.now() - startMs;
      settle = campaign && delivery && (await this.#work(runner, campaign, delivery));
      if (campaign !== undefined && delivery === undefined) {
        this.#emptyAtMs.set(campaign, performance.now());
        if (await this.#queue.isDrained(campaign)) await this.#queue.end(campaign, 'finished');
      }
    }
    await settle?.();
  }

  /** Runs the job if it is needed. Returns what remains to be done on the server. */
  async #work(runner: JobRunner, campaign: Campaign, delivery: Delivery): Promise<() => Promise<void>> {
    const { job, deliveries } = delivery;
    // The earlier worker may have recorded the result, and then lost only its acknowledgement.
    if (deliveries > 1 && (await this.#queue.hasResult(campaign, job))) return async () => delivery.acknowledge();
    const startMs = performance.now();
    const aborted: JobEnd = { tag: 'aborted' };
    const isWanted = this.#needs(campaign, job) && !this.#stopping.signal.aborted;
    const running = isWanted ? runner.run(campaign, job, deliveries) : Promise.resolve(aborted);
    const end = await running.catch((error: unknown) => {
      this.#fail(error);
      return aborted;
    });
    this.times.runMs += performance.now() - startMs;
    if (end.tag === 'ran') return () => this.#record(campaign, delivery, end.items);
    if (end.tag === 'retry') {
      this.#options.log(`Delivery ${deliveries} of ${deliveriesMax} crashed in campaign ${campaign.name}, ${end.why}`);
      return async () => delivery.retry();
    }
    if (end.tag === 'refused') this.#refuse(campaign, end.why);
    const isForOthers = this.#needs(campaign, job) || this.#refusedIds.has(campaign.id);
    return async () => (isForOthers ? delivery.handBack() : delivery.acknowledge());
  }

  async #record(campaign: Campaign, delivery: Delivery, ran: readonly RanItem[]): Promise<void> {
    const { job, deliveries } = delivery;
    const items: ItemResult[] = [];
    for (const { counterexample: text, ...item } of ran)
      items.push({ ...item, counterexample: text && (await this.#queue.putObject(campaign, text)) });
    await this.#queue.record(campaign, { job, worker: this.#options.name, deliveries, items });
    const lastItem = Math.min(campaign.lastItem, ...items.flatMap((item) => item.lastItem ?? []));
    if (lastItem < campaign.lastItem) await this.#queue.lowerLastItem(campaign, lastItem);
    delivery.acknowledge();
    this.times.jobs++;
  }
}
