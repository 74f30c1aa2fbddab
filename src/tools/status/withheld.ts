/**
 * The forms of violations and exceptions that a node's log may hold. Logs travel to collectors that many people read,
 * and evidence or an exception's text can quote any stored key or value.
 */

import { thrownAt } from '../../platform/text/thrown-at.js';
import type { Violation } from '../../spec/check.js';
import { framesOf } from '../../spec/error-stack.js';

/** For each code, the fields of its evidence that name only code, files or positions. */
const placeFields: Readonly<Record<string, readonly string[]>> = {
  APPLICATION_DIFFERS: ['application', 'client', 'session', 'seqno'],
  COMPONENTS_WRONG: ['twice', 'missing'],
  JOURNAL_NOT_WRITTEN: ['message'],
  MONITOR_REFUSED: ['falseGuard', 'channel'],
  REDUCTION_OBLIGATION: ['index', 'event', 'events', 'message'],
  STATE_MISMATCH: ['component'],
  UNDECLARED_CHANGE: ['component'],
  UNKNOWN_COMPONENT: ['component'],
};

const framesText = (stack: unknown): string | undefined => framesOf(stack).join('\n') || undefined;

/** An exception's class, place and frames. `stack` is a result of `stackOf`. */
export const exceptionWithoutData = (stack: string | undefined): { message: string; stack: string | undefined } => {
  const frames = framesText(stack);
  const name = /^\w+(?=: )/.exec(stack ?? '')?.[0] ?? 'an exception';
  const place = thrownAt(frames);
  return { message: `${name} was thrown${place === undefined ? '' : ` at ${place}`}`, stack: frames };
};

/** `violation` with only the evidence that says where it happened. A field that is not known to be safe is left out. */
export const violationWithoutData = (violation: Violation): Violation => {
  const { code, rule, evidence, wordsWithoutData } = violation;
  const fields = Object.hasOwn(placeFields, code) ? (placeFields[code] ?? []) : [];
  const kept = [
    ['message', wordsWithoutData],
    ...fields.map((name) => [name, evidence[name]]),
    ['stack', framesText(evidence.stack)],
  ];
  return { code, rule, evidence: Object.fromEntries(kept.filter(([, value]) => value !== undefined)) };
};
