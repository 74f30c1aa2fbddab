/** Finds the runs that two versions of a long string or byte string share. */
import { sharedLengthMin, steps } from './instructions.js';

/** The operations that strings and byte strings both have. Each is native code. */
interface Kind<T> {
  readonly slice: (whole: T, from: number, to: number) => T;
  readonly areEqual: (a: T, b: T) => boolean;
  readonly indexOf: (whole: T, part: T, from: number) => number;
}

export const strings: Kind<string> = {
  slice: (whole, from, to) => whole.slice(from, to),
  areEqual: (a, b) => a === b,
  indexOf: (whole, part, from) => whole.indexOf(part, from),
};

export const byteStrings: Kind<Uint8Array> = {
  slice: (whole, from, to) => whole.subarray(from, to),
  areEqual: (a, b) => Buffer.compare(a, b) === 0,
  indexOf: (whole, part, from) => Buffer.from(whole.buffer, whole.byteOffset, whole.length).indexOf(part, from),
};

/** Each search may read all of the source. After this many, only runs that keep their distance are found. */
const searchesMax = 16;

/** The highest count up to `countMax` whose units all match. It compares in strides that double, and then halve. */
const matchingCount = (countMax: number, matches: (from: number, to: number) => boolean): number => {
  let count = 0;
  let stride = sharedLengthMin;
  for (; count + stride <= countMax && matches(count, count + stride); stride *= 2) count += stride;
  for (stride /= 2; stride >= 1; stride /= 2)
    if (count + stride <= countMax && matches(count, count + stride)) count += stride;
  return count;
};

/** The steps that make `wanted` from `source`, without `end`. They are empty if the two share no run. */
export const textSteps = <T extends string | Uint8Array>(kind: Kind<T>, source: T, wanted: T): readonly unknown[] => {
  const { slice, areEqual, indexOf } = kind;
  const countAfter = (from: number, at: number, countMax: number): number =>
    matchingCount(countMax, (a, b) => areEqual(slice(source, from + a, from + b), slice(wanted, at + a, at + b)));
  const countBefore = (from: number, at: number, countMax: number): number =>
    matchingCount(countMax, (a, b) => areEqual(slice(source, from - b, from - a), slice(wanted, at - b, at - a)));
  const out: unknown[] = [];
  let written = 0;
  const copy = (from: number, at: number, length: number): void => {
    if (at > written) out.push(steps.insert, slice(wanted, written, at));
    if (length > 0) out.push(length, from);
    written = at + length;
  };
  const suffix = countBefore(source.length, wanted.length, Math.min(source.length, wanted.length));
  const end = suffix < sharedLengthMin ? wanted.length : wanted.length - suffix;
  for (let at = 0, shift = 0, searches = 0, misses = 0; at + sharedLengthMin <= end;) {
    const probe = slice(wanted, at, at + sharedLengthMin);
    let from = at + shift;
    if (!areEqual(slice(source, from, from + sharedLengthMin), probe)) {
      // The first miss is usually the edit itself. Later searches are spread out, to reach beyond a long insertion.
      misses++;
      from = misses > 1 && (misses & (misses - 1)) === 0 && searches++ < searchesMax ? indexOf(source, probe, 0) : -1;
    }
    if (from < 0) {
      // Growing strides keep new data cheap to skip. The run that follows is extended backward.
      at += sharedLengthMin * Math.ceil(misses / 8);
      continue;
    }
    const back = countBefore(from, at, Math.min(from, at - written));
    copy(from - back, at - back, back + countAfter(from, at, Math.min(source.length - from, end - at)));
    shift = from - at;
    at = written;
    misses = 0;
  }
  if (out.length > 0 || end < wanted.length) copy(source.length - suffix, end, wanted.length - end);
  return out;
};
