/** A sharded system's ranges, as plain JSON. This file imports nothing, so that a web page can share the types. */

/** A range of keys. The bounds are users' data. */
export interface RangeView {
  /** Empty for the first range. */
  readonly lo: string;
  /** Null for the last range. */
  readonly hi: string | null;
  /** The ID of the node, or the name of the group; null if no reachable node owns the range. */
  readonly owner: string | null;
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
}
