/**
 * `ENABLED` as a formula. The paths of paths.ts cannot serve, because they may include steps that an action forbids.
 */
import { formOf, type TermOf, type Variable, variableDeclaredBy } from '../../modules/terms.js';
import { and, type Expr, FALSE, not, or, TRUE, UNKNOWN } from '../logic/expr.js';
import { unsupported } from '../refusal.js';
import { listed, some } from '../symbolic/operations.js';
import { type Symbolic, scalar, stored } from '../symbolic/value.js';
import { builtinOf, type Closure, headOf, partOf, partsOf, unfold } from './closure.js';
import { bodyOf, Encoder, type Frame, frameOf, type SymbolicState, Unassigned } from './encoder.js';
import { force, unchanged } from './paths.js';

/** A step that is being built: the values that the next state has so far, and the conjuncts that come later. */
interface Step {
  readonly frame: Frame;
  readonly next: SymbolicState;
  readonly rest: readonly Closure[];
}

const variableOf = (closure: Closure): Variable | undefined => {
  const { term } = headOf(closure);
  return term.kind === 'call' ? variableDeclaredBy(term.operator) : undefined;
};

const negated = ({ term, scope }: Closure): Closure => ({ term: formOf('not', [term], term.span), scope });

/** An encoder that also supports `ENABLED`. It reads an action from left to right, as the model checker does. */
export class EnabledEncoder extends Encoder {
  override formula(closure: Closure, frame: Frame): Expr {
    const { term } = closure;
    if (term.kind !== 'enabled') return super.formula(closure, frame);
    return this.at(term, () => {
      // An action may be enabled in a module, and disabled after the instance's substitution.
      if (term.instance !== undefined) unsupported('ENABLED or fairness within an INSTANCE', 'use EXTENDS instead');
      return this.#possible([partOf(closure, 0)], frame.state, new Map());
    });
  }

  override value(closure: Closure, frame: Frame): Symbolic {
    return closure.term.kind === 'enabled' ? scalar(this.formula(closure, frame)) : super.value(closure, frame);
  }

  /** Whether `next` can be completed so that the conjuncts hold. */
  #possible([first, ...rest]: readonly Closure[], state: SymbolicState, next: SymbolicState): Expr {
    if (first === undefined) return TRUE;
    const step = { frame: frameOf(state, next), next, rest };
    const inner = unfold(first);
    if (inner !== undefined) return this.#after(step, inner);
    if (first.term.kind === 'and') return this.#after(step, ...partsOf(first));
    if (first.term.kind === 'angle') return this.#after(step, partOf(first, 0), negated(unchanged(partOf(first, 1))));
    let guard: Expr;
    try {
      guard = this.formula(first, step.frame);
    } catch (error) {
      const result = error instanceof Unassigned ? this.#split(first, step) : undefined;
      if (result === undefined) throw error;
      return result;
    }
    return guard === FALSE ? FALSE : and(guard, this.#after(step));
  }

  #after({ frame, next, rest }: Step, ...parts: Closure[]): Expr {
    return this.#possible([...parts, ...rest], frame.state, next);
  }

  /** Takes apart a conjunct that reads a variable without a value. Returns `undefined` if that is not possible. */
  #split(closure: Closure, step: Step): Expr | undefined {
    const { term } = closure;
    if (term.kind === 'or') return or(...partsOf(closure).map((part) => this.#after(step, part)));
    if (term.kind === 'if' || term.kind === 'case') return this.#branches(partsOf(closure), step);
    if (term.kind === 'implies')
      return or(this.#after(step, negated(partOf(closure, 0))), this.#after(step, ...partsOf(closure)));
    if (term.kind === 'binder') return term.form === 'exists' ? this.#exists(term, closure, step) : undefined;
    if (term.kind === 'unchanged') {
      const kept = headOf(partOf(closure, 0));
      if (kept.term.kind === 'tuple') return this.#after(step, ...partsOf(kept).map(unchanged));
      return this.#assign(kept, '=', kept, step);
    }
    const operator = builtinOf(term);
    if (operator !== '=' && operator !== '\\in') return undefined;
    const left = headOf(partOf(closure, 0));
    return left.term.kind === 'prime' ? this.#assign(partOf(left, 0), operator, partOf(closure, 1), step) : undefined;
  }

  #assign(left: Closure, operator: '=' | '\\in', right: Closure, { frame, next, rest }: Step): Expr | undefined {
    const variable = variableOf(left);
    if (variable === undefined || next.has(variable)) return undefined;
    const value = this.value(right, frame);
    // Values are lazy. Without this, `x' = {n \in S : n \notin x'}` would count as an assignment.
    force(value);
    const taking = (v: Symbolic): Expr => this.#possible(rest, frame.state, new Map(next).set(variable, stored(v)));
    return operator === '=' ? taking(value) : some(value, taking);
  }

  /** A CASE with several true guards may take any of those arms, and with none it is unspecified. */
  #branches(parts: readonly Closure[], step: Step): Expr {
    const guards = parts.filter((_, i) => i % 2 === 0 && i + 1 < parts.length).map((g) => this.formula(g, step.frame));
    const arms = guards.map((guard, i) =>
      and(guard, or(not(or(...guards.toSpliced(i, 1))), UNKNOWN), this.#after(step, parts[2 * i + 1] as Closure)),
    );
    const other = parts[2 * guards.length];
    return or(...arms, and(not(or(...guards)), other === undefined ? UNKNOWN : this.#after(step, other)));
  }

  #exists(term: TermOf<'binder'>, closure: Closure, step: Step): Expr {
    const domains = this.domainsOf(term, closure.scope, step.frame);
    const from = (row: readonly Symbolic[]): Expr => {
      const domain = domains[row.length];
      if (domain === undefined) return this.#after(step, bodyOf(term, closure.scope, row));
      const any = some(domain, (v) => from([...row, v]));
      const written = headOf(partOf(closure, row.length));
      if (builtinOf(written.term) !== 'SUBSET' || term.patterns[row.length]?.isTuple) return any;
      // The solver does not invent sets. Singletons are subsets too, so offering them changes no meaning.
      const singleton = some(this.value(partOf(written, 0), step.frame), (v) => from([...row, listed([stored(v)])]));
      return or(singleton, any);
    };
    return from([]);
  }
}
