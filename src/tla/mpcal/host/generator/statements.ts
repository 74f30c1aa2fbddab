/** Writes the statements of a label, each after a comment with its source line. */
import { basename } from 'node:path';
import { positionOf, type Span } from '../../../syntax/source.js';
import { type Block, type Expr, form, type Statement, stateAt } from '../../program/tree.js';
import type { ExpressionWriter } from './expressions.js';
import { commentText, grouped, Identifiers, indented, quoted } from './names.js';

/** `file:line`, without the directory. */
export const shortPlaceOf = (span: Span): string => `${basename(span.source.path)}:${positionOf(span).line}`;

const sourceLineOf = ({ source: { text }, start }: Span): string => {
  const end = text.indexOf('\n', start);
  return text.slice(text.lastIndexOf('\n', start) + 1, end < 0 ? undefined : end).trim();
};

const abort = 'return undefined;';

export class StatementWriter {
  readonly #expressions: ExpressionWriter;
  #lastPlace = '';

  constructor(expressions: ExpressionWriter) {
    this.#expressions = expressions;
  }

  block(block: Block, names: Identifiers): string[] {
    return block.flatMap((statement) => [...this.#comment(statement), ...this.#statement(statement, names)]);
  }

  #comment({ kind, span }: Statement): string[] {
    const place = shortPlaceOf(span);
    if (kind === 'goto' || place === this.#lastPlace) return [];
    this.#lastPlace = place;
    return [commentText(`${place}: ${sourceLineOf(span)}`)];
  }

  #nested(block: Block, names: Identifiers): string[] {
    return indented(this.block(block, new Identifiers(names)));
  }

  /** Binds the statement's slot to `call`, which gives `undefined` if the attempt must abort. */
  #boundOrAbort({ slot }: Statement & { readonly kind: 'read' | 'pick' }, call: string, names: Identifiers): string[] {
    const name = names.bind(slot);
    return [`const ${name} = ${call};`, `if (${name} === undefined) ${abort}`];
  }

  #statement(statement: Statement, names: Identifiers): string[] {
    const writer = this.#expressions;
    const text = (expr: Expr): string => writer.text(expr, names);
    const access = ({ use, path }: Statement & { readonly kind: 'read' | 'write' }): string[] => [
      quoted(use.parameter),
      text(form('list', ...path)),
    ];
    switch (statement.kind) {
      case 'bind': {
        const value = statement.value && text(statement.value);
        const declared = names.bind(statement.slot) + writer.typed('Data');
        return [value === undefined ? `let ${declared} = false;` : `const ${declared} = ${value};`];
      }
      case 'set':
        return [`${names.of(statement.slot)} = ${text(statement.value)};`];
      case 'store':
        return [this.#store(statement, names)];
      case 'read':
        return this.#boundOrAbort(statement, grouped('attempt.read(', access(statement), ')'), names);
      case 'write':
        return [`if (!${grouped('attempt.write(', [...access(statement), text(statement.value)], ')')}) ${abort}`];
      case 'if': {
        const head = `if (${text(statement.value)}) {`;
        const [yes, no] = statement.blocks.map((block) => this.#nested(block, names)) as [string[], string[]];
        return [head, ...yes, ...(no.length === 0 ? [] : ['} else {', ...no]), '}'];
      }
      case 'either':
        return this.#either(statement.blocks, names);
      case 'pick':
        return this.#boundOrAbort(statement, `attempt.pick(${text(statement.value)})`, names);
      case 'await':
        return [`if (!${writer.operand(statement.value, names)}) ${abort}`];
      case 'assert': {
        const failure = grouped('attempt.fail(', [statement.text, shortPlaceOf(statement.span)].map(quoted), ')');
        return [`if (!${writer.operand(statement.value, names)}) ${failure};`];
      }
      default:
        return [
          `return ${text(statement.value)}${writer.isTyped && statement.value.kind !== 'literal' ? ' as string' : ''};`,
        ];
    }
  }

  #store({ place, path, value }: Statement & { readonly kind: 'store' }, names: Identifiers): string {
    const writer = this.#expressions;
    const [target, stored] = [writer.text(stateAt(place), names), writer.text(value, names)];
    if (path.length === 0) return `${target} = ${stored};`;
    const key = writer.text(path.length === 1 ? (path[0] as Expr) : form('list', ...path), names);
    return `${target} = ${writer.call(path.length === 1 ? 'put' : 'putAt', target, key, stored)};`;
  }

  #either(blocks: readonly Block[], names: Identifiers): string[] {
    const branch = names.claim('branch');
    const arms = blocks.flatMap((block, i) => {
      const test = `if (${branch} === ${i}) {`;
      return [i === 0 ? test : i === blocks.length - 1 ? '} else {' : `} else ${test}`, ...this.#nested(block, names)];
    });
    return [`const ${branch} = attempt.either(${blocks.length});`, ...arms, '}'];
  }
}
