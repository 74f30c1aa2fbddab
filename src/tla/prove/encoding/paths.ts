/**
 * Splits a predicate or an action into paths, as the model checker does: `x \in S` makes x an arbitrary element of S,
 * and `x' = e` assigns. A type invariant is therefore proved of the next state, and never assumed. Every state or step
 * that satisfies the formula lies on some path.
 */
import { argOf, formOf, type Term, type Variable, variableDeclaredBy } from '../../modules/terms.js';
import type { Span } from '../../syntax/source.js';
import { and, type Expr, FALSE, not, or, UNKNOWN } from '../logic/expr.js';
import { Refusal } from '../refusal.js';
import { apply, domainOf } from '../symbolic/operations.js';
import { rowsOf, samplesOf } from '../symbolic/sets.js';
import { parameterSymbols, symbols } from '../symbolic/supply.js';
import { casesOf, type Symbolic, scalar, unspecified } from '../symbolic/value.js';
import { type Closure, closed, headOf, partOf, partsOf, unfold } from './closure.js';
import { isDefining, solve } from './constants.js';
import { bodyOf, type Encoder, type Frame, frameOf, type SymbolicState, Unassigned } from './encoder.js';

/** One way to satisfy a formula. */
export interface Path {
  /** The innermost definition that covers the whole path, and its place. */
  readonly name: string;
  readonly span: Span;
  /** The names of the other definitions that cover it. */
  readonly within: readonly string[];
  readonly guards: readonly Expr[];
  /** The guards that come from giving the variables their values. */
  readonly typings: readonly Expr[];
  /** The values of the existential quantifiers on the path. */
  readonly parameters: readonly (readonly [string, Symbolic])[];
  /** The state, or for an action the next state. It is incomplete if a guard is `FALSE`. */
  readonly state: SymbolicState;
}

/** What to split. */
export interface PathRequest {
  readonly encoder: Encoder;
  readonly variables: readonly Variable[];
  readonly name: string;
  readonly conjuncts: readonly Term[];
  /** For an action, the current state. */
  readonly before?: SymbolicState;
  /** Called for a variable that gets no value. If it returns true, the variable may have any value. */
  readonly allowsUnassigned: (variable: Variable) => boolean;
}

/** A path, and the conjuncts that it has yet to satisfy. */
type Branch = readonly [Path, ...Closure[]];

const pathsMax = 2000;

/** Runs the closures in a value, so that reading an unassigned variable fails now, while conjuncts can be reordered. */
export const force = (value: Symbolic): void => {
  for (const [, v] of casesOf(value)) {
    if (v.kind === 'struct') v.items.forEach(force);
    else if (v.kind === 'set') samplesOf(v).forEach(force);
    else if (v.kind !== 'scalar') for (const key of samplesOf(domainOf(v))) force(apply(v, key));
  }
};

const guarded = (path: Path, guard: Expr): Path => ({ ...path, guards: [...path.guards, guard] });

const assigned = (path: Path, variable: Variable, value: Symbolic): Path => ({
  ...path,
  state: new Map(path.state).set(variable, value),
});

const namedAfter = (path: Path, term: Term): Path =>
  term.kind === 'call' && term.operator.body !== undefined
    ? { ...path, name: term.operator.name, span: term.operator.span, within: [...path.within, path.name] }
    : path;

/** `UNCHANGED` of a term. */
export const unchanged = ({ term, scope }: Closure): Closure => ({
  term: formOf('unchanged', [term], term.span),
  scope,
});

class Splitter {
  readonly paths: Path[] = [];
  readonly #request: PathRequest;

  constructor(request: PathRequest) {
    this.#request = request;
  }

