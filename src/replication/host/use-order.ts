/**
 * The live sessions in the order of their last use (README.md, "Executing a batch": the least recently used session).
 */

/** A session as it was when it was listed. */
interface Place {
  readonly id: number;
  readonly use: number;
}

/**
 * Finds the session that was idle longest, while using a session costs nothing here. All are sorted once; that list is
 * then walked, past who ended or was used since, and they are sorted again only when it is used up. This is exact:
 * every use is a new, higher number, so that whoever was used or opened since comes after all that is left of the list.
 */
export class UseOrder {
  readonly #live: ReadonlyMap<number, { readonly use: number }>;
  #places: Place[] = [];
  #at = 0;
  /** The highest use that was ever listed. */
  #listed = -1;

  /** `live`: the sessions by id, as they are at any time. Ids never recur. */
  constructor(live: ReadonlyMap<number, { readonly use: number }>) {
    this.#live = live;
  }

  /** The id of the least recently used session, without those that were passed since their last use. */
  first(): number | undefined {
    for (; this.#at < this.#places.length; this.#at++) {
      const { id, use } = this.#places[this.#at] as Place;
      if (this.#live.get(id)?.use === use) return id;
    }
    this.#sort();
    return this.#places[0]?.id;
  }

  /** Leaves out what `first` gave, until it is used again. */
  pass(): void {
    this.#at++;
  }

  #sort(): void {
    this.#places = [];
    this.#at = 0;
    // The others were passed.
    for (const [id, { use }] of this.#live) if (use > this.#listed) this.#places.push({ id, use });
    this.#places.sort((a, b) => a.use - b.use);
    this.#listed = this.#places.at(-1)?.use ?? this.#listed;
  }
}
