/** Writes expressions as TypeScript, or as JavaScript without the types. */
import type { Definition, Expr, Slot } from '../../program/tree.js';
import type { OperatorName } from '../../values/operators.js';
import { grouped, Identifiers, indented, keyText, memberText, quoted } from './names.js';

const typeOf = ({ arity }: Slot): string =>
  arity === undefined ? 'Data' : `(${Array.from({ length: arity }, (_, i) => `arg${i}: Data`).join(', ')}) => Data`;

/** A definition that is only a literal becomes a plain constant. */
export const isLiteral = ({ parameters, body }: Definition): boolean =>
  parameters.length === 0 && body.kind === 'literal';

export class ExpressionWriter {
  /** The operators that the code calls. */
  readonly used = new Set<OperatorName>();
  readonly isTyped: boolean;
  readonly globals = new Identifiers();
  readonly #names = new Map<Definition | string, string>();

  constructor(isTyped: boolean, constants: readonly string[], definitions: readonly Definition[]) {
    this.isTyped = isTyped;
    for (const name of constants) this.#names.set(name, this.globals.claim(name));
    for (const definition of definitions) this.#names.set(definition, this.globals.claim(definition.name));
  }

  /** The identifier of a definition, or of the constant with this name. */
  nameOf(global: Definition | string): string {
    return this.#names.get(global) as string;
  }

  /** A type annotation, if the code has types. */
  typed(type: string): string {
    return this.isTyped ? `: ${type}` : '';
  }

  call(name: OperatorName, ...args: readonly string[]): string {
    this.used.add(name);
    return grouped(`${name}(`, args, ')');
  }

  /** Binds `slots` in `names`, and returns them as a parameter list with the result type. */
  signature(slots: readonly Slot[], names: Identifiers): string {
    return `${grouped(
      '(',
      slots.map((slot) => names.bind(slot) + this.typed(typeOf(slot))),
      ')',
    )}${this.typed('Data')}`;
  }

  /** The statements of a function that returns `expr`. */
  body(expr: Expr, names: Identifiers): string[] {
    if (expr.kind === 'if') {
      const [condition, yes, no] = expr.args as [Expr, Expr, Expr];
      const inner = indented(this.body(yes, new Identifiers(names)));
      return [`if (${this.text(condition, names)}) {`, ...inner, '}', ...this.body(no, names)];
    }
    if (expr.kind !== 'let') return [`return ${this.text(expr, names)};`];
    const bound = expr.slots.map((slot) => names.bind(slot));
    const lines = expr.args.map((arg, i) => {
      const slot = expr.slots[i] as Slot;
      return `const ${bound[i]}${slot.arity ? '' : this.typed(typeOf(slot))} = ${this.text(arg, names)};`;
    });
    return [...lines, ...this.body(expr.body, names)];
  }

  text(expr: Expr, names: Identifiers): string {
    const args = (): string[] => ('args' in expr ? expr.args.map((arg) => this.text(arg, names)) : []);
    switch (expr.kind) {
      case 'literal':
        return typeof expr.value === 'string' ? quoted(expr.value) : String(expr.value);
      case 'self':
        return 'self';
      case 'slot':
        return names.of(expr.slot);
      case 'state':
        return memberText(expr.place.kind === 'local' ? 'locals' : 'variables', expr.place.name);
      case 'constant':
        return `${this.nameOf(expr.name)}()`;
      case 'operator':
        return this.call(expr.name, ...args());
      case 'library':
        return expr.name === 'CHOOSE'
          ? grouped('runtime.library.choose(', args(), ')')
          : grouped('runtime.library.call(', [quoted(expr.name), ...args()], ')');
      case 'definition':
        return isLiteral(expr.definition)
          ? this.nameOf(expr.definition)
          : grouped(`${this.nameOf(expr.definition)}(`, args(), ')');
      case 'invoke':
        return grouped(`${names.of(expr.slot)}(`, args(), ')');
      case 'and':
      case 'or':
        return this.#junction(expr.args, expr.kind === 'and', names);
      case 'not':
        return `!${this.operand(expr.args[0] as Expr, names)}`;
      case 'if': {
        const [condition, yes, no] = expr.args.map((arg) => this.operand(arg, names));
        return `${condition} ? ${yes} : ${no}`;
      }
      case 'list':
        return grouped('[', args(), ']');
      case 'record':
        return grouped(
          '{',
          args().map((value, i) => `${keyText(expr.fields[i] as string)}: ${value}`),
          '}',
        );
      case 'lambda':
        return this.#lambda(expr.slots, expr.body, names);
      case 'let':
        return `(${this.#lambda([], expr, names)})()`;
    }
  }

  /** `expr`, in parentheses if it has operators. */
  operand(expr: Expr, names: Identifiers): string {
    const text = this.text(expr, names);
    return expr.kind === 'and' || expr.kind === 'or' || expr.kind === 'if' ? `(${text})` : text;
  }

  #junction(operands: readonly Expr[], isAnd: boolean, names: Identifiers): string {
    const parts = operands.map((operand) => this.operand(operand, names));
    const symbol = isAnd ? '&&' : '||';
    const flat = parts.join(` ${symbol} `) || String(isAnd);
    return flat.length <= 90 ? flat : parts.join(` ${symbol}\n  `);
  }

  #lambda(slots: readonly Slot[], body: Expr, outer: Identifiers): string {
    const names = new Identifiers(outer);
    const head = `${this.signature(slots, names)} =>`;
    if (body.kind === 'let') return [`${head} {`, ...indented(this.body(body, names)), '}'].join('\n');
    return body.kind === 'record' ? `${head} (${this.text(body, names)})` : `${head} ${this.text(body, names)}`;
  }
}
