/** The client errors that all systems share. Each says whether the request may have executed. */
import { unknownOutcome } from '../platform/unknown-outcome.js';

/** Whether a failed request was executed. With `unknown`, it may have executed, or may still execute. */
export type Known = 'unknown' | 'not executed' | 'executed';

/** No reply arrived in time. `message` explains `known` in words. */
export interface Timeout {
  readonly tag: 'Timeout';
  readonly message: string;
  readonly known: Known;
  readonly timeoutMs: number;
}

/** The session ended with the request unanswered. */
export interface SessionExpired {
  readonly tag: 'SessionExpired';
  readonly message: string;
  readonly known: 'unknown';
}

/** The client was closed with the request unanswered. */
export interface Closed {
  readonly tag: 'Closed';
  readonly message: string;
  readonly known: Known;
}

/** The request is invalid, which indicates a bug in the caller. */
export interface BadArgument {
  readonly tag: 'BadArgument';
  readonly message: string;
  readonly known: 'not executed';
}

/** The key exceeds the cluster's size limit. */
export interface KeyTooLong {
  readonly tag: 'KeyTooLong';
  readonly message: string;
  readonly known: 'not executed';
}

/** A value exceeds the cluster's size limit. */
export interface ValueTooLarge {
  readonly tag: 'ValueTooLarge';
  readonly message: string;
  readonly known: 'not executed';
}

/** The errors that any session client can return. */
export type SessionFailure = Timeout | SessionExpired | Closed;

const whatIsKnown = (sent: boolean): { readonly known: Known; readonly words: string } =>
  sent
    ? { known: 'unknown', words: unknownOutcome('the request was executed') }
    : { known: 'not executed', words: 'the request was not sent, and will not be executed' };

/** Creates a `Timeout`. `sent` says whether the request was sent to any node. */
export const timedOut = (timeoutMs: number, sent: boolean): Timeout => {
  const { known, words } = whatIsKnown(sent);
  return { tag: 'Timeout', known, message: `no answer within ${timeoutMs} ms; ${words}`, timeoutMs };
};

/** Creates the `Timeout` for a request that was not sent because the service is too busy to reply in time. */
export const overloaded = (timeoutMs: number): Timeout => ({
  tag: 'Timeout',
  known: 'not executed',
  message: `OVERLOADED: the service is too busy to reply within ${timeoutMs} ms; the request was not sent, and will not be executed`,
  timeoutMs,
});

/** Creates a `Closed` error. `sent` says whether the request was sent to any node. */
export const closedError = (sent: boolean): Closed => {
  const { known, words } = whatIsKnown(sent);
  return { tag: 'Closed', known, message: `the client was closed before a reply arrived; ${words}` };
};

/** Creates a `BadArgument` error. `what` describes the problem, without a full stop. */
export const badArgument = (what: string): BadArgument => ({
  tag: 'BadArgument',
  known: 'not executed',
  message: `BAD_ARGUMENT: ${what}; nothing was executed`,
});

/** Creates the error for an oversized key of length `bytes`. */
export const keyTooLong = (bytes: number): KeyTooLong => ({
  tag: 'KeyTooLong',
  known: 'not executed',
  message: `KEY_TOO_LONG: the key has ${bytes} bytes, which exceeds the cluster's limit; nothing was executed`,
});

/** Creates the error for an oversized value of length `bytes`. */
export const valueTooLarge = (bytes: number): ValueTooLarge => ({
  tag: 'ValueTooLarge',
  known: 'not executed',
  message: `VALUE_TOO_LARGE: the value has ${bytes} bytes, which exceeds the cluster's limit; nothing was executed`,
});

/** Returns why `timeoutMs` is invalid, or `undefined` if it is valid. `Infinity` is allowed. */
export const timeoutProblem = (timeoutMs: number): string | undefined =>
  typeof timeoutMs === 'number' && timeoutMs >= 0
    ? undefined
    : 'the timeout must be a number of milliseconds, at least 0';

/** The error for a request whose session expired before a reply arrived. */
export const sessionExpired: SessionExpired = {
  tag: 'SessionExpired',
  known: 'unknown',
  message: `SESSION_EXPIRED: the session expired before a reply arrived; the request will not be executed from now on, but ${unknownOutcome('it already was')}`,
};
