/** A violation in words. */

import { thrownAt } from '../../platform/text/thrown-at.js';
import type { Violation } from '../../spec/check.js';
import type { BrokenRule } from '../../spec/stop-node.js';
import { evidenceParts } from './evidence-words.js';

const goalsShownMax = 8;

const pictureOf = ({ evidence }: Violation): readonly string[] =>
  Array.isArray(evidence.picture) ? evidence.picture.map(String) : [];

const ruleWords = ({ code, rule }: Violation): string => `the rule "${rule}" is broken (${code})`;

/** Shows a `BrokenRule` exception as the service's rule. Its code stays, because saved counterexamples have it. */
const withUsersRule = (violation: Violation): Violation => {
  const broken = violation.evidence.brokenRule as BrokenRule['broken'] | undefined;
  return broken === undefined
    ? violation
    : { ...violation, rule: broken.rule, evidence: { evidence: broken.evidence } };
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
