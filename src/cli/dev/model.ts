/** The JSON of the dashboard's call form. It has only types, so that `web/` can share it. */
import type { Shape } from '../../services/shape-type.js';

/** An operation of `ironkeel client`. In `args`, `[NAME]` is optional, and a last `NAME...` takes several words. */
export interface RequestForm {
  readonly name: string;
  readonly args: readonly string[];
  /** The same arguments as a service declares them. */
  readonly declared?: readonly { readonly name: string; readonly shape: Shape }[] | undefined;
}

/** Why the cluster does not run the saved code. */
export interface Notice {
  readonly lines: readonly string[];
  readonly advice: string;
}

/** What the command is doing to the cluster. */
export type Activity = 'reload' | 'reset';

/** What only `ironkeel dev` adds to a cluster's panel. */
export interface Development {
  readonly requests: readonly RequestForm[];
  readonly notice?: Notice | undefined;
  readonly activity?: Activity | undefined;
}

/** The reply to a call. It comes in lines, because the server escapes the line breaks within a text. */
export interface CallReply {
  readonly ok: boolean;
  readonly lines: readonly string[];
}
