/**
 * The delegation map from keys to hosts, stored as the list of bounds at which the host changes (IronFleet, SOSP 2015,
 * section 5.2.2). The first bound is the empty key, bounds ascend, and adjacent entries name different hosts, so equal
 * maps have equal lists.
 */
import { floorPosition, lowerBound } from './ordered-table.js';

/** The host with index `host` owns the keys from `lo` up to the next entry's `lo`. Keys are latin1 strings. */
export interface MapEntry {
  readonly lo: string;
  readonly host: number;
}

/** A mutable total map from key texts to hosts' indices. */
export class DelegationMap {
  readonly #los: string[] = [''];
  readonly #hosts: number[];
  #entries: readonly MapEntry[] | undefined;

  /** The map that gives every key to `host`. */
  constructor(host: number) {
    this.#hosts = [host];
  }

  get length(): number {
    return this.#los.length;
  }

  /** The entries, cached until the map changes. */
  entries(): readonly MapEntry[] {
    this.#entries ??= this.#los.map((lo, at) => ({ lo, host: this.#hosts[at] as number }));
    return this.#entries;
  }

  /** The position of the entry in which `key` lies. */
  positionOf(key: string): number {
    return this.#los.length === 1 ? 0 : floorPosition(this.#los, key);
  }

  /** The lowest key of the entry at a position that exists. */
  loAt(position: number): string {
    return this.#los[position] as string;
  }

  /** The entry's exclusive upper bound, or null for the last entry. */
  hiAt(position: number): string | null {
    return this.#los[position + 1] ?? null;
  }

  /** The host of the entry at a position that exists. */
  hostAt(position: number): number {
    return this.#hosts[position] as number;
  }

  /**
   * Whether `host` owns all of the non-empty range `[lo, hi)`, unbounded if `hi` is null. Adjacent entries are merged,
   * so a single entry must cover it.
   */
  ownsAll(host: number, lo: string, hi: string | null): boolean {
    const position = this.positionOf(lo);
    if (this.hostAt(position) !== host) return false;
    const end = this.hiAt(position);
    return end === null || (hi !== null && hi <= end);
  }

  /** Whether `host` owns any key of the non-empty range `[lo, hi)`. Linear in the number of overlapping entries. */
  ownsAny(host: number, lo: string, hi: string | null): boolean {
    const { length } = this.#los;
    for (let at = this.positionOf(lo); at < length && (hi === null || (this.#los[at] as string) < hi); at++) {
      if (this.#hosts[at] === host) return true;
    }
    return false;
  }

  /** Assigns `[lo, hi)`, unbounded if `hi` is null, to `host`. Ignores an empty range. */
  assign(lo: string, hi: string | null, host: number): void {
    if (hi !== null && lo >= hi) return;
    // Entries from `from` up to `to` are replaced. `to` is the first whose keys all stay as they are.
    const from = lowerBound(this.#los, lo);
    let to = hi === null ? this.#los.length : lowerBound(this.#los, hi);
    const los: string[] = [];
    const hosts: number[] = [];
    if (from === 0 || this.#hosts[from - 1] !== host) {
      los.push(lo);
      hosts.push(host);
    }
    if (hi !== null && this.#los[to] !== hi) {
      // The last overlapping entry continues above `hi`.
      const rest = this.#hosts[to - 1] as number;
      if (rest !== host) {
        los.push(hi);
        hosts.push(rest);
      }
    } else if (this.#hosts[to] === host) to++;
    this.#los.splice(from, to - from, ...los);
    this.#hosts.splice(from, to - from, ...hosts);
    this.#entries = undefined;
  }
}
