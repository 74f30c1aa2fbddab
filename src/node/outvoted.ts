/** The violation with which a node stops once a comparison of replicas has outvoted it. */
import type { Violation } from '../spec/check.js';

/** `finding` says where the replicas differ, and quotes no stored data. */
export const outvoted = (finding: string): Violation => {
  const message = `STATE_DIFFERS: ${finding}; the service is not deterministic, or the builds or machines differ`;
  return {
    code: 'HOST_THREW',
    rule: 'a replica has the same state as a majority',
    evidence: { message },
    wordsWithoutData: message,
    isDivergence: true,
  };
};
