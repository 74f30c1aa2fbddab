/** How a module uses a constant whose kind is inferred. A depth counts the levels of sets around its scalars. */
import type { Local, Operator, Term } from '../../modules/terms.js';
import { termsBehind } from '../claim.js';
import { builtinOf, type Closure, headOf, partOf, partsOf } from '../encoding/closure.js';
import type { Shape } from '../encoding/constants.js';
import { bodyOf } from '../encoding/encoder.js';
import { unspecified } from '../symbolic/value.js';

const arithmetic = ['+', '-', '*', '^', '-.', '\\div', '%', '<', '>', '<=', '>=', '..'];
const connectives = ['and', 'or', 'not', 'implies'];
const conditionBinders = ['forall', 'exists', 'choose', 'filter'];

/** Whether the model checker reports an error if this argument of `term` has another shape. */
const demands = (term: Term, index: number, { depth, sort }: Shape): boolean => {
  const name = builtinOf(term) ?? '';
  if (sort === 'Int') return depth === 0 && arithmetic.includes(name);
  if (depth > 0) return false;
  const isLast = index === term.args.length - 1;
  if (term.kind === 'binder') return isLast && conditionBinders.includes(term.form);
  if (['if', 'case', 'square', 'angle'].includes(term.kind)) return index % 2 === 0 && !isLast;
  return connectives.includes(term.kind) || name === '<=>';
};

const nameIn = (term: Term): Local | Operator | undefined =>
  term.kind === 'call' ? term.operator : term.kind === 'local' ? term.local : undefined;

/** Whether `roots` may compare or store a value of the constant. If not, another kind can only cause an error. */
export const isObserved = (roots: readonly Term[], constant: Operator, shape: Shape): boolean => {
  const terms = [...termsBehind(roots)];
  const seen = new Map<Term, number>();
  const isNameObserved = (name: Local | Operator, depth: number): boolean =>
    terms.some((term) => nameIn(term) === name && escapes(term, depth));
  const escapesThrough = (parent: Term, index: number, depth: number): boolean => {
    if (demands(parent, index, { ...shape, depth })) return false;
    if (parent.kind === 'let' || parent.kind === 'if' || parent.kind === 'case') return escapes(parent, depth);
    if (parent.kind === 'call' && parent.operator.body !== undefined)
      return isNameObserved(parent.operator.parameters[index] as Local, depth);
    if (parent.kind !== 'binder') return !['IsFiniteSet', 'Cardinality'].includes(builtinOf(parent) ?? '');
    const bound = ['forall', 'exists', 'map'].includes(parent.form) ? parent.patterns[index] : undefined;
    return bound === undefined || bound.locals.some((local) => isNameObserved(local, depth - 1));
  };
  const escapes = (term: Term, depth: number): boolean => {
    if (seen.has(term)) return seen.get(term) !== depth;
    seen.set(term, depth);
    return terms.some(
      (user) =>
        (user.kind === 'call' && user.operator.body === term && escapes(user, depth)) ||
        user.args.some((arg, i) => arg === term && escapesThrough(user, i, depth)),
    );
  };
  return isNameObserved(constant, shape.depth);
};

/** How a term is evaluated: a `fact` in all its conjuncts, an `action` in all its branches, a `value` lazily. */
export type Role = 'fact' | 'action' | 'value';

const evaluatedParts = (closure: Closure, role: Role): (readonly [Closure, Role])[] => {
  const { kind } = closure.term;
  const parts = partsOf(closure);
  if (kind === 'binder') return [[partOf(closure, 0), 'value']];
  if ((kind === 'and' && role === 'fact') || (kind === 'or' && role === 'action'))
    return parts.map((part) => [part, role]);
  if (kind === 'and' || kind === 'square') return [[partOf(closure, 0), role]];
  const isLazy = ['or', 'implies', 'if', 'case', 'angle'].includes(kind);
  return (isLazy ? parts.slice(0, 1) : parts).map((part) => [part, 'value']);
};

/** Whether every evaluation of a formula demands that all of `name` has this shape, under no condition. */
export const isDemanded = (formula: Closure, role: Role, name: Local | Operator, shape: Shape): boolean => {
  const head = headOf(formula);
  const { term, scope } = head;
  const isName = (part: Closure): boolean => nameIn(headOf(part).term) === name;
  if (term.kind === 'binder') {
    if (term.form === 'lambda') return false;
    const visitsAll = ['filter', 'map', { fact: 'forall', action: 'exists', value: '' }[role]].includes(term.form);
    if (shape.depth > 0 && visitsAll && partsOf(head).slice(0, -1).every(isName)) {
      const body = bodyOf(term, scope, term.patterns.map(unspecified));
      const inner = term.form === 'forall' || term.form === 'exists' ? role : 'value';
      const element = { ...shape, depth: shape.depth - 1 };
      return term.patterns.some(({ locals }) => locals.some((local) => isDemanded(body, inner, local, element)));
    }
  }
  return evaluatedParts(head, role).some(
    ([part, inner], i) => (demands(term, i, shape) && isName(part)) || isDemanded(part, inner, name, shape),
  );
};
