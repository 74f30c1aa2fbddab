/** A client's call and its result, in the form in which histories hold them. */

/** A value in a register, key or queue. Compound values from imported histories are stored as text. */
export type Value = null | boolean | number | string;

/** The answer to a call: a value, or the name of the error with which the object refused it, changing nothing. */
export type Result = Value | { readonly error: string };

/** A client request, not yet validated by a model. */
export interface Call {
  readonly op: string;
  readonly key?: string;
  readonly args: readonly Value[];
}
