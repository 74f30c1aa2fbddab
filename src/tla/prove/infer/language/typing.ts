/** Reads the variables' types from the type invariant, and relates the sorts that the module's formulas compare. */
import { Atom, itemsOf, SetValue, type Value } from '../../../values/value.js';
import { applies, fieldOfKey, isAction, literal, partOf, readBy } from './formula.js';
import { keyOf } from './print.js';
import { type Bound, type Formula, type Scalar, Sort, type Type } from './tree.js';
import { elementOf, isNumeral, membersOf, relate, scalarOf, setOfType, united, unknownType } from './types.js';

/** The value of a constant formula in the small model, if it has one. */
export type ConstantValue = (formula: Formula) => Value | undefined;

const booleanType = scalarOf(undefined, [literal('TRUE'), literal('FALSE')]);

const comparisons = ['=', '#', '<', '<=', '>', '>=', '\\subseteq'];
const predicates = [...comparisons, '\\in', '\\notin', '/\\', '\\/', '~', '=>', '<=>', '\\A', '\\E', 'IsFiniteSet'];

const finiteItems = (value: Value | undefined): readonly Value[] =>
  value instanceof SetValue && (value.rule?.sizeMax ?? 0) < 10_000 ? itemsOf(value) : [];

export class Typing {
  readonly variables = new Map<string, Type>();
  readonly constants = new Map<string, Type>();
  /** Each occurrence of `Nat` has a sort of its own. Other sorts are known by their text. */
  readonly #sorts = new Map<unknown, Sort>();
  readonly #constantOf: ConstantValue;

  constructor(constantOf: ConstantValue) {
    this.#constantOf = constantOf;
  }

  /** The sorts whose elements are sets. */
  get quorumSorts(): Sort[] {
    return [...this.#sorts.values()].filter(({ members }) => members !== undefined);
  }

  /** Makes a constant set of plain values a sort. That must precede the sets of its subsets. */
  declareSort(constant: Formula): void {
    const [item] = finiteItems(this.#constantOf(constant));
    if (item !== undefined && !(item instanceof SetValue)) this.typeOf(constant);
  }

  /** Takes types from conjuncts such as `x \in S`, `x \subseteq S` and `x = e`. The first for a name counts. */
  declare(conjunct: Formula): void {
    if (!applies(conjunct, '\\in', '\\subseteq', '=')) return;
    const subject = partOf(conjunct, 0);
    const known = subject.kind === 'variable' ? this.variables : this.constants;
    // A constant set is a sort of its own, even if it is a subset of another.
    const isTyped = subject.kind === 'variable' || (subject.kind === 'constant' && conjunct.name === '\\in');
    if (!isTyped || subject.args.length > 0 || known.has(subject.name)) return;
    if (subject.kind === 'constant' && this.#constantOf(subject) instanceof SetValue) return;
    const type = this.#typeOfSet(partOf(conjunct, 1));
    known.set(subject.name, conjunct.name === '\\in' ? elementOf(type) : type);
  }

  /** Also gives types to the formula's bound variables, and relates the sorts that it compares. */
  typeOf(formula: Formula): Type {
    const { kind, name, bound } = formula;
    if (kind === 'bound') return (bound as Bound).type;
    if (kind === 'literal') return name === 'TRUE' || name === 'FALSE' ? booleanType : scalarOf(undefined, [formula]);
    if (kind === 'variable') return this.variables.get(name) ?? unknownType();
    if (kind === 'defined') return this.#typeOfDefined(formula);
    if (bound !== undefined) return this.#typeOfBinder(formula, bound);
    const types = formula.args.map((arg) => this.typeOf(arg));
    if (kind === 'builtin') return this.#typeOfBuiltin(formula, types);
    if (kind === 'opaque' || types.length > 0) return unknownType();
    if (!this.constants.has(name)) this.constants.set(name, this.#typeByValue(formula));
    return this.constants.get(name) as Type;
  }

  /** The values of a sort in the small model. An infinite sort has none. */
  itemsIn({ set }: Sort): readonly Value[] {
    return finiteItems(this.#constantOf(set));
  }

  #typeOfSet(set: Formula): Type {
    const type = this.typeOf(set);
    return set.kind === 'variable' && type.kind === 'set' ? { ...type, within: set } : type;
  }

  #sortOf(key: unknown, set: Formula, isInteger: boolean): Sort {
    const sort = this.#sorts.get(key) ?? new Sort(set, isInteger);
    this.#sorts.set(key, sort);
    return sort;
  }

  #naturals(key: unknown): Scalar {
    return scalarOf(this.#sortOf(key, { kind: 'builtin', name: 'Nat', args: [] }, true));
  }

  #typeByValue(formula: Formula): Type {
    const value = this.#constantOf(formula);
    if (typeof value === 'boolean') return booleanType;
    if (typeof value === 'number') return this.#naturals(formula.name);
    if (value instanceof Atom) return scalarOf(undefined, [formula]);
    if (!(value instanceof SetValue)) return unknownType();
    const items = finiteItems(value);
    const sort = this.#sortOf(keyOf(formula), formula, typeof items[0] === 'number');
    const inner = items.flatMap((item) => [...finiteItems(item)]);
    const base = [...this.#sorts.values()].find(
      (other) => inner.length > 0 && inner.every((item) => this.itemsIn(other).includes(item)),
    );
    sort.members ??= base && scalarOf(base);
    return setOfType(scalarOf(sort));
  }

  #typeOfDefined(formula: Formula): Type {
    const body = (formula.expand as NonNullable<Formula['expand']>)(formula.args);
    const type = this.typeOf(body);
    if (formula.args.length > 0 || readBy(formula).length > 0) return type;
    if (body.kind === 'opaque' || applies(body, 'CHOOSE')) return scalarOf(undefined, [formula]);
    const element = elementOf(type);
    const isFamilyOfSets = element.kind === 'set' && body.bound !== undefined;
    if (isFamilyOfSets || (type.kind === 'set' && element.kind === 'unknown')) return this.#typeByValue(formula);
    // A configuration may replace the definition, so a lemma must quantify over its name.
    if (element.kind === 'scalar' && element.sort !== undefined && applies(body, 'Nat', 'Int', '..'))
      element.sort.set = formula;
    return type;
  }

  #typeOfBinder(formula: Formula, bound: Bound): Type {
    const domain = this.typeOf(partOf(formula, 0));
    bound.type = elementOf(domain);
    const body = this.typeOf(partOf(formula, 1));
    if (formula.name === '{x : P}') return domain;
    if (formula.name === '{e : x}') return setOfType(body);
    if (formula.name === '[x |-> e]') return { kind: 'function', key: bound.type, value: body };
    return formula.name === 'CHOOSE' ? bound.type : booleanType;
  }

