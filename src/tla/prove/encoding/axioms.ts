/** Theorems about the named sets and the boxed values in a query. They are all true, and far from complete. */
import {
  allTexts,
  and,
  arithmetic,
  arraySort,
  type Expr,
  exists,
  forall,
  implies,
  le,
  lt,
  nodesOf,
  not,
  num,
  or,
  plus,
  same,
  select,
  substitute,
  TRUE,
  variable,
} from '../logic/expr.js';
import { simplify } from '../logic/rewrite.js';
import { boxed, isBox } from '../symbolic/flat.js';
import { scalar } from '../symbolic/value.js';
import { type Measure, measureOf, type NamedSet, type NamedSets } from './named-sets.js';

type Test = (element: readonly Expr[]) => Expr;

/** A named set for some arguments, which may contain `variables`. */
interface Instance {
  readonly set: NamedSet;
  readonly args: readonly Expr[];
  readonly variables: readonly Expr[];
  readonly has: Test;
  readonly size: Expr;
  readonly isFinite: Expr;
}

const copiesOf = (list: readonly Expr[]): Expr[] => list.map(({ sort }) => variable(sort));
const allSame = (a: readonly Expr[], b: readonly Expr[]): Expr => and(...a.map((x, i) => same(x, b[i] as Expr)));

const instanceOf = (set: NamedSet, args: readonly Expr[] = copiesOf(set.parameters)): Instance => ({
  set,
  args,
  variables: args.filter(({ kind }) => kind === 'variable'),
  has: (element) => substitute(set.member, [...set.leaves, ...set.parameters], [...element, ...args]),
  size: measureOf(set, 'size', 'Int', args),
  isFinite: set.isFinite ? TRUE : measureOf(set, 'finite', 'Bool', args),
});

const none = ({ set }: Instance, p: Test): Expr => {
  const element = copiesOf(set.leaves);
  return not(exists(element, simplify(p(element))));
};

const atMostOne = (a: Instance, p: Test): Expr =>
  none(a, (x) => and(p(x), not(none(a, (y) => and(p(y), not(allSame(x, y)))))));

const within = (a: Instance, b: Instance): Expr => none(a, (x) => and(a.has(x), not(b.has(x))));

const always = (instances: readonly Instance[], fact: Expr): Expr =>
  forall([...new Set(instances.flatMap(({ variables }) => variables))], fact);

const choiceOf = ({ set, args }: Instance): Expr[] =>
  set.leaves.map(({ sort }, i) => measureOf(set, `choice${i}`, sort, args));

/** Larger groups of sets get no axioms about each pair or triple. */
const peersMax = 12;

const choiceAxioms = (sets: readonly NamedSet[], isFull: boolean): Expr[] =>
  sets.flatMap((set, i) => {
    const a = instanceOf(set);
    const peers = isFull ? sets.slice(i, i + peersMax).filter(({ layout }) => layout === set.layout) : [];
    return [
      always([a], or(none(a, a.has), a.has(choiceOf(a)))),
      ...peers
        .map((peer) => instanceOf(peer))
        .map((b) => always([a, b], implies(and(within(a, b), within(b, a)), allSame(choiceOf(a), choiceOf(b))))),
    ];
  });

const orderAxioms = (set: NamedSet): Expr[] => {
  const a = instanceOf(set);
  const [i, j] = [variable('Int'), variable('Int')];
  const nth = (index: Expr): Expr => measureOf(set, 'nth', 'Int', [...a.args, index]);
  const isIndex = (index: Expr): Expr => and(le(num(1), index), le(index, a.size));
  return [
    forall([i], implies(isIndex(i), a.has([nth(i)]))),
    forall([i, j], implies(and(isIndex(i), isIndex(j), lt(i, j)), lt(nth(i), nth(j)))),
    forall([j], implies(a.has([j]), exists([i], and(isIndex(i), same(nth(i), j))))),
  ].map((fact) => always([a], fact));
};

const smallSizes = (a: Instance): Expr =>
  and(
    same(none(a, a.has), and(a.isFinite, same(a.size, num(0)))),
    same(atMostOne(a, a.has), and(a.isFinite, le(a.size, num(1)))),
  );

const comparison = (a: Instance, b: Instance): Expr => {
  const hasOneMore = atMostOne(a, (x) => and(a.has(x), not(b.has(x))));
  return and(
    implies(and(b.isFinite, within(a, b)), and(a.isFinite, le(a.size, b.size), or(lt(a.size, b.size), within(b, a)))),
    implies(and(b.isFinite, hasOneMore), and(a.isFinite, le(a.size, plus(b.size, 1)))),
  );
};

