/** Terms together with the meanings of their locals. TLA+ passes arguments by name, so a local may stand for a term. */
import type { Analysis } from '../modules/facts.js';
import { argOf, type InstanceId, type Local, type Operator, type Term, variableDeclaredBy } from '../modules/terms.js';
import type { Description } from './descriptions.js';

/** The step in which a term is evaluated. */
export interface Frame {
  /** The values that the step has given to variables so far. */
  readonly next: ReadonlyMap<string, Description>;
  readonly isPrimed: boolean;
  /** Under ENABLED, the instance whose primed variables it binds. */
  readonly instance: InstanceId;
  /** The number of enclosing binders. A bound variable is named after it. */
  readonly depth: number;
}

export interface Scope {
  readonly locals: ReadonlyMap<Local, Description | Scoped>;
  /** The recursive operators whose bodies enclose the term. */
  readonly recursions: ReadonlyMap<Operator, { readonly self: Description; readonly frame: Frame }>;
}

export interface Scoped {
  readonly term: Term;
  readonly scope: Scope;
}

export const outermost: Frame = { next: new Map(), isPrimed: false, instance: undefined, depth: 0 };

export const noLocals: Scope = { locals: new Map(), recursions: new Map() };

export const binding = (scope: Scope, locals: readonly Local[], meanings: readonly (Description | Scoped)[]): Scope => {
  const all = new Map(scope.locals);
  for (const [i, local] of locals.entries()) all.set(local, meanings[i] as Description | Scoped);
  return { locals: all, recursions: scope.recursions };
};

export const operandsOf = ({ term, scope }: Scoped): Scoped[] => term.args.map((arg) => ({ term: arg, scope }));

export const operandOf = ({ term, scope }: Scoped, index: number): Scoped => ({ term: argOf(term, index), scope });

/**
 * The name of the variable that `term` is, unless it stands for its substitute. The variables of `instance`, and of the
 * instances around it, have values of their own.
 */
export const variableIn = (term: Term, instance: InstanceId): string | undefined => {
  const variable = term.kind === 'call' ? variableDeclaredBy(term.operator) : undefined;
  if (variable === undefined) return undefined;
  if (variable.instance === undefined) return variable.name;
  for (let [outer, distance] = [instance, 0]; outer !== undefined; [outer, distance] = [outer.outer, distance + 1])
    if (outer === variable.instance) return `${distance}!${variable.name}`;
  return undefined;
};

/** Replaces a LET, a parameter or the call of a definition by what it stands for. `undefined` for any other term. */
export const openedOnce = (analysis: Analysis, scoped: Scoped, instance: InstanceId): Scoped | undefined => {
  const { term, scope } = scoped;
  if (term.kind === 'let') return operandOf(scoped, 0);
  if (term.kind === 'local') {
    const passed = scope.locals.get(term.local);
    if (typeof passed !== 'object') return undefined;
    if (term.args.length === 0) return passed;
    if (passed.term.kind !== 'binder') return undefined;
    const parameters = passed.term.patterns.flatMap(({ locals }) => locals);
    return { term: argOf(passed.term, 0), scope: binding(passed.scope, parameters, operandsOf(scoped)) };
  }
  if (term.kind !== 'call') return undefined;
  const { body, native, parameters } = term.operator;
  if (body === undefined || native !== undefined || variableIn(term, instance) !== undefined) return undefined;
  if (analysis.isRecursive(term.operator)) return undefined;
  return { term: body, scope: parameters.length === 0 ? scope : binding(scope, parameters, operandsOf(scoped)) };
};

export const opened = (analysis: Analysis, scoped: Scoped, instance: InstanceId): Scoped => {
  const inner = openedOnce(analysis, scoped, instance);
  return inner === undefined ? scoped : opened(analysis, inner, instance);
};

/** The components of nested tuples such as `vars`. The whole is unchanged if each of them is. */
export const componentsOf = (analysis: Analysis, given: Scoped, instance: InstanceId): Scoped[] => {
  const scoped = opened(analysis, given, instance);
  if (scoped.term.kind !== 'tuple') return [scoped];
  return operandsOf(scoped).flatMap((operand) => componentsOf(analysis, operand, instance));
};