  #typeAt(target: Type, key: Formula, keyType: Type): Type {
    const found = membersOf(target).map((member): Type => {
      if (member.kind === 'structure') return member.fields.get(fieldOfKey(key) ?? '') ?? unknownType();
      if (!('key' in member)) return unknownType();
      relate(member.key, keyType);
      return member.value;
    });
    return this.#common(found);
  }

  #common(types: readonly Type[]): Type {
    return types.reduce((all, type) => {
      relate(all, type);
      return united(all, type);
    }, unknownType());
  }

  #typeOfConstructor(formula: Formula, types: readonly Type[]): Type | undefined {
    const { name, args, fields = args.map((_, i) => String(i + 1)) } = formula;
    const [first = unknownType(), second = unknownType()] = types;
    const fieldsOf = (parts: readonly Type[]): Map<string, Type> =>
      new Map(parts.map((type, i) => [fields[i] as string, type]));
    if (name === '|->' || name === '<<>>') return { kind: 'structure', fields: fieldsOf(types) };
    if (name === ':' || name === '\\X')
      return setOfType({ kind: 'structure', fields: fieldsOf(types.map(elementOf)), set: formula });
    if (name === '->') return setOfType({ kind: 'function', key: elementOf(first), value: elementOf(second) });
    if (name === 'Seq')
      return setOfType({ kind: 'sequence', key: this.#naturals(formula.origin), value: elementOf(first) });
    if (name === 'SUBSET') return setOfType(this.#typeOfSet(partOf(formula, 0)));
    if (name === 'BOOLEAN') return setOfType(booleanType);
    if (name === 'Nat' || name === 'Int') return setOfType(scalarOf(this.#sortOf(formula.origin, formula, true)));
    if (name === 'STRING') return setOfType(scalarOf(this.#sortOf(name, formula, false)));
    if (name === '{}') {
      // Processes are often numbered, as in {0, 1}, and a lemma should hold for all of them.
      const isNumbering = args.length > 1 && args.every(isNumeral);
      return setOfType(isNumbering ? scalarOf(this.#sortOf(keyOf(formula), formula, true), args) : this.#common(types));
    }
    if (name === '-.' && args[0]?.kind === 'literal') return scalarOf(undefined, [formula]);
    if (name !== '..') return undefined;
    if (this.#constantOf(formula) === undefined) return setOfType(this.#common(types.toReversed()));
    const range = scalarOf(this.#sortOf(keyOf(formula), formula, true));
    for (const type of types) relate(range, type);
    return setOfType(range);
  }

  #typeOfBuiltin(formula: Formula, types: readonly Type[]): Type {
    const { name, args } = formula;
    const [first = unknownType(), second = unknownType()] = types;
    if (comparisons.includes(name)) relate(first, second);
    if (name === '\\in' || name === '\\notin') relate(first, elementOf(second));
    if (predicates.includes(name) || (name !== "'" && name !== 'IF' && isAction(formula))) return booleanType;
    if (name === '[]') return this.#typeAt(first, partOf(formula, 1), second);
    if (name === 'EXCEPT') {
      const old = args.slice(1, -1).reduce((type, key, i) => this.#typeAt(type, key, types[i + 1] as Type), first);
      relate(old, types.at(-1) as Type);
      return first;
    }
    if (name === 'IF') return this.#common(types.slice(1));
    if (name === '\\cup' || name === '@@') return this.#common(types);
    if (['\\cap', '\\', '\\o', '+', '-', '%'].includes(name)) {
      relate(first, second);
      return first.kind === 'scalar' && first.sort === undefined ? second : first;
    }
    if (name === ':>') return { kind: 'function', key: first, value: second };
    if (name === 'UNION' || name === 'Max' || name === 'Min') return elementOf(first);
    if (["'", 'Tail', 'SubSeq', '*', '\\div', '-.'].includes(name) && args[0]?.kind !== 'literal') return first;
    if (!('key' in first)) return this.#typeOfConstructor(formula, types) ?? unknownType();
    if (name === 'Append') relate(first.value, second);
    const byName: Readonly<Record<string, Type>> = {
      Append: first,
      Len: first.key,
      Head: first.value,
      DOMAIN: setOfType(first.key),
      Range: setOfType(first.value),
    };
    return byName[name] ?? this.#typeOfConstructor(formula, types) ?? unknownType();
  }
}
