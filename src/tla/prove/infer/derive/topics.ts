/** What a derived lemma is about: each row of a relation, together with the state of the nodes that the row names. */
import type { Atom, AtomMaker } from '../language/atoms.js';
import { allOf, applies, builtin, conjunctsOf, freeIn, literal, partOf, readBy } from '../language/formula.js';
import type { Place } from '../language/patterns.js';
import { keyOf } from '../language/print.js';
import type { Formula } from '../language/tree.js';
import { elementOf, isBoolean, isNumeral, membersOf } from '../language/types.js';
import type { Vocabulary } from '../language/vocabulary.js';
import type { Relation } from './relations.js';
import { type Roles, sortOf } from './roles.js';

/**
 * A literal costs 1 and its weight, and a lemma at most `costMax`. A lemma therefore has up to two conditions and one
 * conclusion.
 */
export const weights = { condition: 0, conclusion: 2.2, costMax: 6.39, never: 100 } as const;

export interface Topic extends Relation {
  /** Its columns and, unless it is a packet with a ballot, the state of the node that holds it. */
  readonly local: readonly Place[];
  /** The rest of the state that its columns lead to. */
  readonly context: readonly Place[];
}

/** The tests that keep a placeholder such as `None` out of arithmetic, or out of a key. */
export const presenceOf = ({ formula, type, needs }: Place): Formula[] => [
  ...needs,
  ...(type.kind === 'scalar' && type.sort !== undefined ? type.values : [])
    .filter((value) => !isNumeral(value))
    .map((value) => builtin('#', formula, value)),
];

const guardsMax = 60;

export class Topics {
  readonly all: readonly Topic[];
  readonly #vocabulary: Vocabulary;
  readonly #roles: Roles;
  readonly #maker: AtomMaker;

