/** Values that depend on the inputs of a circuit. */
import { isSame } from '../../../values/compare.js';
import { indexOfKey } from '../../../values/functions.js';
import { settled } from '../../../values/hash.js';
import { has, setOf, sizeMaxOf } from '../../../values/sets.js';
import { FunctionValue, functionFrom, itemsOf, SetValue, type Value } from '../../../values/value.js';
import { fingerprintOf } from '../model/sample.js';
import { Circuit, not, OFF, ON, Unencodable, type Wire } from './circuit.js';

export type Symbolic = Value | Choice | Members | Table;

/** Something, and the wire that says whether it applies. */
export type Guarded<T = Symbolic> = readonly [T, Wire];

/** One of some values. If no wire is on, the expression has no value. */
export class Choice {
  readonly options: ReadonlyMap<Value, Wire>;

  constructor(options: ReadonlyMap<Value, Wire>) {
    this.options = options;
  }
}

/** A set. Its elements are known values if they are few, and otherwise `loose`. Loose elements may be equal. */
export class Members {
  readonly known: ReadonlyMap<Value, Wire>;
  readonly loose: readonly Guarded[];
  readonly all: readonly Guarded[];

  constructor(known: ReadonlyMap<Value, Wire>, loose: readonly Guarded[]) {
    this.known = known;
    this.loose = loose;
    this.all = [...known, ...loose];
  }
}

/** A function, record or tuple with a known domain. */
export class Table {
  readonly domain: SetValue;
  readonly values: readonly Symbolic[];

  constructor(domain: SetValue, values: readonly Symbolic[]) {
    this.domain = domain;
    this.values = values;
  }
}

export const isKnown = (value: Symbolic): value is Value =>
  !(value instanceof Choice || value instanceof Members || value instanceof Table);

const isTabular = (value: Symbolic): value is Table | FunctionValue =>
  value instanceof Table || value instanceof FunctionValue;

export const noValue = new Choice(new Map());

/** A set lists an element that has at most this many cases. */
export const listedMax = 500;
const casesMax = 5_000;

/** An upper bound on the number of its cases. */
export const caseCountOf = (value: Symbolic): number => {
  if (value instanceof Table) return value.values.reduce<number>((count, part) => count * caseCountOf(part), 1);
  if (value instanceof Members) return value.all.reduce((count, [item]) => count * (1 + caseCountOf(item)), 1);
  return value instanceof Choice ? value.options.size : 1;
};

/** The value for one setting of the inputs, if it has one. */
export const concreteValue = (value: Symbolic, isOn: (wire: Wire) => boolean): Value | undefined => {
  if (isKnown(value)) return value;
  if (value instanceof Choice) return [...value.options].find(([, wire]) => isOn(wire))?.[0];
  const parts =
    value instanceof Table ? value.values : value.all.filter(([, wire]) => isOn(wire)).map(([item]) => item);
  const values = parts.map((part) => concreteValue(part, isOn)).filter((part) => part !== undefined);
  if (values.length < parts.length) return undefined;
  return settled(value instanceof Table ? functionFrom(value.domain, values) : setOf(values));
};

/** A circuit with the operations on symbolic values. They throw `Unencodable` for a value with too many cases. */
export class Algebra extends Circuit {
  readonly #unique = new Map<number, Value>();
  readonly #cases = new WeakMap<Table | Members, readonly Guarded<Value>[]>();

  /** Values that are equal become one object, so that they can be keys. */
  unique(value: Value): Value {
    return typeof value === 'object' ? this.#unique.getOrInsert(fingerprintOf([value]), value) : value;
  }

  table(domain: SetValue, values: readonly Symbolic[]): Symbolic {
    return values.every(isKnown) ? functionFrom(domain, values) : new Table(domain, values);
  }

  choice(options: readonly Guarded<Value>[]): Symbolic {
    const merged = this.#grouped(options);
    const [first] = merged;
    return first?.[1] === ON ? first[0] : new Choice(merged);
  }

