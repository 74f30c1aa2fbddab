/** A server's log and the configurations in it, in arrays (README.md, "State"). */
import type { EndPoint } from '../../../src/host/index.js';
import type { Config, Entry } from '../shared/messages.js';

/** The entries from `base + 1` to `last`. */
export class Log {
  base = 0;
  baseTerm = 0;
  last = 0;
  /** The total size of the entries' data. */
  bytes = 0;
  /** The last applied configuration, and the later ones in the log. */
  configs: Config[];
  /** Compaction leaves empty slots before `#head`, and removes them once they fill half of the array. */
  #slots: (Entry | undefined)[] = [];
  #head = 0;
  readonly #touch: (index: number) => void;

  /** `touch` declares a changed entry to the judge. */
  constructor(founders: readonly EndPoint[], touch: (index: number) => void) {
    const voters = founders.map((address) => ({ address, key: '', life: 0 }));
    this.configs = [{ index: 0, members: { voters, learners: [], former: [] } }];
    this.#touch = touch;
  }

  /** The configuration in effect: the last one, committed or not. */
  get config(): Config {
    return this.configs[this.configs.length - 1] as Config;
  }

  get lastTerm(): number {
    return this.termAt(this.last) as number;
  }

  at(index: number): Entry | undefined {
    return index > this.base ? this.#slots[this.#head + index - this.base - 1] : undefined;
  }

  termAt(index: number): number | undefined {
    return index === this.base ? this.baseTerm : this.at(index)?.term;
  }

  /** Whether the log has the leader's entry of this term at `index`. Every leader has the compacted entries. */
  matches(index: number, term: number): boolean {
    if (index < this.base) return true;
    return this.termAt(index) === term;
  }

  slice(from: number, count: number): Entry[] {
    const start = this.#head + from - this.base - 1;
    return this.#slots.slice(start, start + count) as Entry[];
  }

  push(entry: Entry): void {
    this.#slots.push(entry);
    this.bytes += entry.data.length;
    this.#touch(++this.last);
    if (entry.members !== null) this.configs.push({ index: this.last, members: entry.members });
  }

  /** Removes the entries from `index` on. */
  truncateFrom(index: number): void {
    for (; this.last >= index && this.last > this.base; this.last--) {
      this.bytes -= (this.#slots.pop() as Entry).data.length;
      this.#touch(this.last);
    }
    while (this.configs.length > 1 && this.config.index >= index) this.configs.pop();
  }

  /** Removes the entries up to `index`. */
  compactTo(index: number): void {
    while (this.base < index) {
      const entry = this.#slots[this.#head] as Entry;
      this.#slots[this.#head++] = undefined;
      this.bytes -= entry.data.length;
      this.baseTerm = entry.term;
      this.#touch(++this.base);
    }
    if (2 * this.#head < this.#slots.length) return;
    this.#slots = this.#slots.slice(this.#head);
    this.#head = 0;
  }

  /** Replaces the whole log by a snapshot's position. */
  resetTo(index: number, term: number, config: Config): void {
    this.compactTo(this.last);
    this.base = index;
    this.last = index;
    this.baseTerm = term;
    this.configs = [config];
  }
}
