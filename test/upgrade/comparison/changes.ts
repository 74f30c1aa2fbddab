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

const noError = /^(?!'-)(?!'the node)/;

/** Delete the entries of a release once it is no longer the last. */
export const changes: readonly Change[] = [
  {
    after: '0.8.0',
    changelog: 'OVER_BUDGET',
    expected:
      /^'-ERR (OVER_BUDGET|the script created or copied|the transaction would copy|the commands and the values)/,
    actual: noError,
  },
  {
    after: '0.8.0',
    changelog: 'GETRANGE',
    expected: /^'-ERR the reply would be larger than the store allows/,
    actual: noError,
  },
  {
    after: '0.8.0',
    changelog: 'names the limit',
    expected:
      /^'-ERR (the script was not run [^(]*\()?(the transaction would copy|the script created|the commands and the values|the reply would be larger)/,
    actual: /^'-ERR (OVER_BUDGET|.* \([^)]*(MiB|bytes)[^)]*\); nothing was executed)/,
  },
];

/** The differences from `release` that no change explains. */
export const unexplained = (differences: readonly Difference[], release: string): Difference[] =>
  differences.filter(
    ({ expected, actual }) =>
      !changes.some((one) => one.after === release && one.expected.test(expected) && one.actual.test(actual)),
  );
