/** Checks the client history that accompanies an audit's journals for linearizability. */

import { explanationLines, judgeByName, type ModelName, modelNames } from '../../../checks/linearizability/index.js';
import { readHistoryFile } from '../../../checks/linearizability/read.js';
import { monotonicNowMs } from '../../../host/real-time.js';
import { UsageError } from '../../../platform/outcome.js';
import { placeIn } from '../../../platform/text/text-error.js';
import type { Violation } from '../../../spec/check.js';
import { E } from '../../../spec/prelude.js';

/** The result of checking a history. */
export interface HistoryAnswer {
  readonly answer: 'linearizable' | 'not' | 'unknown' | 'none';
  readonly operations: number;
  readonly violation: Violation | undefined;
  /** The reasons why the result is inconclusive. */
  readonly open: readonly string[];
}

/** The time limit of the linearizability check. */
const limitMs = 60_000;

const none: HistoryAnswer = { answer: 'none', operations: 0, violation: undefined, open: [] };

const unknown = (operations: number, why: string): HistoryAnswer => ({
  answer: 'unknown',
  operations,
  violation: undefined,
  open: [why],
});

const read = (path: string) => {
  const history = readHistoryFile(path);
  if (E.isLeft(history)) throw new UsageError(`${placeIn(path, history.left.line)}: ${history.left.why}.`);
  const model = modelNames.find((name) => name === history.right.model);
  if (model === undefined)
    throw new UsageError(`${path} does not name a known model. Set its "model" to one of: ${modelNames.join(', ')}.`);
  return { history: history.right, model: model as ModelName };
};

/**
 * Checks the history in `paths`, if any. Several histories are rejected, because their clocks are not comparable. A
 * history with fewer operations than the service answered (`requests`) cannot prove a violation, because the missing
 * operations might explain it.
 */
export const auditHistory = (paths: readonly string[], requests: number): HistoryAnswer => {
  const [path] = paths;
  if (path === undefined) return none;
  if (paths.length > 1)
    throw new UsageError(
      `${paths.join(' and ')} were recorded with different clocks and cannot be merged. Choose one with --history.`,
    );
  const { history, model } = read(path);
  const judged = judgeByName(model, history, { time: { limitMs, nowMs: monotonicNowMs } });
  if (E.isLeft(judged)) throw new UsageError(`${path}: operation ${judged.left.index + 1}: ${judged.left.why}.`);
  const { result } = judged.right;
  const { operations } = result;
  if (history.operations.every(({ answer }) => answer === undefined))
    return unknown(operations, `No operation of ${path} completed, so there is nothing to check.`);
  if (result.answer === 'linearizable') return { answer: 'linearizable', operations, violation: undefined, open: [] };
  if (result.answer === 'unknown') return unknown(operations, `The check of ${path} ran out of ${result.limit}.`);
  if (operations < requests)
    return unknown(
      operations,
      `${path} is not linearizable, but it is incomplete: it has ${operations} operations, and the service answered ${requests}.`,
    );
  const { words } = judged.right;
  const shown = history.operations.map(({ client, calledAt, answer, line }, i) => {
    return { client, words: words[i] ?? '', call: calledAt, return: answer?.time, line };
  });
  const { culprit, explanation } = { culprit: words[result.explanation.culprit], explanation: result.explanation };
  const evidence = { file: path, operation: culprit, picture: explanationLines(shown, explanation) };
  const rule = "the clients' history is linearizable";
  return { answer: 'not', operations, violation: { code: 'NOT_LINEARIZABLE', rule, evidence }, open: [] };
};
