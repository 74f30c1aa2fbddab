/** The atoms over the bound variables of a lemma: comparisons of terms, and patterns whose holes are filled. */
import type { Quantifier } from './domains.js';
import {
  allOf,
  applies,
  binder,
  boundTo,
  builtin,
  choicesOf,
  freeIn,
  indexed,
  literal,
  readBy,
  substituted,
} from './formula.js';
import type { Pattern, Patterns, Place } from './patterns.js';
import { keyOf } from './print.js';
import type { Bound, Formula, Scalar, Type } from './tree.js';
import { includesValue, isBoolean, isNumeral, overlaps, scalarOf } from './types.js';
import type { Typing } from './typing.js';

export type Atom = Omit<Pattern, 'holes' | 'weight'> & {
  readonly weight: number;
  /** The name of a lemma that concludes it. */
  readonly title?: string;
};

/** A term without holes. */
interface Operand extends Omit<Place, 'holes'> {
  readonly weight: number;
  /** The quantifier of which it is the value, or a part of the value. */
  readonly owner?: Quantifier;
}

const fillingsMax = 300;

const isMessage = (owner: Quantifier | undefined): boolean => owner !== undefined && owner.terms.length > 1;

/** The tests that keep a placeholder such as `Nil` out of arithmetic. */
const integerTests = ({ formula, type }: Operand): Formula[] =>
  (type as Scalar).values.filter((value) => !isNumeral(value)).map((value) => builtin('#', formula, value));

/** Whether the formula may lack a value if the hole is filled with a placeholder such as `Nil`. */
const isStrictIn = (formula: Formula, hole: Bound): boolean => {
  if (formula.kind === 'bound') return false;
  const isTotal = applies(formula, '=', '#', '\\in', '|->', '<<>>', '{}', '/\\', '\\/', '\\A', '\\E');
  return isTotal ? formula.args.some((arg) => isStrictIn(arg, hole)) : freeIn(formula).includes(hole);
};

const isPrefix = ({ formula: short, type }: Operand, { formula: long }: Operand): Formula => {
  const position: Bound = { type: 'key' in type ? type.key : type };
  const [mine, theirs] = [short, long].map((sequence) => indexed(sequence, boundTo(position))) as [Formula, Formula];
  return allOf([
    builtin('<=', builtin('Len', short), builtin('Len', long)),
    binder('\\A', position, builtin('DOMAIN', short), builtin('=', mine, theirs)),
  ]);
};

export class AtomMaker {
  readonly #typing: Typing;
  readonly #patterns: readonly Pattern[];
  readonly #places: readonly Place[];

  readonly #counters: readonly (readonly string[])[];
  readonly #totals: readonly Formula[];

  constructor(typing: Typing, patterns: Patterns) {
    this.#counters = [...patterns.counters.values()];
    this.#totals = Array.from(patterns.totals, literal);
    this.#typing = typing;
    this.#patterns = patterns.all;
    this.#places = patterns.places;
  }

