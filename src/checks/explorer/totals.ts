/** The counters of a search. */

/** How often an action was taken, and how many states it was the first to reach. */
export interface ActionCount {
  generated: number;
  distinct: number;
}

/** Mutable counters of one thread, or the sum over all threads. */
export interface Totals {
  /** The number of initial states and successors, including duplicates and stuttering steps. */
  generated: number;
  /** Different states within the bounds. */
  distinct: number;
  /** Different states beyond the bounds. */
  cut: number;
  /** States that no step changes. */
  ends: number;
  /** The counts of generated and distinct states, by action name. */
  readonly actions: Map<string, ActionCount>;
  readonly classes: Map<string, number>;
  /** States in which each `sometimes` property holds. */
  readonly reached: Map<string, number>;
  /** The first state in which each of them holds. */
  readonly witnesses: Map<string, number>;
}

export const emptyTotals = (): Totals => ({
  generated: 0,
  distinct: 0,
  cut: 0,
  ends: 0,
  actions: new Map(),
  classes: new Map(),
  reached: new Map(),
  witnesses: new Map(),
});

const addCounts = (into: Map<string, number>, more: ReadonlyMap<string, number>): void => {
  for (const [name, count] of more) into.set(name, (into.get(name) ?? 0) + count);
};

/** Adds the counts of `more`; mutates `into`. */
export const addTotals = (into: Totals, more: Totals): void => {
  into.generated += more.generated;
  into.distinct += more.distinct;
  into.cut += more.cut;
  into.ends += more.ends;
  addCounts(into.classes, more.classes);
  addCounts(into.reached, more.reached);
  for (const [name, id] of more.witnesses) into.witnesses.set(name, Math.min(id, into.witnesses.get(name) ?? id));
  for (const [name, { generated, distinct }] of more.actions) {
    const row = into.actions.get(name);
    if (row === undefined) into.actions.set(name, { generated, distinct });
    else {
      row.generated += generated;
      row.distinct += distinct;
    }
  }
};
