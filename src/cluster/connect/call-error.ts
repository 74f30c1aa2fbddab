/** The error of a call through `connect`. */
import type { Known } from '../../client/failure.js';
import type { CodeOf, DetailsOf } from '../../services/api.js';

/** A call has no result. Check `known` before you retry it. */
export class CallError extends Error {
  override readonly name = 'CallError';
  /** The kind of failure, such as `Timeout`, `BadArgument`, `Refused` or `Closed`. */
  readonly tag: string;
  /** Whether the request was executed. A request that is `not executed` has no effect, now or later. */
  readonly known: Known;
  /** The code of a service's refusal, if it gave one of the request's `errors`. */
  declare readonly code?: string;
  /** The fields that `errors` declares for that code. */
  declare readonly details?: unknown;

  constructor(
    {
      tag,
      known,
      message,
      code,
      details,
    }: {
      readonly tag: string;
      readonly known: Known;
      readonly message: string;
      readonly code?: string | undefined;
      readonly details?: unknown;
    },
    options?: { readonly cause?: unknown },
  ) {
    super(message, options);
    this.tag = tag;
    this.known = known;
    if (code !== undefined) this.code = code;
    if (details !== undefined) this.details = details;
  }

  /** Whether the service refused with `code`. `_api` gives `details` its type. */
  hasCode<Calls, Code extends CodeOf<Calls>>(
    _api: { readonly calls?: Calls },
    code: Code,
  ): this is { readonly code: Code; readonly details: DetailsOf<Calls, Code> } {
    return this.code === code;
  }
}
