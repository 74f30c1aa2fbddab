/** The error of a call through `connect`. */
import type { Known } from '../../client/failure.js';

/** A call has no result. Check `known` before you retry it. */
export class CallError extends Error {
  override readonly name = 'CallError';
  /** The kind of failure, such as `Timeout`, `BadArgument`, `Refused` or `Closed`. */
  readonly tag: string;
  /** Whether the request was executed. A request that is `not executed` has no effect, now or later. */
  readonly known: Known;

  constructor(
    { tag, known, message }: { readonly tag: string; readonly known: Known; readonly message: string },
    options?: { readonly cause?: unknown },
  ) {
    super(message, options);
    this.tag = tag;
    this.known = known;
  }
}
