/**
 * An independent oracle for the detection of disk rollbacks. Nodes report their WAL positions to their peers, and ask
 * for them when they restart. A peer that saw a position beyond the restored disk is a witness of the rollback. The
 * oracle uses only the injected faults and the delivered messages.
 */
import { isAhead, type WalPosition, witnessMessageIn } from '../../../node/bootstrap/rollback-witness.js';
import type { DurableNode, DurableParts } from '../../../node/storage/durable-node.js';
import { currentReplay } from '../../../node/storage/replay.js';
import { StorageGuard } from '../../../node/storage/storage-guard.js';
import type { StorageProblem } from '../../../node/storage/storage-problem.js';
import type { HostTypes } from '../../../refinement/system-types.js';
import type { EndPoint } from '../../../spec/endpoint.js';
import { E } from '../../../spec/prelude.js';
import { type ProcessTime, timersOf } from '../machine/process-time.js';
import type { SimulatedDisk } from './simulated-disk.js';

/** Simulated runs are short, so the WAL's high-water marks are synced sooner than on a real node. */
export const syncDelayMs = 100;

/** A copy of a node's disk. Its WAL ends at or before `position`. */
export interface DiskCopy {
  readonly disk: SimulatedDisk;
  readonly life: number;
  readonly position: WalPosition;
}

/** The peers that have seen progress beyond a copy, each with a function that says whether it still remembers. */
export type Witnesses = ReadonlyMap<EndPoint, () => boolean>;

/** Creates a storage guard on `disk`, to test a recovery without starting a node. */
export const guardOn = <T extends HostTypes>(
  disk: SimulatedDisk,
  parts: DurableParts<T>,
  process: Pick<ProcessTime, 'after'>,
  mayRejoin: boolean,
): StorageGuard<T> =>
  new StorageGuard(parts, {
    mayRejoin,
    overwrite: (file, bytes, position) => disk.overwrite(file, bytes, position),
    time: timersOf(process),
    syncDelayMs,
    onSetAside: () => undefined,
  });

/** Recovers with the guard's local checks only. The peers are not asked whether the disk was rolled back. */
export const recoverGuarded = <T extends HostTypes>(
  guard: StorageGuard<T>,
  { definition, constants }: Pick<DurableParts<T>, 'definition' | 'constants'>,
): E.Either<StorageProblem, DurableNode<T>> => {
  const store = guard.open();
  if (E.isLeft(store)) return store;
  const header = store.right.recordsHeader();
  return E.isLeft(header) ? header : guard.resume(store.right, currentReplay(definition, constants));
};

/** Tracks what one node must know about rollbacks, across its restarts. */
export class SimulatedDefense {
  /** Whether a witness has answered this process's startup check. If so, the node must detect its rollback. */
  wasTold = false;
  /** By a peer's incarnation ID: the highest WAL position that it reported while this node was able to store it. */
  #delivered = new Map<number, WalPosition>();
  #run: number | undefined;

  /** Called when the node's disk may have lost its peers' WAL positions. The node is then no longer a witness. */
  forgetReports(): void {
    this.#delivered = new Map();
  }

  /** If this node received a report beyond `copy`, returns a function that says whether it must still remember it. */
  knowsBeyond({ life, position }: DiskCopy): (() => boolean) | undefined {
    const delivered = this.#delivered;
    const known = delivered.get(life);
    return known !== undefined && isAhead(known, position) ? () => this.#delivered === delivered : undefined;
  }

  /** Called when the node starts asking its peers about a rollback. Their answers carry the ID `run`. */
  checks(run: number): void {
    this.#run = run;
  }

  /**
   * Observes a control-channel message to the node. `isRecording` is true if the node is running on a healthy disk, and
   * must therefore store the WAL positions that its peers report.
   */
  overhear(bytes: Uint8Array, isFromWitness: boolean, isRecording: boolean): void {
    const message = witnessMessageIn(bytes);
    if (message === undefined) return;
    this.wasTold ||= isFromWitness && message.answers === this.#run;
    if (message.own?.reached != null && isRecording) this.#noteDelivered(message.own.life, message.own.reached);
  }

  #noteDelivered(life: number, position: WalPosition): void {
    const known = this.#delivered.get(life);
    if (known === undefined || isAhead(position, known)) this.#delivered.set(life, position);
  }
}
