/** Turns an error in a user's file into a usage error that names the file and the line. */

import { TextError } from '../../../text/text-error.js';
import { UsageError } from './outcome.js';

/** The result of `read(path)`. Throws a `UsageError` if `read` throws a `TextError`. */
export const fromFile = <A>(path: string, read: (path: string) => A): A => {
  try {
    return read(path);
  } catch (error) {
    throw error instanceof TextError ? new UsageError(`${error.in(path)}.`) : error;
  }
};
