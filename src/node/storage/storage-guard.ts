/**
 * Keeps a node from running on storage that has lost durable data (docs/adr/0037-storage-that-went-back-in-time.md).
 * After Alagappan et al., Protocol-Aware Recovery for Consensus-Based Storage, FAST 2018. Real and simulated nodes call
 * it in the same order: `open`, `resume`, the peers' check of `progress`, and then `begin`. If one of the first three
 * finds damage, they call `setAside` and start over.
 */

import { join } from 'node:path';
import { refusalWords } from '../../host/directories.js';
import { isSystemError } from '../../host/disk.js';
import { JournalWriteError } from '../../host/journal/index.js';
import { wireVersion } from '../../network/frame.js';
import { osProblem, type Problem, reworded, thrownProblem } from '../../platform/problem.js';
import type { HostTypes } from '../../refinement/system-types.js';
import { E } from '../../spec/prelude.js';
import { isAhead, type OwnProgress, type ProgressMark, type WalPosition } from '../bootstrap/rollback-witness.js';
import { isCopy, markOriginal } from './copy-mark.js';
import { divergenceIn, markDiverged } from './divergence.js';
import { DurableNode, type DurableParts } from './durable-node.js';
import {
  type Identity,
  identityDamage,
  identityFiles,
  identityMismatch,
  initialVersion,
  readIdentity,
  versionsIn,
  withVersions,
  writeIdentity,
} from './identity.js';
import { MarkFile, type MarkFileParts, readMarks } from './mark-file.js';
import { NodeStore } from './node-store.js';
import { readOrigin } from './origin.js';
import { PeerMarks } from './peer-marks.js';
import { clearRefusal, markRefused, refusalIn } from './refusal-mark.js';
import type { Replay } from './replay.js';
import { beginSetAside, finishSetAside, highWaterFile, pendingIdentity, rolledBackFile } from './set-aside.js';
import { type Damage, damaged, isDamage, messageOf, problemOf, type StorageProblem } from './storage-problem.js';
import { finishTakeBack, takeBack } from './take-back.js';
import { pinProblem } from './wal-recovery.js';

/** Describes files that were set aside, and the reason. */
export interface SetAside {
  readonly cause: Damage['cause'];
  readonly finding: string;
  /** The subdirectory that holds the old files. */
  readonly directory: string;
}

/** What a guard needs besides the parts of its node. */
export interface GuardParts extends Pick<MarkFileParts, 'overwrite' | 'time' | 'syncDelayMs'> {
  /** Whether the other members hold the node's data, and can admit a new incarnation of it. */
  readonly mayRejoin: boolean;
  /** Whether a state that differed from the other replicas' is set aside. Otherwise the node refuses to start on it. */
  readonly repairs?: boolean | undefined;
  /** Whether the node starts although its monitor has refused a step. It then removes the mark of that refusal. */
  readonly overridesRefusal?: boolean | undefined;
  /** Called when the files have been moved and a new incarnation is in place. */
  readonly onSetAside: (setAside: SetAside) => void;
}

const positionText = ({ start, step }: WalPosition): string => `step ${step} of process start ${start}`;

/** Guards the storage of one node process. */
export class StorageGuard<T extends HostTypes> {
  /** What this node remembers of its peers, once `open` has succeeded. */
  readonly peerMarks: PeerMarks;
  /** Whether `begin` has removed the mark of a refusal. */
  hasOverriddenRefusal = false;
  /** Whether `resume` has found the files to be a copy of those that the node wrote. */
  isCopy = false;
  readonly #parts: DurableParts<T>;
  readonly #guard: GuardParts;
  readonly #markParts: MarkFileParts;
  /** The identity of the files that were examined last, if it can be trusted. */
  #identity: Identity | undefined;
  #progress: (Omit<OwnProgress, 'reached'> & { reached: ProgressMark | null }) | undefined;
  #highWater: MarkFile | undefined;

