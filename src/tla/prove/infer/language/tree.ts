/** Formulas and their types, which refer to each other. Unlike terms, formulas can be combined and printed as TLA+. */
import type { Term } from '../../../modules/terms.js';

/** A bound variable or a hole of a pattern. It is known by its identity. */
export interface Bound {
  type: Type;
}

export interface Formula {
  /**
   * A `builtin` is an operator of the language or of a standard module, or one of the forms in `print.ts`. A `defined`
   * is a definition of the module. An `opaque` cannot be written in a lemma.
   */
  readonly kind: 'literal' | 'variable' | 'constant' | 'bound' | 'builtin' | 'defined' | 'opaque';
  readonly name: string;
  readonly args: readonly Formula[];
  /** The variable that it is. A binder has the variable that it binds, and its arguments are a domain and a body. */
  readonly bound?: Bound;
  /** The field of each argument of a record or of a set of records. */
  readonly fields?: readonly string[];
  /** The body of a definition, for these arguments. */
  readonly expand?: (args: readonly Formula[]) => Formula;
  /** The term that it was read from. */
  readonly origin?: Term;
}

/** A constant set over which a lemma may quantify. */
export class Sort {
  set: Formula;
  readonly isInteger: boolean;
  /** If its elements are sets, as quorums are, the type of their elements. */
  members: Type | undefined;
  #parent: Sort = this;

  constructor(set: Formula, isInteger: boolean) {
    this.set = set;
    this.isInteger = isInteger;
  }

  /** Sorts are of one family if the module compares their values. So views are never compared with positions. */
  get family(): Sort {
    return this.#parent === this ? this : this.#parent.family;
  }

  relate(other: Sort): void {
    if (this.isInteger === other.isInteger) other.family.#parent = this.family;
  }
}

/** The elements of `sort`, and the listed `values`, such as `Nil`. */
export interface Scalar {
  readonly kind: 'scalar';
  readonly sort: Sort | undefined;
  readonly values: readonly Formula[];
}

/** A record, or a tuple with the fields 1, 2 and so on. `set` is the set of all such records. */
export interface Structure {
  readonly kind: 'structure';
  readonly fields: ReadonlyMap<string, Type>;
  readonly set?: Formula;
}

export type Type =
  | Scalar
  | Structure
  /** `within` is the variable of which the type invariant makes it a subset. */
  | { readonly kind: 'set'; readonly element: Type; readonly within?: Formula }
  | { readonly kind: 'function'; readonly key: Type; readonly value: Type }
  | { readonly kind: 'sequence'; readonly key: Scalar; readonly value: Type }
  | { readonly kind: 'union'; readonly members: readonly Type[] }
  /** `guess` is the first type that it was compared with. */
  | { readonly kind: 'unknown'; guess?: Type };
