/** Reads and checks a history, and describes the result for `ironkeel lincheck`. */
import {
  type CheckLimits,
  explanationLines,
  type JudgedHistory,
  judgeByName,
  type Linearizability,
  type ModelName,
  memoryBytesMaxDefault,
  modelNames,
  type RecordedHistory,
  type ShownOperation,
} from '../../../checks/linearizability/index.js';
import { initialValueOf } from '../../../checks/linearizability/initial-value.js';
import { readHistoryFile } from '../../../checks/linearizability/read.js';
import { monotonicNowMs } from '../../../host/real-time.js';
import { oldSpaceBytes } from '../../../platform/heap.js';
import { UsageError } from '../../../platform/outcome.js';
import { placeIn } from '../../../platform/text/text-error.js';
import { E } from '../../../spec/prelude.js';

/** The history file and the options of the check. */
export interface LincheckRequest {
  readonly path: string;
  readonly model: string | undefined;
  readonly timeLimit: number;
  readonly keyed: boolean | undefined;
  /** The text of `--initial`. */
  readonly initial?: string | undefined;
}

const modelNamed = (path: string, history: RecordedHistory, flag: string | undefined): ModelName => {
  const name = flag ?? history.model;
  const isModel = (text: string): text is ModelName => (modelNames as readonly string[]).includes(text);
  if (name === undefined)
    throw new UsageError(`${path} names no model, so it needs --model: choose from ${modelNames.join(', ')}.`);
  if (isModel(name)) return name;
  const source = flag === undefined ? `${path} names` : '--model names';
  throw new UsageError(`${source} an unknown model, "${name}". Choose from ${modelNames.join(', ')}.`);
};

const shownOf = ({ operations }: RecordedHistory, words: readonly string[]): readonly ShownOperation[] =>
  operations.map(({ client, calledAt, answer, line }, i) => ({
    client,
    words: words[i] ?? '',
    call: calledAt,
    return: answer?.time,
    line,
  }));

const limitWords = { time: 'out of time', memory: 'out of memory', steps: 'out of steps' } as const;

const verdictLines = (result: Linearizability, shown: readonly ShownOperation[]): readonly string[] => {
  switch (result.answer) {
    case 'linearizable':
      return ['linearizable'];
    case 'not':
      return ['NOT linearizable', ...explanationLines(shown, result.explanation)];
    default: {
      const parts = result.unknownParts.flatMap((part) => (part === undefined ? [] : [JSON.stringify(part)]));
      const about =
        parts.length === 0 ? '' : ` about ${parts.slice(0, 5).join(', ')}${parts.length > 5 ? ', ...' : ''}`;
      return [`unknown${about}: ${limitWords[result.limit]}; no violation found so far`];
    }
  }
};

/** The violation for `--json`, with its operations as text. */
const foundIn = (
  judged: JudgedHistory,
  shown: readonly ShownOperation[],
  replay: string,
): readonly Readonly<Record<string, unknown>>[] => {
  const { result } = judged;
  if (result.answer !== 'not') return [];
  const { words } = judged;
  const { part, culprit, prefix, smallest, partials, unplaced } = result.explanation;
  const wordsOf = (indices: readonly number[]): readonly string[] => indices.map((i) => words[i] ?? '');
  const evidence = {
    part,
    prefix: prefix.length,
    smallest,
    culprit: words[culprit],
    line: shown[culprit]?.line,
    unplaced: wordsOf(unplaced),
    partials: partials.map((p) => ({ order: wordsOf(p.order), state: p.state, missing: wordsOf(p.missing) })),
  };
  const rule = 'every operation takes effect at one moment between its call and its return';
  return [{ code: 'NOT_LINEARIZABLE', rule, evidence, trace: explanationLines(shown, result.explanation), replay }];
};

/** The result of a check: lines for people, and the fields of `--json`. */
export interface LincheckReport {
  readonly lines: readonly string[];
  readonly fields: {
    readonly model: ModelName;
    readonly answer: Linearizability['answer'];
    /** The limit that made the answer `unknown`. */
    readonly limit?: keyof typeof limitWords;
    readonly operations: number;
    readonly open: number;
    readonly failed: number;
    readonly parts: number;
    readonly steps: number;
    readonly seconds: number;
    readonly violations: number;
    readonly found: readonly Readonly<Record<string, unknown>>[];
  };
}

/** A history that was read and checked. */
export interface CheckedHistory {
  readonly history: RecordedHistory;
  readonly model: ModelName;
  readonly judged: JudgedHistory;
  readonly seconds: number;
}

/** The limits of a check that may take `seconds` from now. */
export const limitsOf = (seconds: number): CheckLimits => ({
  time: { limitMs: seconds * 1000, nowMs: monotonicNowMs },
  memoryBytesMax: Math.min(memoryBytesMaxDefault, oldSpaceBytes() / 2),
});

/** Checks the history in the open file `fd`, and closes it. Throws a `UsageError` if the history is unreadable. */
export const checkHistoryFile = (
  fd: number,
  { path, model: flag, timeLimit, keyed, initial }: LincheckRequest,
): CheckedHistory => {
  const read = readHistoryFile(fd, { keyed });
  if (E.isLeft(read)) throw new UsageError(`${placeIn(path, read.left.line)}: ${read.left.why}.`);
  const model = modelNamed(path, read.right, flag);
  const start = initial === undefined ? undefined : initialValueOf(model, initial);
  if (start !== undefined && E.isLeft(start)) throw new UsageError(`--initial ${start.left}.`);
  const history = start === undefined ? read.right : { ...read.right, initial: start.right };
  const startMs = monotonicNowMs();
  const judged = judgeByName(model, history, limitsOf(timeLimit));
  const seconds = (monotonicNowMs() - startMs) / 1000;
  if (E.isLeft(judged)) {
    const { line, index, why } = judged.left;
    throw new UsageError(`${placeIn(path, line)}: ${line === undefined ? `operation ${index + 1}: ` : ''}${why}.`);
  }
  return { history, model, judged: judged.right, seconds };
};

const replayCommand = ({ path, keyed, initial }: LincheckRequest, model: ModelName): string => {
  const keys = keyed === undefined ? '' : ` --${keyed ? '' : 'no-'}keyed`;
  const start = initial === undefined ? '' : ` --initial '${initial.replaceAll("'", "'\\''")}'`;
  return `ironkeel lincheck ${path} --model ${model}${keys}${start}`;
};

/** Like `checkHistoryFile`, with the result in words. */
export const lincheckReport = (fd: number, request: LincheckRequest): LincheckReport => {
  const { path } = request;
  const { history, model, judged, seconds } = checkHistoryFile(fd, request);
  const { result } = judged;
  const shown = result.answer === 'not' ? shownOf(history, judged.words) : [];
  const { operations, parts, steps } = result;
  const open = history.operations.filter((o) => o.answer === undefined).length;
  // A history without a single result is linearizable whatever the system did, so it is evidence of nothing.
  const isVacuous = open === operations;
  const lines = [
    `${path}: ${operations} operations, ${open} of unknown outcome, ${parts} part${parts === 1 ? '' : 's'}, model ${model}`,
    ...(isVacuous ? ['unknown: no operation completed, so there is nothing to check'] : verdictLines(result, shown)),
  ];
  const found = foundIn(judged, shown, replayCommand(request, model));
  const limit = result.answer === 'unknown' ? { limit: result.limit } : {};
  const counts = { operations, open, failed: history.failed, parts, steps, seconds, violations: found.length };
  return { lines, fields: { model, answer: isVacuous ? 'unknown' : result.answer, ...limit, ...counts, found } };
};
