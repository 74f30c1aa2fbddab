/** Turns the syntax tree of an expression into a term. */
import { objectWords, reserve } from '../heap.js';
import { type Span, TlaError } from '../syntax/source.js';
import type { Expression, Field, Update } from '../syntax/tree.js';
import { compare } from '../values/compare.js';
import { Definitions, resolveBounds } from './definitions.js';
import { resolveReference } from './references.js';
import type { Resolver, Scope } from './scope.js';
import { type BinderForm, type Form, formOf, type Operator, type Term, valueTerm } from './terms.js';

type Of<K extends Expression['kind']> = Expression & { readonly kind: K };

/** The operators that are part of the language and are not strict functions of their arguments, with their arities. */
const forms: ReadonlyMap<string, readonly [Form | 'enabled' | 'leadsTo' | 'whilePlus', number | undefined]> = new Map([
  ['/\\', ['and', 2]],
  ['\\/', ['or', 2]],
  ['~', ['not', 1]],
  ['=>', ['implies', 2]],
  ['\\X', ['product', undefined]],
  ["'", ['prime', 1]],
  ['UNCHANGED', ['unchanged', 1]],
  ['ENABLED', ['enabled', 1]],
  ['\\cdot', ['compose', 2]],
  ['[]', ['always', 1]],
  ['<>', ['eventually', 1]],
  ['~>', ['leadsTo', 2]],
  ['-+->', ['whilePlus', 2]],
]);

const binderForms: Readonly<Record<string, BinderForm>> = {
  '\\A': 'forall',
  '\\E': 'exists',
  CHOOSE: 'choose',
  filter: 'filter',
  map: 'map',
  function: 'function',
};

const unsupported = (sentence: string, isTemporal: boolean, span: Span): Term => ({
  kind: 'unsupported',
  sentence,
  isTemporal,
  args: [],
  span,
});

const resolveAll = (expressions: readonly Expression[], scope: Scope): Term[] =>
  expressions.map((expression) => resolveExpression(expression, scope));

const resolveApplication = (expression: Of<'apply'>, scope: Scope): Term => {
  const { name, span } = expression;
  if ((name === 'TRUE' || name === 'FALSE') && expression.args.length === 0) return valueTerm(name === 'TRUE', span);
  const [form, arity = expression.args.length] = forms.get(name) ?? [];
  if (form === undefined) return resolveReference(resolver, expression, scope);
  if (expression.args.length !== arity || arity === 0)
    throw new TlaError(span, `found the operator ${name} without its operands`);
  const args = resolveAll(expression.args, scope);
  if (form === 'enabled') return { kind: 'enabled', instance: scope.instance, args, span };
  if (form === 'whilePlus') return unsupported('the temporal operator -+-> is not supported', true, span);
  if (form !== 'leadsTo') return formOf(form, args, span);
  const [premise, goal] = args as [Term, Term];
  return formOf('always', [formOf('implies', [premise, formOf('eventually', [goal], span)], span)], span);
};

const resolveBinder = ({ form, bounds, body, span }: Of<'binder'>, scope: Scope): Term => {
  const { patterns, domains, inner } = resolveBounds(resolver, bounds, scope);
  const args = [...domains, resolveExpression(body, inner)];
  const known = binderForms[form];
  if (known === undefined) return unsupported(`the temporal quantifier ${form} is not supported`, true, span);
  if (domains.length === patterns.length) return { kind: 'binder', form: known, patterns, args, span };
  const advice = form === 'CHOOSE' ? ', or override the definition with a model value in the configuration' : '';
  const sentence = `an unbounded ${form} cannot be evaluated; write ${form} x \\in S${advice}`;
  if (domains.length > 0) return unsupported(sentence, false, span);
  const unbounded = { kind: 'binder', form: known, patterns, args, span } as const;
  return { kind: 'unsupported', sentence, isTemporal: false, unbounded, args: [], span };
};

