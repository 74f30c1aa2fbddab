/** The JSON of the dashboard's call form. It has only types, so that `web/` can share it. */

/** An operation of `ironkeel client`. In `args`, `[NAME]` is optional, and a last `NAME...` takes several words. */
export interface RequestForm {
  readonly name: string;
  readonly args: readonly string[];
}

/** What only `ironkeel dev` adds to a cluster's panel. */
export interface Development {
  readonly requests: readonly RequestForm[];
  /** The lines that say why the cluster does not run the saved code, if it does not. */
  readonly notice?: readonly string[] | undefined;
}

/** The reply to a call. It comes in lines, because the server escapes the line breaks within a text. */
export interface CallReply {
  readonly ok: boolean;
  readonly lines: readonly string[];
}
