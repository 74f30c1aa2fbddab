/** Converts a program's arguments to those of an operation, and the operation's result back. */
import { isUtf8 } from 'node:buffer';
import type { RequestFailure, ToolResult } from '../../define/tools/answer.js';
import { isWellFormed } from '../../key-value/text-arguments.js';
import { exitCodes, UsageError } from '../../platform/outcome.js';
import { isPlainObject } from '../../protocol/values/kind.js';
import { E } from '../../spec/prelude.js';

/** An argument as a word of `ironkeel client`. Throws a `UsageError` if it has no such form. */
export const wordOf = (argument: unknown, index: number): string => {
  if (argument instanceof Uint8Array) return Buffer.from(argument).toString();
  if (typeof argument === 'string') {
    if (isWellFormed(argument)) return argument;
    throw new UsageError(`Argument ${index + 1} contains half of a surrogate pair. Pass a well-formed string.`);
  }
  if (Number.isFinite(argument) || typeof argument === 'bigint' || typeof argument === 'boolean')
    return String(argument);
  if (typeof argument === 'object' && (argument === null || Array.isArray(argument) || isPlainObject(argument)))
    return JSON.stringify(argument);
  const what = argument instanceof Object ? `a ${argument.constructor.name}` : String(argument);
  throw new UsageError(
    `Argument ${index + 1} is ${what}. Pass a string, a finite number, a boolean, bytes or JSON data.`,
  );
};

const withText = (value: unknown): unknown => {
  if (Array.isArray(value)) return value.map(withText);
  return value instanceof Uint8Array && isUtf8(value) ? Buffer.from(value).toString() : value;
};

const valueIn = (result: ToolResult): unknown => {
  if ('value' in result) return result.value;
  const { fields, text = null } = result;
  if (fields === undefined) return text;
  return 'value' in fields ? fields.value : fields;
};

type Failure = RequestFailure & Required<Pick<RequestFailure, 'known'>>;

const failureIn = ({ exitCode, failure, text = 'the operation failed' }: ToolResult): Failure => {
  if (failure === undefined) return { tag: 'Failed', known: 'unknown', message: text };
  // The stores refuse a command, such as the increment of a word, with this exit code and without changing anything.
  const isRefusal = exitCode === exitCodes.usage && 'error' in failure && failure.error !== 'UNREADABLE_REPLY';
  return isRefusal ? { known: 'not executed', ...failure, tag: 'Refused' } : { known: 'unknown', ...failure };
};

/** The value or the failure in an operation's result. Unless `bytes` is set, valid UTF-8 becomes a string. */
export const outcomeOf = (result: ToolResult, bytes: boolean): E.Either<Failure, unknown> => {
  if ((result.exitCode ?? exitCodes.ok) !== exitCodes.ok) return E.left(failureIn(result));
  return E.right(bytes ? valueIn(result) : withText(valueIn(result)));
};
