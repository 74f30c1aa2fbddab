/** Campaigns on several worker threads. Which thread runs which seed, and how fast, does not change the result. */
import { MessageChannel, type MessagePort, Worker } from 'node:worker_threads';
import { Guide } from '../guidance/guide.js';
import type { ExecutedScript } from '../line-coverage/recorder.js';
import type { RunOptions, RunResult } from '../run-result.js';
import type { Patience } from '../watchdog.js';
import { CampaignFailure, type CampaignOptions, seedsOf } from './campaign.js';
import { patienceOf, runsOf } from './plan.js';
import { runConfirmed } from './run.js';
import type { Simulation } from './simulation.js';
import { type CampaignResult, CampaignSums } from './sums.js';
import type { ReportedRun, SimulationSource, WorkerAnswer, WorkerOrder, WorkerStart } from './worker.js';

/** Runs queued per worker, so that it never waits for the next assignment. */
const ordersAhead = 2;

/** Workers report their own timeouts. The campaign waits this long past the limit for those reports. */
const graceMs = 2_000;

/**
 * Runs a campaign on `jobs` threads. `simulation` must be the simulation that `source` creates, because a failing seed
 * is run again in this thread. If `executed` is given, the workers record line coverage, which is appended to it unless
 * the campaign finds a violation.
 */
export const campaignInWorkers = async (
  simulation: Simulation,
  source: SimulationSource,
  options: CampaignOptions,
  jobs: number,
  executed?: ExecutedScript[],
): Promise<CampaignResult> => {
  const crew = new Crew(simulation, options, executed !== undefined);
  try {
    const result = await crew.work(source, jobs);
    if (result.found.length === 0) executed?.push(...(await crew.coverage()));
    return result;
  } finally {
    await crew.dismiss();
  }
};

class Crew {
  readonly #simulation: Simulation;
  readonly #options: CampaignOptions;
  readonly #patience: Patience;
  /** Each worker's outstanding tasks, in order: startup, then seeds. */
  readonly #atHand = new Map<Worker, string[]>();
  /** Whether a worker has finished the self-tests, whose result determines the runs. */
  #begun = false;
  /** Plain seeds, each replaced by the guide's plan when it is handed out. */
  #runs: RunOptions[] = [];
  readonly #guide: Guide | undefined;
  /** A port to each worker, if they record coverage. */
  readonly #coveragePorts: MessagePort[] | undefined;
  #sums: CampaignSums;
  #nextPlace = 0;
  /** The index of the earliest run with a violation. Later runs are not needed. */
  #violatedPlace = Infinity;
  /** Seeds that are being run again in this thread. */
  #again = 0;
  #end: (result: CampaignResult) => void = () => undefined;
  #fail: (error: unknown) => void = () => undefined;

  constructor(simulation: Simulation, options: CampaignOptions, recordsCoverage: boolean) {
    this.#coveragePorts = recordsCoverage ? [] : undefined;
    this.#simulation = simulation;
    this.#options = options;
    this.#guide = options.guided === true ? new Guide() : undefined;
    this.#patience = patienceOf(options);
    this.#sums = new CampaignSums(seedsOf(options).length);
  }