  constructor(vocabulary: Vocabulary, maker: AtomMaker, relations: readonly Relation[], roles: Roles) {
    this.#vocabulary = vocabulary;
    this.#roles = roles;
    this.#maker = maker;
    // Functions with the same keys have the same local state, so one of them is enough.
    const groups = Map.groupBy(relations, (relation) =>
      relation.element || relation.parent || relation.tests.length > 0
        ? relation
        : relation.ranges.map(({ set }) => keyOf(set)).join(),
    );
    this.all = Array.from(groups.values(), ([first, second]) => this.#topicOf(first as Relation, second !== undefined));
  }

  /** The conditions and comparisons of a topic. `initialOf` gives the numbers that a column may start with. */
  plainAtomsOf(topic: Topic, initialOf: (column: Place) => readonly number[]): Atom[] {
    const { local, context } = topic;
    const terms = [...local, ...context];
    const comparisons = local.flatMap((a, i) =>
      terms.slice(i + 1).flatMap((b) => this.#comparisons(a, b, topic.terms.includes(b))),
    );
    return [...terms.flatMap((term) => conditionsOn(term, initialOf)), ...comparisons, ...this.#guardsOf(topic)];
  }

  /** Whether the atom is a conclusion, or only tests the topic's own state for a value. */
  static isNear(topic: Topic, { formula, weight }: Atom): boolean {
    const test = conjunctsOf(formula).at(-1) as Formula;
    const term =
      applies(test, '=') && freeIn(partOf(test, 1)).length + readBy(partOf(test, 1)).length === 0
        ? partOf(test, 0)
        : test;
    return weight >= weights.conclusion || (weight < 0.5 && topic.local.some((column) => column.formula === term));
  }

  #topicOf(relation: Relation, isShared: boolean): Topic {
    const { terms, keys, ranges } = relation;
    const places = this.#vocabulary.patterns.places.filter(({ formula }) => formula.kind !== 'defined');
    const state = places.filter(
      ({ formula, type }) => readBy(formula).length > 0 && !['function', 'structure'].includes(type.kind),
    );
    const constant = places.filter(({ formula, holes }) => readBy(formula).length === 0 && holes.length === 1);
    const bounds = ranges.map(({ bound }) => bound);
    const seen = new Set<string>();
    const unseen = (list: readonly Place[]): Place[] =>
      list.filter(({ formula }) => seen.size < seen.add(keyOf(formula, bounds)).size);
    // A packet with a ballot of its own says the same, whatever the node that holds it does later.
    const isDated = relation.element !== undefined && terms.some(({ type }) => this.#roles.isBallot(type));
    const held =
      relation.parent === undefined && !isDated
        ? state.filter(({ holes }) => holes.length > 0 || ranges.length === 0)
        : [];
    const local = unseen([...terms, ...this.#filled(held, keys)]);
    const owners = unseen(this.#filled([...constant, ...this.#roles.owners], local));
    const ownersOfRow = owners.filter(({ formula }) => readBy(formula).length === 0);
    const context = unseen(this.#filled(state, [...local, ...ownersOfRow]));
    const isPlain = ({ type, holes }: Place): boolean =>
      type.kind !== 'set' || holes.length > 0 || elementOf(type).kind === 'scalar';
    return {
      ...relation,
      ...(isShared && { topic: '' }),
      local: local.filter(isPlain),
      context: [...owners, ...context].filter(isPlain),
    };
  }

  #filled(places: readonly Place[], keys: readonly Place[]): Place[] {
    return places.flatMap((place) =>
      this.#fillings(place, keys).map(({ fill, needs }) => ({
        formula: fill(place.formula),
        type: place.type,
        holes: [],
        needs: [...needs, ...place.needs.map(fill)],
      })),
    );
  }

  #fillings(pattern: Pick<Place, 'formula' | 'holes'>, terms: readonly Place[]): ReturnType<AtomMaker['fillings']> {
    const operands = terms.map((term) => ({ ...term, weight: 0 }));
    return this.#maker.fillings(pattern, operands, (a, b) => this.#roles.isNode(a) === this.#roles.isNode(b));
  }

  /** What a guard required of a row often stays true, at least until the node's role or ballot changes. */
  #guardsOf({ local }: Topic): Atom[] {
    const isComparison = (formula: Formula): boolean =>
      applies(formula, '=', '<', '<=') && formula.args.every((arg) => arg.args.length === 0 || applies(arg, '[]'));
    const atoms = this.#vocabulary.guards
      .filter(({ formula, holes }) => !isComparison(formula) && holes.length <= 3)
      .flatMap((guard) =>
        this.#fillings(guard, local).map(({ fill, needs, weight }): Atom => {
          const formula = allOf([...needs, fill(guard.formula)]);
          const isCondition = readBy(formula).length === 0 && freeIn(formula).length > 0;
          const extra = Math.min(0.1 + 0.6 * (guard.weight as number) + weight, 0.95);
          return {
            formula,
            weight: (isCondition ? weights.condition : weights.conclusion) + extra,
            denialWeight: 0.02,
          };
        }),
      );
    return atoms.sort((a, b) => a.weight - b.weight).slice(0, guardsMax);
  }

  #comparisons(a: Place, b: Place, areColumns: boolean): Atom[] {
    const atom = (test: Formula, weight: number, denialWeight = 0, needs = [...a.needs, ...b.needs]): Atom => ({
      formula: allOf([...needs, test]),
      weight,
      denialWeight,
    });
    const [item, set] = a.type.kind === 'set' ? [b, a] : [a, b];
    if (set.type.kind === 'set')
      return item.type.kind === 'scalar' && this.#roles.fits(item.type, set.type.element)
        ? [atom(builtin('\\in', item.formula, set.formula), weights.condition + 0.2)]
        : [];
    if (!this.#roles.fits(a.type, b.type) || (a.type.kind === 'scalar' && a.type.sort === undefined)) return [];
    const equation = builtin('=', a.formula, b.formula);
    // That a packet has its node's ballot is a condition, but that it must have it is a conclusion.
    const difference = builtin('~', allOf([...a.needs, ...b.needs, equation]));
    const equality = { formula: difference, weight: weights.condition + 0.05, denialWeight: weights.conclusion + 0.05 };
    if (this.#roles.isNode(a.type)) return [areColumns ? atom(equation, weights.condition + 0.1) : equality];
    if (sortOf(a.type)?.isInteger !== true) return [atom(equation, weights.conclusion, weights.never)];
    const needs = [...presenceOf(a), ...presenceOf(b)];
    return [
      equality,
      atom(builtin('<=', a.formula, b.formula), weights.conclusion, 0, needs),
      atom(builtin('<=', b.formula, a.formula), weights.conclusion, 0, needs),
    ];
  }
}

const conditionsOn = (term: Place, initialOf: (column: Place) => readonly number[]): Atom[] => {
  const { formula, type, needs } = term;
  const atom = (test: Formula, extra = 0): Atom => ({
    formula: allOf([...needs, test]),
    weight: weights.condition + extra,
    denialWeight: 0,
  });
  if (isBoolean(type)) return [atom(formula)];
  if (type.kind === 'set') return [atom(builtin('=', formula, builtin('{}')), 0.3)];
  const listed = membersOf(type).flatMap((member) => (member.kind === 'scalar' ? member.values : []));
  const values = listed.length > 0 ? listed : initialOf(term).map((n) => literal(String(n)));
  return values.map((value) => atom(builtin('=', formula, value), 0.02));
};
