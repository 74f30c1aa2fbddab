/** The outcomes and errors of a client's requests (README.md, "What clients add"). */
import type { BadArgument, SessionFailure } from '../../client/failure.js';
import { E } from '../../spec/prelude.js';
import { replyIn } from '../shared/failed-reply.js';
import { partHeaderBytes, wireMax } from '../shared/messages.js';

/** Why a request has no reply. `known` says whether it was executed, and `message` explains the error to a user. */
export type ClientError =
  | SessionFailure
  | BadArgument
  | { readonly tag: 'TooLarge'; readonly message: string; readonly known: 'not executed' }
  | { readonly tag: 'ReplyTooLarge'; readonly message: string; readonly known: 'not executed' }
  | { readonly tag: 'SeqnoReused'; readonly message: string; readonly known: 'not executed' }
  | { readonly tag: 'Failed'; readonly message: string; readonly known: 'not executed' }
  | { readonly tag: 'NoRoom'; readonly message: string; readonly known: 'not executed' }
  | { readonly tag: 'ReplyGone'; readonly message: string; readonly known: 'executed' };

/** How a request ended. */
export type Outcome =
  { readonly tag: 'reply'; readonly value: Uint8Array } | { readonly tag: 'failed'; readonly error: ClientError };

/** An outcome without a reply. */
export const failed = (error: ClientError): Outcome => ({ tag: 'failed', error });

/** The outcome of an operation to which the application has replied with `value`. */
export const replied = (value: Uint8Array): Outcome => {
  const reply = replyIn(value);
  if (E.isRight(reply)) return { tag: 'reply', value: reply.right };
  return failed({ tag: 'Failed', known: 'not executed', message: reply.left });
};

/** The error for a request that exceeds the cluster's `requestBytesMax`. */
export const tooLarge = (bytes: number): ClientError => ({
  tag: 'TooLarge',
  known: 'not executed',
  message: `REQUEST_TOO_LARGE: the request has ${bytes} bytes, which exceeds the cluster's limit; it was not executed`,
});

/** The error for an operation that does not fit into `requestBytesMax`, or `undefined` if it fits. */
export const refusedAsTooLarge = ({ length }: Uint8Array, requestBytesMax: number): ClientError | undefined =>
  length > Math.min(requestBytesMax, wireMax.valueBytes) - partHeaderBytes ? tooLarge(length) : undefined;

/** No message has room for the replies to the request's operations. */
export const replyTooLarge: ClientError = {
  tag: 'ReplyTooLarge',
  known: 'not executed',
  message:
    'REPLY_TOO_LARGE: the replies to this operation and those sent with it are too large for one message, or together they exceed the budget of a request, or the replicas computed different results for them; none of them was executed',
};

/** Another value was executed under the request's seqno: another program uses the session. */
export const seqnoReused: ClientError = {
  tag: 'SeqnoReused',
  known: 'not executed',
  message:
    'SEQNO_REUSED: another request was already executed with this sequence number, so this one was not; only one client may use a session',
};

/** As many sessions are open as the cluster allows, and all are in use. */
export const noRoom = (timeoutMs: number): ClientError => ({
  tag: 'NoRoom',
  known: 'not executed',
  message: `NO_ROOM: for ${timeoutMs} ms the cluster had no room for another session; the request was not sent, and will not be executed`,
});

/** The request was executed, but the replicas discarded its reply before the client received it. */
export const replyGone: ClientError = {
  tag: 'ReplyGone',
  known: 'executed',
  message: 'REPLY_GONE: the request was executed exactly once, but its reply is no longer stored',
};
