/** The initial predicate of a translated program. */
import type { CaseArm, Expression } from '../../syntax/tree.js';
import type { Process, Step, Variable } from '../program/program.js';
import { usesIn } from '../syntax/rewrite.js';
import type { Selection } from '../syntax/tree.js';
import { Nodes } from './nodes.js';
import { type StateLayout, variablesOf } from './state.js';

/** Binds `self` in a formula of a single process. A set of processes gets it as a parameter. */
export const withSelf = (ids: Selection | undefined, formula: Expression): Expression => {
  const nodes = new Nodes(formula.span);
  return ids === undefined || ids.isChoice ? formula : nodes.let([nodes.definition('self', [], ids.value)], formula);
};

export const idSetOf = ({ isChoice, value }: Selection): Expression =>
  isChoice ? value : new Nodes(value.span).list('set', [value]);

/** The functions that give each process in `ids` an element of `set`, which may depend on `self`. */
const choicesOf = (nodes: Nodes, ids: Expression, set: Expression): Expression => {
  const functionsTo = (range: Expression): Expression => ({
    kind: 'functionSet',
    domain: ids,
    range,
    span: nodes.span,
  });
  if (!usesIn(set).some(({ name }) => name === 'self')) return functionsTo(set);
  const fits = nodes.apply('\\in', nodes.index(nodes.apply('#choice'), [nodes.apply('self')]), set);
  const all = functionsTo(nodes.apply('UNION', nodes.binder('map', 'self', ids, set)));
  return nodes.binder('filter', '#choice', all, nodes.binder('\\A', 'self', ids, fits));
};

/** `ids` are the processes that have the variable. */
const initialized = (variable: Variable, ids: Selection | undefined, value: Expression): Expression => {
  const nodes = new Nodes(variable.name.span);
  const isChoice = variable.initial?.isChoice === true;
  const relate = (right: Expression): Expression =>
    nodes.apply(isChoice ? '\\in' : '=', nodes.apply(variable.name.text), right);
  if (ids === undefined || !variable.isPerProcess) return relate(withSelf(ids, value));
  return relate(isChoice ? choicesOf(nodes, ids.value, value) : nodes.binder('function', 'self', ids.value, value));
};

const firstLocationOf = (nodes: Nodes, processes: readonly Process[]): Expression => {
  const arms = processes.map(({ ids, code }): CaseArm => {
    const guard =
      ids === undefined
        ? nodes.apply('TRUE')
        : nodes.apply(ids.isChoice ? '\\in' : '=', nodes.apply('self'), ids.value);
    return { guard, value: nodes.string((code.steps[0] as Step).location) };
  });
  return arms.length === 1 ? (arms[0] as CaseArm).value : { kind: 'case', arms, other: undefined, span: nodes.span };
};

export const initOf = (layout: StateLayout): Expression => {
  const { program, hasIds, pc, stack } = layout;
  const nodes = new Nodes(program.name.span);
  const everyone = hasIds ? { isChoice: true, value: nodes.apply('ProcSet') } : undefined;
  const declared = (variables: readonly Variable[], ids: Selection | undefined): Expression[] =>
    variables.map((variable) => initialized(variable, ids, layout.initialOf(variable)));
  return nodes.and([
    ...declared(program.globals, undefined),
    ...declared(program.procedures.flatMap(variablesOf), everyone),
    ...program.processes.flatMap(({ code, ids }) => declared(variablesOf(code), ids)),
    ...(stack === undefined ? [] : [initialized(stack, everyone, nodes.list('tuple', []))]),
    ...(pc === undefined ? [] : [initialized(pc, everyone, firstLocationOf(nodes, program.processes))]),
  ]);
};
