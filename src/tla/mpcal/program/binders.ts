/** Lowers quantifiers, CHOOSE, set and function constructors, and EXCEPT. */
import { argOf, type Local, type Pattern, type Term, type TermOf } from '../../modules/terms.js';
import { type Environment, extended, type Lowerer, nativeArguments, withValues } from './environment.js';
import { closure, type Expr, form, lambda, literal, op, slotOf, withValue } from './tree.js';

type Binder = TermOf<'binder'>;

const componentsOf = (tuple: Expr, count: number): Expr[] =>
  Array.from({ length: count }, (_, i) => op('apply', tuple, literal(i + 1)));

/** The names after `pattern` is bound to `element`, which must be atomic. */
export const withPattern = (names: Environment, { locals, isTuple }: Pattern, element: Expr): Environment =>
  withValues(names, locals, isTuple ? componentsOf(element, locals.length) : [element]);

const nameOf = ({ locals }: Pattern): string => locals.map(({ name }) => name).join('_');

/** The binder's domains as one set: their product, if there are several. */
const jointDomain = (lower: Lowerer, term: Binder, names: Environment): Expr => {
  const domains = term.args.slice(0, -1).map((domain) => lower.value(domain, names));
  return domains.length === 1
    ? (domains[0] as Expr)
    : { kind: 'library', name: 'product', args: [form('list', ...domains)] };
};

/** The binder's body as a function of an element of `jointDomain`. */
const jointBody = (lower: Lowerer, term: Binder, names: Environment): Expr => {
  const patterns = term.patterns.slice(0, term.args.length - 1);
  return closure(patterns.map(nameOf).join('_'), (element) => {
    const parts = patterns.length === 1 ? [element] : componentsOf(element, patterns.length);
    const inner = patterns.reduce((outer, pattern, i) => withPattern(outer, pattern, parts[i] as Expr), names);
    return lower.value(argOf(term, -1), inner);
  });
};

const quantifier = (lower: Lowerer, term: Binder, names: Environment, depth = 0): Expr => {
  const pattern = term.patterns[depth];
  if (pattern === undefined) return lower.value(argOf(term, -1), names);
  return op(
    term.form === 'forall' ? 'forAll' : 'exists',
    lower.value(argOf(term, depth), names),
    closure(nameOf(pattern), (element) => quantifier(lower, term, withPattern(names, pattern, element), depth + 1)),
  );
};

const except = (lower: Lowerer, term: Binder, names: Environment, target: Expr, depth = 1): Expr => {
  if (depth === term.args.length - 1)
    return lower.value(argOf(term, -1), withPattern(names, term.patterns[0] as Pattern, target));
  const change = closure('old', (old) => except(lower, term, names, old, depth + 1));
  return op('update', target, lower.value(argOf(term, depth), names), change);
};

/** Whether two terms are the same name with the same indices. */
const isSamePath = (a: Term, b: Term): boolean => {
  const sameArguments = a.args.length === b.args.length && a.args.every((arg, i) => isSamePath(arg, argOf(b, i)));
  if (a.kind === 'local') return b.kind === 'local' && a.local === b.local && sameArguments;
  if (a.kind === 'call') return b.kind === 'call' && a.operator === b.operator && sameArguments;
  if (a.kind === 'value') return b.kind === 'value' && a.value === b.value;
  return a.kind === 'index' && b.kind === 'index' && sameArguments;
};

/** TLA+ has no operator that removes a key. Its idiom `[x \in DOMAIN f \ S |-> f[x]]` must not rebuild all of `f`. */
const removal = (lower: Lowerer, term: Binder, names: Environment): Expr | undefined => {
  const [domain, removed] = nativeArguments(argOf(term, 0), '\\') ?? [];
  const [f] = (domain && nativeArguments(domain, 'DOMAIN')) ?? [];
  const body = argOf(term, -1);
  const { locals, isTuple } = term.patterns[0] as Pattern;
  if (f === undefined || removed === undefined || term.args.length !== 2 || isTuple || body.kind !== 'index')
    return undefined;
  const key = argOf(body, 1);
  if (!isSamePath(f, argOf(body, 0)) || key.kind !== 'local' || key.local !== locals[0]) return undefined;
  return op('without', lower.value(f, names), lower.value(removed, names));
};

/** `f[x \in S] == ...` as a JavaScript function. With `key`, only that value is computed, so `S` may be infinite. */
export const recursiveFunction = (lower: Lowerer, term: Binder, names: Environment, key?: Expr): Expr => {
  const self = term.patterns.at(-1)?.locals[0] as Local;
  const slot = { name: self.name, arity: 1 };
  const table = (): Expr => op('tabulate', jointDomain(lower, term, names), slotOf(slot));
  const at = jointBody(lower, term, extended(names, [[self, { kind: 'recursion', slot, table }]]));
  return { kind: 'let', slots: [slot], args: [at], body: key ? { kind: 'invoke', slot, args: [key] } : table() };
};

/** `[x \in S |-> e][key]`, which evaluates `e` only for `key`. */
export const functionAt = (lower: Lowerer, term: Binder, names: Environment, key: Expr): Expr =>
  withValue('key', key, (at) => {
    const domain = op('intersection', op('setOf', form('list', at)), jointDomain(lower, term, names));
    return op('apply', op('tabulate', domain, jointBody(lower, term, names)), at);
  });

export const lowerBinder = (lower: Lowerer, term: Binder, names: Environment): Expr => {
  const overDomain = (): Expr[] => [jointDomain(lower, term, names), jointBody(lower, term, names)];
  switch (term.form) {
    case 'forall':
    case 'exists':
      return quantifier(lower, term, names);
    case 'choose':
      return { kind: 'library', name: 'CHOOSE', args: overDomain() };
    case 'filter':
      return op('filter', ...overDomain());
    case 'map':
      return op('imageOf', ...overDomain());
    case 'function':
      return removal(lower, term, names) ?? op('tabulate', ...overDomain());
    case 'recursiveFunction':
      return recursiveFunction(lower, term, names);
    case 'except':
      return except(lower, term, names, lower.value(argOf(term, 0), names));
    case 'lambda': {
      const { locals } = term.patterns[0] as Pattern;
      const slots = locals.map(({ name }) => ({ name }));
      return lambda(slots, lower.value(argOf(term, -1), withValues(names, locals, slots.map(slotOf))));
    }
  }
};
