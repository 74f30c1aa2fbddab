/** What the executor was given. An engine chooses that input, so a monitor must not infer it from the state. */
import type { Answer, Machine } from './machine.js';
import type { Executor } from './state.js';

/** The input of one execution, and all answers that it produced. */
export interface ExecutionReport {
  readonly from: Machine;
  readonly batch: Uint8Array;
  readonly answers: readonly Answer[];
}

/** Not part of the state. A report names no executor, or each one would keep all earlier ones alive. */
const reports = new WeakMap<Executor, ExecutionReport>();

/** Records the execution that resulted in `executor`. */
export const reportExecution = (executor: Executor, report: ExecutionReport): void => {
  reports.set(executor, report);
};

/** `undefined` unless `executor` is the very result of an execution. */
export const executionOf = (executor: Executor): ExecutionReport | undefined => reports.get(executor);

/** The input of one read. */
export interface ReadingReport {
  readonly from: Machine;
  readonly asked: Uint8Array;
}

const readings = new WeakMap<object, ReadingReport>();

/** Records the read that resulted in `answer`, and returns `answer`. */
export const reportReading = <A extends object>(answer: A, report: ReadingReport): A => {
  readings.set(answer, report);
  return answer;
};

/** `undefined` unless `answer` is the very result of a read. */
export const readingOf = (answer: object): ReadingReport | undefined => readings.get(answer);
