/**
 * A checked algorithm as processes that take atomic steps. Instances are connected to their variables, control flow is
 * explicit, and mapped reads are statements of their own. It has no trace of the translation to TLA+, so other back
 * ends can start from it.
 */
import type { Span } from '../../syntax/source.js';
import type { Definition, Expression, Name } from '../../syntax/tree.js';
import type { Label, ProcessHead, Selection } from '../syntax/tree.js';

export interface Variable {
  /** Unique in the module. It differs from the declared name if that one was taken. */
  readonly name: Name;
  readonly initial: Selection | undefined;
  /** What the names in `initial` mean. */
  readonly scope: Scope;
  /** Whether it is a function from process identifiers to values. */
  readonly isPerProcess: boolean;
}

export interface Mapping {
  readonly name: Name;
  /** How many indices select the cell that the macro sees as `$variable`. */
  readonly indexCount: number;
  readonly read: readonly Instruction[];
  readonly write: readonly Instruction[];
}

/** What the name of a variable or parameter stands for. */
export interface Binding {
  readonly variable: Variable;
  readonly mapping: Mapping | undefined;
  /** Runs in place of the write macro. `$link` is the tuple of the process and the indices. */
  readonly send?: readonly Instruction[];
}

/** Any other name in an expression is `self`, is bound by an instruction, or belongs to TLA+. */
export type Scope = ReadonlyMap<string, Binding>;

/** `name[path] := value`. For a mapped name, the path selects exactly one cell. */
export interface Store {
  readonly name: string;
  readonly path: readonly Expression[];
  readonly value: Expression;
  readonly span: Span;
}

export type InstructionBody =
  /** All paths and values are evaluated before the first store. */
  | { readonly kind: 'assign'; readonly stores: readonly Store[] }
  /** Runs the read macro of a mapped name, and binds `into` to the yielded value for the instructions that follow. */
  | { readonly kind: 'read'; readonly name: string; readonly indices: readonly Expression[]; readonly into: string }
  | {
      readonly kind: 'if';
      readonly condition: Expression;
      readonly yes: readonly Instruction[];
      readonly no: readonly Instruction[];
    }
  | { readonly kind: 'either'; readonly branches: readonly (readonly Instruction[])[] }
  | ({ readonly kind: 'with'; readonly name: string; readonly body: readonly Instruction[] } & Selection)
  | { readonly kind: 'await' | 'assert' | 'print' | 'yield'; readonly value: Expression }
  /** The next three end the step. `location` and `returnTo` are values of `pc`. */
  | { readonly kind: 'goto'; readonly location: string }
  /** A tail call has no `returnTo`. `args` are those of the parameters that are not `ref`. */
  | {
      readonly kind: 'call';
      readonly callee: Code;
      readonly args: readonly Expression[];
      readonly returnTo: string | undefined;
    }
  | { readonly kind: 'return' };

export type Instruction = InstructionBody & { readonly span: Span };

export type InstructionOf<K extends Instruction['kind']> = Instruction & { readonly kind: K };

/** What a process does atomically from one label. Every path through it ends with `goto`, `call` or `return`. */
export interface Step {
  readonly label: Label;
  /** The value of `pc` at the label. */
  readonly location: string;
  readonly instructions: readonly Instruction[];
}

/** The code of a process or procedure. A procedure has one copy for each combination of `ref` arguments. */
export interface Code {
  /** Unique in the module. */
  readonly name: Name;
  readonly scope: Scope;
  /** The parameters that hold values. */
  readonly parameters: readonly Variable[];
  readonly locals: readonly Variable[];
  /** Execution starts at the first. */
  readonly steps: readonly Step[];
  /** The procedures that it calls directly. */
  readonly callees: ReadonlySet<Code>;
}

export interface Process extends Omit<ProcessHead, 'name'> {
  readonly code: Code;
  /** Whether its body is one `while (TRUE)`. */
  readonly isLoop: boolean;
}

/** A step that belongs to no process, such as the delivery of a message. It falls through at its end. */
export interface EnvironmentAction {
  readonly name: Name;
  /** The set of values for `$group`. Each one is a separate action. */
  readonly groups: Expression;
  /** Whether each of those actions is strongly fair. */
  readonly isFair: boolean;
  readonly scope: Scope;
  readonly instructions: readonly Instruction[];
}

export interface Program {
  readonly name: Name;
  readonly isModular: boolean;
  readonly isFair: boolean;
  readonly allowsTermination: boolean;
  readonly definitions: readonly Definition[];
  readonly globals: readonly Variable[];
  /** The global variables by name, as mapping macros see them. */
  readonly scope: Scope;
  readonly procedures: readonly Code[];
  readonly processes: readonly Process[];
  readonly environment: readonly EnvironmentAction[];
}
