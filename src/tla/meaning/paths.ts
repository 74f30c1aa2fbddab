/**
 * Executes an action symbolically. Each path through it is described by its choices, its guards and the next values of
 * the variables, whatever intermediate names and joins of branches the text uses.
 */
import { coreOperators } from '../library/core.js';
import type { Native } from '../library/native.js';
import type { Analysis } from '../modules/facts.js';
import type { TermOf } from '../modules/terms.js';
import type { Description, Descriptions } from './descriptions.js';
import { binding, componentsOf, type Frame, opened, operandOf, operandsOf, type Scoped, variableIn } from './scoped.js';

export interface PathContext {
  readonly table: Descriptions;
  readonly analysis: Analysis;
  value(scoped: Scoped, frame: Frame): Description;
}

export interface Path {
  readonly steps: readonly Description[];
  /**
   * The values that were computed since the last step. Computing one can fail, so `await q # <<>>; m := Head(q)`
   * differs from the same statements in the other order.
   */
  readonly computed: readonly Description[];
  /** Whether the path has done more than select a process. */
  readonly hasBegun: boolean;
  readonly frame: Frame;
}

/** One text computes `f[i] := a || f[j] := b` in two stages, and the other in one. */
const withoutStages = (table: Descriptions, computed: readonly Description[]): Description[] => {
  const stages = new Set<Description>();
  for (const value of computed)
    for (let tree = table.tree(value); tree.label === 'except'; tree = table.tree(tree.parts[0] as Description))
      stages.add(tree.parts[0] as Description);
  return computed.filter((value) => !stages.has(value));
};

const allSteps = (table: Descriptions, { steps, computed }: Path): readonly Description[] =>
  computed.length === 0 ? steps : [...steps, table.ofSet('computes', withoutStages(table, computed))];

const after = (table: Descriptions, path: Path, step: Description): Path => ({
  ...path,
  steps: [...allSteps(table, path), step],
  computed: [],
});

const guarded = (table: Descriptions, path: Path, condition: Description): Path => {
  if (condition === table.of('value TRUE')) return path;
  const { label, parts } = table.tree(condition);
  // An equation computes both of its sides. Under a refinement mapping, an assignment is such a guard.
  const isEquation = label === table.labelOf(coreOperators['='] as Native);
  const computed = isEquation ? path.computed.filter((value) => !parts.includes(value)) : path.computed;
  return { ...after(table, { ...path, computed }, condition), hasBegun: true };
};

const computing = (table: Descriptions, path: Path, value: Description): Path => {
  const cannotFail = table.tree(value).parts.length === 0;
  const isKnown = path.steps.some((step) => {
    const { label, parts } = table.tree(step);
    return label === 'computes' && parts.includes(value);
  });
  return cannotFail || isKnown ? path : { ...path, computed: [...path.computed, value], hasBegun: true };
};

const choosing = (table: Descriptions, path: Path, set: Description): readonly [Path, Description] => {
  const only = table.onlyElementOf(set);
  if (only !== undefined) return [computing(table, path, only), only];
  const { depth } = path.frame;
  const chosen = after(table, path, table.of(`chooses ${depth}`, [set]));
  return [{ ...chosen, frame: { ...path.frame, depth: depth + 1 } }, table.of(`bound ${depth}.0`)];
};

const assigning = (table: Descriptions, path: Path, name: string, value: Description): Path => ({
  ...computing(table, path, value),
  frame: { ...path.frame, next: new Map(path.frame.next).set(name, value) },
});

/** The variable that `scoped` is, if the path has not given it a next value. */
const openVariable = ({ analysis }: PathContext, scoped: Scoped, { frame }: Path): string | undefined => {
  const name = variableIn(opened(analysis, scoped, frame.instance).term, frame.instance);
  return name === undefined || frame.next.has(name) ? undefined : name;
};

const keeping = (context: PathContext, path: Path, component: Scoped): Path => {
  const { table } = context;
  const name = openVariable(context, component, path);
  const now = context.value(component, path.frame);
  if (name !== undefined) return assigning(table, path, name, now);
  const then = context.value(component, { ...path.frame, isPrimed: true });
  return guarded(table, path, table.of('unchanged', [then, now]));
};

