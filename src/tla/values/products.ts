/** The lazy sets `SUBSET S`, `S \X T`, `[S -> T]`, `[a : S]` and `Seq(S)`. */
import { equal, foreignMember } from './compare.js';
import { asSet, toFunction } from './expect.js';
import { sequenceOf } from './functions.js';
import { range } from './ranges.js';
import {
  cardinality,
  countOf,
  elementAt,
  has,
  isSizeExact,
  isSubset,
  lazySet,
  sizeMaxOf,
  sizeUpTo,
  sortedSet,
  streamOf,
} from './sets.js';
import { brief } from './show.js';
import { elementsMax, functionFrom, itemsOf, type SetRule, SetValue, type Value, ValueError } from './value.js';

const checkCount = (count: number, show: () => string): void => {
  if (count > elementsMax)
    throw new ValueError(`the set ${show()} cannot be enumerated: it has more than ${elementsMax} elements`);
};

const mayBeInfinite = (set: SetValue): boolean => !Number.isFinite(sizeMaxOf(set));

const isInfinite = (set: SetValue): boolean => mayBeInfinite(set) && isSizeExact(set);

/** `size`, which may have overflowed although every part is finite. */
const sizeFrom = (size: number, parts: readonly SetValue[]): number =>
  parts.every((part) => Number.isFinite(sizeMaxOf(part))) ? Math.min(size, Number.MAX_VALUE) : size;

/** The number of ways to choose `k` of `n` things. */
export const binomial = (n: number, k: number): bigint => {
  let count = k < 0 || k > n ? 0n : 1n;
  for (let i = 0; i < Math.min(k, n - k); i++) count = (count * BigInt(n - i)) / BigInt(i + 1);
  return count;
};

/** The subsets of `items` with `least` to `most` elements, in ascending order. */
function* subsetsOf(items: readonly Value[], least: number, most: number): Generator<Value> {
  for (let size = least; size <= most; size++) {
    const chosen = Array.from({ length: size }, (_, i) => i);
    for (;;) {
      yield sortedSet(chosen.map((i) => items[i] as Value));
      let moved = size - 1;
      while (moved >= 0 && chosen[moved] === items.length - size + moved) moved--;
      if (moved < 0) break;
      for (let next = (chosen[moved] as number) + 1; moved < size; moved++) chosen[moved] = next++;
    }
  }
}

/** The subset at `index` among those with at least `least` elements. */
const subsetAt = (items: readonly Value[], least: number, index: bigint): Value => {
  let [size, rest, count] = [least, index, binomial(items.length, least)];
  for (; rest >= count; size++) {
    rest -= count;
    count = (count * BigInt(items.length - size)) / BigInt(size + 1);
  }
  const chosen: Value[] = [];
  for (let i = 0; chosen.length < size; i++) {
    const withItem = (count * BigInt(size - chosen.length)) / BigInt(items.length - i);
    if (rest < withItem) {
      chosen.push(items[i] as Value);
      count = withItem;
    } else [rest, count] = [rest - withItem, count - withItem];
  }
  return sortedSet(chosen);
};

const isSubsetOf = (value: Value, base: SetValue): boolean =>
  value instanceof SetValue ? isSubset(value, base) : foreignMember(value, 'a set of sets');

/** The subsets of `base` with `size` elements. */
export const subsetsOfSize = (base: SetValue, size: number): SetValue => {
  const items = itemsOf(base);
  const count = binomial(items.length, size);
  if (count === 0n) return sortedSet([]);
  return lazySet({
    sizeMax: Math.min(Number(count), Number.MAX_VALUE),
    isSizeExact: true,
    has: (subset) => isSubsetOf(subset, base) && cardinality(subset) === size,
    list: () => [...subsetsOf(items, size, size)],
    stream: () => subsetsOf(items, size, size),
    count: () => count,
    at: (index) => subsetAt(items, size, index),
    show: () => `kSubset(${size}, ${brief(base)})`,
  });
};

export const powerSet = (value: Value): SetValue => {
  const base = asSet(value);
  const show = (): string => `(SUBSET ${brief(base)})`;
  return lazySet({
    sizeMax: sizeFrom(2 ** sizeMaxOf(base), [base]),
    isSizeExact: isSizeExact(base),
    has: (subset) => isSubsetOf(subset, base),
    list: () => {
      const items = itemsOf(base);
      checkCount(2 ** items.length, show);
      return [...subsetsOf(items, 0, items.length)];
    },
    stream: () => subsetsOf(itemsOf(base), 0, itemsOf(base).length),
    count: () => 1n << BigInt(itemsOf(base).length),
    at: (index) => subsetAt(itemsOf(base), 0, index),
    show,
  });
};