  set(items: readonly Guarded[]): Symbolic {
    const present = items.filter(([, wire]) => wire !== OFF);
    if (present.every(([item, wire]) => wire === ON && isKnown(item)))
      return setOf(present.map(([item]) => item as Value));
    const isLoose = ([item]: Guarded): boolean => !(item instanceof Choice) && caseCountOf(item) > listedMax;
    const listed = present.filter((one) => !isLoose(one));
    const loose = Array.from(
      Map.groupBy(present.filter(isLoose), ([item]) => item),
      ([item, copies]): Guarded => [item, this.any(copies.map(([, wire]) => wire))],
    );
    return new Members(this.#grouped(this.#flattened(listed)), loose);
  }

  /** The value whose wire is on. At most one may be. */
  merged(all: readonly Guarded[]): Symbolic {
    const options = all.filter(([value, wire]) => wire !== OFF && value !== noValue);
    const values = options.map(([value]) => value);
    const [first = noValue] = values;
    if (values.every((value) => value === first) && (!isKnown(first) || options[0]?.[1] === ON)) return first;
    if (values.every((value) => value instanceof Members || (value instanceof SetValue && value.items !== undefined)))
      if (values.some((value) => value instanceof Members)) return this.#mergedSets(options);
    const table = values.find((value) => value instanceof Table);
    if (table === undefined || !values.every((value) => isTabular(value) && isSame(value.domain, table.domain)))
      return this.choice(this.#flattened(options));
    const at = (i: number): Guarded[] => options.map(([value, wire]) => [(value as Table).values[i] as Symbolic, wire]);
    return new Table(
      table.domain,
      table.values.map((_, i) => this.merged(at(i))),
    );
  }

  either(wire: Wire, a: Symbolic, b: Symbolic): Symbolic {
    if (a === b) return a;
    return this.merged([
      [a, wire],
      [b, not(wire)],
    ]);
  }

  guarded<T>(items: readonly Guarded<T>[], guard: Wire): Guarded<T>[] {
    return items.map(([item, wire]) => [item, this.and(guard, wire)]);
  }

  casesOf(value: Symbolic): readonly Guarded<Value>[] {
    if (isKnown(value)) return [[value, ON]];
    if (value instanceof Choice) return [...value.options];
    return this.#cases.getOrInsertComputed(value, () => {
      if (value instanceof Table)
        return this.combinations(value.values).map(([values, wire]) => [functionFrom(value.domain, values), wire]);
      const parts = value.all.map(([item, wire]) => {
        const present = this.casesOf(item).map(([one, guard]) => [setOf([one]), this.and(guard, wire)] as const);
        return this.choice([...present, [setOf([]), not(wire)]]);
      });
      return this.combinations(parts).map(([sets, wire]) => [setOf((sets as SetValue[]).flatMap(itemsOf)), wire]);
    });
  }

  /** Every way to take one case of each value. */
  combinations(values: readonly Symbolic[]): Guarded<Value[]>[] {
    if (values.reduce<number>((count, value) => count * caseCountOf(value), 1) > casesMax)
      throw new Unencodable('a value has too many cases');
    return values.reduce<Guarded<Value[]>[]>(
      (heads, value) =>
        heads.flatMap(([head, guard]) =>
          this.casesOf(value).map(([one, wire]) => [[...head, one], this.and(guard, wire)] as const),
        ),
      [[[], ON]],
    );
  }

