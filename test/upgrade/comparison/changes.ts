/** The replies that differ from those of a release on purpose. Each needs a line in the changelog. */
import type { Difference } from './compare.js';

/** A change of replies. The patterns apply to the texts of a `Difference`. */
export interface Change {
  /** The last release without it. */
  readonly after: string;
  /** Words from its line in the changelog. */
  readonly changelog: string;
  readonly expected: RegExp;
  readonly actual: RegExp;
}

/** Delete the entries of a release once it is no longer the last. */
export const changes: readonly Change[] = [];

/** The differences from `release` that no change explains. */
export const unexplained = (differences: readonly Difference[], release: string): Difference[] =>
  differences.filter(
    ({ expected, actual }) =>
      !changes.some((one) => one.after === release && one.expected.test(expected) && one.actual.test(actual)),
  );
