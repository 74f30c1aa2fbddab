/** Sequences. Indexing, appending and truncating take logarithmic time. As in TLC, some also work on strings. */
import { asBoolean, asInteger, brief, itemsOf, mismatch } from './contents.js';
import { type Data, DataError, isLongSequence, isShortSequence, smallSizeMax } from './data.js';
import { itemAt, itemsBetween, longSequenceOf, prefixOf, withItem } from './pages.js';

/** The sequence of `items`. It takes over the array. */
export const sequenceOf = (items: readonly Data[]): Data =>
  items.length > smallSizeMax ? longSequenceOf(items) : items;

/** `Len(s)`. */
export const lengthOf = (s: Data): number => {
  if (isShortSequence(s) || typeof s === 'string') return s.length;
  return isLongSequence(s) ? s.$length : mismatch(s, 'a sequence');
};

/** `Append(s, item)`. */
export const append = (s: Data, item: Data): Data =>
  isLongSequence(s) ? withItem(s, s.$length, item) : sequenceOf([...itemsOf(s), item]);

/** `a \o b`. */
export const concat = (a: Data, b: Data): Data => {
  if (typeof a === 'string') return typeof b === 'string' ? a + b : mismatch(b, 'a string');
  return isLongSequence(a) ? itemsOf(b).reduce(append, a) : sequenceOf([...itemsOf(a), ...itemsOf(b)]);
};

/** `SubSeq(s, from, to)`. */
export const subSeq = (s: Data, from: Data, to: Data): Data => {
  const [first, last, length] = [asInteger(from), asInteger(to), lengthOf(s)];
  if (first > last) return typeof s === 'string' ? '' : [];
  if (first < 1 || last > length) throw new DataError(`${first}..${last} is not within the domain of ${brief(s)}`);
  if (first === 1 && last === length) return s;
  if (!isLongSequence(s)) return (s as string | readonly Data[]).slice(first - 1, last);
  return first === 1 && last > smallSizeMax ? prefixOf(s, last) : sequenceOf(itemsBetween(s, first - 1, last));
};

const notEmpty = (s: Data): never => mismatch(s, 'a sequence that is not empty');

/** `Head(s)`. */
export const head = (s: Data): Data => (isLongSequence(s) ? itemAt(s, 0) : (itemsOf(s)[0] ?? notEmpty(s)));

/** `Tail(s)`. */
export const tail = (s: Data): Data => (lengthOf(s) === 0 ? notEmpty(s) : subSeq(s, 2, lengthOf(s)));

/** `SelectSeq(s, keeps)`. */
export const selectSeq = (s: Data, keeps: (item: Data) => Data): Data =>
  sequenceOf(itemsOf(s).filter((item) => asBoolean(keeps(item))));
