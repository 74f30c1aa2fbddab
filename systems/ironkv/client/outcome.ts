/** The results and errors of client requests (README.md, "What clients add"). */

import type { KeyTooLong, SessionFailure, ValueTooLarge } from '../../../src/client/failure.js';
import { unknownOutcome } from '../../../src/platform/unknown-outcome.js';
import type { CommandError, Outcome } from '../shared/commands.js';

/** Why a request has no outcome. `known` says whether it may have executed, and `message` explains that in words. */
export type ClientError =
  | SessionFailure
  | KeyTooLong
  | ValueTooLarge
  | { readonly tag: 'OutOfWindow'; readonly message: string; readonly known: 'unknown' }
  /** Another request of the ordered session, earlier or later, timed out, which ended the session. */
  | { readonly tag: 'OrderLost'; readonly message: string; readonly known: 'unknown' };

/** How a request ended. */
export type Settlement =
  { readonly tag: 'outcome'; readonly outcome: Outcome } | { readonly tag: 'failed'; readonly error: ClientError };

/** A request that ended without an outcome. */
export const failed = (error: ClientError): Settlement => ({ tag: 'failed', error });

/** The write was executed, and failed: it changed nothing. */
export interface CommandFailure {
  readonly tag: 'Failed';
  readonly error: CommandError;
  /** The store's memory quota refused the write. `error` is then `VALUE_TOO_LARGE`. */
  readonly outOfMemory?: true;
  /** A transaction exceeded the budget of a request. `error` is then `OUT_OF_RANGE`. */
  readonly overBudget?: true;
  /** The keys share a tag that is still being moved, so a retry may succeed. `error` is then `KEYS_APART`. */
  readonly isMoving?: true;
  readonly message: string;
}

const failureWords: Readonly<Record<CommandError, string>> = {
  NOT_AN_INTEGER: 'the value is not a decimal integer, or exceeds 2^53 - 1',
  OUT_OF_RANGE: 'the sum would exceed 2^53 - 1',
  NOT_A_NUMBER: 'the value is not a decimal number',
  KEYS_APART: 'the keys are on different hosts',
  VALUE_TOO_LARGE: 'the result would be longer than the cluster allows',
};

/** Builds the error for a command that executed and failed. */
export const commandFailure = (error: CommandError): CommandFailure => ({
  tag: 'Failed',
  error,
  message: `${error}: ${failureWords[error]}; nothing was changed`,
});

/** A transaction could not wait any longer for its tag. */
export const tagIsMoving: CommandFailure = {
  tag: 'Failed',
  error: 'KEYS_APART',
  isMoving: true,
  message: 'KEYS_APART: the keys of this tag are being moved between hosts, so try again; nothing was changed',
};

/**
 * The client's `window` exceeds the cluster's `sessionWindowMax`. The outcome is unknown, because another copy of the
 * request, sent after earlier requests had finished, may have fit the window and executed.
 */
export const outOfWindow: ClientError = {
  tag: 'OutOfWindow',
  known: 'unknown',
  message: `OUT_OF_WINDOW: the client's window is larger than the cluster's; ${unknownOutcome('the request was executed')}`,
};

/** The ordered session ended because another of its requests timed out. */
export const orderLost: ClientError = {
  tag: 'OrderLost',
  known: 'unknown',
  message: `another request of this ordered session was abandoned, which ended the session; ${unknownOutcome('this request was executed')}`,
};

/**
 * Another request of the session was refused with `SESSION_EXPIRED`, or the cluster ID changed. After an expiry, the
 * owner of this request's key may not have learned of it yet, and may still execute the request.
 */
export const sessionGone: ClientError = {
  tag: 'SessionExpired',
  known: 'unknown',
  message: `SESSION_EXPIRED: the session expired before a reply arrived; ${unknownOutcome('the request was executed, or still will be,')}`,
};
