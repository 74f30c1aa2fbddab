/**
 * The values of TLA+. They are immutable, except that they cache their hash, and that a lazy set or function caches its
 * contents. Tuples, records and bags are all functions.
 */

import { objectWords, reserve } from '../heap.js';
import type { Span } from '../syntax/source.js';

export type Value = boolean | number | Atom | SetValue | FunctionValue | LazyFunction;

/** A value cannot be computed. The compiled code adds the place. */
export class ValueError extends Error {
  override readonly name: string = 'ValueError';
  /** Where it happened, if it is thrown again later. */
  span: Span | undefined;
}

/**
 * Whether the model checker is evaluating an expression of a spec, during which a full heap is an error. If it is
 * `strict`, so is comparing values of different kinds, as in TLC. Fingerprints and nodes need an order that never
 * fails.
 */
export const evaluation: {
  mode: 'idle' | 'lenient' | 'strict';
  /** Whether new sets get an `id`. */
  numbersSets: boolean;
} = { mode: 'idle', numbersSets: false };

/** The largest integer that V8 stores without boxing on every platform. */
export const smallIntegerMax = 2 ** 30 - 1;

let lastSetId = 0;

/** Announces a value with this many elements. */
export const reserveValue = (length: number): void => {
  if (evaluation.mode !== 'idle') reserve(objectWords + length);
};

/** The most elements that a set may have if it must be enumerated. */
export const elementsMax = 5_000_000;

/** The table that keeps the strings of one spec unique. */
export interface StringTable {
  string(text: string): Atom;
}

/** A string or a model value. Equal atoms are the same object. */
export interface AtomParts {
  readonly text: string;
  readonly isModelValue: boolean;
  /** Atoms are ordered by first appearance, as in TLC. Strings that are computed come last, in alphabetical order. */
  readonly rank: number;
  readonly table: StringTable;
}

export class Atom implements AtomParts {
  declare readonly tag: 'atom';
  readonly weight: number = 1;
  readonly hashA: number;
  readonly hashB: number;
  readonly text: string;
  readonly isModelValue: boolean;
  readonly rank: number;
  readonly table: StringTable;

  constructor({ text, isModelValue, rank, table }: AtomParts, hashA: number, hashB: number) {
    this.hashA = hashA;
    this.hashB = hashB;
    this.text = text;
    this.isModelValue = isModelValue;
    this.rank = rank;
    this.table = table;
  }
}

/** A set that is known by a rule, such as `Nat` or `SUBSET S`, so that membership needs no enumeration. */
export interface SetRule {
  /** An upper bound for the number of elements; `Infinity` only if the set may be infinite. */
  readonly sizeMax: number;
  /** Whether `sizeMax` is the number of elements. */
  readonly isSizeExact: boolean;
  has(value: Value): boolean;
  /** The elements, sorted and without duplicates. */
  list(): readonly Value[];
  /** The same elements, one at a time. */
  stream?(): Iterable<Value>;
  /** The elements in any order, perhaps repeated, without listing the sets that this one is built from. */
  visit?(): Iterable<Value>;
  /** For sampling a finite set without listing it: the number of elements, and the element at an index of `list`. */
  count?(): bigint;
  at?(index: bigint): Value;
  show(): string;
}

/** It has either `items`, sorted and without duplicates, or a `rule`. */
export class SetValue {
  declare readonly tag: 'set';
  /** Roughly the 8-byte words that the value would take if it shared no parts. It is 0 until the value is hashed. */
  declare weight: number;
  declare hashA: number;
  declare hashB: number;
  /** The `id` of the last set that was found to contain this value, or 0. */
  declare memberOf: number;
  declare isInterned: boolean;
  declare items: readonly Value[] | undefined;
  declare rule: SetRule | undefined;
  /** Unique for a set that is part of a constant, such as the type of a variable. It is 0 for other sets. */
  declare readonly id: number;

  constructor(items: readonly Value[] | undefined, rule: SetRule | undefined = undefined) {
    reserveValue(items?.length ?? 0);
    this.weight = 0;
    this.hashA = 0;
    this.hashB = 0;
    this.memberOf = 0;
    this.isInterned = false;
    this.items = items;
    this.rule = rule;
    this.id = evaluation.numbersSets && lastSetId < smallIntegerMax ? ++lastSetId : 0;
  }
}

/** `values` follows the order of the domain's elements. The cached fields are those of a set. */
export class FunctionValue {
  declare readonly tag: 'function';
  declare weight: number;
  declare hashA: number;
  declare hashB: number;
  declare memberOf: number;
  declare isInterned: boolean;
  declare domain: SetValue;
  declare readonly values: readonly Value[];
  /** Whether the domain is `1..n`, for some n >= 0. */
  declare readonly isSequence: boolean;

  constructor(domain: SetValue, values: readonly Value[], isSequence: boolean) {
    reserveValue(values.length);
    this.weight = 0;
    this.hashA = 0;
    this.hashB = 0;
    this.memberOf = 0;
    this.isInterned = false;
    this.domain = domain;
    this.values = values;
    this.isSequence = isSequence;
  }
}

/** A function whose values are computed on demand, because it is recursive or its domain may be huge. */
export class LazyFunction {
  declare readonly tag: 'lazy';
  /** Only its table is ever hashed. */
  readonly weight: number = 0;
  readonly domain: SetValue;
  /** The value for an element of the domain. */
  readonly at: (key: Value) => Value;
  /** Whether some values may be undefined, or are too many to compute. */
  readonly isPartial: boolean;
  table: FunctionValue | undefined = undefined;

  constructor(domain: SetValue, at: (key: Value) => Value, isPartial = (domain.rule?.sizeMax ?? 0) > elementsMax) {
    reserveValue(0);
    this.isPartial = isPartial;
    this.domain = domain;
    this.at = at;
  }
}

// Reading a tag is faster than `instanceof`. On the prototype, it takes no room in each value.
Object.assign(Atom.prototype, { tag: 'atom' });
Object.assign(SetValue.prototype, { tag: 'set' });
Object.assign(FunctionValue.prototype, { tag: 'function' });
Object.assign(LazyFunction.prototype, { tag: 'lazy' });

export const emptySet = new SetValue([]);

const enumerate = (set: SetValue): readonly Value[] => {
  const rule = set.rule as SetRule;
  if (rule.sizeMax === Number.POSITIVE_INFINITY)
    throw new ValueError(`the infinite set ${rule.show()} cannot be enumerated; use a finite set`);
  if (rule.isSizeExact && rule.sizeMax > elementsMax)
    throw new ValueError(`the set ${rule.show()} cannot be enumerated: it has more than ${elementsMax} elements`);
  if (rule.isSizeExact) reserveValue(2 * rule.sizeMax);
  set.items = rule.list();
  set.rule = undefined;
  return set.items;
};

/** The elements in ascending order. Throws a `ValueError` if there are too many. */
export const itemsOf = (set: SetValue): readonly Value[] => set.items ?? enumerate(set);

/** The function from the elements of `domain`, in their order, to `values`. */
export const functionFrom = (domain: SetValue, values: readonly Value[]): FunctionValue => {
  const keys = itemsOf(domain);
  const { length } = keys;
  return new FunctionValue(domain, values, length === 0 || (keys[0] === 1 && keys[length - 1] === length));
};

/** All values of a lazy function. */
export const tableOf = (lazy: LazyFunction): FunctionValue => {
  lazy.table ??= functionFrom(lazy.domain, itemsOf(lazy.domain).map(lazy.at));
  return lazy.table;
};
