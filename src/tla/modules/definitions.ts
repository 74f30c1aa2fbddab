/** Resolves the definitions of one module or one LET, in order. */
import { placeOf, TlaError } from '../syntax/source.js';
import type { Bound, Definition, Expression, Name, Parameter } from '../syntax/tree.js';
import { counted } from './references.js';
import type { Meaning, Resolver, Scope } from './scope.js';
import { type Local, newOperator, type Operator, ownParameters, type Pattern, type Term } from './terms.js';

const originOf = (meaning: Meaning): object =>
  meaning.kind === 'operator' ? meaning.operator.origin : meaning.kind === 'local' ? meaning.local : meaning.origin;

/** Adds a name to a scope. The same definition may arrive twice, through two modules. */
export const declare = (scope: Scope, name: Name, meaning: Meaning): void => {
  const earlier = scope.names.get(name.text);
  if (earlier === undefined || (earlier.kind === 'operator' && earlier.isReplaceable === true)) {
    scope.names.set(name.text, meaning);
    return;
  }
  if (originOf(earlier) === originOf(meaning) || (meaning.kind === 'operator' && meaning.isReplaceable === true))
    return;
  const span = earlier.kind === 'operator' ? earlier.operator.span : undefined;
  const where = span === undefined ? '' : span.source.isBuiltIn ? ` in ${span.source.path}` : ` at ${placeOf(span)}`;
  throw new TlaError(name.span, `${name.text} is already defined${where}; rename one of the two`);
};

export const localsOf = (parameters: readonly Parameter[], scope: Scope): Local[] =>
  parameters.map(({ name, arity }, i) => {
    scope.linker.noteBound(name, scope);
    if (parameters.findIndex((other) => other.name.text === name.text) < i)
      throw new TlaError(name.span, `${name.text} is bound twice; rename one of the two`);
    return { name: name.text, arity };
  });

/** Unnamed parameters, for an operator of which only the arity is known. */
export const placeholders = (arity: number): Local[] => Array.from({ length: arity }, () => ({ name: '_', arity: 0 }));

/** The patterns and domains of `x, y \in S, <<a, b>> \in T`, and the scope in which they are bound. */
export const resolveBounds = (
  resolver: Resolver,
  bounds: readonly Bound[],
  scope: Scope,
): { readonly patterns: Pattern[]; readonly domains: Term[]; readonly inner: Scope } => {
  const all = localsOf(
    bounds.flatMap(({ names }) => names.map((name) => ({ name, arity: 0 }))),
    scope,
  );
  const inner = scope.with(all);
  const patterns: Pattern[] = [];
  const domains: Term[] = [];
  for (const { names, isTuple, domain } of bounds) {
    const locals = all.splice(0, names.length);
    const own = isTuple ? [{ locals, isTuple }] : locals.map((local) => ({ locals: [local], isTuple }));
    patterns.push(...own);
    if (domain !== undefined) domains.push(...own.map(() => resolver.expression(domain, scope)));
  }
  return { patterns, domains, inner };
};

/** The labeled subexpressions that no binder separates from `expression`. */
const labelsIn = (expression: Expression): (readonly [string, Expression])[] => {
  if (expression.kind === 'label') return [[expression.name, expression.body], ...labelsIn(expression.body)];
  if (expression.kind === 'junction') return expression.items.flatMap(labelsIn);
  return expression.kind === 'apply' ? expression.args.flatMap(labelsIn) : [];
};

export class Definitions {
  readonly #resolver: Resolver;
  readonly #scope: Scope;
  readonly #hidden: readonly Local[];
  readonly #nested: Operator[] | undefined;
  /** Operators that are declared RECURSIVE and not defined yet. */
  readonly #declared = new Map<string, Operator>();

  /** `nested` receives the operators if they belong to a LET. */
  constructor(resolver: Resolver, scope: Scope, hidden: readonly Local[], nested: Operator[] | undefined) {
    this.#resolver = resolver;
    this.#scope = scope;
    this.#hidden = hidden;
    this.#nested = nested;
  }

  /** A new operator of this module or LET, which no name refers to yet. */
  create(name: Name, own: readonly Local[], parts: Partial<Operator> = {}): Operator {
    const [hidden, isNested] = [this.#hidden, this.#nested !== undefined];
    const operator = newOperator(name.text, name.span, {
      origin: name,
      hidden,
      parameters: [...hidden, ...own],
      isNested,
      ...parts,
    });
    this.#nested?.push(operator);
    return operator;
  }

  /**
   * `all` are the definitions of the module or LET. Only they show which parameters of a RECURSIVE one are operators.
   */
  add(definition: Definition, all: readonly Definition[]): void {
    const scope = this.#scope;
    if (definition.kind === 'recursive') {
      for (const { name, arity } of definition.operators) {
        const later = all.find((other) => other.kind === 'operator' && other.name.text === name.text);
        const written = later?.kind === 'operator' ? later.parameters : [];
        const operator = this.create(
          name,
          placeholders(arity).map((local, i) => ({ ...local, arity: written[i]?.arity ?? 0 })),
        );
        declare(scope, name, { kind: 'operator', operator });
        this.#declared.set(name.text, operator);
      }
    } else if (definition.kind === 'namedInstance') {
      const parameters = localsOf(definition.parameters, scope);
      const hidden = this.#hidden;
      const names = scope.linker.instantiate(
        definition.instance,
        scope.with(parameters),
        [...hidden, ...parameters],
        this.#nested,
      );
      declare(scope, definition.name, { kind: 'instance', origin: definition, hidden, parameters, names });
    } else if (definition.kind === 'function') {
      const self = { name: definition.name.text, arity: 0 };
      const { patterns, domains, inner } = resolveBounds(this.#resolver, definition.bounds, scope);
      const bodyScope = inner.names.has(self.name) ? inner : inner.with([self]);
      const args = [...domains, this.#resolver.expression(definition.body, bodyScope)];
      patterns.push({ locals: [self], isTuple: false });
      this.#define(definition.name, [], {
        kind: 'binder',
        form: 'recursiveFunction',
        patterns,
        args,
        span: definition.name.span,
      });
    } else {
      const own = localsOf(definition.parameters, scope);
      const inner = scope.with(own);
      const body = this.#resolver.expression(definition.body, inner);
      const labels = labelsIn(definition.body).map(
        ([name, part]) => [name, this.#resolver.expression(part, inner)] as const,
      );
      if (labels.length > 0) scope.linker.labels.set(body, new Map(labels));
      this.#define(definition.name, own, body);
    }
  }

  /** Checks that every RECURSIVE declaration has its definition. */
  finish(): void {
    for (const { name, span } of this.#declared.values())
      throw new TlaError(
        span,
        `${name} is declared RECURSIVE but never defined; expected a definition after this line`,
      );
  }

  #define(name: Name, own: readonly Local[], body: Term): void {
    const declared = this.#declared.get(name.text);
    if (declared === undefined) {
      declare(this.#scope, name, { kind: 'operator', operator: this.create(name, own, { body }) });
      return;
    }
    const { length } = ownParameters(declared);
    if (own.length !== length)
      throw new TlaError(
        name.span,
        `${name.text} is declared RECURSIVE with ${counted(length)}; expected as many here`,
      );
    declared.parameters = [...this.#hidden, ...own];
    declared.body = body;
    this.#declared.delete(name.text);
  }
}
