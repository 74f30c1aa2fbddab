/** The syntax tree of TLA+. Names are not resolved yet, and every node has its source span. */
import type { Span } from './source.js';

export interface Name {
  readonly text: string;
  readonly span: Span;
}

/** `x, y \in S` or `<<x, y>> \in S`. An unbounded quantifier has no domain. */
export interface Bound {
  readonly names: readonly Name[];
  readonly isTuple: boolean;
  readonly domain: Expression | undefined;
}

/** A parameter or a declared constant: `x` has arity 0, and `F(_, _)` has arity 2. */
export interface Parameter {
  readonly name: Name;
  readonly arity: number;
}

export interface Field {
  readonly name: Name;
  readonly value: Expression;
}

/** `![a].b = value`. The path holds `.b` as the string "b", and `[a, b]` as a tuple. */
export interface Update {
  readonly path: readonly Expression[];
  readonly value: Expression;
}

/** One part of `I(x)!Op(y)`. A subexpression selector is a part too: a number, a label or `:`. */
export interface Selector {
  readonly name: Name;
  readonly args: readonly Expression[];
}

export interface CaseArm {
  readonly guard: Expression;
  readonly value: Expression;
}

export type ExpressionBody =
  | { readonly kind: 'number'; readonly value: number }
  | { readonly kind: 'string'; readonly value: string }
  /**
   * A name with its arguments, if any. This covers `x`, `TRUE`, `@` and `Op(a)`, and every prefix, infix and postfix
   * operator under its name in operators.ts: `'`, `UNCHANGED`, `=`, `\in`, `-.`, `[]`. `\X` takes two or more
   * arguments.
   */
  | { readonly kind: 'apply'; readonly name: string; readonly args: readonly Expression[] }
  | { readonly kind: 'qualified'; readonly parts: readonly Selector[] }
  /** A bulleted list, or the infix operator. */
  | { readonly kind: 'junction'; readonly operator: '/\\' | '\\/'; readonly items: readonly Expression[] }
  | { readonly kind: 'if'; readonly condition: Expression; readonly yes: Expression; readonly no: Expression }
  | { readonly kind: 'case'; readonly arms: readonly CaseArm[]; readonly other: Expression | undefined }
  | { readonly kind: 'let'; readonly definitions: readonly Definition[]; readonly body: Expression }
  /** `filter` is `{x \in S : body}`, `map` is `{body : x \in S}`, and `function` is `[x \in S |-> body]`. */
  | {
      readonly kind: 'binder';
      readonly form: '\\A' | '\\E' | '\\AA' | '\\EE' | 'CHOOSE' | 'filter' | 'map' | 'function';
      readonly bounds: readonly Bound[];
      readonly body: Expression;
    }
  | { readonly kind: 'set' | 'tuple'; readonly items: readonly Expression[] }
  | { readonly kind: 'record' | 'recordSet'; readonly fields: readonly Field[] }
  | { readonly kind: 'functionSet'; readonly domain: Expression; readonly range: Expression }
  /** `f[a]`. The index of `r.a` is the string "a", and that of `f[a, b]` is a tuple. */
  | { readonly kind: 'index'; readonly target: Expression; readonly index: Expression }
  | { readonly kind: 'except'; readonly target: Expression; readonly updates: readonly Update[] }
  /** `[A]_v`, `<<A>>_v`, `WF_v(A)` and `SF_v(A)`. */
  | {
      readonly kind: 'subscripted';
      readonly form: 'square' | 'angle' | 'WF' | 'SF';
      readonly action: Expression;
      readonly subscript: Expression;
    }
  | { readonly kind: 'lambda'; readonly parameters: readonly Parameter[]; readonly body: Expression }
  | { readonly kind: 'label'; readonly name: string; readonly body: Expression };

export type Expression = ExpressionBody & { readonly span: Span };

/** `INSTANCE module WITH name <- value, ...`. */
export interface Instance {
  readonly module: Name;
  readonly substitutions: readonly Field[];
}

/** What may appear both in a module and after LET. */
export type Definition =
  | {
      readonly kind: 'operator';
      readonly name: Name;
      readonly parameters: readonly Parameter[];
      readonly body: Expression;
    }
  /** `f[x \in S] == body`, which may be recursive. */
  | { readonly kind: 'function'; readonly name: Name; readonly bounds: readonly Bound[]; readonly body: Expression }
  | {
      readonly kind: 'namedInstance';
      readonly name: Name;
      readonly parameters: readonly Parameter[];
      readonly instance: Instance;
    }
  | { readonly kind: 'recursive'; readonly operators: readonly Parameter[] };

export type UnitBody =
  | { readonly kind: 'constants'; readonly constants: readonly Parameter[] }
  | { readonly kind: 'variables'; readonly names: readonly Name[] }
  | { readonly kind: 'definition'; readonly definition: Definition; readonly isLocal: boolean }
  | { readonly kind: 'instance'; readonly instance: Instance; readonly isLocal: boolean }
  | {
      readonly kind: 'assume' | 'theorem';
      readonly isAxiom?: boolean;
      readonly name: Name | undefined;
      readonly body: Expression;
    }
  | { readonly kind: 'module'; readonly module: Module };

/** A top-level part of a module. Proofs, and theorems of the form ASSUME ... PROVE, leave no unit. */
export type Unit = UnitBody & { readonly span: Span };

export interface Module {
  /** Every occurrence of an identifier, in order. */
  readonly identifiers: readonly { readonly text: string; readonly start: number }[];
  /** The other modules that an INSTANCE names. */
  readonly instantiated: readonly string[];
  /** If an algorithm was translated: its text, and the variables that a bound name in it must not hide. */
  readonly algorithm?: { readonly span: Span; readonly variables: readonly string[] };
  /** The local variables of its algorithm whose names the standard translator gives to other variables. */
  readonly ambiguousLocals?: readonly Name[];
  /** The PlusCal options that only its stored translation shows. */
  readonly translatorFlags?: TranslatorFlags | undefined;
  readonly name: Name;
  readonly extends: readonly Name[];
  readonly units: readonly Unit[];
  /** The outermost comments between the module's first and last lines, with their delimiters. */
  readonly comments: readonly Span[];
  /** The `====` that ends it. */
  readonly end: Span;
}

/** Flags of the standard PlusCal translator. */
export interface TranslatorFlags {
  /** Any of `wf`, `sf` and `wfNext`. */
  readonly fairness: readonly string[];
  readonly addsLabels: boolean;
}
