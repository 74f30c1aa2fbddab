/** Models that can read the calls in history files and recorders. */
import { E } from '../../../spec/prelude.js';
import type { Model } from '../model.js';
import { type Call, isError, type Result, sameValue, type Value, valueText } from '../value.js';

/** An operation as a model reads it; `output` undefined is an unknown outcome. */
export interface ReadCall<Op, Out> {
  readonly op: Op;
  readonly output: Out | undefined;
  /** Set if the result says more than the model checks. It is the reason why a file with this result is refused. */
  readonly unchecked?: string;
}

/** A model that can judge recorded histories. `Out` never is `undefined`. */
export interface CallModel<S, Op extends Call, Out extends Result> extends Model<S, Op, Out> {
  /** Validates a call and its result (`undefined` if unknown). `Left` says why the model cannot accept them. */
  read(call: Call, result: Result | undefined): E.Either<string, ReadCall<Op, Out>>;
  /** Whether the model accepts this result in every state. Such a request does not count as completed. */
  isAbort?(call: Call, result: Result): boolean;
}

/**
 * The type of a reply. `value`: any value. `ack`: ignored, but in a file it must be nil, true, "ok" or the last
 * argument. `done`: a boolean, with nil meaning true. `number`: an integer, or nil if it was not reported.
 */
export type ResultShape = 'value' | 'ack' | 'done' | 'number';

/** The form of an operation. */
export interface CallShape {
  readonly keyed?: boolean;
  /** How many arguments it takes, at least and at most. */
  readonly args: readonly [number, number];
  readonly result: ResultShape;
  /** Whether it may be answered with an error. */
  readonly refusable?: boolean;
  /** Returns an error message if the arguments are invalid. */
  readonly wrong?: (args: readonly Value[]) => string | undefined;
}

const listed = (names: readonly string[]): string =>
  names.length === 1 ? `${names[0]}` : `${names.slice(0, -1).join(', ')} and ${names.at(-1)}`;

const wrongCall = (call: Call, shape: CallShape): string | undefined => {
  const [min, max] = shape.args;
  const { length } = call.args;
  if (length < min || length > max) {
    const range = min === max ? `${min}` : `${min} to ${max}`;
    return `${call.op} takes ${range} argument${max === 1 ? '' : 's'}, not ${length}`;
  }
  if (shape.keyed === true && call.key === undefined) return `${call.op} needs a key`;
  return shape.wrong?.(call.args);
};

/** Whether `result` says only that `call` completed. */
const isAcknowledgment = ({ args }: Call, result: Value): boolean => {
  const written = args.at(-1);
  if (result === null || sameValue(result, written)) return true;
  return result === true ? written !== false : typeof result === 'string' && /^:?ok$/i.test(result);
};

/** Normalizes a result for comparison. `Left` if it does not fit the shape. */
const readResult = (op: string, result: Result, shape: CallShape): E.Either<string, Result> => {
  if (isError(result)) return shape.refusable === true ? E.right(result) : E.left(`${op} cannot return an error`);
  const wrong = (what: string): E.Either<string, never> =>
    E.left(`${op} must return ${what}, not ${valueText(result)}`);
  switch (shape.result) {
    case 'ack':
      return E.right(null);
    case 'value':
      return E.right(result);
    case 'done':
      if (result === null) return E.right(true);
      return typeof result === 'boolean' ? E.right(result) : wrong('true or false');
    default:
      return result === null || Number.isSafeInteger(result) ? E.right(result) : wrong('a whole number');
  }
};

/** Builds a model's `read`, which validates calls and results against `shapes` and casts them to `Op` and `Out`. */
export const readerOf =
  <Op extends Call, Out extends Result>(model: string, shapes: Readonly<Record<Op['op'], CallShape>>) =>
  (call: Call, result: Result | undefined): E.Either<string, ReadCall<Op, Out>> => {
    const table: Readonly<Record<string, CallShape>> = shapes;
    const shape = Object.hasOwn(table, call.op) ? table[call.op] : undefined;
    if (shape === undefined)
      return E.left(`the model ${model} supports ${listed(Object.keys(shapes))}, not "${call.op}"`);
    const wrong = wrongCall(call, shape);
    if (wrong !== undefined) return E.left(wrong);
    const op = call as Op;
    if (result === undefined) return E.right({ op, output: undefined });
    const output = readResult(call.op, result, shape);
    if (E.isLeft(output)) return output;
    const read = { op, output: output.right as Out };
    if (shape.result !== 'ack' || isError(result) || isAcknowledgment(call, result)) return E.right(read);
    const unchecked =
      result === true
        ? `${call.op} of false returns true, which may be an acknowledgment or the written value; return nil, "ok" or false`
        : `${call.op} must return nil, true, "ok" or its argument, not ${valueText(result)}`;
    return E.right({ ...read, unchecked });
  };
