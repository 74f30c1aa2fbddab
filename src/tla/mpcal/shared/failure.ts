/** The errors that stop a process, worded alike by the host and the protocol. */
import { DescribedError } from '../../../spec/stop-node.js';
import { brief } from '../values/contents.js';
import { type Data, DataError } from '../values/data.js';

/** An error whose message already names its line. */
export class LocatedError extends DataError {
  override readonly name: string = 'LocatedError';
}

/** Its message quotes only the spec. */
class FailedAssertion extends LocatedError {}

/** Throws the error for a failed `assert`. `place` is `file:line`. */
export const failAssertion = (text: string, place: string): never => {
  throw new FailedAssertion(`${place}: the assertion ${text} failed`);
};

/** Adds the process and its label to an error of the spec. Other errors are returned as they are. */
export const inLabel = (error: unknown, instance: string, self: Data, label: string, place?: string): unknown => {
  if (!(error instanceof DataError)) return error;
  const prefix = error instanceof LocatedError || place === undefined ? '' : `${place}: `;
  const words = (what: string): string =>
    `${prefix}${what}, in the label ${label} of the process ${instance}[${brief(self)}]`;
  const withoutData = error instanceof FailedAssertion ? error.message : 'an expression or a resource failed';
  return new DescribedError(words(error.message), words(withoutData), { cause: error });
};
