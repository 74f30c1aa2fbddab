/** Flags that take a duration. */
import { quantityIn } from '../operations/config/units.js';
import { UsageError } from '../platform/outcome.js';

/** Node.js runs a longer timer at once. */
const timerMsMax = 2 ** 31 - 1;

/** Returns a parser for milliseconds, or a number with a unit as in the configuration. It throws a `UsageError`. */
export const durationFlag =
  (flag: string) =>
  (text: string): number => {
    const ms = quantityIn('durationMs', text);
    if (ms !== undefined && Number.isSafeInteger(ms) && ms >= 1) return ms;
    throw new UsageError(
      `${flag} takes a whole number of at least 1, in ms, or a duration such as 90s, not "${text}".`,
    );
  };

/** Parses `--timeout`. */
export const timeoutFlag = (text: string): number => Math.min(durationFlag('--timeout')(text), timerMsMax);
