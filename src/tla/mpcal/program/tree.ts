/**
 * Labels in the form that both back ends start from. TLA+'s laziness, infinite sets, procedures and the macros of plain
 * variables have been translated away, so that what remains maps directly to JavaScript.
 */
import type { Span } from '../../syntax/source.js';
import type { Use } from '../shared/resource.js';
import type { OperatorName } from '../values/operators.js';

/** A bound name, known by its identity. With an `arity` it holds a function, and with arity 0 a delayed value. */
export interface Slot {
  readonly name: string;
  readonly arity?: number;
}

/** A local of the process, a variable of the node, or the `$variable` of a mapping macro. */
export interface Place {
  readonly kind: 'local' | 'variable' | 'cell';
  readonly name: string;
}

/** An operator of the module. */
export interface Definition {
  readonly name: string;
  readonly span: Span;
  readonly parameters: readonly Slot[];
  /** Whether it has no parameters and reads no variable, so that it is evaluated only once. */
  readonly isConstant: boolean;
  body: Expr;
}

export type Expr =
  | { readonly kind: 'literal'; readonly value: boolean | number | string }
  | { readonly kind: 'self' }
  | { readonly kind: 'slot'; readonly slot: Slot }
  | { readonly kind: 'state'; readonly place: Place }
  /** A constant that gets its value from the deployment. */
  | { readonly kind: 'constant'; readonly name: string }
  | { readonly kind: 'operator'; readonly name: OperatorName; readonly args: readonly Expr[] }
  /** `CHOOSE`, or an operator that `Library.call` knows. */
  | { readonly kind: 'library'; readonly name: string; readonly args: readonly Expr[] }
  | { readonly kind: 'definition'; readonly definition: Definition; readonly args: readonly Expr[] }
  | { readonly kind: 'invoke'; readonly slot: Slot; readonly args: readonly Expr[] }
  /** The operands are Boolean. Those of `if` are the condition and both branches. A `list` is a JavaScript array. */
  | { readonly kind: 'and' | 'or' | 'not' | 'if' | 'list'; readonly args: readonly Expr[] }
  /** The field names are ascending. */
  | { readonly kind: 'record'; readonly fields: readonly string[]; readonly args: readonly Expr[] }
  | { readonly kind: 'lambda'; readonly slots: readonly Slot[]; readonly body: Expr }
  /** Each value may use the earlier slots, and a function may use all of them. */
  | { readonly kind: 'let'; readonly slots: readonly Slot[]; readonly args: readonly Expr[]; readonly body: Expr };

export type StatementBody =
  /** A `bind` without a value declares a slot for a later `set`. */
  | { readonly kind: 'bind'; readonly slot: Slot; readonly value: Expr | undefined }
  | { readonly kind: 'set'; readonly slot: Slot; readonly value: Expr }
  | { readonly kind: 'store'; readonly place: Place; readonly path: readonly Expr[]; readonly value: Expr }
  | { readonly kind: 'read'; readonly use: Use; readonly path: readonly Expr[]; readonly slot: Slot }
  | { readonly kind: 'write'; readonly use: Use; readonly path: readonly Expr[]; readonly value: Expr }
  | { readonly kind: 'if'; readonly value: Expr; readonly blocks: readonly [yes: Block, no: Block] }
  | { readonly kind: 'either'; readonly blocks: readonly Block[] }
  /** Binds `slot` to an element of `value`. In a macro, `contains` tests whether `slot` holds one. */
  | { readonly kind: 'pick'; readonly slot: Slot; readonly value: Expr; readonly contains: Expr | undefined }
  | { readonly kind: 'await' | 'yield' | 'goto'; readonly value: Expr }
  | { readonly kind: 'assert'; readonly value: Expr; readonly text: string };

export type Statement = StatementBody & { readonly span: Span };

export type Block = readonly Statement[];

/** What a process does atomically. Every path ends with `goto`. */
export interface Label {
  /** The value of `pc`. */
  readonly location: string;
  readonly span: Span;
  readonly body: Block;
}

/** A mapping macro as the judge runs it, on one cell. `value` holds `$value`. */
export interface Macro {
  readonly name: string;
  readonly span: Span;
  readonly read: Block;
  readonly write: Block;
  readonly value: Slot;
}

/** An instance of an archetype, together with the procedures that it calls. */
export interface Instance {
  readonly name: string;
  readonly archetype: string;
  readonly span: Span;
  /** The set of process identifiers. */
  readonly ids: Expr;
  /** In the order of initialization. */
  readonly locals: readonly { readonly name: string; readonly initial: Expr }[];
  /** Execution starts at the first. */
  readonly labels: readonly Label[];
}

export const literal = (value: boolean | number | string): Expr => ({ kind: 'literal', value });

export const slotOf = (slot: Slot): Expr => ({ kind: 'slot', slot });

export const stateAt = (place: Place): Expr => ({ kind: 'state', place });

export const op = (name: OperatorName, ...args: readonly Expr[]): Expr => ({ kind: 'operator', name, args });

export const form = (kind: 'and' | 'or' | 'not' | 'if' | 'list', ...args: readonly Expr[]): Expr => ({ kind, args });

export const lambda = (slots: readonly Slot[], body: Expr): Expr => ({ kind: 'lambda', slots, body });

/** A function of one value. */
export const closure = (name: string, body: (value: Expr) => Expr): Expr => {
  const slot = { name };
  return lambda([slot], body(slotOf(slot)));
};

/** Whether evaluating the expression is cheap and cannot fail. */
export const isAtomic = ({ kind }: Expr): boolean => kind === 'literal' || kind === 'self' || kind === 'slot';

/** `body` with `value`, which is evaluated once. */
export const withValue = (name: string, value: Expr, body: (value: Expr) => Expr): Expr => {
  const slot = { name };
  return isAtomic(value) ? body(value) : { kind: 'let', slots: [slot], args: [value], body: body(slotOf(slot)) };
};

/** The expressions directly inside an expression. */
export const partsOf = (expr: Expr): readonly Expr[] => [
  ...('args' in expr ? expr.args : []),
  ...('body' in expr ? [expr.body] : []),
];

/** The expressions of a statement, without those of the blocks inside it. */
export const expressionsOf = (statement: Statement): readonly Expr[] => [
  ...('path' in statement ? statement.path : []),
  ...('value' in statement && statement.value !== undefined ? [statement.value] : []),
];

/** All statements of a block at any depth, in source order. */
export const statementsIn = (block: Block): Statement[] =>
  block.flatMap((statement) => [statement, ...('blocks' in statement ? statement.blocks.flatMap(statementsIn) : [])]);

/** The expression and all its parts, without the bodies of definitions. */
export const expressionsIn = (expr: Expr): Expr[] => [expr, ...partsOf(expr).flatMap(expressionsIn)];