const resolveFields = (form: Form, fields: readonly Field[], span: Span, scope: Scope): Term => {
  const sorted = fields
    .map(({ name, value }) => [scope.linker.atoms.literal(name.text), resolveExpression(value, scope)] as const)
    .sort(([a], [b]) => compare(a, b));
  return formOf(
    form,
    [valueTerm(scope.linker.atoms.domain(sorted.map(([name]) => name)), span), ...sorted.map(([, value]) => value)],
    span,
  );
};

const resolveUpdate = (target: Term, { path, value }: Update, span: Span, scope: Scope): Term => {
  const locals = [{ name: '@', arity: 0 }];
  const args = [target, ...resolveAll(path, scope), resolveExpression(value, scope.with(locals))];
  return { kind: 'binder', form: 'except', patterns: [{ locals, isTuple: false }], args, span };
};

const resolveSubscripted = ({ form, action, subscript, span }: Of<'subscripted'>, scope: Scope): Term => {
  const step = formOf(form === 'square' ? 'square' : 'angle', resolveAll([action, subscript], scope), span);
  if (form === 'square' || form === 'angle') return step;
  const enabled: Term = { kind: 'enabled', instance: scope.instance, args: [step], span };
  return formOf(form === 'WF' ? 'weakFair' : 'strongFair', [enabled, step], span);
};

const resolveLet = ({ definitions, body, span }: Of<'let'>, scope: Scope): Term => {
  const inner = scope.with([]);
  const operators: Operator[] = [];
  const block = new Definitions(resolver, inner, [], operators);
  for (const definition of definitions) {
    if (definition.kind !== 'recursive') scope.linker.noteBound(definition.name, scope);
    block.add(definition, definitions);
  }
  block.finish();
  return { kind: 'let', operators, args: [resolveExpression(body, inner)], span };
};

const resolveNumber = ({ value, span }: Of<'number'>): Term => {
  if (Number.isSafeInteger(value)) return valueTerm(value, span);
  return unsupported('this number is not supported; expected an integer of at most 2^53 - 1', false, span);
};

/** Throws a `TlaError` for an unknown name or a wrong number of arguments. */
export const resolveExpression = (expression: Expression, scope: Scope): Term => {
  reserve(objectWords);
  const { span } = expression;
  const form = (kind: Form, parts: readonly Expression[]): Term => formOf(kind, resolveAll(parts, scope), span);
  switch (expression.kind) {
    case 'number':
      return resolveNumber(expression);
    case 'string':
      return valueTerm(scope.linker.atoms.literal(expression.value), span);
    case 'apply':
      return resolveApplication(expression, scope);
    case 'qualified':
      return resolveReference(resolver, expression, scope);
    case 'junction':
      return form(expression.operator === '/\\' ? 'and' : 'or', expression.items);
    case 'if':
      return form('if', [expression.condition, expression.yes, expression.no]);
    case 'case': {
      const arms = expression.arms.flatMap(({ guard, value }) => [guard, value]);
      return form('case', expression.other === undefined ? arms : [...arms, expression.other]);
    }
    case 'let':
      return resolveLet(expression, scope);
    case 'binder':
      return resolveBinder(expression, scope);
    case 'set':
    case 'tuple':
      return form(expression.kind, expression.items);
    case 'record':
    case 'recordSet':
      return resolveFields(expression.kind, expression.fields, span, scope);
    case 'functionSet':
      return form('functionSet', [expression.domain, expression.range]);
    case 'index':
      return form('index', [expression.target, expression.index]);
    case 'except':
      return expression.updates.reduce(
        (target, update) => resolveUpdate(target, update, span, scope),
        resolveExpression(expression.target, scope),
      );
    case 'subscripted':
      return resolveSubscripted(expression, scope);
    case 'label':
      return resolveExpression(expression.body, scope);
    case 'lambda':
      throw new TlaError(
        span,
        'found a LAMBDA; expected an expression. A LAMBDA can only be the argument of an operator',
      );
  }
};

export const resolver: Resolver = { expression: resolveExpression };
