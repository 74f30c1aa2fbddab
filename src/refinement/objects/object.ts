/**
 * Objects: specs whose calls each take effect at one moment between call and return. One layer provides an object, and
 * the layer above it relies on nothing else (WormSpace, Shin et al., SoCC 2019).
 */
import { type CallMessage, objectSchema, type ReturnMessage } from '../../network/codec/object-schema.js';
import type { Schema, TypeOf } from '../../network/codec/schema.js';

/** The numbered parts from `from` up to, but not including, `to`. */
export interface PartRange {
  readonly from: number;
  readonly to: number;
}

/** Whether `part` is in `range`. */
export const isInRange = ({ from, to }: PartRange, part: number | string): boolean =>
  typeof part === 'number' && part >= from && part < to;

/**
 * Describes an object's batch calls. A batch consists of single calls, each of which takes effect at its own moment.
 */
export interface ObjectBatch<C, R> {
  /** The single calls of a batch, or `undefined` if `call` is not a batch. */
  calls(call: C): readonly C[] | undefined;
  /** The results of the single calls, in the same order. */
  results(call: C, result: R): readonly R[];
  /** The inverse of `results`. */
  result(call: C, results: readonly R[]): R;
}

/** The argument of `defineObject`. `S` is the state of one part, `C` a call and `R` a result. All are plain data. */
export interface ObjectParts<N extends string, S, C, R> {
  /** The object's messages have the tags `${name}Call` and `${name}Return`. */
  readonly name: N;
  readonly call: Schema<C>;
  readonly result: Schema<R>;
  /**
   * The part that a call reads and changes, such as an address. Parts are independent of each other. A call on a range
   * takes effect in each of its parts, with the same result in all of them.
   */
  partOf(call: C): number | string | PartRange;
  /** The initial state of every part. */
  readonly init: S;
  /** Every allowed next state with its result, the usual one first. Empty while the call must wait. */
  outcomes(state: S, call: C): readonly (readonly [S, R])[];
  /** The states that a part may reach without a call. */
  happens?(state: S): readonly S[];
  readonly batch?: ObjectBatch<C, R>;
  /** Removes what the spec leaves open, such as a token, from a result before it is compared with `outcomes`. */
  comparable?(result: R): R;
}

/** The result of `defineObject`. */
export interface AtomicObject<N extends string = string, S = unknown, C = unknown, R = unknown>
  extends ObjectParts<N, S, C, R> {
  readonly callTag: `${N}Call`;
  readonly returnTag: `${N}Return`;
  /** The schema of both messages, for `joinSchemas`. */
  readonly schema: Schema<CallMessage<N, C> | ReturnMessage<N, R>>;
}

/** The calls and returns of an object. */
export type ObjectMessage<O extends { readonly schema: unknown }> = TypeOf<O['schema']>;

/**
 * Defines an object for a system's `provides` or `uses`. Throws a `TypeError` if the name is invalid or a required
 * function is missing.
 */
export const defineObject = <const N extends string, S, C, R>(
  parts: ObjectParts<N, S, C, R>,
): AtomicObject<N, S, C, R> => {
  const { name, call, result } = parts;
  if (typeof name !== 'string' || !/^[a-z][A-Za-z0-9]*$/.test(name))
    throw new TypeError(`an object needs a camelCase name such as "register", but has ${JSON.stringify(name)}`);
  for (const part of ['call', 'result', 'partOf', 'outcomes'] as const)
    if (typeof parts[part] !== 'function')
      throw new TypeError(`the object ${name} has no "${part}": add it to the argument of defineObject`);
  return { ...parts, callTag: `${name}Call`, returnTag: `${name}Return`, schema: objectSchema(name, call, result) };
};

/** The single calls that `call` stands for. */
export const singleCalls = <C>({ batch }: { readonly batch?: Pick<ObjectBatch<C, unknown>, 'calls'> }, call: C) =>
  batch?.calls(call) ?? [call];
