/** Makes the nodes of TLA+'s syntax tree that the translation needs. All nodes of one maker have the same span. */
import type { Span } from '../../syntax/source.js';
import type { Definition, Expression, Name } from '../../syntax/tree.js';

export class Nodes {
  readonly span: Span;

  constructor(span: Span) {
    this.span = span;
  }

  name(text: string): Name {
    return { text, span: this.span };
  }

  apply(name: string, ...args: readonly Expression[]): Expression {
    return { kind: 'apply', name, args, span: this.span };
  }

  string(value: string): Expression {
    return { kind: 'string', value, span: this.span };
  }

  /** The node keeps the array, so that items may be added later. */
  and(items: readonly Expression[]): Expression {
    return { kind: 'junction', operator: '/\\', items, span: this.span };
  }

  or(items: readonly Expression[]): Expression {
    return { kind: 'junction', operator: '\\/', items, span: this.span };
  }

  list(kind: 'set' | 'tuple', items: readonly Expression[]): Expression {
    return { kind, items, span: this.span };
  }

  index(target: Expression, indices: readonly Expression[]): Expression {
    return indices.reduce((inner, index) => ({ kind: 'index', target: inner, index, span: this.span }), target);
  }

  /** `[target EXCEPT ![path] = value]`, or `value` if the path is empty. */
  updated(target: Expression, path: readonly Expression[], value: Expression): Expression {
    return path.length === 0 ? value : { kind: 'except', target, updates: [{ path, value }], span: this.span };
  }

  binder(
    form: '\\A' | '\\E' | 'filter' | 'map' | 'function',
    name: string,
    domain: Expression,
    body: Expression,
  ): Expression {
    return {
      kind: 'binder',
      form,
      bounds: [{ names: [this.name(name)], isTuple: false, domain }],
      body,
      span: this.span,
    };
  }

  definition(name: string, parameters: readonly string[], body: Expression): Definition {
    return {
      kind: 'operator',
      name: this.name(name),
      parameters: parameters.map((text) => ({ name: this.name(text), arity: 0 })),
      body,
    };
  }

  /** The node keeps the array, so that definitions may be added later. */
  let(definitions: readonly Definition[], body: Expression): Expression {
    return { kind: 'let', definitions, body, span: this.span };
  }

  /** `[action]_vars`, `WF_vars(action)` or `SF_vars(action)`. */
  onVars(form: 'square' | 'WF' | 'SF', action: Expression): Expression {
    return { kind: 'subscripted', form, action, subscript: this.apply('vars'), span: this.span };
  }
}
