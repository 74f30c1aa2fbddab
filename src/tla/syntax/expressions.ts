/** Parses expressions by recursive descent, with precedence ranges and column-aligned `/\` and `\/` lists. */
import { bracketParsers, parseIndex } from './brackets.js';
import type { Cursor } from './cursor.js';
import { afterBrackets, type Grammar } from './grammar.js';
import { keywordParsers } from './keyword-forms.js';
import type { Token } from './lexer.js';
import { infixOperators, type Operator, postfixOperators, prefixOperators } from './operators.js';
import { type Span, TlaError } from './source.js';
import type { Expression, ExpressionBody, Selector } from './tree.js';

export interface ParserOptions {
  /** Infix operators that end an expression instead, such as PlusCal's `:=` and `||`. */
  readonly terminators?: readonly string[];
}

const isJunction = (text: string): text is '/\\' | '\\/' => text === '/\\' || text === '\\/';

export class ExpressionParser implements Grammar {
  readonly cursor: Cursor;
  readonly #terminators: readonly string[];

  constructor(cursor: Cursor, { terminators = [] }: ParserOptions = {}) {
    this.cursor = cursor;
    this.#terminators = terminators;
  }

  expression(): Expression {
    return this.#operandOf(undefined);
  }

  argument(): Expression {
    const { cursor } = this;
    const { kind, text } = cursor.peek();
    const isOperator = infixOperators.has(text) || postfixOperators.has(text) || prefixOperators.has(text);
    const isAlone = cursor.is(',', 1) || cursor.is(')', 1) || !(isJunction(text) || this.#prefixAt() !== undefined);
    if (kind !== 'symbol' || !isOperator || !isAlone) return this.expression();
    return { kind: 'apply', name: text, args: [], span: cursor.next() };
  }

  subscript(): Expression {
    const { cursor } = this;
    const first = cursor.peek();
    if (first.kind !== 'name') return this.#primary();
    // In `WF_v(A)` the parentheses hold the action, and not arguments of `v`.
    const hasArguments = (): boolean =>
      cursor.is('(') && ['(', '!'].some((text) => cursor.is(text, afterBrackets(cursor, 0)));
    const isFairness = first.source.text.startsWith('F_', first.start - 2);
    return this.#node(first, this.#reference(isFairness ? hasArguments : () => cursor.is('(')));
  }

  #node(first: Span, body: ExpressionBody): Expression {
    return { ...body, span: this.cursor.spanFrom(first) };
  }