  membersOf(set: Symbolic): readonly Guarded[] {
    if (set instanceof Members) return set.all;
    if (set instanceof Choice)
      return [
        ...this.#grouped(
          this.#flattened([...set.options].flatMap(([one, wire]) => this.guarded(this.membersOf(one), wire))),
        ),
      ];
    if (!(set instanceof SetValue)) return [];
    if (sizeMaxOf(set) > casesMax) throw new Unencodable('a set is too large');
    return itemsOf(set).map((item) => [item, ON]);
  }

  contains(set: Symbolic, item: Symbolic): Wire {
    if (set instanceof Choice) return this.some([...set.options], (one) => this.contains(one, item));
    if (set instanceof SetValue) return this.some(this.casesOf(item), (one) => (has(set, one) ? ON : OFF));
    if (!(set instanceof Members)) return OFF;
    if (caseCountOf(item) > listedMax) return this.some(set.all, (one) => this.equal(one, item));
    const isListed = this.some(this.casesOf(item), (one) => set.known.get(this.unique(one)) ?? OFF);
    return this.or(
      isListed,
      this.some(set.loose, (one) => this.equal(one, item)),
    );
  }

  includes(set: Symbolic, subset: Symbolic): Wire {
    return this.every(this.membersOf(subset), (item) => this.contains(set, item));
  }

  equal(a: Symbolic, b: Symbolic): Wire {
    if (isKnown(a) && isKnown(b)) return isSame(a, b) ? ON : OFF;
    if (a instanceof Choice)
      return isKnown(b)
        ? (a.options.get(this.unique(b)) ?? OFF)
        : this.some([...a.options], (one) => this.equal(b, one));
    if (b instanceof Choice) return this.equal(b, a);
    if (isTabular(a) && isTabular(b) && isSame(a.domain, b.domain))
      return this.all(a.values.map((value, i) => this.equal(value, b.values[i] as Symbolic)));
    const areSets = [a, b].every((one) => one instanceof Members || one instanceof SetValue);
    return areSets ? this.and(this.includes(a, b), this.includes(b, a)) : OFF;
  }

  /** `target[key]`. */
  at(target: Symbolic, key: Symbolic): Symbolic {
    if (target instanceof Choice)
      return this.merged([...target.options].map(([one, wire]) => [this.at(one, key), wire]));
    if (!isTabular(target)) return noValue;
    if (!isKnown(key)) return this.merged(this.casesOf(key).map(([one, wire]) => [this.at(target, one), wire]));
    const index =
      target instanceof Table ? itemsOf(target.domain).findIndex((one) => isSame(one, key)) : indexOfKey(target, key);
    return target.values[index] ?? noValue;
  }

  /** `[target EXCEPT ![k1][k2] = value]`. */
  except(target: Symbolic, [key, ...keys]: readonly Symbolic[], value: Symbolic): Symbolic {
    if (key === undefined) return value;
    if (target instanceof Choice)
      return this.merged([...target.options].map(([one, wire]) => [this.except(one, [key, ...keys], value), wire]));
    if (!isTabular(target)) return noValue;
    const values = itemsOf(target.domain).map((one, i) => {
      const old = target.values[i] as Symbolic;
      const isHit = this.equal(key, one);
      return isHit === OFF ? old : this.either(isHit, this.except(old, keys, value), old);
    });
    return this.table(target.domain, values);
  }

  cardinalityOf(set: Symbolic): Symbolic {
    const members = this.membersOf(set);
    let counts: Wire[] = [ON];
    for (const [i, [item, wire]] of members.entries()) {
      const isNew = isKnown(item)
        ? wire
        : this.and(wire, not(this.some(members.slice(0, i), (one) => this.equal(one, item))));
      const old = counts;
      counts = [...old, OFF].map((same, n) => this.or(this.and(same, not(isNew)), this.and(old[n - 1] ?? OFF, isNew)));
    }
    return this.choice([...counts.entries()]);
  }

  some<T>(items: readonly Guarded<T>[], test: (item: T) => Wire): Wire {
    const wires: Wire[] = [];
    for (const [item, guard] of items) {
      const wire = this.and(guard, test(item));
      if (wire === ON) return ON;
      if (wire !== OFF) wires.push(wire);
    }
    return this.any(wires);
  }

  every<T>(items: readonly Guarded<T>[], test: (item: T) => Wire): Wire {
    return not(this.some(items, (item) => not(test(item))));
  }

  /** An element that all the sets share keeps its wire, so the solver need not find out that a step keeps it. */
  #mergedSets(options: readonly Guarded[]): Symbolic {
    const sets = options.map(([set, guard]) => [this.membersOf(set), guard] as const);
    const copies = Map.groupBy(
      sets.flatMap(([members, guard]) => members.map(([item, wire]) => ({ item, wire, guard }))),
      ({ item }) => (isKnown(item) ? this.unique(item) : item),
    );
    return this.set(
      Array.from(copies, ([item, list]): Guarded => {
        const isShared = list.length === options.length && list.every(({ wire }) => wire === list[0]?.wire);
        return [
          item,
          isShared ? (list[0]?.wire as Wire) : this.any(list.map(({ wire, guard }) => this.and(wire, guard))),
        ];
      }),
    );
  }

  #flattened(items: readonly Guarded[]): Guarded<Value>[] {
    return items.flatMap(([item, wire]) => this.guarded(this.casesOf(item), wire));
  }

  #grouped(options: readonly Guarded<Value>[]): Map<Value, Wire> {
    const wires = new Map<Value, Wire[]>();
    for (const [value, wire] of options) if (wire !== OFF) wires.getOrInsert(this.unique(value), []).push(wire);
    return new Map(
      Array.from(wires, ([value, list]) => [value, list.length === 1 ? (list[0] as Wire) : this.any(list)]),
    );
  }
}
