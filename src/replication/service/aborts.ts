/** How the log records that a request or a timer was aborted in its rehearsal, and therefore fails without running. */
import { type AbortCause, abortCauses } from '../../refinement/call-limiter.js';
import { jsonOf } from '../../services/language.js';
import { bytesOf } from '../../services/machine.js';
import { requestDigest } from '../shared/requests.js';
import { isManaged, type ManagedState, recordsAborts } from './state.js';
import type { Timer, Timers } from './timers.js';

/**
 * The value by which the commands `fail` and `allow` name an aborted call: its digest, shifted by the cause. The digest
 * itself stands for a stack overflow. A further command would break the programs that handle each released one.
 */
export const abortValue = (digest: number, cause: AbortCause): number => {
  const shift = 1 + abortCauses.indexOf(cause);
  return digest < shift ? digest + shift : digest - shift;
};

/** Why the log fails the call with this digest, unless that is for a stack overflow. */
export const loggedAbort = (app: ManagedState, digest: number): AbortCause | undefined =>
  recordsAborts(app) ? abortCauses.find((cause) => app.overflows.includes(abortValue(digest, cause))) : undefined;

/** It covers the number of failures, so that a verdict does not apply to the timer's next attempt. */
export const timerDigest = (
  { failed }: Pick<Timers, 'failed'>,
  { key, request }: Pick<Timer, 'key' | 'request'>,
): number => requestDigest(bytesOf(jsonOf([key, request, failed?.get(key)?.count ?? 0])));

/** The `UserCall.key` of the call with this digest. A switch changes it, so new code starts without verdicts. */
export const callKey = (app: unknown, digest: number): string =>
  isManaged(app) ? `${app.version}.${app.switches ?? 0}.${digest}` : `${digest}`;
