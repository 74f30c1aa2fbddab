/**
 * The syntax tree of PlusCal (Lamport, A PlusCal User's Manual) and Modular PlusCal (Hackett et al., ASPLOS 2023). Both
 * syntaxes of PlusCal give the same tree.
 */
import type { Span } from '../../syntax/source.js';
import type { Definition, Expression, Name } from '../../syntax/tree.js';

export type Fairness = 'unfair' | 'weak' | 'strong';

/** `name:`, `name:+` or `name:-`. */
export interface Label {
  readonly name: Name;
  readonly modifier: '+' | '-' | undefined;
}

/** `= value`, or `\in value` if `isChoice`. */
export interface Selection {
  readonly isChoice: boolean;
  readonly value: Expression;
}

export interface Declaration {
  readonly name: Name;
  readonly initial: Selection | undefined;
}

/** `name`, or `ref name[_][_]`. */
export interface RoutineParameter extends Declaration {
  readonly isRef: boolean;
  readonly indexCount: number;
}

export type Argument =
  | { readonly kind: 'value'; readonly value: Expression }
  | { readonly kind: 'ref'; readonly name: Name; readonly indexCount: number };

/** The target is a name with any number of indices and fields. */
export interface Assignment {
  readonly target: Expression;
  readonly value: Expression;
}

export type StatementBody =
  /** The parts of `a := x || b := y`. */
  | { readonly kind: 'assign'; readonly assignments: readonly Assignment[] }
  | { readonly kind: 'if'; readonly condition: Expression; readonly yes: Block; readonly no: Block }
  | { readonly kind: 'while'; readonly condition: Expression; readonly body: Block }
  | { readonly kind: 'either'; readonly branches: readonly Block[] }
  /** A `with` that binds several names becomes nested statements. */
  | ({ readonly kind: 'with'; readonly name: Name; readonly body: Block } & Selection)
  | { readonly kind: 'await' | 'assert' | 'print' | 'yield'; readonly value: Expression }
  | { readonly kind: 'skip' | 'return' }
  | { readonly kind: 'goto'; readonly target: Name }
  | { readonly kind: 'call'; readonly procedure: Name; readonly args: readonly Argument[] }
  | { readonly kind: 'macro'; readonly name: Name; readonly args: readonly Expression[] };

export type Statement = StatementBody & { readonly label: Label | undefined; readonly span: Span };

export type StatementOf<K extends Statement['kind']> = Statement & { readonly kind: K };

export type Block = readonly Statement[];

export interface Macro {
  readonly name: Name;
  readonly parameters: readonly Name[];
  readonly body: Block;
}

export interface MappingMacro {
  readonly name: Name;
  readonly read: Block;
  readonly write: Block;
}

/** A procedure, an archetype, or the code of a process. */
export interface Routine {
  readonly name: Name;
  readonly parameters: readonly RoutineParameter[];
  readonly variables: readonly Declaration[];
  readonly body: Block;
}

/** `mapping name[_] via macro`, or `mapping @position[_] via macro`. Positions count from 1. */
export interface MappingClause {
  readonly target: string | number;
  readonly indexCount: number;
  readonly macro: Name;
  readonly span: Span;
}

export interface ProcessHead {
  readonly name: Name;
  readonly fairness: Fairness;
  /** The identifier, or the set of them. The body of an algorithm without processes has none. */
  readonly ids: Selection | undefined;
}

export interface PlainProcess extends ProcessHead, Routine {}

export interface ArchetypeInstance extends ProcessHead {
  readonly archetype: Name;
  readonly args: readonly Argument[];
  readonly mappings: readonly MappingClause[];
}

export interface Algorithm {
  readonly name: Name;
  readonly isModular: boolean;
  /** Whether the next-state action as a whole is weakly fair, as in `--fair algorithm`. */
  readonly isFair: boolean;
  readonly variables: readonly Declaration[];
  readonly definitions: readonly Definition[];
  readonly macros: readonly Macro[];
  readonly mappingMacros: readonly MappingMacro[];
  readonly procedures: readonly Routine[];
  readonly archetypes: readonly Routine[];
  readonly processes: readonly PlainProcess[];
  readonly instances: readonly ArchetypeInstance[];
}

/** The blocks directly inside a statement. */
export const blocksOf = (statement: Statement): readonly Block[] => {
  if (statement.kind === 'if') return [statement.yes, statement.no];
  if (statement.kind === 'either') return statement.branches;
  return statement.kind === 'while' || statement.kind === 'with' ? [statement.body] : [];
};

/** The statement with `change` applied to the blocks directly inside it. */
export const mapBlocks = (statement: Statement, change: (block: Block) => Block): Statement => {
  if (statement.kind === 'if') return { ...statement, yes: change(statement.yes), no: change(statement.no) };
  if (statement.kind === 'either') return { ...statement, branches: statement.branches.map((block) => change(block)) };
  return statement.kind === 'while' || statement.kind === 'with'
    ? { ...statement, body: change(statement.body) }
    : statement;
};

/** All statements of a block at any depth, in source order. */
export const statementsIn = (block: Block): Statement[] =>
  block.flatMap((statement) => [statement, ...blocksOf(statement).flatMap(statementsIn)]);

export const labelsIn = (block: Block): Label[] => statementsIn(block).flatMap(({ label }) => label ?? []);

/** The expressions of a statement, without those of the blocks inside it. */
export const expressionsOf = (statement: Statement): readonly Expression[] => {
  if (statement.kind === 'assign') return statement.assignments.flatMap(({ target, value }) => [target, value]);
  if (statement.kind === 'call') return statement.args.flatMap((arg) => (arg.kind === 'value' ? [arg.value] : []));
  if (statement.kind === 'macro') return statement.args;
  if ('condition' in statement) return [statement.condition];
  return 'value' in statement ? [statement.value] : [];
};
