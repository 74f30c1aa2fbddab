/** Parses statements. The C syntax uses braces and parentheses; the P syntax uses keywords such as `end if`. */
import { parseIndex } from '../../syntax/brackets.js';
import type { Cursor } from '../../syntax/cursor.js';
import type { Grammar } from '../../syntax/grammar.js';
import { type Span, TlaError } from '../../syntax/source.js';
import type { Expression, Name } from '../../syntax/tree.js';
import type { Argument, Assignment, Block, Label, Selection, Statement, StatementBody } from './tree.js';

/** The words that end a block in the P syntax. */
const blockEnds = ['end', 'else', 'elsif', 'or'];

const valueKinds = new Map<string, 'await' | 'assert' | 'print' | 'yield'>([
  ['await', 'await'],
  ['when', 'await'],
  ['assert', 'assert'],
  ['print', 'print'],
  ['yield', 'yield'],
]);

export class StatementParser {
  readonly cursor: Cursor;
  readonly grammar: Grammar;
  readonly hasBraces: boolean;
  readonly isModular: boolean;
  /** The position after the last inner block. A semicolon is optional there, but not after a set such as `{1}`. */
  #blockEnd = -1;

  constructor(grammar: Grammar, hasBraces: boolean, isModular: boolean) {
    this.cursor = grammar.cursor;
    this.grammar = grammar;
    this.hasBraces = hasBraces;
    this.isModular = isModular;
  }

  /** `{ ... }`, or `begin ... end keyword`. */
  body(keyword: string): Block {
    if (this.hasBraces) return this.#compound();
    this.cursor.expect('begin');
    return this.#blockUntilEnd(keyword);
  }

  /** `end keyword`. */
  end(keyword: string): void {
    this.cursor.expect('end', `"end ${keyword}"`);
    this.cursor.expect(keyword, `"${keyword}" after this "end"`);
  }

  /** `= e` or `\in e`. */
  selection(): Selection {
    const isChoice = this.cursor.accept('\\in');
    if (!isChoice) this.cursor.expect('=', '"=" or "\\in"');
    return { isChoice, value: this.grammar.expression() };
  }

  /** Items between parentheses, separated by commas. There may be none. */
  parenthesized<T>(item: () => T): T[] {
    const { cursor } = this;
    cursor.expect('(');
    const items = cursor.is(')') ? [] : cursor.list(item);
    cursor.expect(')', '"," or ")"');
    return items;
  }

  /** Consumes the keyword `ref`. Plain PlusCal may use the word as a name. */
  acceptRef(): boolean {
    return this.isModular && this.cursor.lookAhead(1).kind === 'name' && this.cursor.accept('ref');
  }

  /** The number of `[_]` at the cursor. */
  indexCount(): number {
    let count = 0;
    for (; this.cursor.accept('['); count++) {
      this.cursor.expect('_');
      this.cursor.expect(']');
    }
    return count;
  }

  args(): Argument[] {
    return this.parenthesized((): Argument => {
      if (!this.acceptRef()) return { kind: 'value', value: this.grammar.expression() };
      return { kind: 'ref', name: this.cursor.name(), indexCount: this.indexCount() };
    });
  }

  #compound(): Block {
    const { cursor } = this;
    cursor.expect('{');
    const block: Statement[] = [];
    do {
      block.push(...this.#labeled());
      if (!cursor.accept(';') && !cursor.is('}') && cursor.position !== this.#blockEnd)
        throw cursor.unexpected('";" or "}"');
    } while (!cursor.accept('}'));
    return block;
  }

  /** The statements of a branch or a loop. */
  #block(): Block {
    if (this.hasBraces) return this.#labeled();
    const { cursor } = this;
    const isAtEnd = (): boolean => blockEnds.some((word) => cursor.is(word));
    const block: Statement[] = [];
    do {
      block.push(...this.#labeled());
      if (!cursor.accept(';') && !isAtEnd()) throw cursor.unexpected('";"');
    } while (!isAtEnd());
    return block;
  }

  #blockUntilEnd(keyword: string): Block {
    const block = this.#block();
    if (!this.hasBraces) this.end(keyword);
    return block;
  }

