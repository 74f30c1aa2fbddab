/** Checks the client history of one run. */

import type { Violation } from '../../spec/check.js';
import { E } from '../../spec/prelude.js';
import type { CheckLimits } from './budget.js';
import {
  type JudgedHistory,
  judgeByName,
  judgeHistory,
  type ModelName,
  type RecordedHistory,
  type UnreadableOperation,
} from './history.js';
import type { CallModel } from './models/call-model.js';
import { explanationLines } from './picture.js';
import { type HistoryRecorder, recordedHistory } from './recorder.js';
import type { Call, Result } from './value.js';

/** The answer for a run: `unknown` says which limit was reached. */
export type HistoryVerdict =
  | {
      readonly answer: 'linearizable';
      /** The name of the model. */
      readonly model?: string;
      /** The number of answered requests of each operation that was called. */
      readonly completed?: Readonly<Record<string, number>>;
      /** The number of declared aborts of each operation that had one. They do not count as completed. */
      readonly aborted?: Readonly<Record<string, number>>;
      /** The history has no result, so the report does not list it as checked. By default, `completed` decides. */
      readonly isEmpty?: boolean;
    }
  | { readonly answer: 'not'; readonly violation: Violation }
  | { readonly answer: 'unknown'; readonly why: string };

/** How a run's history is judged. */
export interface RunJudgement {
  /** The default limits do not read a clock, so the verdict is deterministic. */
  readonly limits?: CheckLimits;
  /** Whether an abandoned call takes effect by its deadline or never. By default, it may take effect at any time. */
  readonly inTime?: boolean;
}

const runLimits: CheckLimits = { stepsMax: 2_000_000, memoryBytesMax: 128 * 1024 * 1024 };

const rule = "the clients' history is linearizable";

const violation = (evidence: Violation['evidence']): HistoryVerdict => ({
  answer: 'not',
  violation: { code: 'NOT_LINEARIZABLE', rule, evidence },
});

/** Judges what was recorded. A reply that the operation cannot have at all is a violation too. */
export const judgeRecorded = (
  model: ModelName | CallModel<unknown, Call, Result>,
  recorder: HistoryRecorder<Call, Result>,
  { limits = runLimits, inTime = false }: RunJudgement = {},
): HistoryVerdict => {
  if (typeof model !== 'string') return judgeRecordedBy(model, recorder, { limits, inTime });
  const history = recordedHistory(recorder, inTime);
  return verdictOn(model, history, judgeByName(model, history, limits));
};

/** Like `judgeRecorded`, with a custom model. */
export const judgeRecordedBy = <S, Op extends Call, Out extends Result>(
  model: CallModel<S, Op, Out>,
  recorder: HistoryRecorder<Call, Result>,
  { limits = runLimits, inTime = false }: RunJudgement = {},
): HistoryVerdict => {
  const history = recordedHistory(recorder, inTime);
  return verdictOn(model.name, history, judgeHistory(model, history, limits), model);
};

type Aborts = Pick<CallModel<unknown, Call, Result>, 'isAbort'>;

type Counts = Pick<HistoryVerdict & { readonly answer: 'linearizable' }, 'completed' | 'aborted'>;

const countsIn = ({ operations }: RecordedHistory, aborts: Aborts): Counts => {
  const counts = new Map<string, number>();
  const aborted = new Map<string, number>();
  for (const { call, answer } of operations) {
    // A cluster that aborts every request is linearizable, and must not pass.
    const isAbort = answer !== undefined && aborts.isAbort?.(call, answer.result) === true;
    if (isAbort) aborted.set(call.op, (aborted.get(call.op) ?? 0) + 1);
    counts.set(call.op, (counts.get(call.op) ?? 0) + Number(answer !== undefined && !isAbort));
  }
  // An invalid request has no name. Only unauthorized senders send one, and they wait for no reply.
  counts.delete('');
  return { completed: Object.fromEntries(counts), ...(aborted.size > 0 && { aborted: Object.fromEntries(aborted) }) };
};

const verdictOn = (
  model: string,
  history: RecordedHistory,
  judged: E.Either<UnreadableOperation, JudgedHistory>,
  aborts: Aborts = {},
): HistoryVerdict => {
  if (E.isLeft(judged)) return violation({ model, operation: judged.left.index, why: judged.left.why });
  const { result } = judged.right;
  if (result.answer === 'linearizable') return { ...result, model, ...countsIn(history, aborts) };
  if (result.answer === 'unknown')
    return { answer: 'unknown', why: `the linearizability check ran out of ${result.limit}` };
  const { words } = judged.right;
  const shown = history.operations.map(({ client, calledAt, answer }, i) => {
    return { client, words: words[i] ?? '', call: calledAt, return: answer?.time, line: undefined };
  });
  const { part, culprit, prefix } = result.explanation;
  return violation({
    model,
    part,
    operation: words[culprit],
    client: shown[culprit]?.client,
    operations: prefix.length,
    picture: explanationLines(shown, result.explanation),
  });
};
