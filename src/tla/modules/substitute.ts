/** Replaces locals by terms. Every binder in the result is a fresh copy, so no name is captured. */
import { objectWords, reserve } from '../heap.js';
import { argOf, callOf, type Local, localTerm, newOperator, type Operator, type Term } from './terms.js';

interface Replacements {
  readonly locals: ReadonlyMap<Local, Term>;
  readonly operators: ReadonlyMap<Operator, Operator>;
}

const renaming = (
  replacements: Replacements,
  locals: readonly Local[],
  copies: readonly Local[],
  at: Term,
): Replacements => ({
  operators: replacements.operators,
  locals: new Map([
    ...replacements.locals,
    ...locals.map((local, i) => [local, localTerm(copies[i] as Local, at.span)] as const),
  ]),
});

const replaceInLet = (term: Term, operators: readonly Operator[], outer: Replacements): Term => {
  const copies = operators.map((operator) => ({
    ...operator,
    parameters: operator.parameters.map((local) => ({ ...local })),
  }));
  const inner = {
    locals: outer.locals,
    operators: new Map([
      ...outer.operators,
      ...operators.map((operator, i) => [operator, copies[i] as Operator] as const),
    ]),
  };
  for (const [i, copy] of copies.entries()) {
    const { parameters, body } = operators[i] as Operator;
    copy.body = body === undefined ? undefined : replace(body, renaming(inner, parameters, copy.parameters, term));
  }
  return { kind: 'let', operators: copies, args: [replace(argOf(term, 0), inner)], span: term.span };
};

const replace = (term: Term, replacements: Replacements): Term => {
  reserve(objectWords);
  if (term.kind === 'let') return replaceInLet(term, term.operators, replacements);
  if (term.kind === 'binder') {
    const patterns = term.patterns.map(({ locals, isTuple }) => ({
      locals: locals.map((local) => ({ ...local })),
      isTuple,
    }));
    const [before, after] = [term.patterns, patterns].map((list) => list.flatMap(({ locals }) => locals)) as [
      Local[],
      Local[],
    ];
    const inner = renaming(replacements, before, after, term);
    return {
      ...term,
      patterns,
      args: term.args.map((arg, i) => replace(arg, i === term.args.length - 1 ? inner : replacements)),
    };
  }
  const args = term.args.map((arg) => replace(arg, replacements));
  if (term.kind === 'call') return callOf(replacements.operators.get(term.operator) ?? term.operator, args, term.span);
  const replacement = term.kind === 'local' ? replacements.locals.get(term.local) : undefined;
  if (replacement === undefined) return { ...term, args };
  return args.length === 0 ? { ...replacement, span: term.span } : applied(replacement, args);
};

/** `body` with each of `locals` replaced by its argument. */
export const substituted = (body: Term, locals: readonly Local[], args: readonly Term[]): Term =>
  replace(body, { locals: new Map(locals.map((local, i) => [local, args[i] as Term])), operators: new Map() });

const isLambda = (term: Term): boolean => term.kind === 'binder' && term.form === 'lambda';

/** Like `substituted`, but a compound argument is bound by LET, so that its code is not repeated. */
export const boundIn = (body: Term, locals: readonly Local[], args: readonly Term[]): Term => {
  const operators: Operator[] = [];
  const shared = args.map((arg, i) => {
    if (arg.args.length === 0 || isLambda(arg)) return arg;
    const operator = newOperator((locals[i] as Local).name, arg.span, { body: arg, isNested: true });
    operators.push(operator);
    return callOf(operator, [], arg.span);
  });
  const inner = substituted(body, locals, shared);
  return operators.length === 0 ? inner : { kind: 'let', operators, args: [inner], span: body.span };
};

/** Applies an operator argument, which is a LAMBDA or an operator parameter. */
export const applied = (operator: Term, args: readonly Term[]): Term =>
  operator.kind === 'binder'
    ? boundIn(
        argOf(operator, 0),
        operator.patterns.flatMap(({ locals }) => locals),
        args,
      )
    : { ...operator, args };
