/** The JSON of the dashboard's call form. It has only types, so that `web/` can share it. */

/** An operation of `ironkeel client`. In `args`, `[NAME]` is optional, and a last `NAME...` takes several words. */
export interface RequestForm {
  readonly name: string;
  readonly args: readonly string[];
}

/** What only `ironkeel dev` adds to a cluster's panel. */
export interface Development {
  readonly requests: readonly RequestForm[];
  /** Why the cluster does not run the saved code, if it does not. */
  readonly notice?: string | undefined;
}
