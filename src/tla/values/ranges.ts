/** The sets of integers `a..b`, `Nat` and `Int`, and the other sets that every spec has. */
import { foreignMember } from './compare.js';
import { isString } from './expect.js';
import { lazySet } from './sets.js';
import { emptySet, SetValue, type Value } from './value.js';

const newRange = (low: number, high: number): SetValue =>
  lazySet({
    sizeMax: high - low + 1,
    isSizeExact: true,
    has: (value) =>
      typeof value === 'number' ? value >= low && value <= high : foreignMember(value, 'a range of integers'),
    *stream() {
      for (let n = low; n <= high; n++) yield n;
    },
    count: () => BigInt(high) - BigInt(low) + 1n,
    at: (index) => Number(BigInt(low) + index),
    list: () => {
      const items: Value[] = [];
      for (let n = low; n <= high; n++) items.push(n);
      return items;
    },
    show: () => `${low}..${high}`,
  });

/** Ranges within `0..sharedHighMax` are made once. They are the domains of most sequences. */
const sharedHighMax = 63;
const shared = new Array<SetValue | undefined>((sharedHighMax + 1) ** 2).fill(undefined);

export const range = (low: number, high: number): SetValue => {
  if (high < low) return emptySet;
  if (low < 0 || high > sharedHighMax) return newRange(low, high);
  const index = low * (sharedHighMax + 1) + high;
  shared[index] ??= new SetValue(newRange(low, high).rule?.list());
  return shared[index];
};

/** A set that can only be asked whether it has an element. */
export const infiniteSet = (show: () => string, has: (value: Value) => boolean): SetValue =>
  lazySet({ sizeMax: Number.POSITIVE_INFINITY, isSizeExact: true, has, list: () => [], show });

export const naturals = infiniteSet(
  () => 'Nat',
  (value) => (typeof value === 'number' ? value >= 0 : foreignMember(value, 'Nat')),
);

export const integers = infiniteSet(
  () => 'Int',
  (value) => typeof value === 'number' || foreignMember(value, 'Int'),
);

export const strings = infiniteSet(
  () => 'STRING',
  (value) => isString(value) || foreignMember(value, 'STRING'),
);

export const booleans = new SetValue([false, true]);
