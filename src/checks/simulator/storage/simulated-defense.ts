/**
 * Runs a node's real storage guard and witness in a simulation, and keeps its own account of what they must find. That
 * account rests only on the faults that were injected and on the messages that were delivered.
 */
import { isAhead, type WalPosition, Witness, witnessMessageIn } from '../../../birth/witness.js';
import type { LoopTime } from '../../../host/main-loop.js';
import type { Transport } from '../../../network/transport.js';
import type { HostTypes } from '../../../refinement/system-types.js';
import type { EndPoint } from '../../../spec/endpoint.js';
import { E } from '../../../spec/prelude.js';
import type { KeptNode, KeptParts } from '../../../storage/kept-node.js';
import { currentReplay } from '../../../storage/replay.js';
import { StorageGuard } from '../../../storage/storage-guard.js';
import { messageOf, type StorageProblem } from '../../../storage/storage-problem.js';
import type { SimulatedDisk } from './simulated-disk.js';

/** Simulated runs are short, so reports and syncs come sooner than on a real node. */
const timing = { periodMs: 20, syncDelayMs: 100 } as const;

/** A copy of a node's disk. Its WAL ends at or before `position`. */
export interface DiskCopy {
  readonly disk: SimulatedDisk;
  readonly life: number;
  readonly position: WalPosition;
}

/** The peers that know of progress beyond a copy, each with a function that says whether it still does. */
export type Witnesses = ReadonlyMap<EndPoint, () => boolean>;

/** What one process lends to the defense. */
export interface DefenseProcess {
  readonly transport: Pick<Transport<unknown>, 'me' | 'sendAside' | 'onAside'>;
  readonly hosts: readonly EndPoint[];
  /** Calls back after a while, unless the process has ended. */
  readonly after: (delayMs: number, callback: () => void) => void;
  /** Calls back now, after the process's pause, or never. */
  readonly whenRunning: (callback: () => void) => void;
}

/** Timers that end with their process. Their users only ask for delays, so the clock can stand still. */
const timersOf = ({ after }: Pick<DefenseProcess, 'after'>): Pick<LoopTime, 'nowMs' | 'at'> => ({
  nowMs: () => 0,
  at: (delayMs, callback) => {
    let isCancelled = false;
    after(delayMs, () => isCancelled || callback());
    return () => {
      isCancelled = true;
    };
  },
});

/** A guard for `parts`, whose disk is `disk`. */
export const guardOn = <T extends HostTypes>(
  disk: SimulatedDisk,
  parts: KeptParts<T>,
  process: Pick<DefenseProcess, 'after'>,
  mayRejoin: boolean,
): StorageGuard<T> =>
  new StorageGuard(parts, {
    mayRejoin,
    overwrite: (file, bytes, position) => disk.overwrite(file, bytes, position),
    time: timersOf(process),
    syncDelayMs: timing.syncDelayMs,
    onSetAside: () => undefined,
  });

/** The checks that need no peer. */
export const recoverGuarded = <T extends HostTypes>(
  guard: StorageGuard<T>,
  { definition, constants }: Pick<KeptParts<T>, 'definition' | 'constants'>,
): E.Either<StorageProblem, KeptNode<T>> => {
  const store = guard.open();
  if (E.isLeft(store)) return store;
  const header = store.right.recordsHeader();
  return E.isLeft(header) ? header : guard.resume(store.right, currentReplay(definition, constants));
};

/** How a check of the storage ended. */
export interface Examination<T extends HostTypes> {
  /** `Left`: why the node does not start. */
  readonly kept: E.Either<string, KeptNode<T>>;
  /** What the guard found before it set files aside or refused. */
  readonly problem?: StorageProblem | undefined;
  /** Whether one of the `witnesses` has answered, so that the rollback had to be found. */
  readonly wasTold: boolean;
}

/** What one check needs. */
export interface ExaminationParts<T extends HostTypes> {
  readonly guard: StorageGuard<T>;
  readonly parts: KeptParts<T>;
  readonly process: DefenseProcess;
  readonly hasPast: boolean;
  readonly witnesses: Witnesses | undefined;
  /** Whether the node is running on a disk that works, so that it must store what its peers report. */
  readonly isRecording: () => boolean;
  readonly onLateEvidence: (finding: string) => void;
}

/** The defense of one node, across its processes. */
export class SimulatedDefense<T extends HostTypes> {
  /** The highest position of each incarnation that was delivered to this node while it had to store it. */
  #delivered = new Map<number, WalPosition>();
  #witness: Witness | undefined;

  /** The node's disk may have lost the marks of its peers. */
  forgetReports(): void {
    this.#delivered = new Map();
  }

  /** `undefined` unless this node was told of progress beyond `copy`. The result says whether it still has to know. */
  knowsBeyond({ life, position }: DiskCopy): (() => boolean) | undefined {
    const delivered = this.#delivered;
    const known = delivered.get(life);
    return known !== undefined && isAhead(known, position) ? () => this.#delivered === delivered : undefined;
  }

  /** The node has begun its WAL. */
  report(): void {
    this.#witness?.report();
  }

  /** Checks the storage as a real node does at its start, and calls `done` once unless the process ends first. */
  examine(given: ExaminationParts<T>, done: (examination: Examination<T>) => void): void {
    const { guard, parts, process, hasPast, witnesses, isRecording, onLateEvidence } = given;
    const { transport, hosts, whenRunning } = process;
    this.#witness?.stop();
    const witness = new Witness({ transport, contacts: hosts, time: timersOf(process), periodMs: timing.periodMs });
    this.#witness = witness;
    witness.onLateEvidence = ({ mark, witness: peer }) => onLateEvidence(guard.rolledBack(mark, peer).finding);
    let wasTold = false;
    let run: number | undefined;
    transport.onAside((source, bytes) =>
      whenRunning(() => {
        const message = witnessMessageIn(bytes);
        wasTold ||= message !== undefined && message.answers === run && witnesses?.get(source)?.() === true;
        if (message?.own?.reached != null && isRecording()) this.#noteDelivered(message.own.life, message.own.reached);
        witness.receive(source, bytes);
      }),
    );
    const rejoin = (problem: StorageProblem): void => {
      const setAside = guard.setAside(problem);
      const kept = E.isLeft(setAside) ? setAside : recoverGuarded(guard, parts);
      if (E.isRight(kept)) {
        witness.start(guard.peerMarks);
        witness.check(guard.progress, () => undefined);
      }
      done({ kept: E.mapLeft(messageOf)(kept), problem, wasTold });
    };
    const kept = recoverGuarded(guard, parts);
    if (E.isLeft(kept)) {
      rejoin(kept.left);
      return;
    }
    run = guard.progress.run;
    witness.start(guard.peerMarks);
    witness.check(guard.progress, (evidence) => {
      if (evidence !== undefined) rejoin(guard.rolledBack(evidence.mark, evidence.witness));
      else if (hasPast) done({ kept, wasTold });
    });
    if (!hasPast) done({ kept, wasTold });
  }

  #noteDelivered(life: number, position: WalPosition): void {
    const known = this.#delivered.get(life);
    if (known === undefined || isAhead(position, known)) this.#delivered.set(life, position);
  }
}
