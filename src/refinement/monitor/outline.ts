/** What a generated monitor says about its module's names, so that `linkOf` can map a protocol to their namesakes. */

/** What the link must supply for a constant. */
export type ConstantUse = 'value' | 'set' | 'function' | 'quorums' | 'elements' | 'sequence';

/** A value that `linkOf` can give a constant, and that satisfies every assumption about it. */
export type ConstantDefault = 'nodes' | 'majorities' | 'placeholder' | 'anyValue';

/** A value that the module writes out. */
export type Literal = boolean | number | string;

/** The fields of a set of records. */
export type Form = Readonly<Record<string, Shape>>;

/** The elements of a TLA+ set. The module never looks inside an `opaque` one, such as an element of `Values`. */
export type Shape =
  | { readonly kind: 'unknown' | 'opaque' | 'integer' }
  | { readonly kind: 'literals'; readonly values: readonly Literal[] }
  | { readonly kind: 'set' | 'sequence'; readonly of: Shape }
  | { readonly kind: 'tuple'; readonly parts: readonly Shape[] }
  | { readonly kind: 'function'; readonly from: Shape; readonly to: Shape }
  | { readonly kind: 'record'; readonly forms: readonly Form[] }
  | { readonly kind: 'nullable'; readonly of: Shape; readonly placeholder: Placeholder };

/** The `x` of `S \cup {x}`. */
export type Placeholder = { readonly constant: string } | { readonly literal: Literal };

export interface ChannelOutline {
  readonly element: Shape;
  /** The fields `f` for which a sending action has the guard `m.f = n`. */
  readonly senderFields: readonly string[];
  /** Whether the environment fills it, and no node. */
  readonly isOfEnvironment: boolean;
  /** Whether a guard reads it, so that a monitor keeps the packets that its node receives. */
  readonly isRead: boolean;
}

export interface Outline {
  /** The constants that the monitor uses. */
  readonly constants: Readonly<Record<string, { readonly use: ConstantUse; readonly default?: ConstantDefault }>>;
  readonly channels: Readonly<Record<string, ChannelOutline>>;
  /** One node's value of each local variable. */
  readonly variables: Readonly<Record<string, Shape>>;
}
