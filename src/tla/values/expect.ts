/** Narrows a value to the kind that an operator needs, or throws a `ValueError`. */
import { brief } from './show.js';
import { type Atom, type FunctionValue, itemsOf, type SetValue, tableOf, type Value, ValueError } from './value.js';

export const mismatch = (value: Value, expected: string): never => {
  throw new ValueError(`found ${brief(value)}; expected ${expected}`);
};

export const asBoolean = (value: Value): boolean =>
  typeof value === 'boolean' ? value : mismatch(value, 'TRUE or FALSE');

export const asInteger = (value: Value): number => (typeof value === 'number' ? value : mismatch(value, 'an integer'));

export const isString = (value: Value): value is Atom & { readonly isModelValue: false } =>
  typeof value === 'object' && value.tag === 'atom' && !value.isModelValue;

/** The characters of a string. */
export const asText = (value: Value): string => (isString(value) ? value.text : mismatch(value, 'a string'));

export const asSet = (value: Value): SetValue =>
  typeof value === 'object' && value.tag === 'set' ? value : mismatch(value, 'a set');

/** The elements of a set, in ascending order. */
export const elementsOf = (value: Value): readonly Value[] => itemsOf(asSet(value));

/** `undefined` if `value` is no function. */
export const toFunction = (value: Value): FunctionValue | undefined => {
  if (typeof value !== 'object') return undefined;
  if (value.tag === 'function') return value;
  return value.tag === 'lazy' ? tableOf(value) : undefined;
};

export const asFunction = (value: Value): FunctionValue => toFunction(value) ?? mismatch(value, 'a function');

/** The elements of a sequence. */
export const asSequence = (value: Value): readonly Value[] => {
  const f = toFunction(value);
  return f?.isSequence === true ? f.values : mismatch(value, 'a sequence');
};

/** The components of a value that is bound to a pattern such as `<<x, y>>`. */
export const asTuple = (value: Value, length: number): readonly Value[] => {
  const f = toFunction(value);
  return f?.isSequence === true && f.values.length === length
    ? f.values
    : mismatch(value, `a tuple of ${length} values`);
};