/** Two subsets of `whole` intersect if their sizes add up to more than its size. Majorities rest on this. */
const intersection = (a: Instance, b: Instance, whole: Instance): Expr => {
  const areDisjoint = none(a, (x) => and(a.has(x), b.has(x)));
  const fit = le(arithmetic('+', a.size, b.size), whole.size);
  return implies(and(whole.isFinite, within(a, whole), within(b, whole), areDisjoint), fit);
};

/** The set is the value of an array, so that it can be the witness of a quantifier over subsets. */
const comprehension = (a: Instance, peers: readonly NamedSet[]): Expr => {
  const [leaf, second] = a.set.leaves;
  if (leaf === undefined || second !== undefined) return TRUE;
  const array = variable(arraySort(leaf.sort, 'Bool'));
  const takesArray = ({ parameters }: NamedSet): boolean => parameters.some(({ sort }) => sort === array.sort);
  if (takesArray(a.set) || !peers.some(takesArray)) return TRUE;
  const agree = none(a, (x) => not(same(select(array, x[0] as Expr), a.has(x))));
  return exists([array], agree);
};

const sizeAxioms = (sets: readonly NamedSet[], isFull: boolean): Expr[] =>
  sets.flatMap((set) => {
    const a = instanceOf(set);
    const peers = sets.filter(({ layout }) => layout === set.layout).slice(0, peersMax);
    const wholes = peers.filter((peer) => peer !== set && peer.parameters.length === 0).map((peer) => instanceOf(peer));
    const facts = [le(num(0), a.size), implies(none(a, a.has), and(a.isFinite, same(a.size, num(0))))];
    for (const whole of wholes)
      facts.push(implies(and(whole.isFinite, within(a, whole)), and(a.isFinite, le(a.size, whole.size))));
    if (isFull) facts.push(smallSizes(a), comprehension(a, peers));
    for (const peer of peers) {
      const b = instanceOf(peer);
      if (a.size === b.size) continue;
      if (isFull) facts.push(always([b], comparison(a, b)));
      if (set.name > peer.name) continue;
      for (const whole of wholes.slice(0, 4))
        if (whole.set !== peer) facts.push(always([b], intersection(a, b, whole)));
    }
    return facts.map((fact) => always([a], fact));
  });

/** Boxing is injective. A quantified axiom would rule out finite models, so this covers only closed terms. */
const boxAxioms = (boxes: readonly Expr[]): Expr[] => {
  const terms = new Set(boxes.filter(({ free }) => free.size === 0));
  if (boxes.some(({ args: [content] }) => content?.sort === 'Str' && content.kind !== 'literal'))
    for (const literal of allTexts()) terms.add(boxed(scalar(literal)));
  // The empty tuple, which has no arguments, equals the empty string.
  const list = [...terms].filter(({ args }) => args.length > 0);
  return list.flatMap((a, i) =>
    list.slice(0, i).map((b) => (a.op === b.op ? implies(same(a, b), allSame(a.args, b.args)) : not(same(a, b)))),
  );
};

/** The nodes of the formulas, and of the definitions of the named sets in them. */
export const nodesBehind = (formulas: readonly Expr[], named: NamedSets): Expr[] => {
  const nodes = new Set(nodesOf(formulas));
  for (const e of nodes) {
    const [set] = named.meaningOf(e) ?? [];
    for (const part of set === undefined ? [] : [set.member, named.bases.get(set)?.size ?? TRUE])
      if (!nodes.has(part)) for (const inner of nodesOf([part])) nodes.add(inner);
  }
  return [...nodes];
};

/** The axioms for a query. Without `isFull`, it leaves out those that tend to distract the solver. */
export const axiomsFor = (formulas: readonly Expr[], named: NamedSets, isFull: boolean): Expr[] => {
  const nodes = nodesBehind(formulas, named);
  const uses = nodes.map((e) => named.meaningOf(e)).filter((use) => use !== undefined);
  const setsWith = (p: (measure: Measure) => boolean): NamedSet[] => [
    ...new Set(uses.filter(([, measure]) => p(measure)).map(([set]) => set)),
  ];
  const chosen = setsWith((measure) => measure.startsWith('choice'));
  const counted = setsWith((measure) => !measure.startsWith('choice'));
  const bases = counted.flatMap((set) => named.bases.get(set) ?? []);
  return [
    ...choiceAxioms(chosen, isFull),
    ...bases.map(({ set, size }) => same(instanceOf(set).size, size)),
    ...sizeAxioms([...new Set([...bases.map(({ set }) => set), ...counted])], isFull),
    ...(isFull ? setsWith((measure) => measure === 'nth').flatMap(orderAxioms) : []),
    ...boxAxioms(nodes.filter(isBox)),
  ].filter((fact) => fact !== TRUE);
};