/** Every function on `domain` whose i-th value is in `ranges[i]`, in ascending order. */
function* eachFunction(domain: SetValue, ranges: readonly SetValue[]): Generator<Value> {
  const values: Value[] = [];
  const open: Iterator<Value>[] = [];
  do {
    const unopened = ranges[open.length];
    if (unopened === undefined) yield functionFrom(domain, values.slice());
    else open.push(streamOf(unopened)[Symbol.iterator]());
    for (; open.length > 0; open.pop()) {
      const next = (open.at(-1) as Iterator<Value>).next();
      if (next.done === true) continue;
      values[open.length - 1] = next.value;
      break;
    }
  } while (open.length > 0);
}

/** The functions on `domain` whose values lie in the given ranges. */
class FunctionRule implements SetRule {
  readonly sizeMax: number;
  readonly isSizeExact: boolean;
  readonly show: () => string;
  readonly #domain: SetValue;
  readonly #rangeAt: (index: number) => SetValue;

  constructor(
    domain: SetValue,
    rangeAt: (index: number) => SetValue,
    parts: Pick<SetRule, 'sizeMax' | 'isSizeExact' | 'show'>,
  ) {
    this.sizeMax = parts.sizeMax;
    this.isSizeExact = parts.isSizeExact;
    this.show = parts.show;
    this.#domain = domain;
    this.#rangeAt = rangeAt;
  }

  has(value: Value): boolean {
    const f = toFunction(value);
    if (f === undefined) return foreignMember(value, 'a set of functions, tuples or records');
    if (!equal(f.domain, this.#domain)) return false;
    for (let i = 0; i < f.values.length; i++) if (!has(this.#rangeAt(i), f.values[i] as Value)) return false;
    return true;
  }

  list(): Value[] {
    if (this.sizeMax === 0) return [];
    checkCount(Number(this.count()), this.show);
    return [...this.stream()];
  }

  stream(): Iterable<Value> {
    return eachFunction(this.#domain, this.#ranges());
  }

  count(): bigint {
    return this.sizeMax === 0 ? 0n : this.#ranges().reduce((count, set) => count * countOf(set), 1n);
  }

  at(index: bigint): Value {
    let rest = index;
    const values = this.#ranges()
      .reverse()
      .map((set) => {
        const count = countOf(set);
        const digit = rest % count;
        rest /= count;
        return elementAt(set, digit);
      });
    return functionFrom(this.#domain, values.reverse());
  }

  #ranges(): SetValue[] {
    return itemsOf(this.#domain).map((_, i) => this.#rangeAt(i));
  }
}

const productOn = (domain: SetValue, ranges: readonly SetValue[], show: () => string): SetValue => {
  // A product with an infinite range is still empty if another range is.
  const counts = ranges.some(mayBeInfinite) ? ranges.map((set) => sizeUpTo(set, 1)) : [];
  const sizes = ranges.map(sizeMaxOf);
  return lazySet(
    new FunctionRule(domain, (i) => ranges[i] as SetValue, {
      sizeMax:
        sizes.includes(0) || counts.includes(0)
          ? 0
          : sizeFrom(
              sizes.reduce((a, b) => a * b, 1),
              ranges,
            ),
      isSizeExact: ranges.every(isSizeExact) || (ranges.some(isInfinite) && !counts.includes(undefined)),
      show,
    }),
  );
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
  const rule = (sizeMax: number, isExact: boolean): SetValue =>
    lazySet(new FunctionRule(domain, () => values, { sizeMax, isSizeExact: isExact, show }));
  // Even with an infinite part, an empty domain has only one function, and a single value only the constant one.
  if (mayBeInfinite(values) && sizeUpTo(domain, 1) === 0) return sortedSet([sequenceOf([])]);
  if (isInfinite(values) && sizeUpTo(domain, 1) === 1) return rule(Number.POSITIVE_INFINITY, true);
  const count = isInfinite(domain) ? sizeUpTo(values, 2) : undefined;
  if (count !== undefined) return rule(count < 2 ? count : Number.POSITIVE_INFINITY, true);
  // The domain's size is an upper bound. If the domain turns out empty, the empty function is an element.
  const base = isSizeExact(domain) ? sizeMaxOf(values) : Math.max(1, sizeMaxOf(values));
  return rule(
    base === 1 ? 1 : sizeFrom(base ** sizeMaxOf(domain), [domain, values]),
    isSizeExact(domain) && isSizeExact(values),
  );
};

/** `Seq(value)`. */
export const sequenceSet = (value: Value): SetValue => {
  const base = asSet(value);
  const count = sizeUpTo(base, 1);
  if (count === 0) return sortedSet([sequenceOf([])]);
  return lazySet({
    sizeMax: Number.POSITIVE_INFINITY,
    // A large filter may be empty, and the only sequence is then the empty one.
    isSizeExact: count !== undefined,
    has: (sequence) => {
      const f = toFunction(sequence);
      if (f === undefined) return foreignMember(sequence, 'a set of sequences');
      return f.isSequence && f.values.every((item) => has(base, item));
    },
    list: () => [],
    show: () => `Seq(${brief(base)})`,
  });
};
