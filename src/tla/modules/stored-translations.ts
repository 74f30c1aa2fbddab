/**
 * Nothing here rewrites a stored PlusCal translation, so it may be older than its algorithm. The model checker and the
 * prover therefore check the stored text first, and after a pass also the algorithm.
 */
import { TlaError } from '../syntax/source.js';
import type { TranslationUse } from './algorithm.js';

/** The options that restrict a check to one of the two texts. */
export interface TranslationOptions {
  /** Checks only the PlusCal algorithm, even if its file holds a translation. */
  readonly translate?: boolean | undefined;
  /** Checks only the stored translation. */
  readonly stored?: boolean | undefined;
  /** Set for the second check of the two. */
  readonly refreshes?: boolean | undefined;
}

/** Throws a `TlaError` if the options contradict each other. */
export const translationUseOf = ({ translate, stored, refreshes }: TranslationOptions): TranslationUse => {
  if (translate && stored) throw new TlaError(undefined, '--translate and --stored exclude each other; remove one');
  if (refreshes) return 'refresh';
  return translate ? 'ignore' : 'keep';
};

/** The warning for a result that says nothing about the algorithms of these modules. */
export const aboutStoredText = (modules: readonly string[]): string =>
  `this result is about the stored translation in ${modules.join(', ')}, which may be out of date; --translate checks the PlusCal algorithm`;

/** The warning for a second check that did not pass. */
export const aboutAlgorithm = (modules: readonly string[]): string =>
  `this result is about the PlusCal algorithm of ${modules.join(', ')}, whose stored translation passes; if you edited the translation by hand, use --stored`;

/** The warning for an algorithm that lacks labels which its stored translation has. */
export const aboutLabels = (module: string): string =>
  `the algorithm of ${module} is checked with -label, as its stored translation suggests; confirm that with the comment "PlusCal options (label)"`;

/** A removed `fair` looks the same as a flag of the translator, so only the author can tell which of the two it was. */
export const aboutFairness = (module: string, flags: readonly string[]): string =>
  `the stored translation of ${module} has fairness that its algorithm lacks; if that is intended, add the comment "PlusCal options (${flags.join(', ')})"`;
