/** The net effect of scripts on a copy of their keys. However often a key was written, the commit writes it once. */
import { Budget } from '../../key-value/budget.js';
import { bytesOfKey, textOfKey, type Write } from '../../key-value/commands.js';
import type { Args } from '../arguments.js';
import { Draft } from '../draft.js';
import type { KeyState, Planned } from '../plans.js';
import type { Reply } from '../resp-reply.js';

/** The copy of a key. Time stands still, so `ttlMs` does not run down. */
export interface Entry extends KeyState {
  /** Whether the key existed when it was read from the store. */
  readonly existed: boolean;
  readonly wroteValue: boolean;
  readonly wroteTtl: boolean;
}

/** Entries by `textOfKey`. */
export type Entries = ReadonlyMap<string, Entry>;

/** The entry of a key that was just read. */
export const entryOf = (value: Uint8Array | null, ttlMs: number | null): Entry => ({
  value,
  ttlMs,
  existed: value !== null,
  wroteValue: false,
  wroteTtl: false,
});

/** Writes on top of some entries, which stay unmodified. */
export class Changes {
  readonly #base: Entries;
  readonly #valueBytesMax: number;
  readonly #written = new Map<string, Entry>();
  readonly #budget = new Budget();
  #bytes = 0;

  constructor(base: Entries, valueBytesMax: number) {
    this.#base = base;
    this.#valueBytesMax = valueBytesMax;
  }

  /** The keys that were written. */
  get written(): Entries {
    return this.#written;
  }

  /** The size of the keys and values in `written`. */
  get bytes(): number {
    return this.#bytes;
  }

  /** Whether the commands have exceeded the budget of a request. The caller must then drop all changes. */
  get isOverBudget(): boolean {
    return this.#budget.isExceeded;
  }

  /** The current entry; `undefined` if the key was not read from the store. */
  get(key: string): Entry | undefined {
    return this.#written.get(key) ?? this.#base.get(key);
  }

  /** Takes over what a script or another `Changes` wrote. */
  merge(written: Entries): void {
    this.#budget.endRuns();
    for (const [key, entry] of written) this.#set(key, entry);
  }

  /** Executes a command. `keys` are all its keys, and each must have an entry. */
  run(planned: Planned, keys: Args): Reply {
    const observed = keys.map((key) => {
      const { value, ttlMs } = this.get(textOfKey(key)) as Entry;
      return { key, value, ttlMs };
    });
    const draft = new Draft(observed, this.#valueBytesMax, this.#budget);
    const reply = draft.run(planned);
    for (const write of draft.writes) {
      // SETRANGE with an empty string succeeds, but is no change for WATCH.
      if (write.tag === 'overwrite' && write.value.length === 0) continue;
      const key = textOfKey(write.key);
      const before = this.get(key) as Entry;
      const { value, ttlMs } = draft.stateOf(write.key);
      const isExpire = write.tag === 'expire';
      this.#set(key, {
        value,
        ttlMs,
        existed: before.existed,
        wroteValue: before.wroteValue || !isExpire,
        wroteTtl: before.wroteTtl || isExpire || ttlMs !== before.ttlMs,
      });
    }
    return reply;
  }

  #set(key: string, entry: Entry): void {
    const replaced = this.#written.get(key);
    this.#bytes += (entry.value?.length ?? 0) + (replaced === undefined ? key.length : -(replaced.value?.length ?? 0));
    this.#written.set(key, entry);
  }
}

const writesTo = (key: Uint8Array, { value, ttlMs, existed, wroteValue, wroteTtl }: Entry): readonly Write[] => {
  const when = 'always';
  if (value === null) {
    const removal: Write = { tag: 'delete', key };
    // Creating a key and deleting it again is a change for WATCH, but deleting an absent key is not.
    return existed ? [removal] : [{ tag: 'set', key, value: new Uint8Array(), when }, removal];
  }
  if (!wroteValue) return [{ tag: 'expire', key, ttlMs, when }];
  // Writing back the TTL that was read would extend it by the time between the read and the commit.
  if (!wroteTtl) return [{ tag: 'setWithTtl', key, value, when, ttlMs: null }];
  return [ttlMs === null ? { tag: 'set', key, value, when } : { tag: 'setWithTtl', key, value, when, ttlMs }];
};

/** The writes that give the store these entries, provided that the keys are unchanged since they were read. */
export const writesOf = (written: Entries): readonly Write[] =>
  [...written].flatMap(([key, entry]) => writesTo(bytesOfKey(key), entry));
