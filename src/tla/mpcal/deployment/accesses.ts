/** Finds the cells that the labels of an instance read and write, as far as that follows from `self`. */
import type { Span } from '../../syntax/source.js';
import { type Expr, expressionsOf, type Instance, partsOf, type Slot, statementsIn } from '../program/tree.js';
import type { Use } from '../shared/resource.js';

export interface StaticAccess {
  readonly variable: string;
  /** Absent for a variable of the node. */
  readonly use: Use | undefined;
  readonly isWrite: boolean;
  /** The first index, if it depends only on `self`, constants and locals that are never assigned. */
  readonly index: Expr | undefined;
  readonly span: Span;
}

export const accessesOf = ({ labels }: Instance): StaticAccess[] => {
  const statements = labels.flatMap(({ body }) => statementsIn(body));
  const assigned = new Set(
    statements.flatMap((one) => (one.kind === 'store' && one.place.kind === 'local' ? [one.place.name] : [])),
  );
  const bound = new Map<Slot, Expr | undefined>(
    statements.flatMap((one) => (one.kind === 'bind' ? [[one.slot, one.value]] : [])),
  );
  const fixed = (expr: Expr | undefined): Expr | undefined => {
    if (expr === undefined || expr.kind === 'invoke' || expr.kind === 'let') return undefined;
    if (expr.kind === 'slot') return fixed(bound.get(expr.slot));
    if (expr.kind === 'state') return expr.place.kind === 'local' && !assigned.has(expr.place.name) ? expr : undefined;
    const parts = partsOf(expr).map(fixed);
    if (!parts.every((part) => part !== undefined)) return undefined;
    return expr.kind === 'lambda'
      ? { ...expr, body: parts[0] as Expr }
      : 'args' in expr
        ? { ...expr, args: parts }
        : expr;
  };
  const variableIn = (expr: Expr | undefined): string | undefined =>
    expr?.kind === 'state' && expr.place.kind === 'variable' ? expr.place.name : undefined;
  const readsIn = (expr: Expr, span: Span): StaticAccess[] => {
    const isIndexed = expr.kind === 'operator' && (expr.name === 'apply' || expr.name === 'field');
    const [f, index] = isIndexed && variableIn(expr.args[0]) !== undefined ? expr.args : [expr];
    const variable = variableIn(f);
    if (variable === undefined) return partsOf(expr).flatMap((part) => readsIn(part, span));
    return [
      { variable, use: undefined, isWrite: false, index: fixed(index), span },
      ...(index ? readsIn(index, span) : []),
    ];
  };
  return statements.flatMap((statement) => {
    const { span } = statement;
    const reads = expressionsOf(statement).flatMap((expr) => readsIn(expr, span));
    if (!('path' in statement) || (statement.kind === 'store' && statement.place.kind !== 'variable')) return reads;
    const use = statement.kind === 'store' ? undefined : statement.use;
    const variable = statement.kind === 'store' ? statement.place.name : statement.use.variable;
    return [...reads, { variable, use, isWrite: statement.kind !== 'read', index: fixed(statement.path[0]), span }];
  });
};
