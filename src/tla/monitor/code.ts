/** The result of translating an expression. */
import type { Local, Term } from '../modules/terms.js';

export type Kind = 'Boolean' | 'Integer' | 'String' | 'Record' | 'Set' | 'Sequence';

/** A JavaScript expression that can be an operand without parentheses. */
export interface Code {
  readonly text: string;
  /** If it is not known, the generated code checks it on use. */
  readonly kind?: Kind;
  /** Whether it may be the table of a variable, which later actions change in place. */
  readonly isLive?: boolean;
  /** The sparse variable that it is. */
  readonly sparse?: string;
}

/** The part of `Expressions` that translates the operands of a larger form. */
export interface Operands {
  bind(local: Local, code?: Code): string;
  value(term: Term): Code;
  as(kind: Kind, term: Term): string;
  part(term: Term): string;
  listed(set: Term): string;
  member(x: string, set: Term): string;
  helper(name: string): string;
  sequenceHelper(name: string): string;
  /** Whether a function may be a sequence, instead of a record. */
  readonly hasSequences: boolean;
}
