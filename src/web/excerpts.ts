/** Shortens long texts so that similar ones can be told apart. It imports nothing, so that `web/` can share it. */

/** A page shows a longer value as an excerpt, until the reader opens it. */
export const briefLengthMax = 240;

/** The length of the start that two texts share. */
export const commonLength = (a: string, b = ''): number => {
  let length = 0;
  while (length < a.length && a[length] === b[length]) length++;
  return length;
};

/** The start and the end of `text`, and `contextLength` characters on each side of each of `places`. */
export const excerptOf = (text: string, places: readonly number[], contextLength: number): string => {
  let excerpt = '';
  let end = 0;
  for (const place of [0, ...places.toSorted((a, b) => a - b), text.length]) {
    const start = Math.max(end, place - contextLength);
    excerpt += (start > end ? '…' : '') + text.slice(start, place + contextLength);
    end = place + contextLength;
  }
  return excerpt;
};

/**
 * An excerpt of each text above `lengthMax`, in sorted order. It shows where the text differs from the most similar
 * ones, which are its neighbors in that order.
 */
export const excerptsOf = (
  texts: readonly string[],
  lengthMax: number,
  contextLength: number,
): ReadonlyMap<string, string> => {
  const long = [...new Set(texts.filter((text) => text.length > lengthMax))].sort();
  return new Map(
    long.map((text, i) => {
      const places = [commonLength(text, long[i - 1]), commonLength(text, long[i + 1])];
      return [text, excerptOf(text, places, contextLength)];
    }),
  );
};
