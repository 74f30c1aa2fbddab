/** Symbolic states of a small model, and the ways through an action from such a state. */
import type { State } from '../../../compiler/emitter.js';
import { functionOfEntries, sequenceOf } from '../../../values/functions.js';
import { range } from '../../../values/ranges.js';
import { has, setOf, sizeMaxOf } from '../../../values/sets.js';
import { itemsOf, SetValue, type Value } from '../../../values/value.js';
import { applies, bodyOf, builtin, choicesOf, isAction, partOf } from '../language/formula.js';
import { keyOf } from '../language/print.js';
import type { Bound, Formula, Scalar, Type } from '../language/tree.js';
import { isTuple, membersOf } from '../language/types.js';
import { integersIn } from '../model/bounds.js';
import type { World } from '../model/world.js';
import { not, OFF, ON, Unencodable, type Wire } from './circuit.js';
import type { Frame, Grounder, SymbolicState } from './grounder.js';
import {
  Choice,
  caseCountOf,
  concreteValue,
  type Guarded,
  isKnown,
  listedMax,
  type Symbolic,
  Table,
} from './symbolic.js';

/** One way through an action. It can be taken if `guard` is on. */
export interface Path {
  /** The innermost definition that it was in when it assigned its first variable. */
  readonly name: string;
  readonly guard: Wire;
  readonly next: SymbolicState;
}

/** The elements that a set of a large type can hold. A quorum of three nodes has two packets. */
const looseCount = 4;
const pathsMax = 300;

export class States {
  /** The inputs that put an element into a set. */
  readonly memberships = new Set<Wire>();
  readonly #world: World;
  readonly #grounder: Grounder;
  readonly #types: ReadonlyMap<string, Type>;
  /** The largest number in a state. */
  #top: number;