  #prefixAt(): Operator | undefined {
    const { kind, text } = this.cursor.peek();
    return kind === 'symbol' ? prefixOperators.get(text === '-' ? '-.' : text) : undefined;
  }

  /** Parses the right operand of `outer`: everything that binds tighter. */
  #operandOf(outer: Operator | undefined): Expression {
    const { cursor } = this;
    const first = cursor.peek();
    let left = this.#unary();
    for (;;) {
      const token = cursor.peek();
      const operator = token.kind === 'symbol' ? infixOperators.get(token.text) : undefined;
      if (operator === undefined || this.#terminators.includes(operator.name)) return left;
      if (outer !== undefined && !this.#bindsTighter(operator, outer, token)) return left;
      cursor.next();
      const { name } = operator;
      const args = [left, this.#operandOf(operator)];
      while ((name === '\\X' || isJunction(name)) && cursor.accept(name)) args.push(this.#operandOf(operator));
      left = this.#node(
        first,
        isJunction(name) ? { kind: 'junction', operator: name, items: args } : { kind: 'apply', name, args },
      );
    }
  }

  #bindsTighter(operator: Operator, outer: Operator, token: Token): boolean {
    if (operator.low > outer.high) return true;
    if (outer.low > operator.high || prefixOperators.has(outer.name)) return false;
    if (operator === outer && operator.isAssociative) return false;
    throw new TlaError(
      token,
      `"${outer.name}" and "${operator.name}" have no precedence over each other; add parentheses`,
    );
  }

  #unary(): Expression {
    const { cursor } = this;
    const first = cursor.peek();
    if (first.kind === 'symbol' && isJunction(first.text)) return this.#bulletedList(first, first.text);
    const prefix = this.#prefixAt();
    if (prefix !== undefined) {
      cursor.next();
      return this.#node(first, { kind: 'apply', name: prefix.name, args: [this.#operandOf(prefix)] });
    }
    const parseForm = first.kind === 'symbol' ? keywordParsers.get(first.text) : undefined;
    if (parseForm !== undefined) {
      cursor.next();
      return this.#node(first, parseForm(this));
    }
    return this.#label(first) ?? this.#withSuffixes(first, this.#primary());
  }

  #label(first: Token): Expression | undefined {
    const { cursor } = this;
    if (first.kind !== 'name') return undefined;
    const length = cursor.is('(', 1) ? afterBrackets(cursor, 1) : 1;
    if (!cursor.is('::', length)) return undefined;
    cursor.position += length + 1;
    return this.#node(first, { kind: 'label', name: first.text, body: this.expression() });
  }

  #bulletedList(first: Token, operator: '/\\' | '\\/'): Expression {
    const { cursor } = this;
    const items: Expression[] = [];
    while (cursor.is(operator) && cursor.peek().column === first.column) {
      cursor.next();
      items.push(cursor.rightOf(first.column, () => this.expression()));
    }
    return this.#node(first, { kind: 'junction', operator, items });
  }

  #withSuffixes(first: Span, primary: Expression): Expression {
    const { cursor } = this;
    for (let target = primary; ;) {
      const { kind, text } = cursor.peek();
      if (kind === 'symbol' && postfixOperators.has(text)) {
        cursor.next();
        target = this.#node(first, { kind: 'apply', name: text, args: [target] });
        continue;
      }
      const index = parseIndex(this);
      if (index === undefined) return target;
      target = this.#node(first, { kind: 'index', target, index });
    }
  }

  #primary(): Expression {
    const { cursor } = this;
    const first = cursor.peek();
    if (first.kind === 'name')
      return this.#node(
        first,
        this.#reference(() => cursor.is('(')),
      );
    if (first.kind === 'number') return { kind: 'number', value: Number(first.text), span: cursor.next() };
    if (first.kind === 'string') return { kind: 'string', value: first.text, span: cursor.next() };
    // An infix operator may also be applied as in `<(a, b)`.
    if (
      first.kind === 'symbol' &&
      infixOperators.has(first.text) &&
      first.source.text.charAt(first.end) === '(' &&
      cursor.is('(', 1)
    )
      return this.#node(cursor.next(), { kind: 'apply', name: first.text, args: this.#arguments() });
    if (cursor.is('@')) return { kind: 'apply', name: '@', args: [], span: cursor.next() };
    if (cursor.accept('(')) {
      return cursor.rightOf(0, () => {
        const inner = this.expression();
        cursor.expect(')');
        return inner;
      });
    }
    const parseRest = first.kind === 'symbol' ? bracketParsers.get(first.text) : undefined;
    if (parseRest === undefined) throw cursor.unexpected('an expression');
    cursor.next();
    return this.#node(
      first,
      cursor.rightOf(0, () => parseRest(this)),
    );
  }

  /** Parses `x`, `Op(a)` or `I(a)!Op(b)`. */
  #reference(hasArguments: () => boolean): ExpressionBody {
    const { cursor } = this;
    const parts: Selector[] = [];
    do {
      if (cursor.peek().kind === 'end') throw cursor.unexpected('a name');
      // The selector `!(a)` has arguments and no name.
      const token = cursor.is('(') ? { ...cursor.peek(), text: '' } : cursor.next();
      parts.push({ name: { text: token.text, span: token }, args: hasArguments() ? this.#arguments() : [] });
    } while (!this.#isAtNotEqual() && cursor.accept('!'));
    const [{ name, args }] = parts as [Selector];
    return parts.length === 1 ? { kind: 'apply', name: name.text, args } : { kind: 'qualified', parts };
  }

  /** `x != 3` must not be read as the selector `=` of an instance `x`. */
  #isAtNotEqual(): boolean {
    return this.cursor.is('!') && this.cursor.is('=', 1);
  }

  #arguments(): Expression[] {
    const { cursor } = this;
    cursor.expect('(');
    return cursor.rightOf(0, () => {
      const args = cursor.list(() => this.argument());
      cursor.expect(')', '"," or ")"');
      return args;
    });
  }
}
