/** Serializes action records for journals. */
import { fromPlain, toPlain } from '../../protocol/values/plain.js';
import { E } from '../../spec/prelude.js';

/** An action record as text. */
export const actionText = (action: unknown): string => JSON.stringify(toPlain(action));

/** Parses an action record. `Left` says why the text is invalid. */
export const actionIn = <W>(text: string): E.Either<string, W> => {
  try {
    return fromPlain(JSON.parse(text)) as E.Either<string, W>;
  } catch {
    return E.left('it is not JSON');
  }
};
