/** Expands macros, and gives each name that `with` binds a unique spelling, so that later passes need no scopes. */
import { counted } from '../../modules/references.js';
import { TlaError } from '../../syntax/source.js';
import type { Expression } from '../../syntax/tree.js';
import { substitute, useOf, usesIn } from '../syntax/rewrite.js';
import { type Argument, type Block, type Macro, mapBlocks, type Statement, type StatementOf } from '../syntax/tree.js';

/** Macros that each call the next one twice would otherwise fill the memory. */
const expansionsMax = 20_000;

interface Scope {
  /** The arguments of macros, and the new spellings of bound names. */
  readonly values: ReadonlyMap<string, Expression>;
  /** The free names of those arguments. */
  readonly avoided: ReadonlySet<string>;
  /** The macros that are being expanded. */
  readonly open: readonly Macro[];
}

const expressionIn = ({ values, avoided }: Scope, expression: Expression): Expression =>
  substitute(
    expression,
    (name, span) => {
      const value = values.get(name);
      return value?.kind === 'apply' && value.name.startsWith(`${name}#`) ? { ...value, span } : value;
    },
    avoided,
  );

const argumentIn = (scope: Scope, arg: Argument): Argument => {
  if (arg.kind === 'value') return { kind: 'value', value: expressionIn(scope, arg.value) };
  const value = scope.values.get(arg.name.text);
  if (value === undefined) return arg;
  const use = useOf(value);
  if (use === undefined || use.indices.length > 0)
    throw new TlaError(value.span, `found an expression for "ref ${arg.name.text}"; expected the name of a variable`);
  return { ...arg, name: { ...arg.name, text: use.name } };
};

export class MacroExpander {
  readonly #macros: ReadonlyMap<string, Macro>;
  #names = 0;
  #expansions = 0;

  constructor(macros: readonly Macro[]) {
    this.#macros = new Map(macros.map((macro) => [macro.name.text, macro]));
  }

  /** The block without macro calls. Throws a `TlaError`. */
  expand(block: Block): Block {
    return this.#block(block, { values: new Map(), avoided: new Set(), open: [] });
  }

  #block(block: Block, scope: Scope): Block {
    return block.flatMap((statement) =>
      statement.kind === 'macro' ? this.#call(statement, scope) : this.#statement(statement, scope),
    );
  }

  #statement(statement: Statement, scope: Scope): Statement {
    const expression = (part: Expression): Expression => expressionIn(scope, part);
    if (statement.kind === 'with') {
      const name = { ...statement.name, text: `${statement.name.text}#${this.#names++}` };
      const values = new Map(scope.values).set(statement.name.text, {
        kind: 'apply',
        name: name.text,
        args: [],
        span: name.span,
      });
      return {
        ...statement,
        name,
        value: expression(statement.value),
        body: this.#block(statement.body, { ...scope, values }),
      };
    }
    if (statement.kind === 'assign')
      return {
        ...statement,
        assignments: statement.assignments.map(({ target, value }) => ({
          target: expression(target),
          value: expression(value),
        })),
      };
    if (statement.kind === 'call') return { ...statement, args: statement.args.map((arg) => argumentIn(scope, arg)) };
    const expanded = mapBlocks(statement, (block) => this.#block(block, scope));
    if ('condition' in expanded) return { ...expanded, condition: expression(expanded.condition) };
    return 'value' in expanded ? { ...expanded, value: expression(expanded.value) } : expanded;
  }

  /** A name in a macro that is no parameter means what it means at the call. */
  #call({ name, args, label, span }: StatementOf<'macro'>, scope: Scope): Block {
    const macro = this.#macros.get(name.text);
    if (macro === undefined)
      throw new TlaError(
        name.span,
        `there is no macro ${name.text}; define it, or write "call ${name.text}(...)" for a procedure`,
      );
    if (scope.open.includes(macro))
      throw new TlaError(name.span, `the macro ${name.text} calls itself; use a procedure for recursion`);
    if (args.length !== macro.parameters.length)
      throw new TlaError(span, `${name.text} is given ${counted(args.length)}; expected ${macro.parameters.length}`);
    if (++this.#expansions > expansionsMax)
      throw new TlaError(span, `the algorithm expands more than ${expansionsMax} macro calls; use procedures instead`);
    const given = args.map((arg) => expressionIn(scope, arg));
    const values = new Map([
      ...scope.values,
      ...macro.parameters.map(({ text }, i) => [text, given[i] as Expression] as const),
    ]);
    const avoided = new Set([...scope.avoided, ...given.flatMap(usesIn).map((use) => use.name)]);
    const [first, ...rest] = this.#block(macro.body, { values, avoided, open: [...scope.open, macro] });
    return [{ ...(first as Statement), label }, ...rest];
  }
}