  run(start: Branch): void {
    const stack = [start];
    for (let branch = stack.pop(); branch !== undefined; branch = stack.pop()) {
      const [path, ...pending] = branch;
      if (this.paths.length > pathsMax)
        throw new Refusal(`${path.name} has more than ${pathsMax} cases; use fewer disjunctions`, path.span);
      if (path.guards.includes(FALSE)) this.paths.push(path);
      else if (pending.length > 0) stack.push(...this.#advance(path, pending).toReversed());
      else
        this.paths.push(this.#request.variables.reduce((p, v) => (p.state.has(v) ? p : this.#leaveOpen(p, v)), path));
    }
  }

  /** Takes the first conjunct that can be evaluated. A predicate is split only as a last resort. */
  #advance(path: Path, pending: readonly Closure[]): Branch[] {
    const { before, encoder } = this.#request;
    let missing: Variable | undefined;
    for (const maySplit of before === undefined ? [false, true] : [true])
      for (const [i, closure] of pending.entries()) {
        try {
          const branches = encoder.at(closure.term, () => this.#step(path, closure, maySplit, pending.length === 1));
          return branches.map(([next, ...parts]) => [next, ...pending.toSpliced(i, 1, ...parts)]);
        } catch (error) {
          if (!(error instanceof Unassigned) || path.state.has(error.variable)) throw error;
          missing ??= error.variable;
        }
      }
    return [[this.#leaveOpen(path, missing as Variable), ...pending]];
  }

  #leaveOpen(path: Path, variable: Variable): Path {
    const { before, encoder, allowsUnassigned } = this.#request;
    const { name } = variable;
    if (!allowsUnassigned(variable)) {
      const advice = before === undefined ? `${name} = ... or ${name} \\in ...` : `${name}' = ... or UNCHANGED ${name}`;
      const sentence =
        path.name === 'stuttering'
          ? `the subscript leaves out the variable ${name}, so a step may change it freely; add it`
          : `${path.name} gives the variable ${name} no value; add ${advice}`;
      throw new Refusal(sentence, path.span);
    }
    const onUse = (): never => {
      throw new Refusal(
        `the invariant does not say which values the variable ${name} has; add a conjunct ${name} \\in ..., as in TypeOK`,
      );
    };
    return assigned(path, variable, { ...scalar(symbols(encoder.freshName(name)).get('Any')), onUse });
  }

  /** The variable that the term names in the state that is being built. */
  #targetOf(closure: Closure, isInTarget = this.#request.before === undefined): Variable | undefined {
    const head = headOf(closure);
    if (head.term.kind === 'prime') return isInTarget ? undefined : this.#targetOf(partOf(head, 0), true);
    return isInTarget && head.term.kind === 'call' ? variableDeclaredBy(head.term.operator) : undefined;
  }

  #step(path: Path, closure: Closure, maySplit: boolean, isLast: boolean): Branch[] {
    const { before, encoder } = this.#request;
    const { term } = closure;
    const frame = before === undefined ? frameOf(path.state) : frameOf(before, path.state);
    const isWholeAction = before !== undefined && isLast && path.state.size === 0;
    const inner = unfold(closure);
    if (inner !== undefined) {
      return [[isWholeAction ? namedAfter(path, term) : path, inner]];
    }
    if (term.kind === 'and') return [[path, ...partsOf(closure)]];
    const target = isDefining(term) ? this.#targetOf(partOf(closure, 0)) : undefined;
    if (target !== undefined && !path.state.has(target)) {
      const right = encoder.value(partOf(closure, 1), frame);
      const [guard, value] = solve(term, right, symbols(encoder.freshName(target.name)));
      force(value);
      return [[assigned({ ...guarded(path, guard), typings: [...path.typings, guard] }, target, value)]];
    }
    const early = isWholeAction ? this.#split(path, closure, frame) : undefined;
    try {
      return early ?? [[guarded(path, encoder.formula(closure, frame))]];
    } catch (error) {
      // Splitting also helps with a quantifier that the encoder refuses, because its variables become symbols.
      const helps = error instanceof Unassigned ? maySplit : error instanceof Refusal;
      const branches = helps ? this.#split(path, closure, frame) : undefined;
      if (branches === undefined) throw error;
      return branches;
    }
  }

  #split(path: Path, closure: Closure, frame: Frame): Branch[] | undefined {
    const { before, encoder } = this.#request;
    const { term, scope } = closure;
    switch (term.kind) {
      case 'or':
        return partsOf(closure).map((part) => [path, part]);
      case 'square':
        return [
          [path, partOf(closure, 0)],
          [{ ...path, name: 'stuttering', span: argOf(term, 1).span }, unchanged(partOf(closure, 1))],
        ];
      case 'implies': {
        if (before === undefined) return undefined;
        const premise = encoder.formula(partOf(closure, 0), frame);
        return [[guarded(path, premise), partOf(closure, 1)], [guarded(path, not(premise))]];
      }
      case 'if':
      case 'case':
        return this.#arms(path, partsOf(closure), frame);
      case 'unchanged': {
        const head = headOf(partOf(closure, 0));
        if (head.term.kind === 'tuple') return [[path, ...partsOf(head).map(unchanged)]];
        const target = this.#targetOf(head, true);
        if (before === undefined || target === undefined || path.state.has(target)) return undefined;
        return [[assigned(path, target, before.get(target) as Symbolic)]];
      }
      case 'binder': {
        if (term.form !== 'exists') return undefined;
        const names = term.patterns.map(({ locals, isTuple }) => {
          const list = locals.map(({ name }) => name).join(', ');
          return isTuple ? `<<${list}>>` : list;
        });
        const supply = parameterSymbols(encoder.freshName(names.join('_')));
        const branches = rowsOf(encoder.domainsOf(term, scope, frame), supply).map(([guard, row]): Branch => {
          const parameters = [...path.parameters, ...row.map((v, i) => [names[i] as string, v] as const)];
          return [{ ...guarded(path, guard), parameters }, bodyOf(term, scope, row)];
        });
        return branches.length > 0 ? branches : [[namedAfter(guarded(path, FALSE), argOf(term, -1))]];
      }
      default:
        return undefined;
    }
  }

  #arms(path: Path, parts: readonly Closure[], frame: Frame): Branch[] {
    const { encoder, variables } = this.#request;
    const guards = parts.filter((_, i) => i % 2 === 0 && i + 1 < parts.length).map((g) => encoder.formula(g, frame));
    const branches = guards.map((guard, i): Branch => [guarded(path, guard), parts[2 * i + 1] as Closure]);
    const [isUncovered, other] = [not(or(...guards)), parts[2 * guards.length]];
    if (other !== undefined) return [...branches, [guarded(path, isUncovered), other]];
    // A CASE without a true arm is unspecified, so it may allow any step.
    const state = new Map(variables.map((v) => [v, path.state.get(v) ?? unspecified()]));
    return [...branches, [{ ...guarded(path, and(isUncovered, UNKNOWN)), state }]];
  }
}

/** The paths of a conjunction. Throws a `Refusal` or a `Restart`. */
export const pathsOf = (request: PathRequest): Path[] => {
  const { name, conjuncts } = request;
  const splitter = new Splitter(request);
  const { span } = conjuncts[0] as Term;
  splitter.run([
    { name, span, within: [], guards: [], typings: [], parameters: [], state: new Map() },
    ...conjuncts.map(closed),
  ]);
  return splitter.paths;
};
