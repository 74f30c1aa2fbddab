/** A violation in words. */
import type { Violation } from '../../spec/check.js';
import { thrownAt } from '../../text/thrown-at.js';
import { evidenceParts } from './evidence-words.js';

const pictureOf = ({ evidence }: Violation): readonly string[] =>
  Array.isArray(evidence.picture) ? evidence.picture.map(String) : [];

const ruleWords = ({ code, rule }: Violation): string => `the rule "${rule}" is broken (${code})`;

/** The broken rule; or, for an exception in a system's code, its place and message. */
export const violationHeadline = (violation: Violation): string => {
  const { stack, message } = violation.evidence;
  const place = thrownAt(stack);
  if (place === undefined) return ruleWords(violation);
  return `exception at ${place}: ${String(message).split('\n')[0]} (${violation.code})`;
};

/** The evidence that `violationHeadline` leaves out, one field a line. */
export const evidenceLines = (violation: Violation): readonly string[] => {
  const { waitingFor, ...rest } = violation.evidence;
  if (Array.isArray(waitingFor) && waitingFor.every((item) => typeof item === 'string'))
    return [...waitingFor.map((item) => `  waitingFor: ${item}`), ...evidenceLines({ ...violation, evidence: rest })];
  const { message, ...others } = violation.evidence;
  const isInHeadline = thrownAt(others.stack) !== undefined && !String(message).includes('\n');
  const parts = evidenceParts(isInHeadline ? others : violation.evidence);
  return [...parts.map((part) => `  ${part}`), ...pictureOf(violation)];
};

/** The rule, the code and the evidence. A picture in the evidence follows on lines of its own. */
export const violationWords = (violation: Violation): string => {
  const place = thrownAt(violation.evidence.stack);
  const details = [...evidenceParts(violation.evidence), ...(place ? [`thrown at ${place}`] : [])].join('; ');
  return [`${ruleWords(violation)}${details === '' ? '' : `: ${details}`}`, ...pictureOf(violation)].join('\n');
};
