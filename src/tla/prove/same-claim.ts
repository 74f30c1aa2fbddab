/** Decides whether the proof of a stored PlusCal translation covers its algorithm too. */
import { type Formulas, meanTheSame } from '../meaning/comparison.js';
import { withinStack } from '../model/spec.js';
import { type Source, TlaError } from '../syntax/source.js';
import type { TlaProofOptions } from './api.js';
import { type Claim, LoadedClaim, termsOf } from './claim.js';

const formulasOf = ({ modules, assumptions, invariant, safety, spec, abstract, liveness }: Claim): Formulas => ({
  modules,
  lists: [
    ...[assumptions, invariant, safety].map(termsOf),
    ...[spec, abstract].flatMap(({ init, next, fairness, others }) => [init, next, fairness, others].map(termsOf)),
    liveness === undefined ? [] : [liveness],
  ],
});

/** The claim about the algorithm, if it is shown to mean the same as `stored`. */
export const sameClaimOfAlgorithm = (source: Source, options: TlaProofOptions, stored: Claim): Claim | undefined => {
  try {
    const fresh = withinStack(() => new LoadedClaim(source, { ...options, refreshes: true }));
    return meanTheSame(formulasOf, stored, fresh) ? fresh : undefined;
  } catch (error) {
    // The proof of the algorithm reports this mistake.
    if (error instanceof TlaError) return undefined;
    throw error;
  }
};
