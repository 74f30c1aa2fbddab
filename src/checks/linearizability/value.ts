/** The values of the built-in models, and the form in which recorders and files store calls. */
import type { Call, Result, Value } from '../../spec/call.js';

export type { Call, Result, Value };

/** Value equality in all checks: 0 equals -0, and NaN equals itself. */
export const sameValue = (a: Value | undefined, b: Value | undefined): boolean =>
  a === b || (Number.isNaN(a) && Number.isNaN(b));

/** A string key for a value. Different values have different keys. */
export const valueKey = (value: Value): string => (typeof value === 'string' ? `"${value}` : String(value));

/** Formats a value for display; null becomes `nil`. */
export const valueText = (value: Value): string => {
  if (value === null) return 'nil';
  return typeof value === 'string' ? JSON.stringify(value) : String(value);
};

/** Operations that take no argument and return a value. */
export const askingOps: ReadonlySet<string> = new Set(['read', 'get', 'length', 'dequeue']);

/** Writes whose null reply is an acknowledgment, shown as `ok`. For any other operation, null may be a value. */
const acknowledgedOps: ReadonlySet<string> = new Set([
  ...['write', 'put', 'set', 'append', 'enqueue'],
  ...['acquire', 'release', 'increment', 'incr', 'add'],
]);

/** Formats a call and its result for display; `undefined` means that the result is unknown. */
export const callText = ({ op, key, args }: Call, result: Result | undefined): string => {
  const given = [...(key === undefined ? [] : [key]), ...args.map(valueText)].join(', ');
  return `${op}(${given}) -> ${answerText(op, result)}`;
};

const answerText = (op: string, result: Result | undefined): string => {
  if (result === undefined) return '?';
  if (isError(result)) return `error ${result.error}`;
  return result === null && acknowledgedOps.has(op) ? 'ok' : valueText(result);
};

/** Whether an object refused a call. */
export const isError = (result: Result): result is { readonly error: string } =>
  typeof result === 'object' && result !== null;

/** A string key that is equal for equivalent calls. */
export const callKey = ({ op, key, args }: Call): string => JSON.stringify([op, key, args.map(valueKey)]);

/** The partition of a call, if each key is a separate object. */
export const keyOf = ({ key }: Call): string | undefined => key;
