/** Resolves names and their arguments, and checks arities. */
import { optionalModules, standardModules } from '../library/modules.js';
import { type Span, TlaError } from '../syntax/source.js';
import type { Expression, Selector } from '../syntax/tree.js';
import type { Meaning, Resolver, Scope } from './scope.js';
import { callOf, type Local, localTerm, type Operator, ownParameters, type Term } from './terms.js';

/** Something that can be applied to arguments. */
interface Callee {
  readonly name: string;
  readonly parameters: readonly Local[];
  readonly apply: (args: readonly Term[]) => Term;
}

export const counted = (count: number): string => `${count} argument${count === 1 ? '' : 's'}`;

const unknownName = (name: string, span: Span): TlaError => {
  if (name === '@') return new TlaError(span, 'found "@" outside the new value of an EXCEPT');
  const home = [...standardModules, ...optionalModules].find(([, { natives = {} }]) => Object.hasOwn(natives, name));
  const advice = home === undefined ? 'declare or define it before this line' : `add ${home[0]} to EXTENDS`;
  return new TlaError(span, `${name === '-.' ? 'prefix "-"' : `"${name}"`} is not defined; ${advice}`);
};

/** A translated algorithm names a built-in operator as `Module!Name`, so that it needs no EXTENDS. */
const meaningOf = (name: string, span: Span, scope: Scope): Meaning => {
  const [, module, operator] = /^(\w+)!(.+)$/.exec(name) ?? [];
  const meaning = module === undefined ? scope.lookUp(name) : scope.linker.builtIn(module, operator as string);
  if (meaning === undefined) throw unknownName(name, span);
  return meaning;
};

const resolveArguments = (
  resolver: Resolver,
  { name, parameters }: Pick<Callee, 'name' | 'parameters'>,
  args: readonly Expression[],
  span: Span,
  scope: Scope,
): Term[] => {
  if (args.length !== parameters.length)
    throw new TlaError(span, `${name} is given ${counted(args.length)}; expected ${parameters.length}`);
  return args.map((arg, i) => resolveArgument(resolver, arg, (parameters[i] as Local).arity, scope));
};

/** `Op!2`, `Op!label` or `Op!:`. */
const subexpression = (operator: Operator, selectors: readonly Selector[], scope: Scope): Operator => {
  let body = operator.body;
  for (const { name, args } of selectors) {
    if (args.length > 0 || body === undefined || (body.kind === 'binder' && /^\d+$/.test(name.text)))
      throw new TlaError(name.span, 'this subexpression selector is not supported; give the subexpression a name');
    if (name.text === ':') continue;
    const hidden = body.kind === 'call' ? body.operator.hidden.length : 0;
    const isPosition = /^\d+$/.test(name.text) && body.kind !== 'let';
    body = isPosition ? body.args[hidden + Number(name.text) - 1] : scope.linker.labels.get(body)?.get(name.text);
    if (body === undefined)
      throw new TlaError(name.span, `${operator.name} has no subexpression ${name.text} that can be selected`);
  }
  if (selectors.length > 0 && operator.isNested)
    throw new TlaError(
      operator.span,
      'subexpressions of a LET definition cannot be selected; give the subexpression a name',
    );
  return selectors.length === 0 ? operator : { ...operator, body };
};

