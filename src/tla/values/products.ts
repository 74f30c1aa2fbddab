/** The lazy sets `SUBSET S`, `S \X T`, `[S -> T]`, `[a : S]` and `Seq(S)`. */
import { isSame } from './compare.js';
import { asSet, toFunction } from './expect.js';
import { sequenceOf } from './functions.js';
import { infiniteSet, range } from './ranges.js';
import { has, isSizeExact, isSubset, lazySet, sizeMaxOf, sortedSet } from './sets.js';
import { brief } from './show.js';
import { elementsMax, functionFrom, itemsOf, SetValue, type Value, ValueError } from './value.js';

const checkCount = (count: number, show: () => string): void => {
  if (count > elementsMax)
    throw new ValueError(`the set ${show()} cannot be enumerated: it has more than ${elementsMax} elements`);
};

/** `size`, which may have overflowed although every part is finite. */
const sizeFrom = (size: number, parts: readonly SetValue[]): number =>
  parts.every((part) => Number.isFinite(sizeMaxOf(part))) ? Math.min(size, Number.MAX_VALUE) : size;

/** The subsets of `items` with `size` elements, in ascending order. */
export const subsetsOfSize = (items: readonly Value[], size: number): Value[] => {
  const subsets: Value[] = [];
  const chosen: Value[] = [];
  const extend = (from: number): void => {
    if (chosen.length === size) {
      checkCount(subsets.push(sortedSet(chosen.slice())), () => `of subsets of ${brief(sortedSet(items))}`);
      return;
    }
    for (let i = from; i <= items.length - size + chosen.length; i++) {
      chosen.push(items[i] as Value);
      extend(i + 1);
      chosen.pop();
    }
  };
  if (size >= 0) extend(0);
  return subsets;
};

export const powerSet = (value: Value): SetValue => {
  const base = asSet(value);
  const show = (): string => `(SUBSET ${brief(base)})`;
  return lazySet({
    sizeMax: sizeFrom(2 ** sizeMaxOf(base), [base]),
    isSizeExact: isSizeExact(base),
    has: (subset) => subset instanceof SetValue && isSubset(subset, base),
    list: () => {
      const items = itemsOf(base);
      checkCount(2 ** items.length, show);
      return Array.from({ length: items.length + 1 }, (_, size) => subsetsOfSize(items, size)).flat();
    },
    show,
  });
};

/** Every function on `domain` whose i-th value is in `ranges[i]`, in ascending order. */
const allFunctions = (domain: SetValue, ranges: readonly SetValue[], show: () => string): Value[] => {
  if (ranges.some((set) => sizeMaxOf(set) === 0)) return [];
  const choices = ranges.map(itemsOf);
  checkCount(
    choices.reduce((count, { length }) => count * length, 1),
    show,
  );
  const functions: Value[] = [];
  const values: Value[] = [];
  const extend = (): void => {
    const next = choices[values.length];
    if (next === undefined) functions.push(functionFrom(domain, values.slice()));
    for (const value of next ?? []) {
      values.push(value);
      extend();
      values.pop();
    }
  };
  extend();
  return functions;
};

const productOn = (domain: SetValue, ranges: readonly SetValue[], show: () => string): SetValue => {
  const sizes = ranges.map(sizeMaxOf);
  return lazySet({
    sizeMax: sizes.includes(0)
      ? 0
      : sizeFrom(
          sizes.reduce((a, b) => a * b, 1),
          ranges,
        ),
    isSizeExact: ranges.every(isSizeExact),
    has: (value) => {
      const f = toFunction(value);
      if (f === undefined || !isSame(f.domain, domain)) return false;
      for (let i = 0; i < ranges.length; i++) if (!has(ranges[i] as SetValue, f.values[i] as Value)) return false;
      return true;
    },
    list: () => allFunctions(domain, ranges, show),
    show,
  });
};

/** `S \X T \X ...`. */
export const cartesianProduct = (factors: readonly Value[]): SetValue =>
  productOn(range(1, factors.length), factors.map(asSet), () => `(${factors.map(brief).join(' \\X ')})`);

/** `[a : S, b : T]`. `ranges` follows the order of `fields`. */
export const recordSet = (fields: SetValue, ranges: readonly Value[]): SetValue => {
  const field = (name: Value, i: number): string => `${brief(name).slice(1, -1)} : ${brief(ranges[i] as Value)}`;
  return productOn(fields, ranges.map(asSet), () => `[${itemsOf(fields).map(field).join(', ')}]`);
};

/** `[from -> to]`. */
export const functionSet = (from: Value, to: Value): SetValue => {
  const domain = asSet(from);
  const values = asSet(to);
  const show = (): string => `[${brief(domain)} -> ${brief(values)}]`;
  // The domain's size is an upper bound. If the domain turns out empty, the empty function is an element.
  const base = isSizeExact(domain) ? sizeMaxOf(values) : Math.max(1, sizeMaxOf(values));
  return lazySet({
    sizeMax: base === 1 ? 1 : sizeFrom(base ** sizeMaxOf(domain), [domain, values]),
    isSizeExact: isSizeExact(domain) && isSizeExact(values),
    has: (value) => {
      const f = toFunction(value);
      if (f === undefined || !isSame(f.domain, domain)) return false;
      for (const item of f.values) if (!has(values, item)) return false;
      return true;
    },
    list: () =>
      allFunctions(
        domain,
        itemsOf(domain).map(() => values),
        show,
      ),
    show,
  });
};

/** `Seq(value)`. */
export const sequenceSet = (value: Value): SetValue => {
  const base = asSet(value);
  if (sizeMaxOf(base) === 0) return sortedSet([sequenceOf([])]);
  return infiniteSet(
    () => `Seq(${brief(base)})`,
    (sequence) => {
      const f = toFunction(sequence);
      return f?.isSequence === true && f.values.every((item) => has(base, item));
    },
  );
};
