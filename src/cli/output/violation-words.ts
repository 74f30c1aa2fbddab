/** A violation as a sentence for a person. */
import type { Violation } from '../../spec/check.js';
import { evidenceWords } from '../../system/monitoring/evidence-words.js';

/** The rule, the code and the evidence. A picture in the evidence follows on lines of its own. */
export const violationWords = ({ code, rule, evidence }: Violation): string => {
  const details = evidenceWords(evidence);
  const lines = Array.isArray(evidence.picture) ? evidence.picture.map((line) => `\n${String(line)}`).join('') : '';
  return `the rule "${rule}" is broken (${code})${details === '' ? '' : `: ${details}`}${lines}`;
};
