/** Decides a temporal formula by the textbook tableau: a node is a state, with a guess for each subformula `[]F`. */
import type { Evaluator } from './evaluator.js';
import {
  apply,
  type Bindings,
  domains,
  type Fairness,
  isTemporal,
  operandsOf,
  type State,
  type Tree,
} from './model.js';

export type Temporal =
  | { readonly kind: 'state'; readonly holds: (state: State) => boolean }
  | { readonly kind: 'step'; readonly holds: (from: State, to: State) => boolean }
  | { readonly kind: 'not' | 'always'; readonly operand: Temporal }
  | { readonly kind: 'and' | 'or'; readonly operands: readonly Temporal[] };

/** A fairness condition for given values of its bound names. */
export interface Condition {
  readonly written: Fairness;
  readonly bindings: Bindings;
  readonly isStrong: boolean;
  readonly enabled: (state: State) => boolean;
  readonly taken: (from: State, to: State) => boolean;
}

/** The behaviors of a model. `next` includes the stuttering step. */
export interface Behaviors {
  readonly initial: readonly State[];
  readonly next: (state: State) => readonly State[];
  readonly conditions: readonly Condition[];
}

/** Expands the derived operators by their definitions. */
export const temporalOf = (tree: Tree, evaluator: Evaluator, bindings: Bindings = {}): Temporal => {
  const expand = (other: Tree): Temporal => temporalOf(other, evaluator, bindings);
  if (tree.kind === 'angle' || tree.kind === 'square')
    return { kind: 'step', holds: (from, to) => evaluator.holds(tree, from, to, bindings) };
  if (!isTemporal(tree)) return { kind: 'state', holds: (state) => evaluator.holds(tree, state, state, bindings) };
  if ('body' in tree) {
    const operands = domains[tree.domain].map((value) =>
      temporalOf(tree.body, evaluator, { ...bindings, [tree.name]: value }),
    );
    return { kind: tree.kind === 'all' ? 'and' : 'or', operands };
  }
  if (tree.kind !== 'apply') {
    const taken: Tree = { ...(tree as Fairness), kind: 'angle' };
    const enabled = apply('enabled', taken);
    const often = (operand: Tree): Tree => apply('always', apply('eventually', operand));
    const isOwed = tree.kind === 'SF' ? often(enabled) : apply('eventually', apply('always', enabled));
    return expand(apply('implies', isOwed, often(taken)));
  }
  const [first, second, third] = operandsOf(tree);
  switch (tree.operator) {
    case 'not':
    case 'always':
      return { kind: tree.operator, operand: expand(first) };
    case 'and':
    case 'or':
      return { kind: tree.operator, operands: tree.args.map(expand) };
    case 'eventually':
      return { kind: 'not', operand: { kind: 'always', operand: { kind: 'not', operand: expand(first) } } };
    case 'leadsTo':
      return expand(apply('always', apply('implies', first, apply('eventually', second))));
    case 'implies':
      return expand(apply('or', apply('not', first), second));
    default:
      return expand(apply('or', apply('and', first, second), apply('and', apply('not', first), third)));
  }
};

/** The operand F of each subformula `[]F`. */
export const boxesIn = (formula: Temporal): Temporal[] => {
  if ('holds' in formula) return [];
  if ('operands' in formula) return formula.operands.flatMap(boxesIn);
  return [...(formula.kind === 'always' ? [formula.operand] : []), ...boxesIn(formula.operand)];
};

export const reachable = <N>(from: readonly N[], next: (node: N) => readonly N[]): N[] => {
  const reached = new Set(from);
  for (const node of reached) for (const other of next(node)) reached.add(other);
  return [...reached];
};

/** Tarjan's strongly connected components among `nodes`. Each comes after all that it reaches. */
export const componentsOf = <N>(nodes: readonly N[], next: (node: N) => readonly N[]): N[][] => {
  const among = new Set(nodes);
  const positions = new Map<N, number>();
  const stack: N[] = [];
  const components: N[][] = [];
  const visit = (node: N): number => {
    const position = stack.push(node) - 1;
    positions.set(node, position);
    let lowest = position;
    for (const other of next(node))
      if (among.has(other)) lowest = Math.min(lowest, positions.get(other) ?? visit(other));
    if (lowest < position) return lowest;
    const component = stack.splice(position);
    for (const member of component) positions.set(member, Infinity);
    components.push(component);
    return Infinity;
  };
  for (const node of nodes) if (!positions.has(node)) visit(node);
  return components;
};

/** A condition that is violated by a behavior which takes exactly these steps forever. */
export const starvedBy = (
  steps: readonly (readonly [State, State])[],
  conditions: readonly Condition[],
): Condition | undefined =>
  conditions.find(({ isStrong, enabled, taken }) => {
    const isOwed = isStrong ? steps.some(([from]) => enabled(from)) : steps.every(([from]) => enabled(from));
    return isOwed && !steps.some(([from, to]) => taken(from, to));
  });

interface Node {
  readonly state: State;
  /** Bit i says whether box i holds from here on. */
  readonly guess: number;
}

const memoized = <K, V>(compute: (key: K) => V): ((key: K) => V) => {
  const known = new Map<K, V>();
  return (key) => {
    if (!known.has(key)) known.set(key, compute(key));
    return known.get(key) as V;
  };
};

export const hasFairViolation = (property: Temporal, { initial, next, conditions }: Behaviors): boolean => {
  const boxes = boxesIn(property);
  const bitOf = (box: Temporal): number => 1 << boxes.indexOf(box);
  const isGuessed = (box: Temporal, { guess }: Node): boolean => (guess & bitOf(box)) !== 0;
  const isTrue = (formula: Temporal, node: Node, to: State): boolean => {
    switch (formula.kind) {
      case 'always':
        return isGuessed(formula.operand, node);
      case 'not':
        return !isTrue(formula.operand, node, to);
      case 'and':
        return formula.operands.every((operand) => isTrue(operand, node, to));
      case 'or':
        return formula.operands.some((operand) => isTrue(operand, node, to));
      default:
        return formula.holds(node.state, to);
    }
  };
  const nodesOf = memoized((state: State): Node[] =>
    Array.from({ length: 2 ** boxes.length }, (_, guess) => ({ state, guess })),
  );
  // []F holds now if and only if F holds now, and []F holds next.
  const successors = memoized((node: Node): Node[] =>
    next(node.state).flatMap((to) => {
      const holdNow = boxes.filter((box) => isTrue(box, node, to)).reduce((bits, box) => bits | bitOf(box), 0);
      return nodesOf(to).filter(({ guess }) => (guess & holdNow) === node.guess);
    }),
  );
  const canStayAmong = (nodes: readonly Node[]): boolean =>
    componentsOf(nodes, successors).some((cycle) => {
      const edges = cycle.flatMap((from) =>
        successors(from)
          .filter((to) => cycle.includes(to))
          .map((to) => ({ from, to: to.state })),
      );
      // A box that is guessed to be false must fail somewhere in the cycle.
      const isJustified = (box: Temporal): boolean =>
        edges.some(({ from, to }) => isGuessed(box, from) || !isTrue(box, from, to));
      if (edges.length === 0 || !boxes.every(isJustified)) return false;
      const starved = starvedBy(
        edges.map(({ from, to }) => [from.state, to]),
        conditions,
      );
      return starved === undefined || canStayAmong(cycle.filter(({ state }) => !starved.enabled(state)));
    });
  const violating = initial.flatMap(nodesOf).filter((node) => !isTrue(property, node, node.state));
  return canStayAmong(reachable(violating, successors));
};