/** Follows `I(a)!J!Op` to the operator, and returns the arguments that are written after it. */
const calleeOf = (
  resolver: Resolver,
  parts: readonly Selector[],
  span: Span,
  scope: Scope,
): { readonly callee: Callee; readonly args: readonly Expression[] } => {
  let [{ name, args }, ...rest] = parts as [Selector, ...Selector[]];
  let meaning = meaningOf(name.text, name.span, scope);
  let instanceArgs: Term[] | undefined;
  while (meaning.kind === 'instance') {
    instanceArgs ??= meaning.hidden.map((local) => localTerm(local, span));
    instanceArgs.push(
      ...resolveArguments(resolver, { name: name.text, parameters: meaning.parameters }, args, name.span, scope),
    );
    const [next, ...after] = rest;
    if (next === undefined)
      throw new TlaError(span, `${name.text} is an instance of a module; expected ${name.text}!Name`);
    const inner: Meaning | undefined = meaning.names.get(next.name.text);
    if (inner === undefined)
      throw new TlaError(next.name.span, `the instance ${name.text} has no definition "${next.name.text}"`);
    [{ name, args }, rest, meaning] = [next, after, inner];
  }
  if (meaning.kind === 'local') {
    if (rest.length > 0) throw new TlaError(span, `${name.text} is not an instance of a module; remove the "!"`);
    const { local } = meaning;
    const parameters = Array.from({ length: local.arity }, () => ({ name: '_', arity: 0 }));
    return {
      callee: { name: name.text, parameters, apply: (terms) => ({ kind: 'local', local, args: terms, span }) },
      args,
    };
  }
  const operator = subexpression(meaning.kind === 'theorem' ? meaning.resolve() : meaning.operator, rest, scope);
  const hidden =
    instanceArgs?.slice(0, operator.hidden.length) ?? operator.hidden.map((local) => localTerm(local, span));
  const apply = (terms: readonly Term[]): Term => callOf(operator, [...hidden, ...terms], span);
  return { callee: { name: name.text, parameters: ownParameters(operator), apply }, args };
};

const partsOf = (expression: Expression): readonly Selector[] => {
  if (expression.kind === 'apply')
    return [{ name: { text: expression.name, span: expression.span }, args: expression.args }];
  return expression.kind === 'qualified' ? expression.parts : [];
};

/** Resolves an `apply` or `qualified` expression. */
export const resolveReference = (resolver: Resolver, expression: Expression, scope: Scope): Term => {
  const { callee, args } = calleeOf(resolver, partsOf(expression), expression.span, scope);
  return callee.apply(resolveArguments(resolver, callee, args, expression.span, scope));
};

const lambdaOf = (locals: readonly Local[], body: Term, span: Span): Term => ({
  kind: 'binder',
  form: 'lambda',
  patterns: [{ locals, isTuple: false }],
  args: [body],
  span,
});

/** Resolves the argument for a parameter of this arity. An operator becomes a LAMBDA, unless it is a parameter. */
export const resolveArgument = (resolver: Resolver, expression: Expression, arity: number, scope: Scope): Term => {
  if (arity === 0) return resolver.expression(expression, scope);
  const { span } = expression;
  const expected = `expected an operator that takes ${counted(arity)}`;
  if (expression.kind === 'lambda') {
    for (const { name } of expression.parameters) scope.linker.noteBound(name, scope);
    const locals = expression.parameters.map(({ name }) => ({ name: name.text, arity: 0 }));
    if (locals.length !== arity) throw new TlaError(span, `this LAMBDA takes ${counted(locals.length)}; ${expected}`);
    return lambdaOf(locals, resolver.expression(expression.body, scope.with(locals)), span);
  }
  const parts = partsOf(expression);
  if (parts.at(-1)?.args.length !== 0) throw new TlaError(span, `found an expression; ${expected}`);
  const locals = Array.from({ length: arity }, (_, i) => ({ name: `#${i}`, arity: 0 }));
  if (expression.kind === 'apply' && scope.lookUp(expression.name) === undefined) {
    // An operator such as `/\` is syntax, and has no definition.
    const args = locals.map(({ name }): Expression => ({ kind: 'apply', name, args: [], span }));
    return lambdaOf(locals, resolver.expression({ ...expression, args }, scope.with(locals)), span);
  }
  const { callee } = calleeOf(resolver, parts, span, scope);
  if (callee.parameters.length !== arity || callee.parameters.some((parameter) => parameter.arity > 0))
    throw new TlaError(
      span,
      `${callee.name} takes ${counted(callee.parameters.length)}; ${expected}, none of them an operator`,
    );
  const body = callee.apply(locals.map((local) => localTerm(local, span)));
  return body.kind === 'local' ? localTerm(body.local, span) : lambdaOf(locals, body, span);
};
