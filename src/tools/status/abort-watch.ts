/** Logs the calls of a user's code that did not return. It shows their names, and never their arguments. */

import type { LimiterEvents } from '../../operations/limiter/process-limiter.js';
import { abortClause, type UserCall } from '../../refinement/call-limiter.js';
import type { Log } from './events.js';

const subjectOf = ({ kind, name, position }: UserCall): string => {
  const subject = kind === 'migration' ? name : `the ${kind} ${name}`;
  return position === undefined ? subject : `${subject} at log position ${position}`;
};

const fieldsOf = ({ name, kind, position }: UserCall) => ({ request: name, kind, position });

export const logAborts = (log: Log): LimiterEvents => ({
  onCallAborted: ({ call, cause }, endsProcess) => {
    const then = endsProcess ? 'The node exits, and does not run it again after a restart' : 'It has changed nothing';
    const message = `${abortClause(subjectOf(call), cause)}. ${then}.`;
    log('error', 'requestAborted', { message, ...fieldsOf(call), cause });
  },
  onCrashFound: ({ call, cause }) => {
    const message =
      cause === undefined
        ? `the last process ended during ${subjectOf(call)}. If that happens again, it fails without running.`
        : `${abortClause(subjectOf(call), cause)} before this restart. It fails without running.`;
    log(cause === undefined ? 'warn' : 'error', 'requestAborted', {
      message,
      ...fieldsOf(call),
      cause: cause ?? 'unknown',
    });
  },
});
