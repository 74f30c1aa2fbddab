/** Suggests a correction for a mistyped name. */
import leven from 'leven';

/**
 * The entry of `known` with the smallest edit distance from `word`, ignoring case. An entry qualifies if the distance
 * is at most 2, or a third of the entry's length. Returns `undefined` if none qualifies.
 */
export const nearest = (word: string, known: readonly string[]): string | undefined => {
  let best: { readonly name: string; readonly edits: number } | undefined;
  for (const name of known) {
    const edits = leven(word.toLowerCase(), name.toLowerCase());
    if (edits <= Math.max(2, Math.floor(name.length / 3)) && (best === undefined || edits < best.edits)) {
      best = { name, edits };
    }
  }
  return best?.name;
};
