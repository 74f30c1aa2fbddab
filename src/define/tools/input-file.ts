/** Turns an error in a user's file into a usage error that names the file and the line. */

import { UsageError } from '../../platform/outcome.js';
import { TextError } from '../../platform/text/text-error.js';

/** The result of `read(path)`. Throws a `UsageError` if `read` throws a `TextError`. */
export const fromFile = <A>(path: string, read: (path: string) => A): A => {
  try {
    return read(path);
  } catch (error) {
    throw error instanceof TextError ? new UsageError(`${error.in(path)}.`) : error;
  }
};