  constructor(parts: DurableParts<T>, guard: GuardParts) {
    const { disk, directory, onFailure } = parts;
    this.#parts = { ...parts, onDurable: (step) => this.#advance(step) };
    this.#guard = guard;
    this.#markParts = { ...guard, disk, directory, onFailure };
    this.peerMarks = new PeerMarks(this.#markParts);
  }

  /** The progress to report to peers. Throws before `resume` has succeeded. */
  get progress(): OwnProgress {
    if (this.#progress === undefined) throw new Error('the storage has not been recovered yet');
    return this.#progress;
  }

  /** Whether the node can replace its state with a copy from its peers. */
  get mayRejoin(): boolean {
    return this.#guard.mayRejoin;
  }

  /** Opens or creates the data directory, after finishing a `setAside` that a crash interrupted. */
  open(): E.Either<StorageProblem, NodeStore<T>> {
    const { disk, directory } = this.#parts;
    this.#identity = undefined;
    return this.#attempt<StorageProblem, NodeStore<T>>(() => {
      finishTakeBack(disk, directory);
      const pending = pendingIdentity(disk, directory);
      if (E.isLeft(pending)) return pending;
      if (pending.right !== undefined) {
        const finished = this.#finish(pending.right, damaged('an earlier start found it damaged or rolled back'));
        if (E.isLeft(finished)) return finished;
      }
      const store = NodeStore.open(this.#parts);
      if (E.isLeft(store)) return E.left(this.#lostIdentity() ?? store.left);
      this.#identity = store.right.identity;
      this.peerMarks.load();
      const divergence = divergenceIn(disk, directory, this.#guard.repairs === true);
      // Without a monitor, a mark matters only to a repair.
      const mayBeRefused = this.#parts.monitor !== undefined || this.#guard.repairs === true;
      const problem = divergence ?? (mayBeRefused ? refusalIn(disk, directory, this.#guard) : undefined);
      return problem === undefined ? store : E.left(problem);
    });
  }

  /**
   * Like `DurableNode.resume`, but also checks that the WAL reaches its last durable position, which is recorded in a
   * separate file as the high-water mark. Writes nothing.
   */
  resume(store: NodeStore<T>, replay: Replay): E.Either<StorageProblem, DurableNode<T>> {
    const { directory, draw } = this.#parts;
    return this.#attempt<StorageProblem, DurableNode<T>>(() => {
      const verdict = this.#ownMark(rolledBackFile, store.life);
      if (verdict !== undefined) {
        const finding = `${directory} is an older copy: a peer saw this node reach ${positionText(verdict)}, as ${join(directory, rolledBackFile)} records`;
        return E.left({ cause: 'rolledBack', finding, birth: verdict.birth });
      }
      const kept = DurableNode.resume(store, this.#parts, replay);
      if (E.isLeft(kept)) return kept;
      const { life, recovered } = store;
      const mark = this.#ownMark(highWaterFile, life);
      if (mark !== undefined && isAhead(mark, recovered)) {
        const finding = `the WAL in ${directory} is damaged or truncated: it ends at ${positionText(recovered)}, but was durable up to ${positionText(mark)}`;
        return E.left({ ...damaged(finding), birth: mark.birth });
      }
      if (mark !== undefined && store.birth === null) {
        const finding = `${join(directory, identityFiles.current)} is an older copy, from before the node entered its cluster`;
        return E.left({ cause: 'rolledBack', finding, birth: mark.birth });
      }
      this.isCopy = mark !== undefined && isCopy(this.#parts, mark.run);
      this.#progress = { life, run: draw(), recovered, reached: null };
      return kept;
    });
  }

  /** Records that the peer `witness` remembers the WAL position `mark`, which this storage has lost. Best effort. */
  rolledBack(mark: ProgressMark, witness: string): Damage {
    const { directory } = this.#parts;
    // If this write fails, the node still stops, and the next start asks the peers again.
    this.#attempt(() => E.right(new MarkFile(this.#markParts, join(directory, rolledBackFile), [mark]).close()));
    const finding = `${directory} is an older copy: its WAL ended at ${positionText(this.progress.recovered)}, but node ${witness} saw this node reach ${positionText(mark)}`;
    return { cause: 'rolledBack', finding, birth: mark.birth };
  }

  /** Records that the state differs from the other replicas'. If that fails, a later comparison stops the node. */
  diverged(): void {
    this.#attempt(() => E.right(markDiverged(this.#parts.disk, this.#parts.directory)));
  }

  /** Records that the monitor has refused a step. If that fails, the next start finds no mark. */
  refused(description: string): void {
    this.#attempt(() => E.right(markRefused(this.#parts.disk, this.#parts.directory, description)));
  }

  /** Replaces a damaged incarnation with a new one. A `Left` says in one sentence why the node must not start. */
  setAside(problem: StorageProblem): E.Either<Problem, void> {
    const { disk, directory, draw, wallMs } = this.#parts;
    const old = this.#identity;
    if (!isDamage(problem) || old === undefined || !this.#guard.mayRejoin) return E.left(problemOf(problem));
    const birth =
      old.birth ?? (problem.birth === undefined ? null : { id: problem.birth, lives: [], wire: wireVersion });
    // Without a cluster ID the new incarnation could take part in a bootstrap, and so help to found an empty cluster.
    if (birth === null) return E.left(problemOf(problem));
    return this.#attempt(() => {
      const origin = readOrigin(this.#parts, old);
      if (E.isLeft(origin))
        return E.left(
          reworded(origin.left, (why) => messageOf({ ...problem, finding: `${problem.finding}, and ${why}` })),
        );
      const renewed: Identity = { ...old, version: initialVersion, life: draw(), clockSinceMs: wallMs(), birth };
      const next = withVersions(renewed, versionsIn(old));
      beginSetAside(disk, directory, next);
      return this.#finish(next, problem);
    });
  }

  /** Call it only if this incarnation has never rejoined. After a subdirectory is returned, start over. */
  takeBack(): E.Either<Problem, string | undefined> {
    return this.#attempt(() => E.right(takeBack(this.#parts.disk, this.#parts.directory)));
  }

  /** Opens the WAL and the mark files. Call it once, before the first step, when the store has its cluster ID. */
  begin(kept: DurableNode<T>): E.Either<Problem, DurableNode<T>> {
    const begun = kept.begin();
    if (E.isLeft(begun)) return begun;
    const { disk, directory } = this.#parts;
    const { identity } = kept.store;
    const progress = this.#progress;
    if (identity.birth === null || progress === undefined) throw new Error('the node has not entered a cluster yet');
    const mark = { birth: identity.birth.id, life: progress.life, run: progress.run, start: kept.start, step: 0 };
    return this.#attempt(() => {
      this.#highWater = new MarkFile(this.#markParts, join(directory, highWaterFile), [mark]);
      markOriginal(this.#parts, mark.run);
      this.peerMarks.persist();
      if (this.#guard.mayRejoin) writeIdentity(disk, directory, identity, identityFiles.copy);
      if (this.#guard.overridesRefusal === true) this.hasOverriddenRefusal = clearRefusal(disk, directory);
      progress.reached = mark;
      return begun;
    });
  }

  /** Makes the marks durable at a clean shutdown. A failure only leaves older marks, which remain valid. */
  flush(): void {
    this.#attempt(() => {
      this.#highWater?.flush();
      return E.right(this.peerMarks.flush());
    });
  }

  /** Idempotent. */
  close(): void {
    this.#highWater?.close();
    this.peerMarks.close();
  }

  /**
   * Raises the high-water mark to `step`. This runs before the step's held packets are sent, so after a process crash
   * the mark covers every step whose held packets have left.
   */
  #advance(step: number): void {
    const progress = this.#progress;
    if (progress?.reached == null || step <= progress.reached.step) return;
    const { birth, life, run, start } = progress.reached;
    progress.reached = { birth, life, run, start, step };
    this.#highWater?.write(0, progress.reached);
  }

  #ownMark(name: string, life: number): ProgressMark | undefined {
    return readMarks(this.#parts.disk, join(this.#parts.directory, name)).find((mark) => mark.life === life);
  }

  /** Damage to `node.json`, if its copy shows that the directory is this node's. */
  #lostIdentity(): Damage | undefined {
    const { disk, directory } = this.#parts;
    const finding = this.#guard.mayRejoin ? identityDamage(disk, directory) : undefined;
    if (finding === undefined) return undefined;
    const copy = readIdentity(disk, directory, identityFiles.copy);
    if (E.isLeft(copy) || copy.right === undefined || this.#mismatch(copy.right) !== undefined) return undefined;
    this.#identity = copy.right;
    return damaged(finding);
  }

  #mismatch(identity: Identity): Problem | undefined {
    const { directory, owner, terms } = this.#parts;
    return identityMismatch(identity, directory, owner, terms) ?? pinProblem(this.#parts, identity);
  }

  #finish(next: Identity, { cause, finding }: Damage): E.Either<Problem, void> {
    const { disk, definition } = this.#parts;
    const mismatch = this.#mismatch(next);
    if (mismatch !== undefined) return E.left(mismatch);
    const origin = readOrigin(this.#parts, next);
    if (E.isLeft(origin)) return origin;
    if (definition.returning === undefined)
      return E.left(`${definition.name} cannot readmit a node that lost its state`);
    const state = definition.returning.from(origin.right, next.life);
    const directory = finishSetAside(disk, this.#parts.directory, next, () =>
      DurableNode.seed(this.#parts, next, state),
    );
    this.#guard.onSetAside({ cause, finding, directory });
    return E.right(undefined);
  }

  /** Turns a failure of the disk into a message. */
  #attempt<L, A>(work: () => E.Either<L, A>): E.Either<L | Problem, A> {
    try {
      return work();
    } catch (error) {
      if (error instanceof JournalWriteError) return E.left(thrownProblem(error));
      if (!isSystemError(error)) throw error;
      return E.left(
        osProblem(error, `its data directory ${this.#parts.directory} cannot be used: ${refusalWords(error)}`),
      );
    }
  }
}
