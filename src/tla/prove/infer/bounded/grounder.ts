/** Evaluates formulas on symbolic states of a small model. Where a formula has no value, its comparisons are false. */
import { functionOfEntries } from '../../../values/functions.js';
import { range } from '../../../values/ranges.js';
import { setOf } from '../../../values/sets.js';
import { type FunctionValue, itemsOf, SetValue, type Value } from '../../../values/value.js';
import { applies, bodyOf, boundTo, freeIn, partOf, readBy } from '../language/formula.js';
import { keyOf } from '../language/print.js';
import type { Bound, Formula } from '../language/tree.js';
import { ifDefined } from '../model/expressions.js';
import type { World } from '../model/world.js';
import { not, OFF, ON, Unencodable, type Wire } from './circuit.js';
import { Algebra, type Guarded, isKnown, noValue, type Symbolic, Table } from './symbolic.js';

/** The value of each variable. */
export type SymbolicState = ReadonlyMap<string, Symbolic>;

/** Where a formula is evaluated. An action also reads the next state. */
export interface Frame {
  readonly now: (variable: string) => Symbolic;
  readonly next?: (variable: string) => Symbolic;
}

export const frameOf = (state: SymbolicState): Frame => ({ now: (name) => state.get(name) ?? noValue });

/** What the value of a formula depends on, and the values that it has had. */
interface Memory {
  readonly free: readonly Bound[];
  readonly variables: readonly string[];
  readonly values: Map<string, Symbolic>;
}

type Operation = (a: number, b: number) => Value;

/** These are too frequent to leave to the evaluator. */
const arithmetic: ReadonlyMap<string, Operation> = new Map<string, Operation>([
  ['<', (a, b) => a < b],
  ['<=', (a, b) => a <= b],
  ['>', (a, b) => a > b],
  ['>=', (a, b) => a >= b],
  ['+', (a, b) => a + b],
  ['-', (a, b) => a - b],
]);

const predicates = new Set(['/\\', '\\/', '~', '=>', '<=>', '=', '#', '\\in', '\\notin', '\\subseteq', '\\A', '\\E']);

const stepsMax = 60_000_000;

export class Grounder {
  readonly algebra = new Algebra();
  /** The values of the bound variables in scope. */
  readonly locals = new Map<Bound, Symbolic>();
  readonly #world: World;
  readonly #memories = new WeakMap<Formula, Memory>();
  readonly #ids = new Map<Symbolic, number>();
  readonly #operators = new WeakMap<Formula, (args: readonly Value[]) => Value | undefined>();
  #steps = 0;

  constructor(world: World) {
    this.#world = world;
  }

  /** Whether the formula is true. Throws `Unencodable`. */
  truth(formula: Formula, frame: Frame): Wire {
    const isPlain = formula.kind === 'builtin' && formula.bound === undefined && predicates.has(formula.name);
    return isPlain ? this.#predicate(formula, frame) : this.algebra.equal(this.value(formula, frame), true);
  }

