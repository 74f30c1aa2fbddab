/** The text of a value for `ToString` and `Print`. Unlike an error message, it lists whatever is lazy. */
import { asFunction } from '../values/expect.js';
import { isSizeExact, sizeMaxOf } from '../values/sets.js';
import { brief, show } from '../values/show.js';
import { Atom, elementsMax, itemsOf, SetValue, type Value, ValueError } from '../values/value.js';

/** Enumerates the lazy parts. A set that is too large keeps its rule, such as `Nat`, if its text omits nothing. */
const listParts = (value: Value): void => {
  if (typeof value !== 'object' || value instanceof Atom) return;
  if (!(value instanceof SetValue)) {
    const f = asFunction(value);
    listParts(f.domain);
    f.values.forEach(listParts);
    return;
  }
  const isTooLarge = isSizeExact(value) ? sizeMaxOf(value) > elementsMax : !Number.isFinite(sizeMaxOf(value));
  if (!isTooLarge) itemsOf(value).forEach(listParts);
  else if (show(value).includes('...'))
    throw new ValueError(`the set ${brief(value)} has no text, because it cannot be enumerated; use a finite set`);
};

/** A text that no other value has. Throws a `ValueError` if there is none. */
export const textOf = (value: Value): string => {
  listParts(value);
  return show(value);
};

/** Like `textOf`, for output that must not fail. It abbreviates the parts that cannot be enumerated. */
export const printedText = (value: Value): string => {
  try {
    return textOf(value);
  } catch (error) {
    if (!(error instanceof ValueError)) throw error;
    return show(value);
  }
};
