/** A sharded system's ranges, as plain JSON. This file imports nothing, so that a web page can share the types. */

/** A range of keys. The bounds are users' data. */
export interface RangeView {
  /** Empty for the first range. */
  readonly lo: string;
  /** Null for the last range. */
  readonly hi: string | null;
  /** The ID of the node, or the name of the group; null if no reachable node owns the range. */
  readonly owner: string | null;
  /** Without `owner`: the node or group that does not answer, and that had the range when it last did. */
  readonly lastOwner?: string | undefined;
  /** Set while the keys are on their way to another owner, or wait for their turn. */
  readonly move?: { readonly from: string; readonly to: string } | undefined;
  /** Set by the monitor if clients cannot reach these keys. */
  readonly isUnavailable?: true;
  /** Requests in the owner's last sampling period. */
  readonly requests: number;
  readonly keys: number;
  readonly bytes: number;
}

/** A range that is being transferred. */
export interface MoveView {
  readonly from: string;
  readonly to: string;
  /** The lowest key that is not sent yet; null once all are. */
  readonly next: string | null;
  readonly hi: string | null;
}

/** How a sharded system distributes its keys. */
export interface ShardsView {
  readonly ranges: readonly RangeView[];
  readonly moves: readonly MoveView[];
  /** The nodes or groups that claim the same keys. */
  readonly rivals?: readonly string[];
  /** The members of each group, by its name. The monitor also asks those that its configuration does not list. */
  readonly groups?: Readonly<
    Record<string, readonly { readonly address: string; readonly key?: string | undefined }[]>
  >;
}
