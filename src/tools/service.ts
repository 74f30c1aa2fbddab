/** Shared parts of the demo, and of the services that `ironkeel plants --everywhere` runs. */
import { setTimeout as sleep } from 'node:timers/promises';
import { type HistoryVerdict, judgeRecorded, type ModelName } from '../checks/linearizability/index.js';
import { monotonicNowMs } from '../host/real-time.js';
import type { History } from './history.js';
import type { Ledger } from './ledger.js';

/** The time limit of the linearizability check. */
const historyLimitMs = 20_000;

/** The timeout of a request. It is longer than a view change, so that few outcomes stay unknown. */
export const serviceTimeoutMs = 5000;

/** The timeout of a step that the demo cannot do without. The demo's watchdog ends a stuck run before this passes. */
export const demoTimeoutMs = 600_000;

/** Waits until `ledger` has `count` more acknowledged requests, however long that takes. */
export const awaitReplies = async (ledger: Ledger, count: number): Promise<void> => {
  const wanted = ledger.acknowledged + count;
  while (ledger.acknowledged < wanted) await sleep(20);
};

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