  #label(): Label | undefined {
    const { cursor } = this;
    if (cursor.peek().kind !== 'name' || !cursor.is(':', 1)) return undefined;
    const name = cursor.name();
    cursor.next();
    return { name, modifier: (['+', '-'] as const).find((modifier) => cursor.accept(modifier)) };
  }

  #labeled(): Block {
    const { cursor } = this;
    const label = this.#label();
    const first = cursor.peek();
    if (!this.hasBraces || !cursor.is('{')) return [{ ...this.#statement(), label, span: cursor.spanFrom(first) }];
    const [head, ...rest] = this.#compound() as [Statement, ...Statement[]];
    this.#blockEnd = cursor.position;
    if (label !== undefined && head.label !== undefined)
      throw new TlaError(
        head.label.name.span,
        `this statement already has the label ${label.name.text}; remove one of the two`,
      );
    return [{ ...head, label: label ?? head.label }, ...rest];
  }

  #statement(): StatementBody {
    const { cursor, grammar } = this;
    const { kind, text } = cursor.peek();
    if (kind !== 'name' || blockEnds.includes(text) || cursor.is(':', 1)) throw cursor.unexpected('a statement');
    const valueKind = text === 'yield' && !this.isModular ? undefined : valueKinds.get(text);
    if (valueKind !== undefined && cursor.accept(text)) return { kind: valueKind, value: grammar.expression() };
    if (cursor.accept('skip')) return { kind: 'skip' };
    if (cursor.accept('return')) return { kind: 'return' };
    if (cursor.accept('goto')) return { kind: 'goto', target: cursor.name('a label') };
    if (cursor.accept('call'))
      return { kind: 'call', procedure: cursor.name('the name of a procedure'), args: this.args() };
    if (cursor.accept('if')) return this.#if();
    if (cursor.accept('while'))
      return { kind: 'while', condition: this.#condition('do'), body: this.#blockUntilEnd('while') };
    if (cursor.accept('either')) return this.#either();
    if (cursor.accept('with')) return this.#with();
    if (cursor.is('(', 1))
      return { kind: 'macro', name: cursor.name(), args: this.parenthesized(() => grammar.expression()) };
    const assignments = [this.#assignment()];
    while (cursor.accept('||')) assignments.push(this.#assignment());
    return { kind: 'assign', assignments };
  }

  #assignment(): Assignment {
    const { cursor, grammar } = this;
    const { text, span } = cursor.name('a variable');
    let target: Expression = { kind: 'apply', name: text, args: [], span };
    for (let index = parseIndex(grammar); index !== undefined; index = parseIndex(grammar))
      target = { kind: 'index', target, index, span: cursor.spanFrom(span) };
    cursor.expect(':=', `":=" after ${text}`);
    return { target, value: grammar.expression() };
  }

  #condition(keyword: string): Expression {
    if (this.hasBraces) this.cursor.expect('(');
    const condition = this.grammar.expression();
    this.cursor.expect(this.hasBraces ? ')' : keyword);
    return condition;
  }

  /** Consumes `else` or `or`, with the semicolon that the C syntax allows before it. */
  #acceptBranch(word: string): boolean {
    if (this.cursor.is(';') && this.cursor.is(word, 1)) this.cursor.next();
    return this.cursor.accept(word);
  }

  #if(): StatementBody {
    const { cursor } = this;
    const condition = this.#condition('then');
    const yes = this.#block();
    const first = cursor.peek();
    if (!this.hasBraces && cursor.accept('elsif'))
      return { kind: 'if', condition, yes, no: [{ ...this.#if(), label: undefined, span: cursor.spanFrom(first) }] };
    const no = this.#acceptBranch('else') ? this.#block() : [];
    if (!this.hasBraces) this.end('if');
    return { kind: 'if', condition, yes, no };
  }

  #either(): StatementBody {
    const branches = [this.#block()];
    while (this.#acceptBranch('or')) branches.push(this.#block());
    if (branches.length === 1) throw this.cursor.unexpected('"or"');
    if (!this.hasBraces) this.end('either');
    return { kind: 'either', branches };
  }

  #with(): StatementBody {
    const { cursor } = this;
    const close = this.hasBraces ? ')' : 'do';
    if (this.hasBraces) cursor.expect('(');
    const bindings: (Selection & { readonly name: Name; readonly span: Span })[] = [];
    do {
      const name = cursor.name('a name to bind');
      bindings.push({ name, ...this.selection(), span: cursor.spanFrom(name.span) });
    } while ((cursor.accept(',') || cursor.accept(';')) && !cursor.is(close));
    cursor.expect(close);
    const nest = (body: Block, binding: (typeof bindings)[number]): Block => [
      { kind: 'with', ...binding, body, label: undefined },
    ];
    return bindings.reduceRight(nest, this.#blockUntilEnd('with'))[0] as Statement;
  }
}
