/** Shared parts of the services that `ironkeel plants --everywhere` runs. */
import { type HistoryVerdict, judgeRecorded, type ModelName } from '../checks/linearizability/index.js';
import { monotonicNowMs } from '../host/real-time.js';
import type { History } from './history.js';
import type { Ledger } from './ledger.js';

/** The time limit of the linearizability check. */
const historyLimitMs = 20_000;

/** The timeout of a request. It is longer than a view change, so that few outcomes stay unknown. */
export const serviceTimeoutMs = 5000;

/** Checks `history` for linearizability against the built-in model `model`. */
export const judgeHistory = (model: ModelName, history: History): HistoryVerdict['answer'] =>
  judgeRecorded(model, history, { limits: { time: { limitMs: historyLimitMs, nowMs: monotonicNowMs } } }).answer;

/** Counts the acknowledged increments in `ledger` that are missing from the values `found`. */
export const lostIncrements = (ledger: Ledger, found: ReadonlyMap<string, number>): number =>
  [...found].reduce((sum, [key, value]) => {
    const contradiction = ledger.contradiction(key, value);
    return sum + (contradiction === undefined ? 0 : ledger.lost(contradiction));
  }, 0);

/** Marks a rejection of `work` as handled. The code that awaits `work` later still sees it. */
export const awaitedLater = <A>(work: Promise<A>): Promise<A> => {
  work.catch(() => undefined);
  return work;
};