  work(source: SimulationSource, jobs: number): Promise<CampaignResult> {
    return new Promise((resolve, reject) => {
      const { timeLimitMs, selfTestCache } = this.#options;
      const late = (): void => this.#end(this.#sums.result());
      const timer = timeLimitMs === undefined ? undefined : setTimeout(late, timeLimitMs + graceMs);
      this.#end = (result) => {
        clearTimeout(timer);
        resolve({ ...result, ...(this.#guide && { guidance: this.#guide.result(result.runs) }) });
      };
      this.#fail = (error) => {
        clearTimeout(timer);
        reject(error);
      };
      for (let i = 0; i < jobs; i++) this.#hire({ source, patience: this.#patience, selfTestCache });
    });
  }

  coverage(): Promise<readonly ExecutedScript[]> {
    const ask = (port: MessagePort): Promise<readonly ExecutedScript[]> =>
      new Promise((resolve) => port.once('message', resolve).postMessage('finish'));
    return new Promise((resolve, reject) => {
      this.#fail = reject;
      Promise.all((this.#coveragePorts ?? []).map(ask)).then((all) => resolve(all.flat()), reject);
    });
  }

  async dismiss(): Promise<void> {
    const workers = [...this.#atHand.keys()];
    for (const worker of workers) worker.removeAllListeners();
    await Promise.all(workers.map((worker) => worker.terminate()));
  }

  #newWorker(start: WorkerStart): Worker {
    if (this.#coveragePorts === undefined)
      return new Worker(new URL('./worker.js', import.meta.url), { workerData: start });
    const { port1, port2: coveragePort } = new MessageChannel();
    this.#coveragePorts.push(port1);
    const options = { workerData: { ...start, coveragePort }, transferList: [coveragePort] };
    return new Worker(new URL('../line-coverage/worker.js', import.meta.url), options);
  }

  #hire(start: WorkerStart): void {
    const worker = this.#newWorker(start);
    this.#atHand.set(worker, ['its start']);
    worker.on('message', (answer: WorkerAnswer) => {
      this.#take(worker, answer).catch(this.#fail);
    });
    // A worker never exits by itself. If it does, its outstanding runs must not count as passed.
    const lost = (how: string, cause?: unknown): void => {
      const message = `a simulation worker ${how}, in ${this.#atHand.get(worker)?.[0] ?? 'no run'}`;
      this.#fail(new CampaignFailure(message, { cause }));
    };
    worker.on('error', (error: Error) => lost(`failed: ${error.message}`, error));
    worker.on('exit', (code) => lost(`exited unexpectedly (${code})`));
  }

  async #take(worker: Worker, answer: WorkerAnswer): Promise<void> {
    this.#atHand.get(worker)?.shift();
    switch (answer.tag) {
      case 'ready':
        await this.#begin(answer);
        break;
      case 'failed':
        // A rejection would come too late: Node can emit a worker's last message and its exit in one tick.
        return this.#fail(new CampaignFailure(answer.message));
      case 'late':
        if (answer.where !== undefined) this.#sums.giveUp(answer.where);
        break;
      default:
        if (answer.run.violated) this.#violatedPlace = Math.min(this.#violatedPlace, answer.place);
        this.#order(worker);
        await this.#count(answer.place, this.#runs[answer.place] as RunOptions, answer.run);
    }
    this.#goOn();
  }

  /** The first worker's self-test report determines the runs. A missed bug in any report fails the campaign. */
  async #begin({ silent, untried, violating, cached }: Extract<WorkerAnswer, { tag: 'ready' }>): Promise<void> {
    const runs = runsOf(this.#options, silent, violating);
    if (this.#begun) return;
    this.#begun = true;
    this.#runs = [...runs];
    const ofSelfTests = violating === undefined ? 0 : 1;
    this.#sums = new CampaignSums(
      runs.length + ofSelfTests,
      untried,
      cached,
      seedsOf(this.#options).length + ofSelfTests,
    );
    if (violating !== undefined) await this.#count(runs.length, violating.options, violating);
  }

  /** Assigns the remaining runs. Ends the campaign once it is complete or all workers are idle. */
  #goOn(): void {
    if (!this.#sums.complete) for (const worker of this.#atHand.keys()) this.#order(worker);
    const idle = this.#again === 0 && [...this.#atHand.values()].every((orders) => orders.length === 0);
    if (this.#sums.complete || idle) this.#end(this.#sums.result());
  }

  #order(worker: Worker): void {
    const orders = this.#atHand.get(worker) ?? [];
    while (orders.length < ordersAhead && this.#nextPlace <= this.#violatedPlace) {
      const place = this.#nextPlace;
      const plain = this.#runs[place];
      // When recording line coverage, start a spare run only after all earlier runs have ended. A run that turned out
      // to be unneeded would make the coverage depend on the number of threads.
      const isSpare = plain !== undefined && plain.seed >= this.#options.seed + this.#options.runs;
      if (this.#coveragePorts !== undefined && isSpare && place > this.#sums.runs) return;
      const run = plain === undefined || this.#guide === undefined ? plain : this.#guide.plan(place, plain);
      if (run === undefined) return;
      this.#runs[place] = run;
      this.#nextPlace++;
      orders.push(`seed ${run.seed}`);
      const order = { place, options: { ...run, ...this.#patience }, twice: this.#options.twice === true };
      worker.postMessage(order satisfies WorkerOrder);
    }
  }

  async #count(place: number, options: RunOptions, { result, violated, found, same }: ReportedRun): Promise<void> {
    let whole: RunResult = { ...result, found };
    if (violated && found === undefined) {
      this.#again++;
      whole = await runConfirmed(this.#simulation, { ...options, stepMsMax: this.#patience.stepMsMax });
      this.#again--;
      // The violation did not recur in this thread, so the run is nondeterministic. The campaign continues.
      if (whole.found === undefined) this.#violatedPlace = Infinity;
    }
    this.#sums.add(place, { options, result: whole, same: whole.traceHash === result.traceHash ? same : false });
    this.#guide?.add(place, options, whole.coverage);
    this.#options.onRun?.(this.#sums);
  }
}
