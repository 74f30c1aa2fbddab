/** The standard module Sequences. As in TLC, `Len`, `\o`, `SubSeq` and `Tail` also work on strings. */
import { asBoolean, asInteger, asSequence, isString, mismatch } from '../values/expect.js';
import { sequenceOf } from '../values/functions.js';
import { sequenceSet } from '../values/products.js';
import { brief } from '../values/show.js';
import { reserveValue, type Value, ValueError } from '../values/value.js';
import { type BuiltInModule, higherOrder, natives, type OperatorValue } from './native.js';

const lengthOf = (value: Value): number => (isString(value) ? value.text.length : asSequence(value).length);

const subsequence = (value: Value, from: Value, to: Value): Value => {
  const [first, last, length] = [asInteger(from), asInteger(to), lengthOf(value)];
  if (first <= last && (first < 1 || last > length))
    throw new ValueError(`${first}..${last} is not within the domain of ${brief(value)}`);
  const [start, end] = first <= last ? [first - 1, last] : [0, 0];
  return isString(value)
    ? value.table.string(value.text.slice(start, end))
    : sequenceOf(asSequence(value).slice(start, end));
};

const concatenation = (a: Value, b: Value): Value => {
  reserveValue(2 * lengthOf(a));
  if (!isString(a)) return sequenceOf(asSequence(a).concat(asSequence(b)));
  return isString(b) ? a.table.string(a.text + b.text) : mismatch(b, 'a string');
};

const notEmpty = (value: Value): never => mismatch(value, 'a sequence that is not empty');

export const sequences: BuiltInModule = {
  natives: {
    ...natives({
      Seq: sequenceSet,
      Len: lengthOf,
      '\\o': concatenation,
      Append: (s, item) => sequenceOf(asSequence(s).toSpliced(Number.MAX_SAFE_INTEGER, 0, item)),
      Head: (s) => asSequence(s)[0] ?? notEmpty(s),
      Tail: (s) => (lengthOf(s) === 0 ? notEmpty(s) : subsequence(s, 2, lengthOf(s))),
      SubSeq: subsequence,
    }),
    SelectSeq: higherOrder([0, 1], (s: Value, test: OperatorValue) =>
      sequenceOf(asSequence(s).filter((item) => asBoolean(test(item)))),
    ),
  },
};
