/** What host and protocol of `reliable` share: its messages and its settings. */
import { type Schema, schema } from '../../../network/codec/schema.js';

/** A message of a system with streams (README.md has the table). `M` are the inner messages. */
export type Streamed<M> =
  | { readonly tag: 'data'; readonly number: number; readonly message: M }
  | { readonly tag: 'ack'; readonly count: number }
  | { readonly tag: 'direct'; readonly message: M };

export const streamedSchema = <M>(inner: Schema<M>): Schema<Streamed<M>> =>
  schema((S) =>
    S.sum('tag')({
      data: S.struct({ tag: S.literal('data'), number: S.nat, message: inner(S) }),
      ack: S.struct({ tag: S.literal('ack'), count: S.nat }),
      direct: S.struct({ tag: S.literal('direct'), message: inner(S) }),
    }),
  );

/** The settings of all streams. */
export interface StreamSettings {
  /** How long a node waits for an acknowledgement before it retransmits. */
  readonly resendMs: number;
  /** Unacknowledged messages for one peer at which the inner system is paused. */
  readonly windowMax: number;
}
