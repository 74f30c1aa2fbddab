/**
 * TLA+ after name resolution. Every name points at its binding, and modules are gone: each INSTANCE has its own copy of
 * the instantiated definitions, in which a substituted constant or variable is an operator like any other.
 */
import type { Native } from '../library/native.js';
import type { Span } from '../syntax/source.js';
import type { Name } from '../syntax/tree.js';
import type { Value } from '../values/value.js';

/** A parameter or a bound variable. It is known by its identity. */
export interface Local {
  readonly name: string;
  readonly arity: number;
}

/** What binds one element of a domain: `x` or `<<x, y>>`. */
export interface Pattern {
  readonly locals: readonly Local[];
  readonly isTuple: boolean;
}

/** Identifies one INSTANCE of a module. `undefined` stands for the module that is checked. */
export type InstanceId = Instantiation | undefined;

/** What an INSTANCE statement has made of its module's declarations. */
export interface Instantiation {
  readonly module: Name;
  /** The instance in which the statement is written. */
  readonly outer: InstanceId;
  /** Its parameters, and those of the instances around it. */
  readonly hidden: readonly Local[];
  /** The body of each constant is its substitute. */
  readonly constants: Operator[];
  /** The assumptions and axioms. They may mention what only proof libraries define, so they are resolved on use. */
  readonly assumptions: (() => Term)[];
  hasVariables: boolean;
}

export interface Variable {
  readonly name: string;
  /** Its index in a state. The variables of instances come after those of the spec, and only ENABLED assigns them. */
  slot: number;
  /** Whether the model checker added it, so that traces leave it out. */
  readonly isHidden?: boolean;
  readonly instance: InstanceId;
}

/** A definition, a built-in operator, a constant or a variable. */
export interface Operator {
  readonly name: string;
  readonly span: Span;
  /** The piece of syntax that declares it. Copies of one definition in several instances have the same origin. */
  readonly origin: object;
  /** The parameters of the enclosing instances, as in `I(p) == INSTANCE M`. They are also the first `parameters`. */
  readonly hidden: readonly Local[];
  parameters: readonly Local[];
  /** There is none for a native, for a variable of the spec, or for a constant until the configuration is applied. */
  body: Term | undefined;
  native: Native | undefined;
  readonly declares: 'constant' | Variable | undefined;
  /** Whether it is defined by LET, and may therefore use the locals around it. */
  readonly isNested: boolean;
  /** The INSTANCE statements through which it was imported. */
  readonly importedBy?: readonly Instantiation[];
}

/**
 * The forms whose meaning follows from their arguments:
 * - `case`: guards and values in turn, then the value of OTHER if there is one;
 * - `record` and `recordSet`: the set of field names, then one argument per field in that set's order;
 * - `square` and `angle`: the action and the subscript of `[A]_v` and `<<A>>_v`;
 * - `weakFair` and `strongFair`: `ENABLED <<A>>_v` and `<<A>>_v`.
 */
export type Form =
  | 'and'
  | 'or'
  | 'not'
  | 'implies'
  | 'if'
  | 'case'
  | 'set'
  | 'tuple'
  | 'product'
  | 'record'
  | 'recordSet'
  | 'functionSet'
  | 'index'
  | 'prime'
  | 'unchanged'
  | 'square'
  | 'angle'
  | 'compose'
  | 'always'
  | 'eventually'
  | 'weakFair'
  | 'strongFair';

/**
 * The forms that bind locals in their last argument. The other arguments are one domain per pattern, except that:
 * - `recursiveFunction` has one more pattern, for the function itself;
 * - `except` has the function and the path, and binds `@`;
 * - `lambda` has none.
 */
export type BinderForm =
  'forall' | 'exists' | 'choose' | 'filter' | 'map' | 'function' | 'recursiveFunction' | 'except' | 'lambda';

export type TermBody =
  | { readonly kind: 'value'; readonly value: Value }
  /** An operator parameter without arguments is being passed on. */
  | { readonly kind: 'local'; readonly local: Local }
  | { readonly kind: 'call'; readonly operator: Operator }
  /** The only argument is the body. */
  | { readonly kind: 'let'; readonly operators: readonly Operator[] }
  | { readonly kind: 'binder'; readonly form: BinderForm; readonly patterns: readonly Pattern[] }
  | { readonly kind: 'enabled'; readonly instance: InstanceId }
  /** It may be written, but using it is an error with this sentence. */
  | {
      readonly kind: 'unsupported';
      readonly sentence: string;
      readonly isTemporal: boolean;
      /** For the prover, the binder whose patterns have no domains. Substitution and analysis do not enter it. */
      readonly unbounded?: TermOf<'binder'>;
    }
  | { readonly kind: Form };

export type Term = TermBody & { readonly args: readonly Term[]; readonly span: Span };

export type TermOf<K extends Term['kind']> = Term & { readonly kind: K };

export const formOf = (kind: Form, args: readonly Term[], span: Span): Term => ({ kind, args, span });

export const valueTerm = (value: Value, span: Span): Term => ({ kind: 'value', value, args: [], span });

export const localTerm = (local: Local, span: Span): Term => ({ kind: 'local', local, args: [], span });

export const callOf = (operator: Operator, args: readonly Term[], span: Span): Term => ({
  kind: 'call',
  operator,
  args,
  span,
});

/** The term's argument at `index`, which its form guarantees. A negative index counts from the end. */
export const argOf = (term: Term, index: number): Term => term.args.at(index) as Term;

/** The parameters that are written in the operator's definition. */
export const ownParameters = (operator: Operator): readonly Local[] =>
  operator.parameters.slice(operator.hidden.length);

export const variableDeclaredBy = ({ declares }: Operator): Variable | undefined =>
  typeof declares === 'object' ? declares : undefined;

/** An operator without parameters, body or declaration, except as `parts` says. */
export const newOperator = (name: string, span: Span, parts: Partial<Operator>): Operator => ({
  name,
  span,
  origin: span,
  hidden: [],
  parameters: [],
  body: undefined,
  native: undefined,
  declares: undefined,
  isNested: false,
  ...parts,
});
