/** The wire form of the calls and returns of an object (docs/extend.md). */
import type { Schema } from './schema.js';

/** A call of the object named `N`. `id` is unique among the calls of one sender. */
export interface CallMessage<N extends string, C> {
  readonly tag: `${N}Call`;
  readonly id: number;
  readonly call: C;
}

/** The result of the call with the same `id`. */
export interface ReturnMessage<N extends string, R> {
  readonly tag: `${N}Return`;
  readonly id: number;
  readonly result: R;
}

/** The schema of an object's two messages. Join it to the schemas of the layers that provide and use the object. */
export const objectSchema =
  <const N extends string, C, R>(
    name: N,
    call: Schema<C>,
    result: Schema<R>,
  ): Schema<CallMessage<N, C> | ReturnMessage<N, R>> =>
  (S) =>
    S.sum('tag')({
      [`${name}Call`]: S.struct({ tag: S.literal(`${name}Call`), id: S.nat, call: call(S) }),
      [`${name}Return`]: S.struct({ tag: S.literal(`${name}Return`), id: S.nat, result: result(S) }),
    } as never) as never;
