/**
 * Stores the other members' WAL positions in the data directory. The marks must outlive the process: a disk is
 * typically restored after an outage in which its peers restarted too.
 */
import { join } from 'node:path';
import { JournalWriteError } from '../../host/journal/index.js';
import type { ProgressMark, WitnessMemory } from '../bootstrap/rollback-witness.js';
import { MarkFile, type MarkFileParts, readMarks, slotsMax } from './mark-file.js';

const fileName = 'peer-marks';

interface Entry {
  readonly slot: number;
  readonly mark: ProgressMark;
}

/**
 * The highest WAL position that each peer has reported, by incarnation ID. Earlier incarnations are kept, so that a
 * copy of a data directory from before the peer's last rejoin is recognized too.
 */
export class PeerMarks implements WitnessMemory {
  readonly #parts: MarkFileParts;
  /** The least recently updated entry comes first. */
  readonly #entries = new Map<number, Entry>();
  #file: MarkFile | undefined;

  constructor(parts: MarkFileParts) {
    this.#parts = parts;
  }

  /** Reads the stored marks, and changes nothing on disk. Throws on I/O errors. */
  load(): void {
    const { disk, directory } = this.#parts;
    for (const mark of readMarks(disk, join(directory, fileName)))
      if (!this.#entries.has(mark.life)) this.set(mark.life, mark);
  }

  /** Stores the marks from now on. Throws a `JournalWriteError`. */
  persist(): void {
    const marks = [...this.#entries.values()].sort((a, b) => a.slot - b.slot).map(({ mark }) => mark);
    this.#file = new MarkFile(this.#parts, join(this.#parts.directory, fileName), marks);
  }

  get(life: number): ProgressMark | undefined {
    return this.#entries.get(life)?.mark;
  }

  set(life: number, mark: ProgressMark): void {
    const [oldest] = this.#entries.keys();
    const replaced = this.#entries.has(life) || this.#entries.size < slotsMax ? life : (oldest ?? life);
    const slot = this.#entries.get(replaced)?.slot ?? this.#entries.size;
    this.#entries.delete(replaced);
    this.#entries.set(life, { slot, mark });
    try {
      this.#file?.write(slot, mark);
    } catch (error) {
      if (!(error instanceof JournalWriteError)) throw error;
      this.close();
      this.#parts.onFailure(error);
    }
  }

  /** Syncs pending writes. Throws on I/O errors. */
  flush(): void {
    this.#file?.flush();
  }

  close(): void {
    this.#file?.close();
  }
}