  /** Throws `Unencodable`. */
  value(formula: Formula, frame: Frame): Symbolic {
    if (formula.kind === 'bound') return this.locals.get(formula.bound as Bound) ?? noValue;
    if (formula.kind === 'variable') return frame.now(formula.name);
    if (this.#steps++ > stepsMax) throw new Unencodable('the formulas are too large');
    const { free, variables, values } = this.#memories.getOrInsertComputed(formula, () => ({
      free: freeIn(formula),
      variables: readBy(formula),
      values: new Map(),
    }));
    if (free.length + variables.length === 0)
      return (
        values.get('') ?? values.getOrInsert('', this.#world.constant(keyOf(formula)) ?? this.#compute(formula, frame))
      );
    if ((formula.bound ?? formula.expand) === undefined || variables.includes("'"))
      return this.#compute(formula, frame);
    const inputs = [...free.map((bound) => this.locals.get(bound) ?? noValue), ...variables.map(frame.now)];
    const key = inputs.map((input) => this.#ids.getOrInsert(input, this.#ids.size)).join();
    return values.getOrInsertComputed(key, () => this.#compute(formula, frame));
  }

  #compute(formula: Formula, frame: Frame): Symbolic {
    const { algebra } = this;
    const { kind, name, args } = formula;
    if (kind === 'defined') return this.value(bodyOf(formula), frame);
    if (kind === 'opaque' || args.length === 0) throw new Unencodable(`${name} has no circuit`);
    if (kind === 'builtin' && predicates.has(name)) return algebra.either(this.#predicate(formula, frame), true, false);
    if (formula.bound !== undefined) return this.#binder(formula, frame);
    if (name === "'") return this.value(partOf(formula, 0), { now: frame.next ?? frame.now });
    if (name === 'IF') {
      const test = this.truth(partOf(formula, 0), frame);
      const arm = (i: number, wire: Wire): Symbolic => (wire === OFF ? noValue : this.value(partOf(formula, i), frame));
      return algebra.either(test, arm(1, test), arm(2, not(test)));
    }
    const values = args.map((arg) => this.value(arg, frame));
    return this.#structural(formula, values) ?? this.#byCases(formula, values);
  }

  #predicate(formula: Formula, frame: Frame): Wire {
    const { algebra } = this;
    const { name, args } = formula;
    const [left, right] = args as [Formula, Formula];
    const truth = (part: Formula): Wire => this.truth(part, frame);
    const value = (part: Formula): Symbolic => this.value(part, frame);
    switch (name) {
      case '/\\':
      case '\\/': {
        const flip = name === '/\\' ? 0 : 1;
        const wires: Wire[] = [];
        for (const arg of args) if (wires.at(-1) !== OFF) wires.push(truth(arg) ^ flip);
        return (wires.length === 1 ? (wires[0] as Wire) : algebra.all(wires)) ^ flip;
      }
      case '~':
        return not(truth(left));
      case '=>': {
        const premise = truth(left);
        return premise === OFF ? ON : algebra.or(not(premise), truth(right));
      }
      case '\\A':
        return algebra.every(algebra.membersOf(value(left)), this.#under(formula, truth));
      case '\\E':
        return algebra.some(algebra.membersOf(value(left)), this.#under(formula, truth));
      case '\\in':
      case '\\notin':
        return this.#isIn(value(left), right, frame) ^ Number(name === '\\notin');
      case '\\subseteq':
        return algebra.every(algebra.membersOf(value(left)), (item) => this.#isIn(item, right, frame));
      default:
        return algebra.equal(value(left), value(right)) ^ Number(name === '#');
    }
  }

  /** The body of a binder as a function of its variable. */
  #under<T>(binder: Formula, evaluate: (body: Formula) => T): (item: Symbolic) => T {
    return (item) => {
      this.locals.set(binder.bound as Bound, item);
      return evaluate(partOf(binder, 1));
    };
  }

  /** It follows the form of the set, because a set of functions or of subsets is too large to list. */
  #isIn(item: Symbolic, set: Formula, frame: Frame): Wire {
    const { algebra } = this;
    const isIn = (part: Symbolic, i: number): Wire => this.#isIn(part, partOf(set, i), frame);
    if (isKnown(item) && !applies(set, 'SUBSET', '->')) return algebra.contains(this.value(set, frame), item);
    if (applies(set, 'SUBSET')) return algebra.every(algebra.membersOf(item), (member) => isIn(member, 0));
    if (applies(set, '\\cup')) return algebra.any(set.args.map((_, i) => isIn(item, i)));
    if (applies(set, '{x : P}'))
      return algebra.and(isIn(item, 0), this.#under(set, (body) => this.truth(body, frame))(item));
    if (set.kind === 'defined' && !applies(bodyOf(set), 'Nat', 'Int', '..'))
      return this.#isIn(item, bodyOf(set), frame);
    if (applies(set, '->')) {
      const keys = this.value(partOf(set, 0), frame);
      const isTotal = algebra.equal(this.#domainOf(item), keys);
      return algebra.and(
        isTotal,
        algebra.every(algebra.membersOf(keys), (key) => isIn(algebra.at(item, key), 1)),
      );
    }
    if (!(item instanceof Table && applies(set, ':', '\\X'))) return algebra.contains(this.value(set, frame), item);
    const keys = this.#keysOf(set);
    if (algebra.equal(item.domain, setOf([...keys])) === OFF) return OFF;
    return algebra.all(keys.map((key, i) => isIn(algebra.at(item, key), i)));
  }

  #keysOf({ fields, args }: Formula): readonly Value[] {
    return fields?.map((field) => this.#world.claim.modules.atoms.literal(field)) ?? itemsOf(range(1, args.length));
  }

  #domainOf(value: Symbolic): Symbolic {
    if (value instanceof Table) return value.domain;
    return this.algebra.choice(
      this.algebra.casesOf(value).map(([one, wire]) => [(one as FunctionValue).domain ?? false, wire]),
    );
  }

  #binder(formula: Formula, frame: Frame): Symbolic {
    const { algebra } = this;
    const domain = this.value(partOf(formula, 0), frame);
    const valueAt = this.#under(formula, (body) => this.value(body, frame));
    if (formula.name === '[x |-> e]')
      return algebra.merged(
        algebra.casesOf(domain).map(([keys, wire]) => {
          const values = algebra.membersOf(keys).map(([key]) => valueAt(key));
          return [keys instanceof SetValue ? algebra.table(keys, values) : noValue, wire];
        }),
      );
    const members = algebra.membersOf(domain);
    if (formula.name === '{e : x}') return algebra.set(members.map(([item, wire]) => [valueAt(item), wire]));
    const isKept = this.#under(formula, (body) => this.truth(body, frame));
    const kept = members.map(([item, wire]): Guarded => [item, algebra.and(wire, isKept(item))]);
    if (formula.name !== 'CHOOSE') return algebra.set(kept);
    let isOpen = ON;
    const firsts = kept.map(([item, wire]): Guarded => {
      const isFirst = algebra.and(isOpen, wire);
      isOpen = algebra.and(isOpen, not(wire));
      return [item, isFirst];
    });
    return algebra.merged(firsts);
  }

  /** The operators that work on the parts of sets and functions. */
  #structural(formula: Formula, values: readonly Symbolic[]): Symbolic | undefined {
    const { algebra } = this;
    const [first, second] = values as [Symbolic, Symbolic];
    if (formula.name === '[]') return algebra.at(first, second);
    if (formula.kind !== 'builtin' || values.every(isKnown)) return undefined;
    switch (formula.name) {
      case '{}':
        return algebra.set(values.map((value) => [value, ON]));
      case '|->':
      case '<<>>': {
        const order = functionOfEntries(this.#keysOf(formula).map((key, i) => [key, i]));
        return new Table(
          order.domain,
          order.values.map((i) => values[i as number] as Symbolic),
        );
      }
      case 'EXCEPT':
        return algebra.except(first, values.slice(1, -1), values.at(-1) as Symbolic);
      case '\\cup':
        return algebra.set(values.flatMap((set) => algebra.membersOf(set)));
      case 'UNION':
        return algebra.set(
          algebra.membersOf(first).flatMap(([set, wire]) => algebra.guarded(algebra.membersOf(set), wire)),
        );
      case '\\cap':
      case '\\': {
        const isKept = (item: Symbolic): Wire => algebra.contains(second, item) ^ Number(formula.name === '\\');
        return algebra.set(algebra.membersOf(first).map(([item, wire]) => [item, algebra.and(wire, isKept(item))]));
      }
      case 'Cardinality':
        return algebra.cardinalityOf(first);
      case 'IsFiniteSet':
        return true;
      default:
        return formula.name === 'DOMAIN' ? this.#domainOf(first) : undefined;
    }
  }

  #byCases(formula: Formula, values: readonly Symbolic[]): Symbolic {
    const apply = this.#operators.getOrInsertComputed(formula, () => {
      const operation = formula.args.length === 2 ? arithmetic.get(formula.name) : undefined;
      if (operation !== undefined)
        return ([a, b]) => (typeof a === 'number' && typeof b === 'number' ? operation(a, b) : undefined);
      const bounds = formula.args.map((): Bound => ({ type: { kind: 'unknown' } }));
      const evaluate = this.#world.compile(keyOf({ ...formula, args: bounds.map(boundTo) }, bounds), bounds.length);
      if (evaluate === undefined) throw new Unencodable(`${formula.name} has no circuit`);
      return (args) => ifDefined(() => evaluate([], undefined, args));
    });
    if (values.every(isKnown)) return apply(values) ?? noValue;
    const results = this.algebra.combinations(values).map(([args, wire]) => [apply(args), wire] as const);
    return this.algebra.choice(results.filter((result): result is Guarded<Value> => result[0] !== undefined));
  }
}
