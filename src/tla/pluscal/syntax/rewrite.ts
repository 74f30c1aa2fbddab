/**
 * Replaces parts of TLA+ expressions, with regard for bound names. A generated name contains `#`, so it cannot clash
 * with a name in a spec.
 */
import type { Span } from '../../syntax/source.js';
import type { Bound, Definition, Expression, Name, Parameter } from '../../syntax/tree.js';

export interface Surroundings {
  /** Whether the expression around the visited node binds this name. */
  isBound(name: string): boolean;
  /** Rewrites a part of the visited node. */
  rewrite(part: Expression): Expression;
}

/** Sees each node before its parts. It returns the replacement, or `undefined` to go on into the parts. */
export type Visitor = (node: Expression, around: Surroundings) => Expression | undefined;

/** A name with the indices and fields that follow it. */
export interface Use {
  readonly name: string;
  readonly indices: readonly Expression[];
  readonly span: Span;
}

/** The name as the spec spells it. */
export const spelled = (name: string): string => name.replace(/#\d*$/, '');

/** `undefined` unless the expression has the form `name[a].b`. */
export const useOf = (expression: Expression): Use | undefined => {
  const { span } = expression;
  if (expression.kind === 'apply')
    return expression.args.length === 0 ? { name: expression.name, indices: [], span } : undefined;
  if (expression.kind !== 'index') return undefined;
  const inner = useOf(expression.target);
  return inner && { name: inner.name, indices: [...inner.indices, expression.index], span };
};

class Rewriter implements Surroundings {
  readonly #visit: Visitor;
  readonly #avoided: ReadonlySet<string>;
  readonly #bound: ReadonlySet<string>;

  constructor(visit: Visitor, avoided: ReadonlySet<string>, bound: ReadonlySet<string>) {
    this.#visit = visit;
    this.#avoided = avoided;
    this.#bound = bound;
  }

  isBound(name: string): boolean {
    return this.#bound.has(name);
  }

  readonly rewrite = (node: Expression): Expression => this.#visit(node, this) ?? this.#parts(node);

  #binding(names: readonly string[]): Rewriter {
    return new Rewriter(this.#visit, this.#avoided, new Set([...this.#bound, ...names]));
  }

  #text(name: string): string {
    return this.isBound(name) && this.#avoided.has(name) && name !== '@' ? `${name}#` : name;
  }

  #name(name: Name): Name {
    return { ...name, text: this.#text(name.text) };
  }

  #parameters(parameters: readonly Parameter[]): [Parameter[], Rewriter] {
    const inner = this.#binding(parameters.map(({ name }) => name.text));
    return [parameters.map(({ name, arity }) => ({ name: inner.#name(name), arity })), inner];
  }

  #bounds(bounds: readonly Bound[]): [Bound[], Rewriter] {
    const inner = this.#binding(bounds.flatMap(({ names }) => names.map(({ text }) => text)));
    const rewritten = bounds.map(({ names, isTuple, domain }) => ({
      names: names.map((name) => inner.#name(name)),
      isTuple,
      domain: domain && this.rewrite(domain),
    }));
    return [rewritten, inner];
  }

  /** The definition, and the rewriter for what follows it. */
  #definition(definition: Definition): [Definition, Rewriter] {
    if (definition.kind === 'recursive') {
      const [operators, after] = this.#parameters(definition.operators);
      return [{ kind: 'recursive', operators }, after];
    }
    const after = this.#binding([definition.name.text]);
    const name = after.#name(definition.name);
    if (definition.kind === 'function') {
      const [bounds, inner] = this.#bounds(definition.bounds);
      return [
        { kind: 'function', name, bounds, body: inner.#binding([definition.name.text]).rewrite(definition.body) },
        after,
      ];
    }
    const [parameters, inner] = this.#parameters(definition.parameters);
    if (definition.kind === 'operator')
      return [{ kind: 'operator', name, parameters, body: inner.rewrite(definition.body) }, after];
    const substitutions = definition.instance.substitutions.map((field) => ({
      ...field,
      value: inner.rewrite(field.value),
    }));
    return [{ kind: 'namedInstance', name, parameters, instance: { ...definition.instance, substitutions } }, after];
  }

  #let(node: Expression & { readonly kind: 'let' }): Expression {
    let scope: Rewriter = this;
    const definitions = node.definitions.map((definition) => {
      const [rewritten, after] = scope.#definition(definition);
      scope = after;
      return rewritten;
    });
    return { ...node, definitions, body: scope.rewrite(node.body) };
  }

  #parts(node: Expression): Expression {
    const { rewrite } = this;
    switch (node.kind) {
      case 'number':
      case 'string':
        return node;
      case 'apply':
        return { ...node, name: this.#text(node.name), args: node.args.map(rewrite) };
      case 'qualified':
        return {
          ...node,
          parts: node.parts.map(({ name, args }, i) => ({
            name: i === 0 ? this.#name(name) : name,
            args: args.map(rewrite),
          })),
        };
      case 'junction':
      case 'set':
      case 'tuple':
        return { ...node, items: node.items.map(rewrite) };
      case 'if':
        return { ...node, condition: rewrite(node.condition), yes: rewrite(node.yes), no: rewrite(node.no) };
      case 'case': {
        const arms = node.arms.map(({ guard, value }) => ({ guard: rewrite(guard), value: rewrite(value) }));
        return { ...node, arms, other: node.other && rewrite(node.other) };
      }
      case 'let':
        return this.#let(node);
      case 'binder': {
        const [bounds, inner] = this.#bounds(node.bounds);
        return { ...node, bounds, body: inner.rewrite(node.body) };
      }
      case 'lambda': {
        const [parameters, inner] = this.#parameters(node.parameters);
        return { ...node, parameters, body: inner.rewrite(node.body) };
      }
      case 'record':
      case 'recordSet':
        return { ...node, fields: node.fields.map(({ name, value }) => ({ name, value: rewrite(value) })) };
      case 'functionSet':
        return { ...node, domain: rewrite(node.domain), range: rewrite(node.range) };
      case 'index':
        return { ...node, target: rewrite(node.target), index: rewrite(node.index) };
      case 'except': {
        const target = rewrite(node.target);
        const inner = this.#binding(['@']);
        return {
          ...node,
          target,
          updates: node.updates.map(({ path, value }) => ({ path: path.map(rewrite), value: inner.rewrite(value) })),
        };
      }
      case 'subscripted':
        return { ...node, action: rewrite(node.action), subscript: rewrite(node.subscript) };
      case 'label':
        return { ...node, body: rewrite(node.body) };
    }
  }
}

const noNames: ReadonlySet<string> = new Set();

/** Visits nodes from left to right. Bound names that are `avoided` are renamed, so that they capture no replacement. */
export const rewrite = (expression: Expression, visit: Visitor, avoided: ReadonlySet<string> = noNames): Expression =>
  new Rewriter(visit, avoided, noNames).rewrite(expression);

/** Replaces free names. `avoided` must contain the free names of the replacements. */
export const substitute = (
  expression: Expression,
  replacement: (name: string, span: Span) => Expression | undefined,
  avoided: ReadonlySet<string>,
): Expression =>
  rewrite(
    expression,
    (node, around) => {
      if (node.kind !== 'apply' || around.isBound(node.name)) return undefined;
      const found = replacement(node.name, node.span);
      if (found === undefined || node.args.length === 0) return found;
      // Only another name can stand for an operator. Name resolution reports the other cases.
      return found.kind === 'apply' && found.args.length === 0
        ? { ...node, name: found.name, args: node.args.map(around.rewrite) }
        : undefined;
    },
    avoided,
  );

/** Every occurrence of a free name or operator, with all of its indices. */
export const usesIn = (expression: Expression): Use[] => {
  const uses: Use[] = [];
  rewrite(expression, (node, around) => {
    const use = useOf(node);
    const found = use ?? (node.kind === 'apply' ? { name: node.name, indices: [], span: node.span } : undefined);
    if (found !== undefined && !around.isBound(found.name)) uses.push(found);
    for (const index of use?.indices ?? []) around.rewrite(index);
    return use && node;
  });
  return uses;
};
