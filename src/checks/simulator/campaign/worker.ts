/** A campaign's worker thread. It runs the self-tests on the code that it loaded, then the seeds that it is sent. */
import { parentPort, workerData } from 'node:worker_threads';
import { type Found, OutOfTime, type RunOptions, type RunResult } from '../run-result.js';
import { type Patience, realNowMs } from '../watchdog.js';
import { CampaignFailure } from './failure.js';
import { type RunOrder, runOnceOrTwice } from './run.js';
import { runSelfTests, type SelfTestCache } from './self-test-cache.js';
import type { Simulation } from './simulation.js';
import type { CampaignRun } from './sums.js';

/** Tells a worker how to create the simulation: import `module`, and call its export `name` with `args`. */
export interface SimulationSource {
  readonly module: string;
  readonly name: string;
  readonly args: readonly unknown[];
}

/** The `workerData` of a worker. */
export interface WorkerStart {
  readonly source: SimulationSource;
  readonly patience: Patience;
  readonly selfTestCache?: SelfTestCache | undefined;
}

/** A run's result, in a form that can be sent between threads. */
export interface ReportedRun {
  readonly result: Omit<RunResult, 'found'>;
  readonly violated: boolean;
  /**
   * Set only for a hung step, which is slow to reproduce. The evidence of other violations may not survive structured
   * cloning, so the main thread reruns their seeds.
   */
  readonly found: Found | undefined;
  readonly same: boolean | undefined;
}

/** A worker replies once after startup, and once per assigned run. */
export type WorkerAnswer =
  | {
      readonly tag: 'ready';
      readonly silent: readonly string[];
      readonly untried: readonly string[];
      readonly cached: boolean;
      readonly violating: (ReportedRun & { readonly options: RunOptions }) | undefined;
    }
  | { readonly tag: 'ran'; readonly place: number; readonly run: ReportedRun }
  /** Out of time: where the run was, if it had begun. */
  | { readonly tag: 'late'; readonly where: string | undefined }
  | { readonly tag: 'failed'; readonly message: string };

/** Assigns the run at index `place` of the campaign to a worker. */
export interface WorkerOrder extends RunOrder {
  readonly place: number;
}

const answer = (message: WorkerAnswer): void => parentPort?.postMessage(message);

const failed = (error: unknown): void => {
  if (error instanceof OutOfTime) answer({ tag: 'late', where: error.message });
  else if (error instanceof CampaignFailure) answer({ tag: 'failed', message: error.message });
  else answer({ tag: 'failed', message: error instanceof Error ? (error.stack ?? error.message) : String(error) });
};

/** The module may load user code that fails only in a worker thread. */
const load = async ({ module, name, args }: SimulationSource): Promise<Simulation> => {
  try {
    const loaded = (await import(module)) as Readonly<
      Record<string, (...of: readonly unknown[]) => Promise<Simulation>>
    >;
    return await (loaded[name] as (...of: readonly unknown[]) => Promise<Simulation>)(...args);
  } catch (error) {
    const why = error instanceof Error ? error.message : String(error);
    throw new CampaignFailure(`a worker thread could not start: ${why}`, { cause: error });
  }
};

const take = async (simulation: Simulation, order: WorkerOrder): Promise<void> => {
  if (realNowMs() >= (order.options.untilMs ?? Number.POSITIVE_INFINITY)) {
    answer({ tag: 'late', where: undefined });
    return;
  }
  answer({ tag: 'ran', place: order.place, run: told(await runOnceOrTwice(simulation, order)) });
};

const told = ({ result: { found, ...result }, same }: Omit<CampaignRun, 'options'>): ReportedRun => ({
  result,
  violated: found !== undefined,
  found: result.endless === true ? found : undefined,
  same,
});

const serve = async ({ source, patience, selfTestCache }: WorkerStart): Promise<void> => {
  const simulation = await load(source);
  // Chain the runs. A run may yield to the event loop, and the next one would otherwise start concurrently.
  let last = Promise.resolve();
  // Listen first. The listener keeps the thread alive until it is terminated, even if the self-tests time out.
  parentPort?.on('message', (order: WorkerOrder) => {
    last = last.then(() => take(simulation, order)).catch(failed);
  });
  const { silent, untried, violating, cached } = await runSelfTests(simulation, patience, selfTestCache);
  const { options, result } = violating ?? {};
  const run = options && result && { options, ...told({ result, same: undefined }) };
  answer({ tag: 'ready', silent, untried, cached, violating: run });
};

await serve(workerData as WorkerStart).catch(failed);
