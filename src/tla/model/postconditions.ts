/** What is checked and reported after the search: the POSTCONDITION, and the line at which a log was rejected. */

import type { Violation } from '../../spec/check.js';
import { levels } from '../modules/facts.js';
import { placeOf } from '../syntax/source.js';
import { asBoolean } from '../values/expect.js';
import { show } from '../values/show.js';
import { asEvaluationError, violationFrom } from './failures.js';
import type { UnmatchedLine } from './log-progress.js';
import { type Spec, termNamed } from './spec.js';
import { constantAs } from './temporal.js';
import { type SpecViolation, variablesIn } from './traces.js';

/** Returns the check. Throws a `TlaError` at once if a postcondition reads a variable. */
export const postconditionsOf = (spec: Spec): (() => Violation[]) => {
  const conditions = spec.config.sections.POSTCONDITION.map((name) => {
    // TLCGet has the level of a variable.
    const { isImpure } = spec.analysis.of(termNamed(spec, name, levels.state));
    return { rule: name.text, term: termNamed(spec, name, isImpure ? levels.state : levels.constant) };
  });
  return () =>
    conditions.flatMap(({ rule, term }) => {
      try {
        return constantAs(spec, term, asBoolean)
          ? []
          : [{ code: 'POSTCONDITION', rule, evidence: { at: placeOf(term.span) } }];
      } catch (error) {
        return [violationFrom(asEvaluationError(error))];
      }
    });
};

/** The ways in which specs say that a log must be matched to its end. */
const rejections: readonly string[] = ['POSTCONDITION', 'TEMPORAL_PROPERTY', 'DEADLOCK'];

/**
 * Adds the unmatched line to a violation that it may explain. One without a trace also gets the state before the line.
 */
export const withUnmatched = (spec: Spec, violation: SpecViolation, line: UnmatchedLine | undefined): SpecViolation => {
  const { code, trace } = violation;
  const isRejection = rejections.includes(code) || (code === 'ASSERTION' && trace.length === 0);
  if (line === undefined || !isRejection) return violation;
  const variables = line.state === undefined || trace.length > 0 ? [] : [...variablesIn(spec, line.state)];
  const stuckState = variables.map(([name, value]) => `/\\ ${name} = ${show(value)}`).join('\n');
  const detail = { unmatchedAt: line.place, unmatched: show(line.entry), ...(stuckState !== '' && { stuckState }) };
  return { ...violation, evidence: { ...violation.evidence, ...detail } };
};