  constructor(world: World, grounder: Grounder, types: ReadonlyMap<string, Type>) {
    this.#world = world;
    this.#grounder = grounder;
    this.#types = types;
    this.#top = Math.max(3, ...[...world.constants.values(), ...(world.initial[0] ?? [])].flatMap(integersIn));
    if (this.#top > 12) throw new Unencodable('the numbers are too large');
  }

  /** Any state whose variables have their types. */
  arbitrary(): SymbolicState {
    return new Map(Array.from(this.#types, ([name, type]) => [name, this.#arbitrary(type)]));
  }

  /** The steps of the action that stay within the small model's numbers. */
  pathsFrom(state: SymbolicState, action: Formula): Path[] {
    const { algebra } = this.#grounder;
    return this.#run(action, state, { name: 'Next', guard: ON, next: new Map() }).map(({ name, guard, next }) => {
      const values = Array.from(this.#types, ([one, type]) => [one, next.get(one) ?? this.#arbitrary(type)] as const);
      const changed = values.filter(([one, value]) => value !== state.get(one));
      const isWithin = changed.map(([, value]) => this.#isWithin(value));
      return { name, guard: algebra.all([guard, ...isWithin]), next: new Map(values) };
    });
  }

  /** The state for one setting of the inputs. */
  concrete(state: SymbolicState, isOn: (wire: Wire) => boolean): State {
    return this.#world.claim.modules.variables.map(({ name }) => {
      const value = concreteValue(state.get(name) as Symbolic, isOn);
      if (value === undefined) throw new Unencodable(`${name} has no value`);
      return value;
    });
  }

  #isWithin(value: Symbolic): Wire {
    const { algebra } = this.#grounder;
    if (isKnown(value)) return integersIn(value).every((n) => n <= this.#top) ? ON : OFF;
    if (value instanceof Table) return algebra.all(value.values.map((part) => this.#isWithin(part)));
    const test = (part: Symbolic): Wire => this.#isWithin(part);
    return value instanceof Choice ? algebra.some([...value.options], test) : algebra.every(value.all, test);
  }

  #valuesOf({ sort, values }: Scalar): Value[] {
    const listed = values.map((value) => this.#world.constant(keyOf(value))).filter((value) => value !== undefined);
    const set = sort && this.#world.constant(keyOf(sort.set));
    if (sort !== undefined && !(set instanceof SetValue)) throw new Unencodable('a type has no value');
    if (!(set instanceof SetValue)) return listed;
    const items = sizeMaxOf(set) > listedMax ? itemsOf(range(-1, this.#top)).filter((n) => has(set, n)) : itemsOf(set);
    this.#top = Math.max(this.#top, ...[...listed, ...items].flatMap(integersIn));
    return [...new Set([...listed, ...items])];
  }

  #pick(options: readonly Guarded[]): Guarded {
    const { algebra } = this.#grounder;
    const wires = algebra.oneOf(options.length);
    const value = algebra.merged(options.map(([option], i) => [option, wires[i] as Wire]));
    const guards = options.map(([, guard], i): Guarded<Wire> => [guard, wires[i] as Wire]);
    return [value, options.length === 0 ? OFF : algebra.every(guards, (guard) => guard)];
  }

  #anyOf(values: readonly Symbolic[]): Symbolic {
    return this.#pick(values.map((value) => [value, ON]))[0];
  }

  #arbitrary(type: Type): Symbolic {
    const { algebra } = this.#grounder;
    const casesOf = (inner: Type): Value[] => algebra.casesOf(this.#arbitrary(inner)).map(([value]) => value);
    switch (type.kind) {
      case 'scalar':
        return this.#anyOf(this.#valuesOf(type));
      case 'union':
        return this.#anyOf(type.members.map((member) => this.#arbitrary(member)));
      case 'set':
        return algebra.set(membersOf(type.element).flatMap((variant) => this.#arbitraryMembers(variant)));
      case 'function': {
        const domain = setOf(casesOf(type.key));
        return algebra.table(
          domain,
          itemsOf(domain).map(() => this.#arbitrary(type.value)),
        );
      }
      case 'sequence': {
        const items = casesOf(type.value);
        if (items.length ** 2 > listedMax) throw new Unencodable('a sequence has too many cases');
        return this.#anyOf([[], [items], [items, items]].flatMap((lists) => choicesOf(lists).map(sequenceOf)));
      }
      case 'structure': {
        const { atoms } = this.#world.claim.modules;
        const keys = [...type.fields.keys()].map((field) => (isTuple(type) ? Number(field) : atoms.literal(field)));
        const order = functionOfEntries(keys.map((key, i) => [key, i]));
        const values = Array.from(type.fields.values(), (field) => this.#arbitrary(field));
        return algebra.table(
          order.domain,
          order.values.map((i) => values[i as number] as Symbolic),
        );
      }
      default:
        throw new Unencodable('a type is unknown');
    }
  }

  #arbitraryMembers(type: Type): Guarded[] {
    const { algebra } = this.#grounder;
    const first = this.#arbitrary(type);
    const items =
      caseCountOf(first) > listedMax
        ? Array.from({ length: looseCount }, () => this.#arbitrary(type))
        : algebra.casesOf(first).map(([value]) => value);
    return items.map((item) => {
      const input = algebra.input();
      this.memberships.add(input);
      return [item, input];
    });
  }

  #run(formula: Formula, state: SymbolicState, path: Path): Path[] {
    const grounder = this.#grounder;
    const next = new Map(path.next);
    const frame: Frame = {
      now: (name) => state.get(name) as Symbolic,
      next: (name) => next.getOrInsertComputed(name, () => this.#arbitrary(this.#types.get(name) as Type)),
    };
    const given = (wire: Wire): Path[] => {
      const guard = grounder.algebra.and(path.guard, wire);
      return guard === OFF ? [] : [{ ...path, guard, next }];
    };
    const then = (paths: readonly Path[], action: Formula): Path[] => {
      if (paths.length > pathsMax) throw new Unencodable('an action has too many cases');
      return paths.flatMap((one) => this.#run(action, state, one));
    };
    const [first, second, third] = formula.args as [Formula, Formula, Formula];
    if (!isAction(formula)) return given(grounder.truth(formula, frame));
    if (formula.kind === 'defined')
      return then([next.size > 0 ? path : { ...path, name: formula.name }], bodyOf(formula));
    if (applies(formula, '/\\')) return formula.args.reduce(then, [path]);
    if (applies(formula, '\\/')) return formula.args.flatMap((arg) => then([path], arg));
    if (applies(formula, 'UNCHANGED')) return unchangedIn(first).reduce(then, [path]);
    if (applies(formula, 'IF', '=>')) {
      const test = grounder.truth(first, frame);
      return [...then(given(test), second), ...(third ? then(given(not(test)), third) : given(not(test)))];
    }
    const target = applies(formula, '=', '\\in') && applies(first, "'") ? partOf(first, 0) : undefined;
    const isAssignment = target?.kind === 'variable' && !next.has(target.name);
    if (!isAssignment && !applies(formula, '\\E')) return given(grounder.truth(formula, frame));
    const operand = grounder.value(isAssignment ? second : first, frame);
    const [value, exists] = formula.name === '=' ? [operand, ON] : this.#pick(grounder.algebra.membersOf(operand));
    if (isAssignment) next.set(target.name, value);
    else grounder.locals.set(formula.bound as Bound, value);
    return isAssignment ? given(exists) : then(given(exists), second);
  }
}

/** The equations of `UNCHANGED subject`. */
const unchangedIn = (subject: Formula): Formula[] => {
  if (subject.kind === 'defined') return unchangedIn(bodyOf(subject));
  return applies(subject, '<<>>') ? subject.args.flatMap(unchangedIn) : [builtin('=', builtin("'", subject), subject)];
};
