/** Chooses small values for the constants that no configuration gives, such that the assumptions hold. */
import { argOf, type Operator, type Term, valueTerm } from '../../../modules/terms.js';
import { TlaError } from '../../../syntax/source.js';
import { elementsOf } from '../../../values/expect.js';
import { subsetsOfSize } from '../../../values/products.js';
import { range } from '../../../values/ranges.js';
import { has, setOf, sizeMaxOf } from '../../../values/sets.js';
import { Atom, emptySet, functionFrom, itemsOf, SetValue, type Value } from '../../../values/value.js';
import { type Claim, termsBehind, termsOf } from '../../claim.js';
import { builtinOf } from '../../encoding/closure.js';
import type { Shape } from '../../encoding/constants.js';
import { compilerFor, ifDefined, unfolded } from './expressions.js';

/** How the prover sees each constant, by name. */
export type Shapes = ReadonlyMap<string, Shape>;

const triesMax = 3_000;

const isUseOf = (term: Term, constant: Operator): boolean => term.kind === 'call' && term.operator === constant;

const isSmall = (value: Value | undefined): value is SetValue => value instanceof SetValue && sizeMaxOf(value) <= 512;

/** The sets of all subsets of one size, from the majorities upward. */
const quorumsOf = (nodes: SetValue): Value[] => {
  const { length } = itemsOf(nodes);
  const sizes = Array.from({ length: Math.ceil(length / 2) }, (_, i) => Math.floor(length / 2) + 1 + i);
  return sizes.map((size) => setOf([...itemsOf(subsetsOfSize(nodes, size))]));
};

/** Two quorum systems of three nodes. Each quorum meets those of the other system. */
const skewedQuorumsOf = (nodes: SetValue): Value[] => {
  const [a, b, c, more] = itemsOf(nodes);
  if (a === undefined || b === undefined || c === undefined || more !== undefined) return [];
  return [setOf([setOf([a, b]), setOf([a, c])]), setOf([setOf([a]), setOf([b, c])])];
};

export class ConstantChooser {
  readonly #claim: Claim;
  readonly #shapes: Shapes;
  readonly #growth: number;
  readonly #open: readonly Operator[];
  readonly #values = new Map<Operator, Value>();
  #tries = 0;
  /** Two quorum systems that must meet each other, and so can differ. */
  #skewed: readonly Operator[] = [];
  /** The assumption that failed last. */
  #obstacle: Term | undefined;

