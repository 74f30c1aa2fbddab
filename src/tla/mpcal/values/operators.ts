/** The operators that compiled labels call. `Library` runs the remaining ones of the standard modules. */
import { add, atLeast, atMost, divide, greater, less, modulo, multiply, subtract } from './arithmetic.js';
import { asBoolean, asInteger, elementsOf, entriesOf, itemsOf, mismatch } from './contents.js';
import { type Data, DataError, isFunction, isSequence, isSet, modelValue } from './data.js';
import {
  apply,
  assign,
  domainOf,
  field,
  functionOf,
  hasKey,
  lookUp,
  merge,
  put,
  putAt,
  singleton,
  sizeOf,
  tabulate,
  update,
  without,
} from './functions.js';
import { same } from './order.js';
import { append, concat, head, lengthOf, selectSeq, sequenceOf, subSeq, tail } from './sequences.js';
import {
  cardinality,
  difference,
  exists,
  filter,
  forAll,
  has,
  imageOf,
  intersection,
  range,
  setOf,
  union,
  unionOf,
} from './sets.js';

const bagSum = (bag: Data, other: Data): Data =>
  entriesOf(other).reduce((sum: Data, [item, copies]) => assign(sum, item, add(lookUp(sum, item) ?? 0, copies)), bag);

const bagDifference = (bag: Data, other: Data): Data => {
  const rest = entriesOf(other).reduce(
    (left: Data, [item, copies]) =>
      hasKey(left, item) ? assign(left, item, subtract(apply(left, item), copies)) : left,
    bag,
  );
  return without(rest, setOf(entriesOf(rest).flatMap(([item, copies]) => (asInteger(copies) > 0 ? [] : [item]))));
};

const extreme = (set: Data, pick: (a: number, b: number) => number): number => {
  const items = elementsOf(set).map(asInteger);
  return items.length === 0 ? mismatch(set, 'a set that is not empty') : items.reduce((a, b) => pick(a, b));
};

/** The operators of TLA+ on node values, by the names that generated code uses. They throw if there is no result. */
export const operators = {
  add,
  append,
  apply,
  asBoolean,
  assign,
  atLeast,
  atMost,
  bagCardinality: (bag: Data): number => entriesOf(bag).reduce((sum, [, copies]) => sum + asInteger(copies), 0),
  bagDifference,
  bagSum,
  cardinality,
  concat,
  difference,
  divide,
  domainOf,
  exists,
  fail: (sentence: string): never => {
    throw new DataError(sentence);
  },
  field,
  filter,
  foldLeft: (op: (result: Data, item: Data) => Data, base: Data, s: Data): Data =>
    itemsOf(s).reduce((result: Data, item) => op(result, item), base),
  forAll,
  functionOf,
  greater,
  has,
  hasKey,
  head,
  imageOf,
  intersection,
  isBoolean: (value: Data): boolean => typeof value === 'boolean',
  isFunction,
  isInteger: (value: Data): boolean => typeof value === 'number',
  isSequence: (value: Data): boolean => isSequence(value),
  isSet: (value: Data): boolean => isSet(value),
  isString: (value: Data): boolean => typeof value === 'string',
  /** A value that is computed when it is first needed. */
  lazy: (compute: () => Data): (() => Data) => {
    let value: Data | undefined;
    return () => {
      value ??= compute();
      return value;
    };
  },
  lengthOf,
  less,
  maximum: (set: Data): number => extreme(set, Math.max),
  merge,
  minimum: (set: Data): number => extreme(set, Math.min),
  modelValue,
  modulo,
  multiply,
  put,
  putAt,
  range,
  same,
  selectSeq,
  sequenceOf,
  setOf,
  singleton,
  sizeOf,
  subSeq,
  subtract,
  tabulate,
  tail,
  union,
  unionOf,
  update,
  without,
};

export type OperatorName = keyof typeof operators;
