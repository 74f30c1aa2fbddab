/**
 * A request is rejected if an expression has no value in the label that reads it, or in the process's next labels.
 * Those are tried out without effects: a write to a resource succeeds, and a read blocks. The process stays where it
 * was, so to the spec the request was never sent.
 */
import { type BadArgument, type SessionExpired, sessionExpired } from '../../../client/failure.js';
import { type Data, DataError, isModelValue, modelValue } from '../values/data.js';
import { LocatedError } from './failure.js';

/** Why the spec cannot use a request's untyped arguments, in any process (dry-run/argument-check.ts). */
export type ArgumentCheck = (request: {
  readonly name: string;
  readonly args: readonly string[];
}) => string | undefined;

/** How many labels are tried out after the one that reads a request. */
export const trialLabelsMax = 16;

/** In a label's witness, this follows the process if the request is rejected. The reason and the choices come next. */
export const rejectionMark = -1;

/** The client's error for an exception in `label`. A failed assertion or macro has none: it is a bug in the spec. */
export const reasonFor = (error: unknown, label: string): string | undefined =>
  error instanceof DataError && !(error instanceof LocatedError)
    ? `the spec cannot evaluate the label ${label} for this request: ${error.message}`
    : undefined;

/**
 * Replies and stored sessions hold this text, so it is a format. A spec's own result cannot be mistaken for it: no
 * model value has a space in its name, and any other result is sent as JSON.
 */
const prefix = 'BAD_REQUEST: ';

/** The result that stands for an error, in replies and sessions. The codec refuses half a surrogate pair. */
export const errorResult = (reason: string): Data => modelValue(prefix + reason.replace(/\p{Cs}/gu, '?'));

/** The result for a retry whose reply the node no longer has. */
export const expiredResult: Data = modelValue(sessionExpired.message);

/** The text of such a result in a reply. It is no JSON, so a client of release 0.2.0 cannot take it for a value. */
export const errorTextOf = (result: Data): string | undefined =>
  isModelValue(result) && isErrorText(result.$model) ? result.$model : undefined;

/** The client's error if a reply's text is that of `errorResult` or `expiredResult`. */
export const failureIn = (text: string): BadArgument | SessionExpired | undefined => {
  if (text === sessionExpired.message) return sessionExpired;
  return text.startsWith(prefix) ? { tag: 'BadArgument', known: 'not executed', message: text } : undefined;
};

/** Whether a reply's text is an error. */
export const isErrorText = (text: string): boolean => failureIn(text) !== undefined;
