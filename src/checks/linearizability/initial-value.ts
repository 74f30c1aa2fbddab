/** The value with which the objects of a history start, if it is not the model's own. */
import { Scanner } from '../../platform/text/scanner.js';
import { TextError } from '../../platform/text/text-error.js';
import { E } from '../../spec/prelude.js';
import { plainOf } from './edn.js';
import { EdnReader } from './edn-reader.js';
import type { ModelName } from './history.js';
import type { Value } from './value.js';

const valueIn = (text: string): Value | undefined => {
  const reader = new EdnReader(new Scanner([text]));
  try {
    const form = reader.form();
    return reader.peek() === '' ? plainOf(form) : undefined;
  } catch (error) {
    if (error instanceof TextError) return undefined;
    throw error;
  }
};

/** Reads `text` as one value in EDN. `Left` is a clause that says why `model` cannot start with it. */
export const initialValueOf = (model: ModelName, text: string): E.Either<string, Value> => {
  if (model === 'queue' || model === 'lock') return E.left(`does not apply to the model ${model}`);
  const value = valueIn(text);
  if (value === undefined) return E.left(`takes one value in EDN, such as 0, nil or "a b", not ${text || 'nothing'}`);
  if (model === 'counter' && !Number.isSafeInteger(value))
    return E.left(`takes a whole number for the model counter, not ${text}`);
  return E.right(value);
};
