/** Builds a history from operations in Ironkeel's JSON form, each of which has its own call and return time. */
import { compareNumbers, Decimal } from '../../platform/text/decimal.js';
import { excerpt, TextError } from '../../platform/text/text-error.js';
import { numberValue } from './edn.js';
import type { FailedOperation, RecordedHistory, RecordedOperation } from './history.js';
import { Spellings } from './spellings.js';
import type { Call, Result, Value } from './value.js';

/** A parsed JSON object. */
export type Fields = Readonly<Record<string, unknown>>;

/** Whether a parsed JSON value is an object. */
export const isFields = (value: unknown): value is Fields =>
  typeof value === 'object' && value !== null && !Array.isArray(value) && !(value instanceof Decimal);

/** Nanoseconds since 1970 have more digits than a JavaScript number holds. */
type Time = number | Decimal;

const isNumber = (value: unknown): value is Time => typeof value === 'number' || value instanceof Decimal;

/** `undefined` for a list or an object. */
const plainValue = (value: unknown, spellings: Spellings, line: number): Value | undefined => {
  if (isNumber(value)) return spellings.checked(numberValue(value), false, line);
  if (typeof value === 'string') return spellings.checked(value, true, line);
  return value === null || typeof value === 'boolean' ? value : undefined;
};

const resultIn = (value: unknown, spellings: Spellings, line: number): Result | undefined =>
  isFields(value) && typeof value.error === 'string' ? { error: value.error } : plainValue(value, spellings, line);

interface ReadOperation {
  readonly client: string;
  readonly call: Call;
  readonly calledAt: Time;
  readonly returnedAt: Time | null;
  readonly outcome: 'ok' | 'fail' | 'unknown';
  readonly result: Result;
  readonly line: number;
}

const knownFields = new Set(['client', 'op', 'key', 'args', 'call', 'return', 'outcome', 'result']);

/** Operations that usually have no result. */
const acknowledgedOps = new Set(['write', 'set', 'put', 'append', 'enqueue', 'acquire', 'release']);

const operationOf = (fields: unknown, line: number, spellings: Spellings): ReadOperation => {
  const refuse = (why: string): never => {
    throw new TextError(line, why);
  };
  if (!isFields(fields)) return refuse('an operation must be an object');
  const { client, op, key, args = [], call: calledAt, return: returnedAt = null, outcome } = fields;
  if (typeof client !== 'string' && !isNumber(client)) return refuse('an operation must name its client');
  if (typeof op !== 'string') return refuse('an operation must have a name in "op"');
  if (key !== undefined && typeof key !== 'string') return refuse('"key" must be a string');
  const values = Array.isArray(args) ? args.map((arg) => plainValue(arg, spellings, line)) : [undefined];
  if (!values.every((value) => value !== undefined)) return refuse('"args" must be a list of plain values');
  if (!isNumber(calledAt)) return refuse('"call" must be the time of the call');
  if (returnedAt !== null && !isNumber(returnedAt)) return refuse('"return" must be the time of the return, or null');
  if (returnedAt !== null && compareNumbers(returnedAt, calledAt) < 0)
    return refuse(`the operation returns at ${returnedAt}, before its call at ${calledAt}`);
  const result = resultIn(fields.result ?? null, spellings, line);
  if (result === undefined) return refuse('"result" must be a plain value or {"error": NAME}');
  if (outcome !== 'ok' && outcome !== 'fail' && outcome !== 'unknown')
    return refuse('"outcome" must be ok, fail or unknown');
  if (outcome === 'ok' && returnedAt === null)
    return refuse('an operation with the outcome ok must have a return time');
  // A missing result means null. If there is an unknown field instead, that field probably holds the result.
  if (outcome === 'ok' && fields.result === undefined && !acknowledgedOps.has(op)) {
    const unknown = Object.keys(fields).find((name) => !knownFields.has(name));
    if (unknown !== undefined)
      refuse(`found the unknown field ${excerpt(unknown)} and no "result"; rename the field, or add "result": null`);
  }
  const call = key === undefined ? { op, args: values } : { op, key, args: values };
  return { client: String(client), call, calledAt, returnedAt, outcome, result, line };
};

/** The checker needs only the order of times. If any time is not a JavaScript number, all are replaced by ranks. */
const clockOf = (operations: readonly ReadOperation[]): ((time: Time) => number) => {
  if (!operations.some(({ calledAt, returnedAt }) => calledAt instanceof Decimal || returnedAt instanceof Decimal))
    return Number;
  const times = operations.flatMap(({ calledAt, returnedAt }) => [calledAt, returnedAt ?? calledAt]);
  times.sort(compareNumbers);
  return (time) => {
    let [low, high] = [0, times.length];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (compareNumbers(times[middle] as Time, time) < 0) low = middle + 1;
      else high = middle;
    }
    return low;
  };
};

/** An operation that never returned ends after all others. */
const compareReturns = (a: Time | null, b: Time | null): number =>
  a === null || b === null ? Number(a === null) - Number(b === null) : compareNumbers(a, b);

/** A client has one operation in flight at a time. */
const refuseOverlaps = (operations: readonly ReadOperation[]): void => {
  const lastOf = new Map<string, ReadOperation>();
  const byCall = (a: ReadOperation, b: ReadOperation): number =>
    compareNumbers(a.calledAt, b.calledAt) || compareReturns(a.returnedAt, b.returnedAt);
  for (const operation of operations.toSorted(byCall)) {
    const { client, calledAt, line } = operation;
    const last = lastOf.get(client);
    if (last !== undefined && compareReturns(calledAt, last.returnedAt) < 0)
      throw new TextError(line, `client ${client} calls again before its call of line ${last.line} returned`);
    lastOf.set(client, operation);
  }
};

/** Collects operations one by one. Both methods throw a `TextError`. */
export class OperationHistory {
  readonly #operations: ReadOperation[] = [];
  readonly #spellings = new Spellings();

  add(fields: unknown, line: number): void {
    this.#operations.push(operationOf(fields, line, this.#spellings));
  }

  end(): RecordedHistory {
    const read = this.#operations.splice(0);
    refuseOverlaps(read);
    const timeOf = clockOf(read);
    const operations = read
      .filter(({ outcome }) => outcome !== 'fail')
      .map(({ client, call, calledAt, returnedAt, outcome, result, line }): RecordedOperation => {
        const answer = outcome === 'ok' && returnedAt !== null ? { time: timeOf(returnedAt), result } : undefined;
        return { client, call, calledAt: timeOf(calledAt), answer, line };
      });
    const failures = read
      .filter(({ outcome }) => outcome === 'fail')
      .map(
        ({ client, call, calledAt, returnedAt, line }): FailedOperation => ({
          client,
          call,
          calledAt: timeOf(calledAt),
          returnedAt: timeOf(returnedAt ?? calledAt),
          line,
        }),
      );
    return { model: undefined, operations, failed: failures.length, failures, absentReadsEmpty: false };
  }
}