/** The path after `x' = e` or `x' \in S`, if the call is such an assignment. */
const afterAssignment = (context: PathContext, call: Scoped, path: Path): Path | undefined => {
  const { table, analysis } = context;
  const { native } = (call.term as TermOf<'call'>).operator;
  if (native !== coreOperators['='] && native !== coreOperators['\\in']) return undefined;
  const left = opened(analysis, operandOf(call, 0), undefined);
  const name = left.term.kind === 'prime' ? openVariable(context, operandOf(left, 0), path) : undefined;
  if (name === undefined) return undefined;
  const right = context.value(operandOf(call, 1), path.frame);
  const [chosen, value] = native === coreOperators['='] ? [path, right] : choosing(table, path, right);
  return assigning(table, chosen, name, value);
};

const throughIf = (context: PathContext, scoped: Scoped, path: Path): Path[] => {
  const { table } = context;
  const condition = context.value(operandOf(scoped, 0), path.frame);
  const [yes, no] = [operandOf(scoped, 1), operandOf(scoped, 2)];
  // The standard translator writes no test for `while TRUE`.
  if (condition === table.of('value TRUE')) return through(context, yes, path);
  return [
    ...through(context, yes, guarded(table, path, condition)),
    ...through(context, no, guarded(table, path, table.of('not', [condition]))),
  ];
};

const throughExists = (context: PathContext, scoped: Scoped, start: Path): Path[] => {
  const { term } = scoped as Scoped & { readonly term: TermOf<'binder'> };
  let path = start;
  let { scope } = scoped;
  for (const [i, { locals }] of term.patterns.entries()) {
    const [chosen, element] = choosing(context.table, path, context.value(operandOf(scoped, i), path.frame));
    path = chosen;
    scope = binding(scope, locals, [element]);
  }
  return through(context, operandOf({ term, scope }, -1), path);
};

/** The translators list the processes in different orders. Inside a step, one disjunct may protect the next. */
const throughOr = (context: PathContext, scoped: Scoped, path: Path): Path[] =>
  operandsOf(scoped).flatMap((disjunct, i) => {
    const { table } = context;
    const isOrdered = path.hasBegun && scoped.term.args.length > 1;
    return through(context, disjunct, isOrdered ? after(table, path, table.of(`disjunct ${i}`)) : path);
  });

const through = (context: PathContext, given: Scoped, path: Path): Path[] => {
  const { table, analysis } = context;
  const scoped = opened(analysis, given, undefined);
  const { term } = scoped;
  table.charge();
  if (term.kind === 'and')
    return operandsOf(scoped).reduce((paths, next) => paths.flatMap((from) => through(context, next, from)), [path]);
  if (term.kind === 'or') return throughOr(context, scoped, path);
  if (term.kind === 'if') return throughIf(context, scoped, path);
  if (term.kind === 'binder' && term.form === 'exists' && !term.patterns.some(({ isTuple }) => isTuple))
    return throughExists(context, scoped, path);
  if (term.kind === 'unchanged') {
    const components = componentsOf(analysis, operandOf(scoped, 0), path.frame.instance);
    return [components.reduce((from, component) => keeping(context, from, component), path)];
  }
  const assigned = term.kind === 'call' ? afterAssignment(context, scoped, path) : undefined;
  return [assigned ?? guarded(table, path, context.value(scoped, path.frame))];
};

/** Every path through `action`. Throws `Indescribable`. */
export const pathsOf = (context: PathContext, action: Scoped, frame: Frame): Path[] =>
  through(context, action, { steps: [], computed: [], hasBegun: false, frame });

export const describePath = (table: Descriptions, path: Path): Description => {
  const values = Array.from(path.frame.next, ([name, value]) => table.of(`assigns ${name}`, [value]));
  return table.of('path', [...allSteps(table, path), table.ofSet('next', values)]);
};
