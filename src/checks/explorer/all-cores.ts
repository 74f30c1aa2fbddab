/** Begins a search on one thread, and continues it on all cores once it has turned out to be long. */
import { availableParallelism } from 'node:os';
import { machineBytes } from '../../platform/memory.js';
import type { Exploration, ExploreOptions } from './exploration.js';
import type { ActionValue, StateModel } from './model.js';
import { canStartThreads, ParallelSearch } from './parallel.js';
import { explore, exploreWithRelay, type Handover } from './search.js';
import type { ModelSource } from './worker-protocol.js';

/** A thread needs about a second to load and compile the model, and a wide level to have work. */
const long = { seconds: 1, states: 10_000, queued: 1_000 } as const;

/** The memory that a thread needs before it has queued any state, with a margin. */
const threadBytes = 2 ** 29;

/** Each level ends with a barrier, and each thread compiles the model for itself, so more threads gain little. */
const threadsMax = 16;

/** The number of threads that this machine's cores and memory allow. */
export const defaultThreads = (): number =>
  Math.max(1, Math.min(availableParallelism(), threadsMax, Math.floor(machineBytes() / threadBytes)));

/**
 * Whether only one thread gives what was asked for. Threads number the states in another order, and stop or save only
 * roughly at a limit. The counterexample to liveness depends on those numbers, and a class of symmetric states may have
 * other successors if another member is found first.
 */
const needsOneThread = <S, A extends ActionValue>(model: StateModel<S, A>, options: ExploreOptions): boolean =>
  (options.statesMax ?? options.checkpoint ?? options.resume ?? options.dot ?? model.monitor) !== undefined ||
  options.symmetry === true ||
  model.properties.some(({ kind }) => kind === 'leadsTo') ||
  (model.temporal?.properties.length ?? 0) > 0;

const isLong = <S, A extends ActionValue>({ limits, memory, head }: Handover<S, A>): boolean => {
  const size = memory.next[0] as number;
  return size >= long.states && size - head >= long.queued && limits.seconds() >= long.seconds;
};

/**
 * Whether one thread might reach another verdict. After a fault, the model may keep state outside its states, so that
 * its copies disagree. A level may also have both a violation and an error of a spec, and the first of them decides.
 */
const isDoubtful = <S, A extends ActionValue>({ fault, found }: Exploration<S, A>, { all }: ExploreOptions): boolean =>
  fault !== undefined || (all !== true && new Set(found.map(({ code }) => code === 'EVALUATION_ERROR')).size > 1);

/** Like `explore`, but a long search goes on with up to `threads` threads. `workers` is the number that took part. */
export const exploreOnAllCores = async <S, A extends ActionValue>(
  model: StateModel<S, A>,
  source: ModelSource,
  threads: number,
  options: ExploreOptions,
): Promise<Exploration<S, A> & { readonly workers: number }> => {
  if (threads === 1 || needsOneThread(model, options)) return { ...(await explore(model, options)), workers: 1 };
  let search: ParallelSearch | undefined;
  const result = await exploreWithRelay(model, options, (handover) => {
    if (!isLong(handover) || !canStartThreads()) return undefined;
    const untyped = model as unknown as StateModel<unknown, ActionValue>;
    const paused = handover as unknown as Handover<unknown, ActionValue>;
    search = new ParallelSearch(untyped, source, threads, options, paused);
    return search.run() as Promise<Exploration<S, A>>;
  });
  const workers = search?.workers ?? 1;
  if (workers === 1 || !isDoubtful(result, options)) return { ...result, workers };
  const timeLimitMs = (options.timeLimitMs ?? Number.POSITIVE_INFINITY) - 1_000 * result.seconds;
  const again = await explore(model, { ...options, timeLimitMs });
  const seconds = result.seconds + again.seconds;
  // If a limit or an interrupt ends the second search, the violations of the first still stand.
  const isCutShort = !again.complete && again.found.length === 0 && again.fault === undefined;
  return isCutShort && result.found.length > 0 ? { ...result, seconds, workers } : { ...again, seconds, workers: 1 };
};