  /** The result may repeat an atom. */
  atomsOver(quantifiers: readonly Quantifier[]): Atom[] {
    const own = quantifiers.flatMap((owner) => owner.terms.map((term): Operand => ({ ...term, weight: 0, owner })));
    const constants = [...this.#typing.constants].flatMap(([name, type]): Operand[] =>
      type.kind === 'scalar' && type.sort !== undefined
        ? [{ formula: { kind: 'constant', name, args: [] }, type, needs: [], weight: 0.1 }]
        : [],
    );
    const given = [...own, ...constants];
    const globals = this.#places.filter(({ holes, type }) => holes.length === 0 && type.kind === 'scalar');
    const keys = [...given, ...globals.map((place) => ({ ...place, weight: 0.5 }))];
    const ofState = this.#places.flatMap((place) =>
      this.fillings(place, keys).map(({ fill, needs, weight }) => ({
        formula: fill(place.formula),
        type: place.type,
        needs: [...needs, ...place.needs.map(fill)],
        weight: weight + 0.15,
      })),
    );
    const operands = [...given, ...ofState];
    const atoms = operands.flatMap((a, i) => [
      ...this.#atomsAbout(a),
      ...operands.slice(0, i).flatMap((b) => this.#comparisons(a, b)),
    ]);
    atoms.push(...this.#counters.flatMap((variables) => this.#sums(variables, operands)));
    const isOfOneNode = ({ formula }: Operand): boolean => {
      const [bound, other] = freeIn(formula);
      return other === undefined && !quantifiers.some((one) => isMessage(one) && one.ranges.at(-1)?.bound === bound);
    };
    const fillers = [...given, ...ofState.filter(isOfOneNode).map((term) => ({ ...term, weight: term.weight + 0.4 }))];
    for (const pattern of this.#patterns) {
      const isPlain = (pattern.weight as number) < 1 && !applies(pattern.formula, '=', '<', '<=');
      for (const { fill, needs, weight } of this.fillings(pattern, isPlain ? fillers : keys))
        atoms.push({
          formula: allOf([...needs, fill(pattern.formula)]),
          weight: (pattern.weight as number) + weight,
          denialWeight: pattern.denialWeight,
        });
    }
    return atoms;
  }

  /** The operand as a value for a hole, with the tests that keep it within the hole's type. */
  #fitted(operand: Operand, hole: Type, isStrict: boolean): Operand[] {
    const { formula, type } = operand;
    if (hole.kind === 'unknown') return type.kind === 'structure' && operand.owner !== undefined ? [operand] : [];
    if (!overlaps(type, hole) || (type.kind === 'union' && hole.kind !== 'union')) return [];
    if (!isStrict || type.kind !== 'scalar' || hole.kind !== 'scalar') return [operand];
    const tests = type.values
      .filter((value) => !includesValue(hole, value))
      .map((value) => builtin('#', formula, value));
    if (type.sort !== undefined && hole.sort !== undefined && !applies(hole.sort.set, 'Nat', 'Int')) {
      const [items, allowed] = [this.#typing.itemsIn(type.sort), this.#typing.itemsIn(hole.sort)];
      const inside = items.filter((item) => allowed.includes(item)).length;
      const isWithin = keyOf(type.sort.set) === keyOf(hole.sort.set) || (inside > 0 && inside === items.length);
      if (!isWithin && inside === 0 && items.length > 0) return [];
      if (!isWithin) tests.push(builtin('\\in', formula, hole.sort.set));
    }
    return [{ ...operand, needs: [...operand.needs, ...tests] }];
  }

  /** The ways to fill the holes. An operand must have a hole's type, and pass `isLike`. */
  fillings(
    { formula: pattern, holes }: Pick<Pattern, 'formula' | 'holes'>,
    operands: readonly Operand[],
    isLike: (operand: Type, hole: Type) => boolean = () => true,
  ): { readonly fill: (formula: Formula) => Formula; readonly needs: Formula[]; readonly weight: number }[] {
    const lists = holes
      .map((hole) => ({ type: hole.type, isStrict: isStrictIn(pattern, hole) }))
      .map(({ type, isStrict }) => [
        ...operands.flatMap((operand) => (isLike(operand.type, type) ? this.#fitted(operand, type, isStrict) : [])),
        ...(type.kind === 'scalar' ? type.values : []).map(
          (formula): Operand => ({
            formula,
            type: scalarOf(undefined),
            needs: [],
            weight: type.kind === 'scalar' && type.sort ? 0.5 : 0,
          }),
        ),
      ]);
    const count = (all: readonly Operand[][]): number => all.reduce((product, list) => product * list.length, 1);
    const light = lists.map((list) => list.filter(({ weight }) => weight < 0.5));
    if (count(light) > fillingsMax) return [];
    return choicesOf(count(lists) > fillingsMax ? light : lists).flatMap((choice) => {
      const messages = new Set(choice.map(({ owner }) => owner).filter(isMessage));
      const fromState = choice.filter(({ formula, owner }) => owner === undefined && readBy(formula).length > 0);
      // Wide atoms that mix two messages, or a message and a node's state, are many, and hardly ever of use.
      if (holes.length > 2 && messages.size + Math.min(fromState.length, 1) > 1) return [];
      if (holes.length > 2 && new Set(fromState.flatMap(({ formula }) => freeIn(formula))).size > 1) return [];
      const repeats = choice.length - new Set(choice.map(({ formula }) => formula)).size;
      const values = new Map(holes.map((hole, i) => [hole, (choice[i] as Operand).formula]));
      return {
        fill: (formula: Formula) => substituted(formula, values),
        needs: choice.flatMap(({ needs }) => needs),
        weight: choice.reduce((sum, { weight }) => sum + weight, 1.2 * repeats),
      };
    });
  }

  /** A module that moves tokens between counters keeps their sum. */
  #sums(variables: readonly string[], operands: readonly Operand[]): Atom[] {
    const numbers = operands.filter(
      ({ type, needs, owner }) =>
        type.kind === 'scalar' && type.sort?.isInteger && type.values.length + needs.length === 0 && !owner,
    );
    const counters = numbers.filter(({ formula }) => variables.some((name) => readBy(formula).includes(name)));
    if (counters.length > 6) return [];
    return choicesOf(counters.map((counter) => [[], [counter]])).flatMap((choice) => {
      const terms = choice.flat();
      if (terms.length < 2 || terms.length > 4) return [];
      const sum = builtin('+', ...terms.map(({ formula }) => formula));
      const others = numbers.filter((other) => !terms.includes(other)).map(({ formula }) => formula);
      return [...others, ...this.#totals].flatMap((total) =>
        ['=', '<='].map((name) => ({
          formula: builtin(name, sum, total),
          weight: 0.2 * terms.length + (name === '=' ? 0 : 0.1),
          denialWeight: 4,
        })),
      );
    });
  }

  #atomsAbout(operand: Operand): Atom[] {
    const { formula, type, needs, weight } = operand;
    const atom = (test: Formula, more = 0): Atom => ({
      formula: allOf([...needs, test]),
      weight: Math.max(weight - 0.15, 0) + more,
      denialWeight: 0,
    });
    if (isBoolean(type)) return [atom(formula)];
    if (type.kind === 'set') return [atom(builtin('=', formula, builtin('{}')), 0.6)];
    const scalars = type.kind === 'union' ? type.members : [type];
    const atoms = scalars
      .flatMap((member) => (member.kind === 'scalar' ? member.values : []))
      .map((value) => atom(builtin('=', formula, value)));
    if (type.kind !== 'scalar' || type.sort?.isInteger !== true) return atoms;
    const above = (limit: string): Formula => allOf([...integerTests(operand), builtin('>', formula, literal(limit))]);
    return [...atoms, atom(above('0'), 0.1), ...(operand.owner === undefined ? [atom(above('1'), 0.9)] : [])];
  }

  #comparisons(a: Operand, b: Operand): Atom[] {
    const atom = (name: string, left: Operand, right: Operand, more = 0, tests: Formula[] = []): Atom => ({
      formula: allOf([...left.needs, ...right.needs, ...tests, builtin(name, left.formula, right.formula)]),
      weight: Math.max(a.weight + b.weight - 0.15, 0) * 2 + more,
      denialWeight: 0,
    });
    const atoms: Atom[] = [];
    for (const [element, set] of [
      [a, b],
      [b, a],
    ] as const) {
      const members =
        set.type.kind === 'set' ? set.type.element : set.type.kind === 'scalar' ? set.type.sort?.members : undefined;
      if (members !== undefined && overlaps(element.type, members)) atoms.push(atom('\\in', element, set));
    }
    if (!overlaps(a.type, b.type) || a.type.kind === 'function') return atoms;
    if (a.type.kind === 'sequence' && b.type.kind === 'sequence')
      for (const [short, long] of [
        [a, b],
        [b, a],
      ] as const)
        atoms.push({ ...atom('=', a, b, 0.3), formula: allOf([...a.needs, ...b.needs, isPrefix(short, long)]) });
    if (a.type.kind === 'set' || b.type.kind === 'set')
      return [...atoms, atom('\\subseteq', a, b, 0.7), atom('\\subseteq', b, a, 0.7)];
    atoms.push(atom('=', b, a, a.type.kind === 'scalar' ? (isBoolean(a.type) ? 1.5 : 0) : 0.1));
    if (a.type.kind !== 'scalar' || b.type.kind !== 'scalar' || a.type.sort?.isInteger !== true) return atoms;
    const tests = [...integerTests(a), ...integerTests(b)];
    return [...atoms, atom('<=', a, b, 0.05, tests), atom('<=', b, a, 0.05, tests)];
  }
}
