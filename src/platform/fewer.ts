/** Delta debugging of a list (Zeller and Hildebrandt, TSE 2002). */

/** Removes ever smaller blocks of `items`, as long as the rest still `fails` and the search `goesOn`. */
export const fewer = <A>(
  items: readonly A[],
  fails: (candidate: readonly A[]) => boolean,
  goesOn: () => boolean,
): readonly A[] => {
  let best = items;
  for (let size = Math.ceil(best.length / 2); size > 0;) {
    const before = best.length;
    for (let end = before; end > 0 && goesOn(); end -= size) {
      const candidate = best.filter((_, i) => i < end - size || i >= end);
      if (fails(candidate)) best = candidate;
    }
    if (size > 1 || best.length === before) size >>= 1;
  }
  return best;
};
