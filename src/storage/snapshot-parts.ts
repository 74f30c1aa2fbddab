/** What a system says of snapshots of its nodes. */
import type { WrittenCluster } from '../refinement/definition.js';
import { E } from '../spec/prelude.js';

/** A node of a cluster that was. */
export interface NodeThen<S> {
  /** Its place among the nodes of that cluster. */
  readonly index: number;
  /** As it was; but what constants give is that of the node that begins. */
  readonly state: S;
  /** Whether the state may lack acknowledged writes, because it comes from a minority of a group. */
  readonly incomplete?: boolean;
}

/** Keys from `lo` up to `hi`, or without end, that may lack acknowledged writes after a restore. */
export interface StaleRange {
  readonly lo: string;
  readonly hi: string | null;
  /** No snapshot has the range, so it is restored empty. */
  readonly missing: boolean;
}

/** How a node of a new cluster begins. */
export interface Beginning<S> {
  readonly state: S;
  /** What clients were told before the snapshots were saved, and may be missing, in words; absent where nothing is. */
  readonly lacks?: string;
  /** Of a sharded system: the only keys to which `lacks` applies, ascending. */
  readonly staleRanges?: readonly StaleRange[];
  /**
   * Whether release 0.2.0 made another state of these snapshots. Nodes with different first states would diverge, so
   * this node must not join a cluster that was restored with that release.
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

/** One optional part of a system (`defineSystem`). */
export interface SnapshotParts<S> {
  /** What a state holds, for an operator: `17 keys`. */
  readonly holds: (state: S) => string;
  /**
   * For a state that holds clock readings: converts them to a clock that reads 0 when the snapshot is saved. A restored
   * node's clock starts at 0 too. Pure.
   */
  readonly rebased?: (state: S, clock: ClockAtSave) => S;
  /**
   * How a node of a new cluster begins whose first state is `initial`, from the nodes of which there are snapshots: all
   * of the cluster `was`, each once, ascending by index. `lost`: the ids or addresses of others that are gone for
   * good, so that what they alone had may be missing. Pure. `Left`: one sentence, which says what does not add up and
   * how to mend it.
   */
  readonly restored: (
    initial: S,
    then: readonly NodeThen<S>[],
    was: WrittenCluster,
    lost: readonly string[],
  ) => E.Either<string, Beginning<S>>;
  /** For systems that implement one service, and restore each other's snapshots. */
  readonly portable?: PortableSnapshots<S>;
}

/** Where a restore puts the keys of a sharded store: where they were, evenly by size, or all on the first host. */
export type Placement = 'keep' | 'spread' | 'first';

/** What a restore asks of a sharded store. */
export interface PlacementRequest {
  /** At least one, in the order of preference. */
  readonly placements: readonly Placement[];
  /** The new hosts' quota, if the operator gave it. */
  readonly memoryBytesMax: number | undefined;
  /** What a new host may hold, given what an old one could. */
  readonly limitFor: (oldQuotaBytes: number) => number;
}

/** Exported data with its owners in the new cluster. */
export interface PlacedData {
  /** For `imported`. */
  readonly exported: unknown;
  readonly placement: Placement;
  /** Nodes that differ in this refuse each other. Absent if the first host owns everything. */
  readonly fingerprint?: string;
  /** The bytes that each host gets, and the result of `limitFor`. */
  readonly loads: readonly number[];
  readonly limitBytes: number;
}

/** `restored` in two halves, of which different systems can run one each. */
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

/** How a node begins from what some system has exported. `Left`: one sentence. */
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

/** `SnapshotParts.restored`, made of its two halves. */
export const restoredBy =
  <S>(portable: PortableSnapshots<S>): SnapshotParts<S>['restored'] =>
  (initial, then, was, lost) =>
    importedBy(portable, initial, portable.exported(initial, then, was, lost));
