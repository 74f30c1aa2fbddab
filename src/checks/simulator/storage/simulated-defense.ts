/**
 * An independent oracle for a node's storage guard and witness. It uses only the injected faults and the delivered
 * messages.
 */
import { isAhead, type WalPosition, witnessMessageIn } from '../../../bootstrap/rollback-witness.js';
import type { HostTypes } from '../../../refinement/system-types.js';
import type { EndPoint } from '../../../spec/endpoint.js';
import { E } from '../../../spec/prelude.js';
import type { DurableNode, DurableParts } from '../../../storage/durable-node.js';
import { currentReplay } from '../../../storage/replay.js';
import { StorageGuard } from '../../../storage/storage-guard.js';
import type { StorageProblem } from '../../../storage/storage-problem.js';
import { type ProcessTime, timersOf } from '../machine/process-time.js';
import type { SimulatedDisk } from './simulated-disk.js';

/** Simulated runs are short, so marks are synced sooner than on a real node. */
export const syncDelayMs = 100;

/** A copy of a node's disk. Its WAL ends at or before `position`. */
export interface DiskCopy {
  readonly disk: SimulatedDisk;
  readonly life: number;
  readonly position: WalPosition;
}

/** The peers that have seen progress beyond a copy, each with a function that says whether it still remembers. */
export type Witnesses = ReadonlyMap<EndPoint, () => boolean>;

/** A guard for `parts`, whose disk is `disk`, to try a recovery without a node. */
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

/** The checks that need no peer. */
export const recoverGuarded = <T extends HostTypes>(
  guard: StorageGuard<T>,
  { definition, constants }: Pick<DurableParts<T>, 'definition' | 'constants'>,
): E.Either<StorageProblem, DurableNode<T>> => {
  const store = guard.open();
  if (E.isLeft(store)) return store;
  const header = store.right.recordsHeader();
  return E.isLeft(header) ? header : guard.resume(store.right, currentReplay(definition, constants));
};

/** The defense of one node, across its processes. */
export class SimulatedDefense {
  /** Whether a witness of the rollback has answered the current check, so that the node had to find it. */
  wasTold = false;
  /** The highest position of each incarnation that was delivered to this node while it had to store it. */
  #delivered = new Map<number, WalPosition>();
  #run: number | undefined;

  /** The node's disk may have lost the marks of its peers. */
  forgetReports(): void {
    this.#delivered = new Map();
  }

  /** If this node received a report beyond `copy`, returns a function that says whether it must still remember it. */
  knowsBeyond({ life, position }: DiskCopy): (() => boolean) | undefined {
    const delivered = this.#delivered;
    const known = delivered.get(life);
    return known !== undefined && isAhead(known, position) ? () => this.#delivered === delivered : undefined;
  }

  /** The process `run` begins to ask its peers. */
  checks(run: number): void {
    this.#run = run;
  }

  /** An aside message reaches the node. `isRecording`: it runs on a working disk, and must store its peers' reports. */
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
