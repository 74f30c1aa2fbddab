/** Tells nodes, ballots and quorums apart by how the actions use them. A ballot may be a term, a view or an epoch. */
import {
  allOf,
  applies,
  binder,
  bodyOf,
  boundTo,
  builtin,
  freeIn,
  literal,
  partOf,
  partsOf,
  readBy,
  rewritten,
} from '../language/formula.js';
import type { Place } from '../language/patterns.js';
import { keyOf } from '../language/print.js';
import type { Bound, Formula, Sort, Type } from '../language/tree.js';
import { elementOf, isBoolean, overlaps, scalarOf } from '../language/types.js';
import type { Vocabulary } from '../language/vocabulary.js';
import type { Relation } from './relations.js';

/** A family of sets of nodes: the elements of `set` that pass the `test`. */
export interface QuorumSystem {
  readonly nodes: Sort;
  readonly set: Formula;
  readonly test?: (quorum: Formula) => Formula;
}

/** Each member of some quorum satisfies `fact`. */
export const someQuorum = ({ nodes, set, test }: QuorumSystem, fact: (member: Formula) => Formula): Formula => {
  const member: Bound = { type: scalarOf(nodes) };
  const quorum: Bound = { type: { kind: 'set', element: member.type } };
  const all = binder('\\A', member, boundTo(quorum), fact(boundTo(member)));
  return binder('\\E', quorum, set, test === undefined ? all : allOf([test(boundTo(quorum)), all]));
};

export const sortOf = (type: Type): Sort | undefined => (type.kind === 'scalar' ? type.sort : undefined);

const isClosed = (formula: Formula): boolean => freeIn(formula).length + readBy(formula).length === 0;

const distinct = <T>(items: readonly T[], keyFor: (item: T) => string): T[] =>
  Array.from(Map.groupBy(items, keyFor).values(), ([first]) => first as T);

export class Roles {
  readonly quorumSystems: readonly QuorumSystem[];
  /** The constant operators from a ballot to a node, such as `Leader(view)`. */
  readonly owners: readonly Place[];
  readonly #vocabulary: Vocabulary;
  readonly #nodes: readonly Sort[];
  readonly #ballots: readonly Type[];

  /** `holds` evaluates a constant formula in the small model. */
  constructor(vocabulary: Vocabulary, relations: readonly Relation[], holds: (formula: Formula) => boolean) {
    this.#vocabulary = vocabulary;
    const parts = [vocabulary.next, ...vocabulary.goals].flatMap((formula) => this.#partsBehind(formula));
    const listed = vocabulary.typing.quorumSorts.flatMap(({ set, members }) => {
      const nodes = members && sortOf(members);
      return nodes === undefined ? [] : [{ nodes, set }];
    });
    const keys = relations.flatMap(({ keys: [key], parent }) => (key && !parent && sortOf(key.type)) || []);
    const named = [...listed.map(({ nodes }) => nodes), ...keys.filter(({ isInteger }) => !isInteger)];
    this.#nodes = distinct(named.length > 0 ? named : keys.slice(0, 1), ({ set }) => keyOf(set));
    const counted = parts.flatMap((part) => this.#countedIn(part));
    const textOf = (system: QuorumSystem): string => keyOf(someQuorum(system, () => literal('TRUE')));
    this.quorumSystems = distinct([...listed, ...counted], textOf);
    const columns = relations
      .filter(({ terms }) => terms.some(({ type }) => this.isNode(type)))
      .flatMap(({ terms }) => terms);
    const ordered = parts
      .filter((part) => applies(part, '<', '<=', '>', '>=', '+'))
      .flatMap(({ args }) => args.map((arg) => vocabulary.typing.typeOf(arg)));
    this.#ballots = columns
      .map(({ type }) => type)
      .filter(
        (type) => sortOf(type)?.isInteger && !this.isNode(type) && ordered.some((other) => overlaps(type, other)),
      );
    this.owners = distinct(
      parts.flatMap((part) => this.#ownerIn(part, holds)),
      ({ formula }) => formula.name,
    );
  }

  isNode(type: Type): boolean {
    const sort = sortOf(type);
    // The module may compare numbered nodes with ballots, so only their own set counts.
    const isLike = (node: Sort): boolean =>
      node.isInteger ? keyOf(node.set) === keyOf((sort as Sort).set) : node.family === sort?.family;
    return sort !== undefined && this.#nodes.some(isLike);
  }

  isBallot(type: Type): boolean {
    return !this.isNode(type) && type.kind === 'scalar' && this.#ballots.some((ballot) => overlaps(ballot, type));
  }

  /** Whether a lemma may compare the two. */
  fits(a: Type, b: Type): boolean {
    return this.isNode(a) === this.isNode(b) && overlaps(a, b);
  }

  /** The parts of the formula and of the definitions that it uses, except within a test for a quorum. */
  #partsBehind(formula: Formula): Formula[] {
    const isLeaf = formula.kind === 'defined' && (isClosed(formula) || this.#isSetTest(formula));
    if (formula.kind !== 'defined' || isLeaf)
      return [formula, ...formula.args.flatMap((arg) => this.#partsBehind(arg))];
    this.#vocabulary.typing.typeOf(bodyOf(formula));
    return [formula, ...this.#partsBehind(bodyOf(formula))];
  }

  /** Whether it is a constant predicate on one set of plain values, such as `IsQuorum(S)`. */
  #isSetTest(formula: Formula): boolean {
    const { typing } = this.#vocabulary;
    if (formula.kind !== 'defined' || formula.args.length !== 1 || !isClosed({ ...formula, args: [literal('{}')] }))
      return false;
    return sortOf(elementOf(typing.typeOf(partOf(formula, 0)))) !== undefined && isBoolean(typing.typeOf(formula));
  }

  /** The quorums of a guard that counts a set. */
  #countedIn(guard: Formula): QuorumSystem[] {
    const isCount = (part: Formula): boolean => applies(part, 'Cardinality') && !isClosed(part);
    const count = applies(guard, '<', '<=', '>', '>=', '=') ? partsOf(guard).find(isCount) : undefined;
    const call = this.#isSetTest(guard) ? guard : count;
    if (call === undefined) return [];
    const test = (quorum: Formula): Formula =>
      rewritten(guard, (part) => (part === call ? { ...call, args: [quorum] } : undefined));
    if (!isClosed(test(literal('{}')))) return [];
    const element = elementOf(this.#vocabulary.typing.typeOf(partOf(call, 0)));
    return this.#nodes
      .filter((nodes) => element.kind !== 'scalar' || overlaps(element, scalarOf(nodes)))
      .map((nodes) => ({ nodes, set: builtin('SUBSET', nodes.set), test }));
  }

  #ownerIn(call: Formula, holds: (formula: Formula) => boolean): Place[] {
    if ((call.kind !== 'defined' && call.kind !== 'constant') || call.args.length !== 1) return [];
    const hole: Bound = { type: this.#vocabulary.typing.typeOf(partOf(call, 0)) };
    const first = { ...call, args: [literal('1')] };
    if (!this.isBallot(hole.type) || !isClosed(first)) return [];
    return this.#nodes
      .filter(({ set }) => holds(builtin('\\in', first, set)))
      .map((nodes) => ({
        formula: { ...call, args: [boundTo(hole)] },
        type: scalarOf(nodes),
        holes: [hole],
        needs: [],
      }));
  }
}
