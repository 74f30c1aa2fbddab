/** The clock of a node that has a data directory (docs/nodes.md). */

import { refusalWords } from '../host/directories.js';
import { type Disk, isSystemError } from '../host/disk.js';
import type { LoopTime, ReleaseGate } from '../host/main-loop.js';
import { osProblem, type Problem } from '../platform/problem.js';
import { E } from '../spec/prelude.js';
import { readClockAnchor, writeClockAnchor } from './clock-file.js';
import type { Machine } from './machine.js';
import { resumeClock, type StoredClock } from './storage/node-clock.js';
import { clockFileName } from './storage/set-aside.js';

/** The minimum interval between syncs of steps that send nothing. */
const idleSyncPeriodMs = 500;

/** The dependencies of a `DurableClock`. */
export interface DurableClockParts {
  readonly machine: Machine;
  readonly disk: Disk;
  readonly directory: string;
  readonly life: number;
  readonly recovered: Omit<StoredClock, 'anchor'>;
  readonly gate: ReleaseGate;
  /** How many syncs the gate has been asked for. Each one also makes the clock's progress durable. */
  readonly holdCount?: (() => number | undefined) | undefined;
}

/** Resumes a node's clock, and keeps its progress on disk. */
export class DurableClock {
  readonly #parts: DurableClockParts;
  #syncedAtMs = 0;
  #steppedAtMs = 0;
  #holdCount: number | undefined;

  constructor(parts: DurableClockParts) {
    this.#parts = parts;
  }

  /** Call it once, before the first step. Returns `Left` with the reason if the anchor cannot be read or written. */
  start(): E.Either<Problem, LoopTime> {
    const { machine, disk, directory, life, recovered } = this.#parts;
    const read = E.tryCatch(
      () => readClockAnchor(disk, directory, life),
      (error) =>
        osProblem(
          error,
          `${clockFileName} in ${directory} cannot be read: ${refusalWords(error)}. If that persists, check the date and delete the file`,
        ),
    );
    if (E.isLeft(read)) return read;
    const stored = { ...recovered, anchor: read.right };
    const { nowMs, anchor } = resumeClock(stored, machine.read(), machine.random);
    const time = machine.timeAt(nowMs);
    try {
      writeClockAnchor(disk, directory, life, anchor);
      return E.right(time);
    } catch (error) {
      if (!isSystemError(error)) throw error;
      return E.left(osProblem(error, `its data directory ${directory} cannot be written: ${refusalWords(error)}`));
    }
  }

  /**
   * Call it after a step was appended to the WAL. A step that sends nothing needs no sync, but after a power failure
   * the TTLs of an idle node would lose all the time since its last reply.
   */
  stepped(): void {
    const nowMs = this.#parts.machine.monotonicMs();
    const holdCount = this.#parts.holdCount?.();
    // A hold since the last step syncs that step, and thus its clock reading.
    if (holdCount !== this.#holdCount) this.#syncedAtMs = this.#steppedAtMs;
    this.#holdCount = holdCount;
    this.#steppedAtMs = nowMs;
    if (nowMs - this.#syncedAtMs < idleSyncPeriodMs) return;
    this.#syncedAtMs = nowMs;
    this.#parts.gate.hold(() => undefined);
  }
}