  /** `growth` is added to the usual sizes. */
  constructor(claim: Claim, shapes: Shapes, growth: number) {
    this.#claim = claim;
    this.#shapes = shapes;
    this.#growth = growth;
    const open = new Set<Operator>();
    const seen = new Set<Operator>();
    const add = (constant: Operator): void => {
      if (constant.body !== undefined || seen.has(constant)) return;
      seen.add(constant);
      const definition = this.#definitionOf(constant);
      for (const other of definition ? this.#constantsIn(argOf(definition, 1)) : []) add(other);
      open.add(constant);
    };
    const depthOf = ({ name }: Operator): number => ((shapes.get(name)?.depth ?? 0) > 1 ? 1 : 0);
    for (const constant of claim.constants.toSorted((a, b) => depthOf(a) - depthOf(b))) add(constant);
    this.#open = [...open];
  }

  /** Gives each open constant its value. Throws a `TlaError` if it finds none. */
  choose(): void {
    const advice = 'write a .cfg file beside the module, with small values under CONSTANTS';
    for (const { parameters, span, name } of this.#open)
      if (parameters.length > 0)
        throw new TlaError(span, `inference cannot choose the constant operator ${name}; ${advice}`);
    // If two quorum systems were the same majorities, a lemma about the wrong one would seem to hold.
    const isFamily = (constant: Operator): boolean => {
      const definition = this.#definitionOf(constant);
      if (definition === undefined) return (this.#shapes.get(constant.name)?.depth ?? 0) > 1;
      return builtinOf(definition) === '\\subseteq' && builtinOf(unfolded(argOf(definition, 1))) === 'SUBSET';
    };
    const pairs = termsOf(this.#claim.assumptions).map((term) => this.#constantsIn(term).filter(isFamily));
    this.#skewed = (this.#growth === 0 && pairs.find(({ length }) => length === 2)) || [];
    if (this.#skewed.length > 0 && this.#chooseFrom(0)) return;
    this.#skewed = [];
    this.#tries = 0;
    if (!this.#chooseFrom(0))
      throw new TlaError(this.#obstacle?.span, `inference found no small constants for this assumption; ${advice}`);
  }

  #constantsIn(term: Term): Operator[] {
    const terms = [...termsBehind([term])];
    return this.#claim.constants.filter((constant) => terms.some((inner) => isUseOf(inner, constant)));
  }

  #definitionOf(constant: Operator): Term | undefined {
    return termsOf(this.#claim.assumptions).find(
      (term) => ['=', '\\in', '\\subseteq'].includes(builtinOf(term) ?? '') && isUseOf(argOf(term, 0), constant),
    );
  }

  #evaluate(term: Term): Value | undefined {
    if (this.#constantsIn(term).some(({ body }) => body === undefined)) return undefined;
    return ifDefined(() => compilerFor(this.#claim).constant(term));
  }

  #chooseFrom(index: number): boolean {
    const constant = this.#open[index];
    if (constant === undefined) return true;
    const assumptions = termsOf(this.#claim.assumptions).filter((term) => this.#constantsIn(term).includes(constant));
    for (const value of this.#candidatesFor(constant)) {
      if (this.#tries++ > triesMax) break;
      constant.body = valueTerm(value, constant.span);
      this.#values.set(constant, value);
      const obstacle = assumptions.find((term) => this.#evaluate(term) === false);
      if (obstacle === undefined && this.#chooseFrom(index + 1)) return true;
      this.#obstacle = obstacle ?? this.#obstacle;
    }
    this.#obstacle ??= assumptions[0];
    constant.body = undefined;
    this.#values.delete(constant);
    return false;
  }

  #numbers(): number[] {
    return [3 + this.#growth, 2, 4, 1, 5, 0, 6, 7, -1];
  }

  #modelValues({ name }: Operator, size: number): SetValue {
    const { atoms } = this.#claim.modules;
    const initial = name.slice(0, 1).toLowerCase();
    const isShared = this.#claim.constants.some(
      (other) => other.name !== name && other.name[0]?.toLowerCase() === initial,
    );
    const stem = isShared || !/[a-z]/.test(initial) ? name.toLowerCase() : initial;
    return setOf(Array.from({ length: size }, (_, i) => atoms.modelValue(`${stem}${i + 1}`)));
  }

  /** Quorums need three nodes. Two of anything else are enough for a conflict. */
  #sizesFor(constant: Operator): number[] {
    const isFirst = [...this.#values.values()].every((value) => !(value instanceof SetValue));
    const voters = this.#claim.constants.filter((one) => this.#hasQuorums(one));
    const isNodes = voters.length > 0 ? voters.includes(constant) : isFirst;
    return [Math.max(2, (isNodes ? 3 : 2) + this.#growth), 4, 3, 5, 1];
  }

  /** Whether the module counts the set, or has a constant family of its subsets. */
  #hasQuorums(constant: Operator): boolean {
    const assumed = termsBehind(termsOf(this.#claim.assumptions));
    const isOn = (term: Term, name: string, at = 0): boolean =>
      builtinOf(term) === name && isUseOf(argOf(term, at), constant);
    return this.#claim.terms.some(
      (term) =>
        isOn(term, 'Cardinality') ||
        (assumed.has(term) &&
          (isOn(term, 'SUBSET') || (isOn(term, '\\subseteq', 1) && argOf(term, 0).kind === 'local'))),
    );
  }

  #membersOf(term: Term): Value[] | undefined {
    const inner = unfolded(term);
    const set = this.#evaluate(term);
    if (inner.kind === 'functionSet') {
      const [domain, values] = [this.#evaluate(argOf(inner, 0)), this.#membersOf(argOf(inner, 1))];
      if (!isSmall(domain) || values === undefined || values.length === 0) return undefined;
      const inTurn = (shift: number, period = values.length): Value =>
        functionFrom(
          domain,
          itemsOf(domain).map((_, i) => values[(i + shift) % period] as Value),
        );
      // Some node should own two of the few ballots, or a lemma could count on each having one.
      const hasBallots = has(domain, 0) && values.length > 2 && itemsOf(domain).length > values.length;
      // The identity would make each node its own successor.
      return [...(hasBallots ? [inTurn(1, 2)] : []), inTurn(1), inTurn(0), ...(isSmall(set) ? itemsOf(set) : [])];
    }
    if (builtinOf(inner) === 'SUBSET') return this.#subsetsOf(argOf(inner, 0));
    if (!(set instanceof SetValue)) return undefined;
    if (!isSmall(set) || typeof itemsOf(set)[0] === 'number') {
      const usual = this.#numbers().filter((n) => has(set, n));
      return usual.length > 0 ? usual : isSmall(set) ? [...itemsOf(set)] : undefined;
    }
    return [...itemsOf(set)];
  }

  #subsetsOf(term: Term): Value[] | undefined {
    const inner = unfolded(term);
    const nodes = builtinOf(inner) === 'SUBSET' ? this.#evaluate(argOf(inner, 0)) : undefined;
    // In a larger model, one node is in no quorum. That refutes lemmas which count on any two nodes to be one.
    if (isSmall(nodes))
      return [
        ...(this.#growth > 0 ? quorumsOf(setOf(itemsOf(nodes).slice(0, -1))).slice(0, 1) : []),
        ...quorumsOf(nodes),
      ];
    const set = this.#evaluate(term);
    if (['Nat', 'Int'].includes(builtinOf(inner) ?? ''))
      return [range(1, 3 + this.#growth), range(0, 2 + this.#growth)];
    if (!isSmall(set)) return undefined;
    const items = itemsOf(set);
    const sizes = [...new Set([Math.min(2, items.length), ...items.map((_, i) => i + 1)])];
    return [...sizes.flatMap((size) => [setOf(items.slice(0, size)), setOf(items.slice(-size))]), emptySet];
  }

  #candidatesFor(constant: Operator): readonly Value[] {
    const sets = [...this.#values.values()].filter(isSmall).filter((set) => itemsOf(set)[0] instanceof Atom);
    if (this.#skewed.includes(constant))
      return sets.flatMap((nodes) => skewedQuorumsOf(nodes)[this.#skewed.indexOf(constant)] ?? []);
    const definition = this.#definitionOf(constant);
    if (definition !== undefined) {
      const [relation, right] = [builtinOf(definition), argOf(definition, 1)];
      const values =
        relation === '='
          ? [this.#evaluate(right) ?? []].flat()
          : relation === '\\in'
            ? this.#membersOf(right)
            : this.#subsetsOf(right);
      // Two roles, such as a head and a tail, should fall on different nodes.
      const isTaken = values?.[0] instanceof Atom && [...this.#values.values()].includes(values[0]);
      if (values !== undefined && values.length > 0) return isTaken ? values.toReversed() : values;
    }
    const { depth = 0, sort = 'Any' } = this.#shapes.get(constant.name) ?? {};
    if (depth > 1) return sets.flatMap(quorumsOf);
    if (depth === 1)
      return this.#sizesFor(constant).map((size) =>
        sort === 'Int' ? range(1, size) : this.#modelValues(constant, size),
      );
    if (sort !== 'Any') return sort === 'Int' ? this.#numbers() : [true, false];
    const own = this.#claim.modules.atoms.modelValue(constant.name);
    return [own, ...sets.flatMap((set) => elementsOf(set).slice(0, 1)), this.#modelValues(constant, 2)];
  }
}
