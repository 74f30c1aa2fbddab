/** Recorded histories, independent of their file format, and their check against a named model. */
import { E } from '../../spec/prelude.js';
import type { CheckLimits } from './budget.js';
import { checkLinearizability, type Linearizability } from './check.js';
import type { Operation } from './model.js';
import type { CallModel } from './models/call-model.js';
import { counterModel } from './models/counter.js';
import { kvModelOf } from './models/kv.js';
import { queueModel } from './models/queue.js';
import { casRegisterModel, registerModel } from './models/register.js';
import { tableModelOf } from './models/table.js';
import { tryLockModel } from './models/try-lock.js';
import type { Call, Result, Value } from './value.js';

/** One operation as it was recorded. */
export interface RecordedOperation {
  readonly client: string;
  readonly call: Call;
  readonly calledAt: number;
  /** `undefined` if the outcome is unknown. */
  readonly answer: { readonly time: number; readonly result: Result } | undefined;
  /** For an unanswered operation: the time by which it took effect, if it ever did. */
  readonly givenUp?: number;
  /** The line of its call in the file it was read from. */
  readonly line: number | undefined;
  /** A guess of its position in the linearization. Correct guesses save the search; they are always verified. */
  readonly effect?: number;
}

/** An operation that is known not to have taken effect. The check ignores it, and the viewer shows it. */
export interface FailedOperation extends Pick<RecordedOperation, 'client' | 'call' | 'calledAt' | 'line'> {
  readonly returnedAt: number;
}

/** A recorded history. Operations read from a file keep its order, which need not be that of their calls. */
export interface RecordedHistory {
  /** The model that the recorder names. */
  readonly model: string | undefined;
  readonly operations: readonly RecordedOperation[];
  /** The number of further operations that are known not to have taken effect. */
  readonly failed: number;
  /** Those operations, if the history was read from a file. */
  readonly failures?: readonly FailedOperation[];
  /** Whether an absent key reads as the empty string, as in Porcupine's histories, rather than as nil. */
  readonly absentReadsEmpty: boolean;
  /** The maximum value size for the `table` model; 16 MiB by default. */
  readonly valueBytesMax?: number;
  /** The value with which each register, key or counter starts, instead of the model's own. */
  readonly initial?: Value;
}

const valueBytesMaxDefault = 16 * 1024 * 1024;

/** The models that come with Ironkeel. */
export const modelNames = ['register', 'cas-register', 'kv', 'table', 'queue', 'lock', 'counter'] as const;

/** One of `modelNames`. */
export type ModelName = (typeof modelNames)[number];

/** A recorded history, judged. */
export interface JudgedHistory {
  readonly result: Linearizability;
  /** A description of each operation, by index. */
  readonly words: readonly string[];
}

/** An operation that the model does not know. */
export interface UnreadableOperation {
  readonly line: number | undefined;
  readonly index: number;
  readonly why: string;
}

const guessedOrder = ({ operations }: RecordedHistory): readonly number[] => {
  const effects = operations.map(({ effect }) => effect);
  const guessed = [...operations.keys()].filter((i) => effects[i] !== undefined);
  return guessed.sort((a, b) => (effects[a] as number) - (effects[b] as number));
};

/** Checks a recorded history against a model. `Left` if the model cannot read one of its operations. */
export const judgeHistory = <S, Op extends Call, Out extends Result>(
  model: CallModel<S, Op, Out>,
  history: RecordedHistory,
  limits: CheckLimits,
): E.Either<UnreadableOperation, JudgedHistory> => {
  const operations: Operation<Op, Out>[] = [];
  for (const [index, { client, call, calledAt, answer, givenUp, line }] of history.operations.entries()) {
    const read = model.read(call, answer?.result);
    if (E.isLeft(read)) return E.left({ line, index, why: read.left });
    const { op, output, unchecked } = read.right;
    // A recorder knows what was written. In a file, the reply may hold the real value, which must not be ignored.
    if (unchecked !== undefined && line !== undefined) return E.left({ line, index, why: unchecked });
    const time = answer?.time;
    const known = time === undefined || output === undefined ? undefined : { time, output };
    const ended = known === undefined && givenUp !== undefined ? { givenUp } : {};
    operations.push({ client, op, call: calledAt, answer: known, ...ended });
  }
  const result = checkLinearizability(model, operations, limits, guessedOrder(history));
  let words: readonly string[] | undefined;
  return E.right({
    result,
    // Only a violation needs the descriptions, and a large history would spend much of its memory on them.
    get words(): readonly string[] {
      words ??= operations.map((o) => model.describe(o.op, o.answer?.output));
      return words;
    },
  });
};

/** The first operation without a key, if other operations have keys. */
const strayIn = ({ operations }: RecordedHistory): UnreadableOperation | undefined => {
  if (operations.every(({ call }) => call.key === undefined)) return undefined;
  const index = operations.findIndex(({ call }) => call.key === undefined);
  const stray = operations[index];
  return stray && { line: stray.line, index, why: `${stray.call.op} needs a key, since other operations have one` };
};

/** Like `judgeHistory`, with a built-in model. If operations have keys, each key is a separate object. */
export const judgeByName = (
  name: ModelName,
  history: RecordedHistory,
  limits: CheckLimits,
): E.Either<UnreadableOperation, JudgedHistory> => {
  const stray = strayIn(history);
  if (stray !== undefined) return E.left(stray);
  const { initial = null } = history;
  const text = initial === null ? null : String(initial);
  const absent = history.absentReadsEmpty ? '' : null;
  switch (name) {
    case 'register':
      return judgeHistory({ ...registerModel, init: initial }, history, limits);
    case 'cas-register':
      return judgeHistory({ ...casRegisterModel, init: initial }, history, limits);
    case 'kv':
      return judgeHistory({ ...kvModelOf(absent), init: text ?? absent }, history, limits);
    case 'table':
      return judgeHistory(
        { ...tableModelOf(history.valueBytesMax ?? valueBytesMaxDefault), init: text },
        history,
        limits,
      );
    case 'queue':
      return judgeHistory(queueModel, history, limits);
    case 'lock':
      return judgeHistory(tryLockModel, history, limits);
    case 'counter':
      return judgeHistory({ ...counterModel, init: Number(initial) }, history, limits);
    default: {
      const none: never = name;
      throw new Error(`unknown model ${String(none)}`);
    }
  }
};
