/** A worker thread of a campaign: tries the canaries with the code that it loaded, then runs what it is handed. */
import { parentPort, workerData } from 'node:worker_threads';
import { type Found, OutOfTime, type RunOptions, type RunResult } from '../run-result.js';
import { type Patience, realNowMs } from '../watchdog.js';
import { CampaignFailure } from './failure.js';
import { type RunOrder, runOnceOrTwice } from './run.js';
import { runSelfTests, type SelfTestCache } from './self-test-cache.js';
import type { Simulation } from './simulation.js';
import type { CampaignRun } from './sums.js';

/** Where a worker finds the simulation: a module that exports, as `name`, a function that makes one of `args`. */
export interface SimulationSource {
  readonly module: string;
  readonly name: string;
  readonly args: readonly unknown[];
}

/** What a worker is started with. */
export interface WorkerStart {
  readonly source: SimulationSource;
  readonly patience: Patience;
  readonly selfTestCache?: SelfTestCache | undefined;
}

/** A run as a worker tells of it. */
export interface ToldRun {
  readonly result: Omit<RunResult, 'found'>;
  readonly violated: boolean;
  /**
   * The violation where something did not end, which took long to find out. Another's values need not survive the way
   * between threads, so that only its presence is told.
   */
  readonly found: Found | undefined;
  readonly same: boolean | undefined;
}

/** What a worker answers: to its start, and to each order, in their order. */
export type WorkerAnswer =
  | {
      readonly tag: 'ready';
      readonly silent: readonly string[];
      readonly untried: readonly string[];
      readonly cached: boolean;
      readonly violating: (ToldRun & { readonly options: RunOptions }) | undefined;
    }
  | { readonly tag: 'ran'; readonly place: number; readonly run: ToldRun }
  /** Out of time: where the run was, if it had begun. */
  | { readonly tag: 'late'; readonly where: string | undefined }
  | { readonly tag: 'failed'; readonly message: string };

/** What a worker is asked: the run at a place of the campaign. */
export interface WorkerOrder extends RunOrder {
  readonly place: number;
}

const answer = (message: WorkerAnswer): void => parentPort?.postMessage(message);

const failed = (error: unknown): void => {
  if (error instanceof OutOfTime) answer({ tag: 'late', where: error.message });
  else if (error instanceof CampaignFailure) answer({ tag: 'failed', message: error.message });
  else answer({ tag: 'failed', message: error instanceof Error ? (error.stack ?? error.message) : String(error) });
};

/** What the module loads may be the user's, and fail here alone. */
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

const told = ({ result: { found, ...result }, same }: Omit<CampaignRun, 'options'>): ToldRun => ({
  result,
  violated: found !== undefined,
  found: result.endless === true ? found : undefined,
  same,
});

const serve = async ({ source, patience, selfTestCache }: WorkerStart): Promise<void> => {
  const simulation = await load(source);
  // Whoever listens lives, until it is dismissed: also where the time was over before the canaries were.
  parentPort?.on('message', (order: WorkerOrder) => {
    take(simulation, order).catch(failed);
  });
  const { silent, untried, violating, cached } = await runSelfTests(simulation, patience, selfTestCache);
  const { options, result } = violating ?? {};
  const run = options && result && { options, ...told({ result, same: undefined }) };
  answer({ tag: 'ready', silent, untried, cached, violating: run });
};

await serve(workerData as WorkerStart).catch(failed);
