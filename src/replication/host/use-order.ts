/**
 * The live sessions in the order of their last use (README.md, "Executing a batch": the least recently used session).
 */

/** A session's ID, and its `use` at the time of the last sort. */
interface Place {
  readonly id: number;
  readonly use: number;
}

/**
 * Finds the least recently used session, without any work when a session is used. It sorts the sessions once, skips
 * those that were used or ended since, and sorts again when the list is exhausted. This is exact, because a session
 * used or opened after the sort is newer than every remaining entry.
 */
export class UseOrder {
  readonly #live: ReadonlyMap<number, { readonly use: number }>;
  #places: Place[] = [];
  #at = 0;
  /** The highest `use` that any sort has included. */
  #listed = -1;

  /** `live` is the mutable table of sessions by ID. IDs are never reused. */
  constructor(live: ReadonlyMap<number, { readonly use: number }>) {
    this.#live = live;
  }

  /** The ID of the least recently used session, excluding those skipped by `pass` since their last use. */
  first(): number | undefined {
    for (; this.#at < this.#places.length; this.#at++) {
      const { id, use } = this.#places[this.#at] as Place;
      if (this.#live.get(id)?.use === use) return id;
    }
    this.#sort();
    return this.#places[0]?.id;
  }

  /** Skips the session that `first` returned, until it is used again. */
  pass(): void {
    this.#at++;
  }

  #sort(): void {
    this.#places = [];
    this.#at = 0;
    // Sessions with an older use were skipped by `pass`.
    for (const [id, { use }] of this.#live) if (use > this.#listed) this.#places.push({ id, use });
    this.#places.sort((a, b) => a.use - b.use);
    // Not simulated: callers ask only while a session is left to list.
    this.#listed = this.#places.at(-1)?.use ?? this.#listed;
  }
}
