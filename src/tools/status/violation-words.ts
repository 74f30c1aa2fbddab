/** A violation in words. */

import { thrownAt } from '../../platform/text/thrown-at.js';
import type { Violation } from '../../spec/check.js';
import { evidenceParts } from './evidence-words.js';

const goalsShownMax = 8;

const pictureOf = ({ evidence }: Violation): readonly string[] =>
  Array.isArray(evidence.picture) ? evidence.picture.map(String) : [];

const ruleWords = ({ code, rule }: Violation): string => `the rule "${rule}" is broken (${code})`;

/** The message of the exception with which a simulated service stops its node. */
export const brokenRuleMessage = ({ rule, evidence }: Violation): string =>
  `it breaks the rule "${rule}": ${JSON.stringify(evidence)}`;

/** Shows such an exception as the service's rule. Its code stays, because saved counterexamples have it. */
const withUsersRule = (violation: Violation): Violation => {
  const [, rule, evidence] = /it breaks the rule "(.*?)": (\{.*\})/s.exec(String(violation.evidence.message)) ?? [];
  return rule === undefined ? violation : { ...violation, rule, evidence: { evidence } };
};

/** The broken rule; or, for an exception in a system's code, its place and message. */
export const violationHeadline = (found: Violation): string => {
  const violation = withUsersRule(found);
  const { stack, message } = violation.evidence;
  const place = thrownAt(stack);
  if (place === undefined) return ruleWords(violation);
  return `exception at ${place}: ${String(message).split('\n')[0]} (${violation.code})`;
};

/** The evidence that `violationHeadline` leaves out, one field a line. */
export const evidenceLines = (found: Violation): readonly string[] => {
  const violation = withUsersRule(found);
  const { waitingFor, ...rest } = violation.evidence;
  if (Array.isArray(waitingFor) && waitingFor.every((item) => typeof item === 'string')) {
    const more = waitingFor.length - goalsShownMax;
    const goals = more > 1 ? [...waitingFor.slice(0, goalsShownMax), `${more} more`] : waitingFor;
    return [...goals.map((item) => `  waitingFor: ${item}`), ...evidenceLines({ ...violation, evidence: rest })];
  }
  const { message, ...others } = violation.evidence;
  const isInHeadline = thrownAt(others.stack) !== undefined && !String(message).includes('\n');
  const parts = evidenceParts(isInHeadline ? others : violation.evidence);
  return [...parts.map((part) => `  ${part}`), ...pictureOf(violation)];
};

/** The rule, the code and the evidence. A picture in the evidence follows on lines of its own. */
export const violationWords = (found: Violation): string => {
  const violation = withUsersRule(found);
  const place = thrownAt(violation.evidence.stack);
  const details = [...evidenceParts(violation.evidence), ...(place ? [`thrown at ${place}`] : [])].join('; ');
  return [`${ruleWords(violation)}${details === '' ? '' : `: ${details}`}`, ...pictureOf(violation)].join('\n');
};
