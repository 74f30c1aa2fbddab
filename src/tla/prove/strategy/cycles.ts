/**
 * Finds the hypotheses that a solver can instantiate forever: an instance of each makes a new value, with which the
 * next can be instantiated. The graph is like that of Ivy's fragment checker. It only explains an `unknown`.
 */
import { type Expr, isArithmetic, not, operand } from '../logic/expr.js';
import { miniscoped } from '../logic/miniscope.js';
import { Groups, type Position } from '../logic/relax.js';
import { hypothesesOf } from '../obligations.js';
import type { Queries } from './queries.js';
import { lemmasOf } from './subsets.js';

/** A hypothesis, and what an instance of it makes. */
export interface Link {
  readonly hypothesis: string;
  readonly value: string;
}

/** The last link leads back to the first. */
export type Cycle = readonly Link[];

/** A value for the universal variable `from` yields a value at `to`. */
interface Arc extends Link {
  readonly from: Position;
  readonly to: Position;
}

/** For each bound variable, the universal ones that its value depends on. A universal one depends on itself. */
type Scope = ReadonlyMap<Expr, readonly Expr[]>;

const cyclesMax = 3;
const witness = 'a witness of \\E';

const wordsFor = (e: Expr): string => {
  if (e.kind === 'variable') return witness;
  if (isArithmetic(e.op)) return `a result of ${e.op}`;
  const name = /^\$(\w+)~/.exec(e.op)?.[1];
  return name === undefined ? 'a computed value' : `a value of ${name}`;
};

const arcsIn = (hypothesis: string, formula: Expr, groups: Groups): Arc[] => {
  const arcs: Arc[] = [];
  const visit = (e: Expr, isPositive: boolean, scope: Scope): void => {
    const sourcesOf = ({ free }: Expr): Expr[] => [...free].flatMap((v) => scope.get(v) ?? []);
    const isUniversal = (v: Expr): boolean => scope.get(v)?.[0] === v;
    const flows = (term: Expr, to: Position): void => {
      if (term.sort === 'Bool') return;
      if (isUniversal(term)) groups.join(to, term);
      else if (term.op === 'ite') for (const arm of term.args.slice(1)) flows(arm, to);
      else for (const from of sourcesOf(term)) arcs.push({ hypothesis, value: wordsFor(term), from, to });
    };
    if (e.kind === 'symbol') for (const [i, arg] of e.args.entries()) flows(arg, `${e.op} ${i}`);
    if (e.op === 'select') flows(operand(e, 1), `select ${operand(e, 0).sort}`);
    if (e.op === '=' || e.op === '<=')
      for (const [i, arg] of e.args.entries()) if (isUniversal(arg)) flows(operand(e, 1 - i), arg);
    const bound = e.bound.map((v) => [v, isPositive ? sourcesOf(e) : [v]] as const);
    const inner = bound.length === 0 ? scope : new Map([...scope, ...bound]);
    for (const arg of e.args) visit(arg, isPositive !== (e.op === 'not'), inner);
  };
  visit(miniscoped(formula), true, new Map());
  return arcs;
};

/** The shortest cycle that starts with `first`. */
const cycleFrom = (first: Arc, arcs: readonly Arc[]): Arc[] | undefined => {
  const paths = new Map([[first.to, [first]]]);
  for (const [at, path] of paths) {
    if (at === first.from) return path;
    for (const arc of arcs) if (arc.from === at && !paths.has(arc.to)) paths.set(arc.to, [...path, arc]);
  }
  return undefined;
};

/** A few cycles among the goal's hypotheses. Those with a witness come first, because an author can remove one. */
export const cyclesOf = ({ context: { problem }, obligation, goal, target }: Queries): Cycle[] => {
  const { by, situation } = goal;
  const isStep = situation.start !== undefined;
  const named: (readonly [string, readonly Expr[]])[] = [
    ...(by === undefined
      ? [['the invariant', situation.held] as const]
      : lemmasOf(problem.claim.invariant).map((lemma) => [lemma.name, by.held(lemma)] as const)),
    ['the types', hypothesesOf((situation.start ?? situation.path).typings)],
    [obligation.action, isStep || by === undefined ? situation.guards : []],
    ['the assumptions', problem.facts],
    [`the goal ${obligation.conjunct.name}`, [not(target)]],
  ];
  const groups = new Groups();
  const arcs = named
    .flatMap(([name, formulas]) => formulas.flatMap((formula) => arcsIn(name, formula, groups)))
    .map((arc) => ({ ...arc, from: groups.root(arc.from), to: groups.root(arc.to) }));
  const hasWitness = (cycle: Cycle): number => +cycle.some(({ value }) => value === witness);
  const found = arcs
    .map((arc) => cycleFrom(arc, arcs))
    .filter((cycle) => cycle !== undefined)
    .sort((a, b) => hasWitness(b) - hasWitness(a) || a.length - b.length);
  const namesIn = (cycle: Cycle): string => [...new Set(cycle.map(({ hypothesis }) => hypothesis))].sort().join();
  const names = found.map(namesIn);
  return [...new Set(names)].slice(0, cyclesMax).map((name) => found[names.indexOf(name)] as Cycle);
};
