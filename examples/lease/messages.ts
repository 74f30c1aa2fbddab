/** The messages and parameters, which the protocol and the host share. */
import { type EndPoint, messagesOf, S, type TypeOf } from 'ironkeel/host';

/** `askedMs` is a reading of the worker's clock. The grantor only returns it, because clocks are not synchronized. */
export const messages = messagesOf({ ask: { askedMs: S.nat }, grant: { askedMs: S.nat, token: S.nat } });

export type Message = TypeOf<typeof messages>;

export interface Constants {
  /** The first node is the grantor, and the others are workers. */
  readonly nodes: readonly EndPoint[];
  readonly parameters: { readonly leaseMs: number; readonly retryMs: number };
}
