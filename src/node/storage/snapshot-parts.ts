/** The hooks through which a system supports saving and restoring snapshots. */
import type { WrittenCluster } from '../../refinement/definition.js';
import { E } from '../../spec/prelude.js';

/** A node of the old cluster, as its snapshot recorded it. */
export interface NodeThen<S> {
  /** Its index in the old cluster. */
  readonly index: number;
  /** Its saved state, with the constant fields taken from the node being restored. */
  readonly state: S;
  /** Whether the state may lack acknowledged writes, because it comes from a minority of a group. */
  readonly incomplete?: boolean;
}

/** A key range that may lack acknowledged writes after a restore. A null `hi` means no upper bound. */
export interface StaleRange {
  readonly lo: string;
  readonly hi: string | null;
  /** No snapshot has the range, so it is restored empty. */
  readonly missing: boolean;
}

/** The first state of a restored node. */
export interface Beginning<S> {
  readonly state: S;
  /** Describes the acknowledged data that may be missing. Absent if the restore is complete. */
  readonly lacks?: string;
  /** For a sharded system: the only key ranges to which `lacks` applies, ascending. */
  readonly staleRanges?: readonly StaleRange[];
  /**
   * Whether release 0.2.0 computed a different state from these snapshots. Nodes with different first states would
   * diverge, so this node must not join a cluster that was restored with that release.
   */
  readonly revised?: boolean;
}

/** A node's clock when its snapshot is saved. */
export interface ClockAtSave {
  /** The reading in the node's last step. */
  readonly lastMs: number;
  /** The time that is known to have passed since. */
  readonly elapsedMs: number;
}

/** A system's snapshot support, an optional part of `defineSystem`. */
export interface SnapshotParts<S> {
  /** Summarizes a state for an operator, such as `17 keys`. */
  readonly holds: (state: S) => string;
  /**
   * Measures a restored state as the memory quota would, even if it has no quota yet. If this is absent or returns
   * `undefined`, a restore uses `memory.usedBytes` of the system's health.
   */
  readonly usedBytes?: (state: S) => number | undefined;
  /**
   * For a state that holds clock readings: converts them to a clock that reads 0 when the snapshot is saved. A restored
   * node's clock starts at 0 too. Pure.
   */
  readonly rebased?: (state: S, clock: ClockAtSave) => S;
  /**
   * Computes the first state of a restored node, whose state would otherwise be `initial`. Must be pure.
   *
   * `then` holds the snapshots, all from the cluster `was`, at most one per node, ascending by index. `lost` lists the
   * IDs or addresses of permanently lost nodes; data that only they held may be missing. A `Left` is one sentence that
   * says what is wrong and how to fix it.
   */
  readonly restored: (
    initial: S,
    then: readonly NodeThen<S>[],
    was: WrittenCluster,
    lost: readonly string[],
  ) => E.Either<string, Beginning<S>>;
  /**
   * Advances the revision of a restored node's first state by `bump`, like etcd's `--bump-revision`. With `'date'`, the
   * running cluster raises it to the date instead. Returns `undefined` if the state has no revisions. Must be pure.
   */
  readonly bumpRevision?: (state: S, bump: number | 'date') => S | undefined;
  /**
   * For a system that readmits replicas: the restored state of the node whose state would otherwise be `initial`, given
   * the restored state `ofPeer` of another replica of its group. Without it, a node that joins a restored cluster must
   * be restored from the original snapshots. Must be pure.
   */
  readonly fromPeer?: (initial: S, ofPeer: S) => S;
  /** For a replicated log. With it, a backup and a restore handle the data of only one replica of each group. */
  readonly replicas?: ReplicaSnapshots<S>;
  /** For systems that implement one service, and restore each other's snapshots. */
  readonly portable?: PortableSnapshots<S>;
}

/**
 * Separates a replica's data from its log. `restored` must use the data of only a replica that has executed the most,
 * because the other states get that replica's data. Paths are lists of field names in the stored state.
 */
export interface ReplicaSnapshots<S> {
  /** The number of executed log entries, at most four fields deep. */
  readonly executedPath: readonly string[];
  /** The large results of those entries. */
  readonly dataPaths: readonly (readonly string[])[];
  /** `initial`, with all that `restored` reads of `state` outside `dataPaths`. Must be pure. */
  readonly withoutData: (initial: S, state: S) => S;
  /**
   * A restored first state, as if it were the result of one log entry that has been compacted. No replica can supply
   * that entry, so an empty replica gets a state transfer, and never applies the log to an empty store. Must be pure.
   */
  readonly afterFirstEntry?: (state: S) => S;
}

/** How a restore distributes a sharded store's keys: as before, evenly by size, or all on the first host. */
export type Placement = 'keep' | 'spread' | 'first';

/** The placement options of a restore. */
export interface PlacementRequest {
  /** At least one, in the order of preference. */
  readonly placements: readonly Placement[];
  /** Whether to vary them so that each `{tag}` gets one owner. `preferred`: unless no such variant fits. */
  readonly wholeTags?: 'preferred' | 'required' | undefined;
  /** The new hosts' quota, if the operator gave it. */
  readonly memoryBytesMax: number | undefined;
  /** The byte limit of a new host, given an old host's quota. */
  readonly limitFor: (oldQuotaBytes: number) => number;
}

/** Exported data with its owners in the new cluster. */
export interface PlacedData {
  /** The data to pass to `imported`. */
  readonly exported: unknown;
  readonly placement: Placement;
  /** Set if `wholeTags` has changed the placement's result. */
  readonly isVariedForTags?: true;
  /** Identifies the placement, which must match on all nodes. Absent if the first host owns everything. */
  readonly fingerprint?: string;
  /** The bytes that each host gets, and the result of `limitFor`. */
  readonly loads: readonly number[];
  readonly limitBytes: number;
  /** The tags that get several owners, or that no host has room for, in one sentence. */
  readonly tagProblem?: string;
}

/** Splits `restored` into an export and an import, which different systems can run. */
export interface PortableSnapshots<S> {
  /** Systems with the same name here accept each other's exported values. */
  readonly service: string;
  /** Cluster-wide settings that the new cluster must have, and that this system records under other names. */
  readonly agreed?: Readonly<Record<string, string>>;
  /** As `restored`, but returns what the new cluster takes over, in a form that all these systems share. */
  readonly exported: (...parts: Parameters<SnapshotParts<S>['restored']>) => E.Either<string, Beginning<unknown>>;
  readonly imported: (initial: S, exported: unknown) => S;
  /** Why the new cluster cannot take `exported` over, in one sentence; `undefined` if it can. */
  readonly objection?: (initial: S, exported: unknown) => string | undefined;
  /** For a sharded store: divides `exported` among the new hosts, with the same result on every node. */
  readonly placed?: (initial: S, exported: unknown, request: PlacementRequest) => PlacedData;
}

/** Builds a node's first state from exported data. A `Left` is a one-sentence error. */
export const importedBy = <S>(
  { imported, objection }: PortableSnapshots<S>,
  initial: S,
  exported: E.Either<string, Beginning<unknown>>,
): E.Either<string, Beginning<S>> => {
  if (E.isLeft(exported)) return exported;
  const wrong = objection?.(initial, exported.right.state);
  return wrong === undefined
    ? E.right({ ...exported.right, state: imported(initial, exported.right.state) })
    : E.left(wrong);
};

/** Builds `SnapshotParts.restored` from a system's export and import. */
export const restoredBy =
  <S>(portable: PortableSnapshots<S>): SnapshotParts<S>['restored'] =>
  (initial, then, was, lost) =>
    importedBy(portable, initial, portable.exported(initial, then, was, lost));
