/**
 * Derives the lemmas that protocols with ballots need from the module's relations and guards. They are few enough to be
 * searched at once. They are only candidates: reachable states refute most, and the prover decides the rest.
 */
import type { Atom } from '../language/atoms.js';
import { readBy } from '../language/formula.js';
import type { Language } from '../language/language.js';
import type { Place } from '../language/patterns.js';
import { keyOf } from '../language/print.js';
import type { Formula } from '../language/tree.js';
import { integersIn } from '../model/bounds.js';
import type { World } from '../model/world.js';
import type { Grammar } from '../search/learner.js';
import { Lemma } from '../search/lemma.js';
import type { Pool } from '../search/pool.js';
import { Ballots } from './ballots.js';
import { keysOf, originalOf, originsOf } from './origins.js';
import { type Relation, relationsOf } from './relations.js';
import { Roles } from './roles.js';
import { type Topic, Topics, weights } from './topics.js';

/** The states in which a reading of the module is tried. */
const trialSamples = 4_000;

export class Derivation {
  readonly #language: Language;
  readonly #world: World;
  readonly #relations: readonly Relation[];
  readonly #roles: Roles;

  constructor(language: Language, world: World) {
    this.#language = language;
    this.#world = world;
    this.#relations = relationsOf(language.vocabulary.typing.variables);
    this.#roles = new Roles(language.vocabulary, this.#relations, (formula) => world.constant(keyOf(formula)) === true);
  }

  /** Whether the module has ballots and quorums. Without quorums, the general search is the faster one. */
  get hasBallots(): boolean {
    const isDated = this.#relations.some(({ terms }) => terms.some(({ type }) => this.#roles.isBallot(type)));
    return isDated && this.#roles.quorumSystems.length > 0;
  }

  /** The first has the lemmas with at most one plain condition, which are enough for most protocols. */
  grammars(pool: Pool, tick: () => void): Grammar[] {
    const [language, relations, roles] = [this.#language, this.#relations, this.#roles];
    const holds = (formula: Formula): boolean => {
      tick();
      const shape = language.shapeOver({ ranges: [], tests: [], terms: [] }, () => [
        { formula, weight: 0, denialWeight: 0 },
      ]);
      const lemma = new Lemma(
        shape,
        shape.atoms().map((atom) => ({ atom, isPositive: true })),
        0,
      );
      return pool.refute(lemma, trialSamples) === undefined && !lemma.isBroken;
    };
    const topics = new Topics(language.vocabulary, language.maker, relations, roles);
    const copies = new Map(relations.map((relation) => [relation.ranges, originalOf(relation, relations, holds)]));
    const originals = relations.filter(({ ranges }) => copies.get(ranges) === undefined);
    const ballots = new Ballots(originals, roles, holds);
    const atomsOf = (topic: Topic, isNear: boolean): Atom[] => {
      const copy = copies.get(topic.ranges);
      if (copy !== undefined && isNear) return [copy];
      const plain = topics.plainAtomsOf(topic, (column) => this.#initialOf(column));
      const conclusions = copy
        ? [copy]
        : [...keysOf(topic), ...originsOf(topic, originals, roles), ...ballots.atomsOf(topic)];
      return [...plain.filter((atom) => !isNear || Topics.isNear(topic, atom)), ...conclusions];
    };
    const [near = [], all = []] = [true, false].map((isNear) =>
      topics.all.map((topic) => language.shapeOver(topic, () => atomsOf(topic, isNear))),
    );
    const { costMax } = weights;
    return [
      { shapes: near, costMax, literalsMax: 2 },
      { shapes: all, costMax, literalsMax: 2 },
      { shapes: all, costMax, literalsMax: 3 },
    ];
  }

  /** The numbers with which the ballots of this kind start. */
  #initialOf({ type }: Place): number[] {
    if (!this.#roles.isBallot(type)) return [];
    const columns = this.#relations
      .flatMap(({ terms }) => terms)
      .filter((column) => this.#roles.fits(column.type, type));
    const names = columns.flatMap(({ formula }) => readBy(formula));
    const variables = this.#world.claim.modules.variables.filter(({ name }) => names.includes(name));
    return [...new Set(variables.flatMap(({ slot }) => integersIn(this.#world.initial[0]?.[slot] ?? false)))].slice(
      0,
      2,
    );
  }
}
